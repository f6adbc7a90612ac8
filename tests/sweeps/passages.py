# SPDX-License-Identifier: MIT
"""passages.py: repeats each call of `manual` in the sweeps, without running their cases."""
import ast
from pathlib import Path

from sweep import manual


def calls_in(path):
    """Returns the page and the passage of each call."""
    return [[ast.literal_eval(argument) for argument in node.args]
            for node in ast.walk(ast.parse(path.read_text("utf-8")))
            if isinstance(node, ast.Call) and getattr(node.func, "id", None) == "manual"]


paths = sorted(set(Path(__file__).parent.glob("*.py")) - {Path(__file__)})
calls = [call for path in paths for call in calls_in(path)]
assert calls, "no sweep quotes the manual"
for page, passage in calls:
    manual(page, passage)
