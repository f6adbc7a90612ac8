# SPDX-License-Identifier: MIT
"""The servers that a row of features.py uses, and the states that a row can put them in."""
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path
from typing import Dict, List, Set

from admin import Admin
from small_server import wait_until

# The options that --crontab gives a daily job.
JOB = "--every '0 2 * * *' -w 6h -t 2m --attempts 1"

COPY_JOB = """
for _, key in ipairs(redis.call("KEYS", "*")) do
  for number = 1, ARGV[1] - 1 do
    redis.call("COPY", key, (key:gsub("job0", "job" .. number)))
  end
end"""


class Target:
    def __init__(self, url: str, addresses: List[str]) -> None:
        self.url = url
        self.addresses = addresses
        self.environment = {**os.environ, "RLOCK_URL": url}
        self.servers = [Admin(address) for address in addresses]
        self.primaries = [server for server in self.servers if server.ask("ROLE")[0] == "master"]
        self.started: List["subprocess.Popen[bytes]"] = []

    @property
    def ports(self) -> Set[int]:
        """All ports that rlock may connect to."""
        in_url = re.findall(r"127\.0\.0\.1:(\d+)", self.url)
        return {int(port) for port in in_url + self.addresses if port.isdigit()}

    def scripts(self) -> int:
        return sum(server.scripts() for server in self.servers)

    def ask_primaries(self, *words: object) -> None:
        for server in self.primaries:
            server.ask(*words)

    def run(self, arguments: str) -> None:
        subprocess.run(["rlock", *shlex.split(arguments)], env=self.environment, check=True,
                       stdout=subprocess.DEVNULL, timeout=60)

    def start(self, arguments: str) -> "subprocess.Popen[bytes]":
        """The command lasts until end_runs, or until rlock stops it."""
        process = subprocess.Popen(
            ["rlock", "-q", "-w", "5m", *shlex.split(arguments), "-c", "echo; cat"],
            env=self.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.started.append(process)
        return process

    def end_runs(self) -> None:
        while self.started:
            process = self.started.pop()
            process.terminate()
            process.communicate()

    def clear(self) -> None:
        self.end_runs()
        self.ask_primaries("FLUSHALL")
        shutil.rmtree("locks", ignore_errors=True)
        os.mkdir("locks")

    def empty_script_cache(self) -> None:
        self.ask_primaries("SCRIPT", "FLUSH")

    def add_holders(self, count: int, arguments: str) -> None:
        for holder in [self.start(arguments) for _ in range(count)]:
            if not holder.stdout.readline():
                raise RuntimeError(f"rlock {arguments} did not get the lock")

    def add_queue(self, waiters: int) -> None:
        """The lock is a."""
        self.add_holders(1, "-k a")
        for _ in range(waiters):
            self.start("-k a")
        wait_until(lambda: self.primaries[0].ask("ZCARD", "rlock:queue:{lock:a}") == waiters)

    def add_jobs(self, count: int) -> None:
        """The jobs are job0, job1 and so on.  On one server, the others are copies of the first."""
        is_single = len(self.primaries) == 1
        for number in range(1 if is_single else count):
            self.run(f"-k job{number} {JOB} --history 100 true")
        if is_single:
            self.ask_primaries("EVAL", COPY_JOB, 0, count)

    def add_lock_files(self, count: int) -> None:
        for number in range(count):
            self.run(f"-k file{number} true")

    def fill_history(self, runs: int) -> None:
        """The job is a."""
        for _ in range(runs):
            self.run(f"-k a {JOB} --history {runs} --force true")

    def delete_pauses(self) -> None:
        for server in self.primaries:
            for key in server.ask("KEYS", "rlock:pause:*"):
                server.ask("DEL", key)

    def make_due(self) -> None:
        """Delete all that says that a job is done, but not its history."""
        for server in self.primaries:
            for key in server.ask("KEYS", "*"):
                if not key.startswith("rlock:runs:"):
                    server.ask("DEL", key)


def read_targets() -> Dict[str, Target]:
    """Reads the file that features.sh has written."""
    lines = [line.split("\t") for line in Path("targets").read_text().splitlines()]
    return {name: Target(url, addresses.split()) for name, url, addresses in lines}
