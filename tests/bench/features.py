# SPDX-License-Identifier: MIT
"""features.py REGEX: measures the rows that match, for features.sh.  README.md has the method."""
import contextlib
import os
import random
import re
import select
import shlex
import signal
import sys
import time
from pathlib import Path
from statistics import median, median_low
from typing import Dict, Iterator, List, NamedTuple

from feature_rows import PLAIN, Row, all_rows
from proxy import Hub
from relays import ROUND_TRIPS_MAX, Relays
from target import Target, read_targets

ROUNDS_MAX = 41
ROW_S = 0.5
SLOW_ROUNDS = 3  # for a row that has fewer after ROW_S
SLOW_ROW_S = 5
COUNTS = 2
RUN_LIMIT_S = 60


class Times(NamedTuple):
    wall_s: float
    cpu_s: float


class Round(NamedTuple):
    plain: Times
    feature: Times
    scripts: int


class Traffic(NamedTuple):
    round_trips: int
    sent_bytes: int


def install_crontab(environment: Dict[str, str]) -> None:
    settings = [f"{name}={value}\n" for name, value in environment.items()
                if re.fullmatch(r"PATH|RLOCK_URL|RLOCK_CONFIG|LD_PRELOAD|REDIRECT_\d+", name)]
    Path("installed").write_text("".join(settings) + Path("converted").read_text())


class Run:
    """One run of a row's command.  subprocess would add its own time, and has no processor time."""

    def __init__(self, row: Row, environment: Dict[str, str]) -> None:
        self.row = row
        words = shlex.split(row.command)
        files = [(os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
                 (os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0),
                 (os.POSIX_SPAWN_OPEN, 2, "errors", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)]
        if row.reads_crontab:
            install_crontab(environment)

        self.began = time.perf_counter()
        self.pid = os.posix_spawnp(words[0], words, environment, file_actions=files)
        self.pidfd = os.pidfd_open(self.pid)

    def has_ended(self, wait_s: float = 0) -> bool:
        has_ended = bool(select.select([self.pidfd], [], [], wait_s)[0])
        if not has_ended and time.perf_counter() > self.began + RUN_LIMIT_S:
            os.kill(self.pid, signal.SIGKILL)
            sys.exit(f"features: {self.row}: it has not ended after {RUN_LIMIT_S} s")
        return has_ended

    def finish(self) -> Times:
        while not self.has_ended(wait_s=1):
            pass
        wall_s = time.perf_counter() - self.began
        _, wait_status, usage = os.wait4(self.pid, 0)
        os.close(self.pidfd)

        status = os.waitstatus_to_exitcode(wait_status)
        if status not in self.row.statuses:
            sys.exit(f"features: {self.row}: it exited with {status}: {Path('errors').read_text()}")
        return Times(wall_s, usage.ru_utime + usage.ru_stime)


def needs_more_rounds(rounds: int, took_s: float) -> bool:
    return rounds < ROUNDS_MAX and took_s < (SLOW_ROW_S if rounds < SLOW_ROUNDS else ROW_S)


class Trial:
    """The measurements of one row."""

    def __init__(self, row: Row, targets: Dict[str, Target], relays: Relays) -> None:
        self.row = row
        self.target = targets[row.target]
        self.plain_target = targets["plain"]
        self.relays = relays
        self.relayed = {**self.target.environment, **relays.environment}

    def warm_up(self) -> None:
        """Fill the caches, including the server's of scripts.  A job that is to skip runs here."""
        self.row.before_each(self.target)
        Run(self.row, self.target.environment).finish()

    def time_plain_run(self) -> Times:
        """Only the second run counts, because a heavy feature leaves the first with cold caches."""
        Run(PLAIN, self.plain_target.environment).finish()
        return Run(PLAIN, self.plain_target.environment).finish()

    def time_feature(self) -> Times:
        environment = self.relayed if self.row.delay_ms else self.target.environment
        return Run(self.row, environment).finish()

    def time_round(self) -> Round:
        self.row.before_each(self.target)
        scripts_before = self.target.scripts()

        if random.random() < 0.5:
            plain, feature = self.time_plain_run(), self.time_feature()
        else:
            feature, plain = self.time_feature(), self.time_plain_run()
        return Round(plain, feature, self.target.scripts() - scripts_before)

    def time_rounds(self) -> List[Round]:
        self.relays.set("delay", self.row.delay_ms)
        began, rounds = time.monotonic(), []
        while needs_more_rounds(len(rounds), time.monotonic() - began):
            rounds.append(self.time_round())
        return rounds

    def count_traffic(self) -> Traffic:
        self.row.before_each(self.target)
        self.relays.set("mute")
        bytes_before = self.relays.sent_bytes

        run = Run(self.row, self.relayed)
        round_trips = self.relays.count_round_trips(run.has_ended)
        run.finish()
        return Traffic(round_trips, self.relays.sent_bytes - bytes_before)


@contextlib.contextmanager
def prepared(row: Row, target: Target) -> Iterator[None]:
    target.clear()
    if row.target == "single":
        rule = "+evalsha" if row.has_evalsha else "-evalsha"
        target.ask_primaries("ACL", "SETUSER", "jobs", rule)

    try:
        row.given(target)
        yield
    finally:
        target.end_runs()


def milliseconds(seconds: float) -> str:
    return f"{seconds * 1000:.1f} ms"


def time_cells(row: Row, rounds: List[Round]) -> List[str]:
    ratio = median(one.feature.wall_s / one.plain.wall_s for one in rounds)
    return [milliseconds(median(one.feature.wall_s for one in rounds)),
            "" if row.delay_ms else f"{ratio:.1f}",
            milliseconds(median(one.feature.cpu_s for one in rounds))]


def traffic_cells(row: Row, traffic: Traffic, scripts: int) -> List[str]:
    if scripts and not traffic.sent_bytes:
        sys.exit(f"features: {row}: rlock has bypassed the relays; is it a static binary?")

    kilobytes = traffic.sent_bytes / 1000
    is_counted = traffic.round_trips <= ROUND_TRIPS_MAX
    return [f"{kilobytes:.1f} KB",
            f"{kilobytes / row.jobs:.2f} KB" if row.jobs else "",
            str(scripts),
            str(traffic.round_trips) if is_counted else f"over {ROUND_TRIPS_MAX}"]


def measure(row: Row, targets: Dict[str, Target], hub: Hub) -> List[str]:
    target = targets[row.target]
    with prepared(row, target), contextlib.closing(Relays(hub, target.ports)) as relays:
        trial = Trial(row, targets, relays)
        trial.warm_up()
        rounds = trial.time_rounds()

        # A process that has to wait for the processor can only add to the count.
        traffic = min(trial.count_traffic() for _ in range(COUNTS))

    scripts = median_low(one.scripts for one in rounds)
    return time_cells(row, rounds) + traffic_cells(row, traffic, scripts)


def main(pattern: str) -> None:
    rows = [row for row in all_rows() if re.search(pattern, str(row))]
    if not rows:
        sys.exit(f"features: no row matches {pattern}")

    targets, hub = read_targets(), Hub()
    print("| feature | time | / a plain run | processor time | sent | for each job | scripts"
          " | round trips |")
    print("|---|---|---|---|---|---|---|---|")
    for row in rows:
        print("|", " | ".join([str(row), *measure(row, targets, hub)]), "|", flush=True)


if __name__ == "__main__":
    main(sys.argv[1])
