# SPDX-License-Identifier: MIT
"""outages.py: short outages of a real server, while rlock is at work.

The server restarts with its data or without, stalls, each for 3 s, or gets FLUSHALL.  Each
round has these runs, on four locks.  A command takes 3 s to stop.

long    A holder runs until after the outage, and three runs wait.
short   A holder ends during the outage, and three runs wait.
alone   A holder runs until after the outage, and nobody waits.
job     An --every job ends during the outage, and another host waits for it.

An early run asks for each lock during the outage, and a newcomer for the first two just after it.

Only a newcomer may overlap with a holder, and only if the server has lost its data.  No lock may
be idle for longer than the hold-back, and after a stall there is none.  The job has to run once.
"""
import functools
import random
import re
import signal
import time

import maintenance
from common import wait_for
from setups import DATA, HOST, Server

TTL = 15
OUTAGE = 3
HOLD_BACK = 8
TO_CONNECT = 2  # a waiter pauses for up to a second, and the host is busy


class Restart:
    settings, loses_data, has_gap = "appendonly yes\n", False, True
    idle_max = HOLD_BACK + TO_CONNECT

    def __init__(self, place):
        self.server = Server(place, "server", DATA + self.settings)
        self.url = f"redis://{HOST}:{self.server.port}"

    def begin(self):
        self.server.process.terminate()
        self.server.process.wait()

    def end(self):
        self.server.start()


class EmptyRestart(Restart):
    settings, loses_data = "", True


class Stall(Restart):
    idle_max = 2 + TO_CONNECT  # a grant to a waiter that has given up its token lasts 2 s

    def __init__(self, place):
        super().__init__(place)
        # An early run would hold back on a server that has just started.
        wait_for(lambda: self.uptime() > HOLD_BACK, "the server to age")

    def uptime(self):
        return int(re.search(r"uptime_in_seconds:(\d+)", self.server.ask("info", "server"))[1])

    def begin(self):
        self.server.process.send_signal(signal.SIGSTOP)

    def end(self):
        self.server.process.send_signal(signal.SIGCONT)


class Flush(Restart):
    loses_data, has_gap = True, False
    idle_max = 5 + TTL / 2 + 5  # the first waiter's look, and the hold-back

    def begin(self):
        self.server.do("flushall")

    def end(self):
        pass


class Round(maintenance.Round):
    ttl, to_stop = TTL, 3

    def start_holders_and_waiters(self):
        for lock in self.locks:
            self.run(lock, "holder")
        wait_for(lambda: self.place.read("commands").count("begin") == len(self.locks),
                 "the holders")
        for lock, count in (("long", 3), ("short", 3), ("job", 1)):
            for n in range(count if lock in self.locks else 0):
                self.run(lock, f"waiter{n}", 0.05)
        self.wait_for_waiters()

    def play(self, number, note):
        # Without a gap, no run is early, and a job that has ended is forgotten.
        self.locks = ("long", "short", "alone", "job") if self.setup.has_gap else ("long", "short")
        self.start_holders_and_waiters()
        time.sleep(random.uniform(0, TTL / 3))  # any point between two renewals
        self.setup.begin()
        for lock in self.locks:
            ends_in_outage = lock in ("short", "job")
            self.end_in(random.uniform(0.1, OUTAGE - 0.5) if ends_in_outage else OUTAGE + 4,
                        lock + "-holder")
        if self.setup.has_gap:
            ends_at = time.time() + OUTAGE
            time.sleep(0.5)
            for lock in self.locks:
                self.run(lock, "early", 0.05)
            wait_for(lambda: all("trying again" in self.place.read(lock + "-early.log")
                                 for lock in self.locks), "the early runs")
            time.sleep(max(ends_at - time.time(), 0))
        self.setup.end()
        self.back_at = time.time()
        time.sleep(random.uniform(0, 0.5))
        for lock in ("long", "short"):
            self.run(lock, "newcomer", 0.3)
        for run in self.runs.values():
            run.wait(90)

    def may_overlap(self, one, other):
        return self.setup.loses_data and "holder" in one.name and "newcomer" in other.name

    def faults(self, note):
        for name, run in self.runs.items():
            if run.returncode != 0 and not (
                    run.returncode == 76 and self.setup.loses_data and "holder" in name):
                yield f"{name} exited with {run.returncode}"
        for lock in (lock for lock in self.locks if lock != "job"):
            yield from self.overlaps(lock)
            busy_until, idle = self.back_at, 0
            for span in self.spans(lock):
                idle, busy_until = max(idle, span.begin - busy_until), max(busy_until, span.end)
            note(f"the longest time that the lock {lock} was idle", idle * 1000)
            if idle > self.setup.idle_max:
                yield f"the lock {lock} was idle for {idle:.1f} s"
        if "job" in self.locks:
            yield from self.repeats()


OUTAGES = {"kept": Restart, "empty": EmptyRestart, "stall": Stall, "flush": Flush}
SCENARIOS = {name: functools.partial(Round.scenario, setup) for name, setup in OUTAGES.items()}
