# SPDX-License-Identifier: MIT
"""endurance.py: scenarios in which the trouble lasts for the whole round.

majority  Ten loops contend for a lock on five servers.  Again and again, one or two servers are
          frozen, or killed and restarted with their data.  No two commands may overlap, and no key
          may be left.
busy      A hundred runs hold a lease of 1.5 s each, next to two busy loops for each processor.
          None may lose its lock, and nine in ten of the renewals that are due have to arrive.
"""
import concurrent.futures
import os
import random
import re
import signal
import time

from common import RLOCK, STAMP, wait_for
from history import Run, exclusion, read_log, statuses
from setups import DATA, HOST, Server


def disturb_a_minority(servers, chance, ttl):
    few = chance.sample(servers, chance.choice((1, 2, 2)))
    killed = [server for server in few if chance.random() < 0.4]
    for server in few:
        server.process.send_signal(signal.SIGKILL if server in killed else signal.SIGSTOP)
    time.sleep(chance.uniform(0, 2 * ttl))
    for server in few:
        if server in killed:
            server.process.wait()
            server.start()
        else:
            server.process.send_signal(signal.SIGCONT)
    time.sleep(ttl)  # so that the holder gives them its lock again


def majority(place, number, note):
    ttl, chance, log = 1, random.Random(number), place.path("commands")
    servers = [Server(place, f"server{n}", DATA + "appendonly yes\nappendfsync always\n")
               for n in range(5)]
    urls = [f"--url=redis://{HOST}:{server.port}" for server in servers]
    runs = {str(n): Run(str(n), "x", "k", ttl, True, 0) for n in range(150)}

    def contend(run):
        run.started = 0
        run.status = place.start("runs", [
            RLOCK, *urls, "-k", run.key, "-t", ttl, "-w", 300, "--retry-delay", "10ms",
            "--retry-max", "200ms", "--", STAMP, log, "work", run.name, chance.randrange(30),
        ]).wait(360)

    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        pending = [pool.submit(contend, run) for run in runs.values()]
        while not all(one.done() for one in pending):
            disturb_a_minority(servers, chance, ttl)
    read_log(log, runs)
    yield from exclusion(runs.values(), [])
    for run in runs.values():
        yield from statuses(run)
    wait_for(lambda: all(server.ask("dbsize") == 0 for server in servers), "the keys to go")


def busy(place, number, note):
    holders, seconds, ttl_ms = 100, 10, 1500
    server = Server(place, "server", DATA)
    for _ in range(2 * len(os.sched_getaffinity(0))):
        place.start("load", ["sh", "-c", "while :; do :; done"])
    runs = [place.start("runs", [RLOCK, "-u", f"redis://{HOST}:{server.port}", "-k", n,
                                 "-t", f"{ttl_ms}ms", "--", "sleep", seconds])
            for n in range(holders)]
    for run in runs:
        if run.wait(seconds + 60) != 0:
            yield f"a run exited with {run.returncode}"
    scripts = int(re.search(r"cmdstat_eval:calls=(\d+)", server.ask("info", "commandstats"))[1])
    renewals, due = scripts - 2 * holders, holders * seconds * 3000 // ttl_ms
    if renewals < due * 0.9:
        yield f"only {renewals} of {due} renewals arrived"
    if server.ask("dbsize") != 0:
        yield "keys are left"


SCENARIOS = {"majority": majority, "busy": busy}
