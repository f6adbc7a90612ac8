# SPDX-License-Identifier: MIT
"""ports.py: reserves TCP ports for the tests in Python; see hold_port.c."""
import os
import subprocess
import weakref
from pathlib import Path

BUILD = Path(os.environ.get("RLOCK_BUILD", Path(__file__).parent / "../../build"))


class Port:
    """The port `number` stays reserved while this object exists."""

    def __init__(self) -> None:
        holder = subprocess.Popen([BUILD / "progs/hold_port", str(os.getpid())],
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, env={})
        weakref.finalize(self, end, holder)
        self.number = int(holder.stdout.read())


def end(holder: subprocess.Popen) -> None:
    with holder:
        holder.kill()
