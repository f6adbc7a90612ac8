# SPDX-License-Identifier: MIT
"""top_of_the_hour.py TEXT HOSTS JOBS warm|empty: one row of slow_link.sh.

Every host starts every line of one converted crontab at the same moment.  The last argument is
the state of the server's script cache.  The runs connect to RLOCK_URL, which is behind the link.
Everything else uses REDIS_SOCK, and the files are in REDIS_DIR.
"""
import collections
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import List, NamedTuple, Optional

from admin import Admin

JOB_S = 2
LIMIT_S = 240
SAMPLE_S = 0.1

Run = subprocess.Popen


class Storm(NamedTuple):
    statuses: List[Optional[int]]  # None for a run that has not ended
    took_s: float
    sent_bytes: int
    most_connections: int


def converted_lines(jobs: List[str]) -> List[str]:
    """Returns the commands that cron would run for hourly jobs that are due now."""
    schedule = f"{time.localtime().tm_min} * * * *"
    mark = f"{Path('rlock').absolute()} --max-run 30m"
    Path("crontab").write_text("".join(
        f"{schedule} ({mark} -k {job}) echo {job} >>started && sleep {JOB_S}\n"
        for job in jobs))

    crontab = subprocess.check_output([os.environ["RLOCK"], "--crontab", "crontab"], text=True)
    return re.findall(rf"^{re.escape(schedule)} (.*)", crontab, re.M)


def start_together(lines: List[str]) -> List[Run]:
    """Each run is a shell that says that it is ready, and then waits for the end of its input."""
    gate, gate_writer = os.pipe()
    ready, ready_writer = os.pipe()
    with open("errors", "a") as errors:
        runs = [Run(["sh", "-c", f"echo; exec >/dev/null; read -r _; {line}"],
                    stdin=gate, stdout=ready_writer, stderr=errors) for line in lines]
    os.close(gate)
    os.close(ready_writer)

    with open(ready) as reports:
        reports.read()
    os.close(gate_writer)
    return runs


def kill_tree(pid: int) -> None:
    """A worker would outlive its front, and keep trying to release the lock."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        os.kill(pid, signal.SIGSTOP)
        try:
            for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
                kill_tree(int(child))
        finally:
            os.kill(pid, signal.SIGKILL)


def run_storm(server: Admin, lines: List[str]) -> Storm:
    bytes_before, most_connections = server.bytes_from_others(), 0
    runs = start_together(lines)
    began = time.monotonic()

    try:
        while any(run.poll() is None for run in runs) and time.monotonic() < began + LIMIT_S:
            time.sleep(SAMPLE_S)
            connections = server.figure("clients", "connected_clients") - 1
            most_connections = max(most_connections, connections)
        return Storm([run.poll() for run in runs], time.monotonic() - began,
                     server.bytes_from_others() - bytes_before, most_connections)
    finally:
        for run in runs:
            if run.poll() is None:
                kill_tree(run.pid)


def recorded_outcomes(job: str) -> List[str]:
    history = subprocess.run(
        [os.environ["RLOCK"], "-u", f"unix://{os.environ['REDIS_SOCK']}", "--runs", job, "--json"],
        stdout=subprocess.PIPE, text=True)
    return [json.loads(line)["outcome"] for line in history.stdout.splitlines()]


def job_misses(jobs: List[str]) -> List[str]:
    """Returns a sentence for each job that has not run once, or is not recorded as one run."""
    starts = collections.Counter(Path("started").read_text().split())
    outcomes = {job: recorded_outcomes(job) for job in jobs}
    return [f"{job}: starts: {starts[job]}, history: {outcomes[job]}"
            for job in jobs if starts[job] != 1 or outcomes[job] != ["ran"]]


def run_misses(storm: Storm) -> List[str]:
    return [f"{count} runs had not ended after {LIMIT_S} s" if status is None else
            f"{count} runs exited with {status}"
            for status, count in collections.Counter(storm.statuses).items() if status != 0]


def commonest_messages() -> List[str]:
    lines = Path("errors").read_text().splitlines()
    counts = collections.Counter(re.sub(r"\bjob\d+", "JOB", line) for line in lines)
    return [f"{count} times: {message}" for message, count in counts.most_common(3)]


def main(text: str, hosts: str, job_count: str, cache: str) -> None:
    os.chdir(os.environ["REDIS_DIR"])
    Path("rlock").symlink_to(os.environ["RLOCK"])  # a mark needs this name
    Path("started").touch()
    server = Admin(os.environ["REDIS_SOCK"])
    jobs = [f"job{number}" for number in range(int(job_count))]

    # A new server knows no scripts.  It learns them from one earlier job on three hosts.
    if cache == "warm":
        run_storm(server, converted_lines(["earlier"]) * 3)
    storm = run_storm(server, converted_lines(jobs) * int(hosts))

    # The connections of killed runs could keep the server at maxclients.
    server.ask("CLIENT", "KILL", "TYPE", "normal")
    bad_jobs = job_misses(jobs)
    took = f"over {LIMIT_S} s" if None in storm.statuses else f"{storm.took_s:.1f} s"
    print(f"| {text} | {storm.statuses.count(0)} of {len(storm.statuses)}"
          f" | {len(jobs) - len(bad_jobs)} of {len(jobs)} | {took}"
          f" | {storm.sent_bytes / 1e6:.2f} MB | {storm.most_connections} |")

    misses = run_misses(storm) + bad_jobs
    if misses:
        sys.exit("\n".join(f"slow_link: {text}: {line}" for line in misses + commonest_messages()))


if __name__ == "__main__":
    main(*sys.argv[1:])
