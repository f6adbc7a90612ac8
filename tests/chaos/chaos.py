#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""chaos.py ROUNDS SEED [SCENARIO...]: causes faults on real servers and in real processes.

It plays so many rounds of each scenario, or of the ones that are named:

storm                              random faults of all kinds (storm.py)
combinations                       random options, next to the last release (combinations.py)
majority, busy                     five servers that fail; short leases under load (endurance.py)
sentinel, cluster, proxy, restart  planned failovers and restarts (maintenance.py)
kept, empty, stall, flush          short outages (outages.py)
refusals                           each command of each use is refused once (refusals.py)

The name of a file stands for all its scenarios.  The rounds are numbered from SEED on, which is
random if it is empty.  The logs of a round that fails are kept.  RLOCK names the program, and
SERVER the server.

A scenario is a function of a Place, the number of the round, and `note(what, ms)` for what it
measures.  It returns the promises that were broken, as sentences.
"""
import concurrent.futures
import os
import random
import shutil
import signal
import sys
import tempfile
import traceback

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(HERE, "..", "progs")]
import combinations  # noqa: E402
import endurance  # noqa: E402
import maintenance  # noqa: E402
import outages  # noqa: E402
import refusals  # noqa: E402
import storm  # noqa: E402
from common import Figures, Place, end_all  # noqa: E402

# How many rounds of these modules are played at the same time.
STAGES = ((2, [storm]), (1, [combinations, endurance, refusals]), (8, [maintenance, outages]))


def play_round(name, scenario, number, figures):
    place = Place(tempfile.mkdtemp(prefix=f"rlock-{name}.", dir="/tmp"))
    try:
        faults = list(scenario(place, number, lambda what, ms: figures.add(f"{name}: {what}", ms)))
    except Exception:
        faults = [traceback.format_exc()]
    finally:
        place.end()
    if faults:
        print(f"SCENARIOS={name} SEED={number} (see {place.directory}):", *faults[:20],
              sep="\n  ", flush=True)
    else:
        shutil.rmtree(place.directory)
    return not faults


def main(rounds, seed, *wanted):
    known = {name for _, modules in STAGES for module in modules
             for name in (module.__name__, *module.SCENARIOS)}
    for name in set(wanted) - known:
        return f"chaos: no scenario {name}; there are: {', '.join(sorted(known))}"
    for name in ("URL", "PREFIX", "TTL", "TOKENS", "HISTORY"):
        os.environ.pop("RLOCK_" + name, None)
    for name in ("REDISCLI_AUTH", "VALKEYCLI_AUTH"):
        os.environ.pop(name, None)
    first, figures, results = int(seed or random.randrange(10 ** 9)), Figures(), []
    for at_once, modules in STAGES:
        plan = [(name, scenario, number, figures)
                for number in range(first, first + int(rounds))
                for module in modules for name, scenario in module.SCENARIOS.items()
                if not wanted or name in wanted or module.__name__ in wanted]
        with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
            results += pool.map(lambda arguments: play_round(*arguments), plan)
    for name in sorted(figures.values):
        figures.show(name)
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return not (results and all(results))


def terminate(number, _frame):
    """Exits at once, since sys.exit would wait for the threads and their remaining rounds."""
    end_all()
    os._exit(128 + number)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, terminate)
    try:
        sys.exit(main(*sys.argv[1:]))
    finally:
        end_all()
