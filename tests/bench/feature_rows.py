# SPDX-License-Identifier: MIT
"""The rows of features.py.

A feature with a size has one row for a usual size and one for ten times that, as far as rlock's
limits on keys and servers allow.
"""
import shlex
import subprocess
from pathlib import Path
from typing import Callable, Iterator, List, NamedTuple, Tuple

from target import JOB, Target

FAR_MS = 50

Step = Callable[[Target], object]


def nothing(target: Target) -> None:
    pass


def step(function: Callable[..., object], *arguments: object) -> Step:
    return lambda target: function(target, *arguments)


class Row(NamedTuple):
    text: str
    command: str  # split as a shell does, but not run by one
    given: Step = nothing  # once, on empty servers
    before_each: Step = nothing
    statuses: Tuple[int, ...] = (0,)
    jobs: int = 0  # if the row is to show the bytes for each job
    target: str = "single"
    delay_ms: int = 0
    has_evalsha: bool = True
    reads_crontab: bool = False  # the command takes its variables from the file `installed`

    def __str__(self) -> str:
        text = self.text if self.target == "single" else f"{self.target.rstrip(':')}: {self.text}"
        if self.delay_ms:
            text += f", {self.delay_ms} ms away"
        return text if self.has_evalsha else text + ", without +evalsha"


def numbered(template: str, count: int) -> str:
    return " ".join(template.format(number) for number in range(count))


def shell(script: str) -> str:
    return f"sh -ec {shlex.quote(script)}"


def with_options(options: str) -> Row:
    return Row(options, f"rlock -k a {options} true")


def with_keys(count: int) -> Row:
    return Row(f"{count} times -k", f"rlock {numbered('-k k{}', count)} true")


def of_jobs(action: str, count: int) -> Row:
    return Row(f"{action}, {count} jobs", f"rlock {action}", step(Target.add_jobs, count),
               jobs=count)


def of_names(action: str, count: int) -> Row:
    return Row(f"{action}, {count} names", f"rlock {action} {numbered('job{}', count)}",
               step(Target.add_jobs, count), jobs=count)


def with_empty_cache(row: Row) -> Row:
    return row._replace(text=f"{row.text}, empty script cache",
                        before_each=Target.empty_script_cache)


def write_crontab(_: Target, jobs: int) -> None:
    Path("crontab").write_text("".join(
        f"{number % 60} * * * * (/bin/rlock -k job{number} --max-run 30m) /opt/job {number}\n"
        for number in range(jobs)))


def convert_crontab(target: Target, jobs: int) -> None:
    write_crontab(target, jobs)
    source = Path("crontab").read_text().replace("/bin/rlock", "rlock").replace("/opt/job", "true")
    converted = subprocess.run(["rlock", "-q", "--crontab", "-"], input=source, text=True,
                               stdout=subprocess.PIPE, check=True)
    Path("converted").write_text(converted.stdout)


def pause_all(target: Target) -> None:
    target.delete_pauses()
    target.run("--pause '*'")


PLAIN = Row("a plain run", "rlock -k a true")
JOB_RUNS = Row("--every, runs", f"rlock -k a {JOB} true", before_each=Target.make_due)
JOB_SKIPS = Row("--every, skips", f"rlock -k a {JOB} true")
STATUS = Row("--status", "rlock --status a", step(Target.add_holders, 1, "-k a"))
DOCTOR = Row("--doctor", "rlock --doctor", statuses=(0, 1))


def single_runs() -> Iterator[Row]:
    yield PLAIN
    yield from map(with_options, ("--fence", "--supersede", "--shard id/8", "--max-run 1h",
                                  "--on-lost retake", "--metrics a.prom --report a.json"))
    yield Row("-n, busy", "rlock -k a -n true", step(Target.add_holders, 1, "-k a"), statuses=(75,))
    yield from map(with_keys, (2, 16))

    for count in 4, 40:
        yield Row(f"-s, next to {count} holders", "rlock -k a -s true",
                  step(Target.add_holders, count, "-k a -s"))
    for count in 4, 40:
        yield Row(f"-j {count}, the last slot", f"rlock -k a -j {count} true",
                  step(Target.add_holders, count - 1, f"-k a -j {count}"))


def scheduled_runs() -> Iterator[Row]:
    yield Row("--once, runs", "rlock -k a --once 1h true", before_each=Target.make_due)
    yield Row("--once, skips", "rlock -k a --once 1h true")
    yield from (JOB_RUNS, JOB_SKIPS, with_empty_cache(JOB_SKIPS))
    yield JOB_RUNS._replace(text="--every and a second -k, runs",
                            command=f"rlock -k a -k b {JOB} true")

    for count in 100, 1000:
        history = step(Target.fill_history, count)
        job = f"rlock -k a {JOB} --history {count} true"
        yield Row(f"--every --history {count}, runs", job, history, Target.make_due)
        yield Row(f"--every --history {count}, skips", job, history)
        yield Row(f"--runs, {count} runs", "rlock --runs a", history)
    yield with_options("--history 100")


def joined_runs() -> Iterator[Row]:
    acquire = "token=$(rlock --acquire a -t 15m)"
    with_token = "rlock -k a --token $token"
    release = "rlock --release a --token $token"

    for count in 2, 20:
        parallel = f"seq {count} | xargs -P 0 -I{{}}"
        yield Row(f"nested, one key, depth {count}", "rlock -k a " * count + "true")
        yield Row(f"nested, different keys, depth {count}",
                  numbered("rlock -k k{}", count) + " true")
        yield Row(f"{count} nested runs take turns",
                  "rlock -k a " + shell(f"{parallel} rlock -k a true"))
        yield Row(f"{count} sections",
                  shell("exec 9>section; " + "rlock -k a 9; rlock --unlock 9; " * count))
        yield Row(f"--acquire, {count} runs with --token, --release",
                  shell(f"{acquire}; " + f"{with_token} true; " * count + release))
        yield Row(f"--acquire, {count} runs with --token take turns, --release",
                  shell(f"{acquire}; {parallel} {with_token} true; {release}"))


def actions() -> Iterator[Row]:
    acquire = step(Target.run, "--acquire a -t 15m --note mine")
    yield Row("--renew", "rlock --renew a -t 15m --note mine", acquire)
    yield Row("--break", "rlock --break a", before_each=acquire)
    yield Row("--forget", "rlock --forget job0", before_each=step(Target.add_jobs, 1))
    yield DOCTOR

    for count in 10, 100:
        yield Row(f"--status, {count} waiters", "rlock --status a", step(Target.add_queue, count))
    for count in 20, 200:
        yield Row(f"--crontab, {count} jobs", "rlock --crontab crontab", step(write_crontab, count))

    # The manual's user cannot notify holders, so it would only wait for their next renewal.
    for count in 4, 40:
        yield Row(f"--stop, {count} holders", "rlock --stop a", target="default user",
                  before_each=step(Target.add_holders, count, "-k a -s"))


def operations() -> Iterator[Row]:
    for count in 100, 1000:
        crontab = step(convert_crontab, count)
        yield of_jobs("--pause '*'", count)._replace(before_each=Target.delete_pauses)
        yield of_jobs("--resume '*'", count)._replace(before_each=pause_all)
        yield Row(f"--register, {count} jobs", "rlock --register installed", crontab,
                  Target.make_due, jobs=count, reads_crontab=True)
        yield Row(f"--run-now, among {count} jobs", f"rlock --run-now job{count - 1}", crontab,
                  Target.make_due, reads_crontab=True)


def listings() -> Iterator[Row]:
    for action in "--list", "--list --metrics -", "--overdue":
        yield from (of_jobs(action, count) for count in (300, 3000))
    yield with_empty_cache(of_jobs("--list", 300))

    for action in "--list", "--overdue":
        yield from (of_names(action, count) for count in (10, 100))
        yield of_names(action, 100)._replace(delay_ms=FAR_MS)
    yield from (of_names("--overdue", count) for count in (1000, 10000))


def without_evalsha() -> Iterator[Row]:
    for row in (PLAIN, with_options("--fence"), JOB_RUNS, JOB_SKIPS, STATUS, of_jobs("--list", 300),
                of_names("--list", 100)._replace(delay_ms=FAR_MS)):
        yield row._replace(has_evalsha=False)


def local_locks() -> Iterator[Row]:
    yield from (PLAIN, with_options("-s"), with_keys(2), with_keys(16), STATUS)
    for count in 100, 1000:
        files = step(Target.add_lock_files, count)
        yield Row(f"next to {count} keys", PLAIN.command, files)
        yield Row(f"--list, {count} keys", "rlock --list", files)


def other_targets() -> Iterator[Row]:
    yield from (row._replace(target="local:") for row in local_locks())
    for target in "3 servers", "9 servers":
        yield from (row._replace(target=target) for row in (PLAIN, with_keys(16), STATUS))

    yield with_options("--replicas 1")._replace(target="Sentinel")
    for target in "Sentinel", "cluster", "TLS":
        for row in (PLAIN, JOB_RUNS, with_keys(16), of_jobs("--overdue", 20),
                    of_names("--overdue", 20), DOCTOR):
            yield row._replace(target=target)


def all_rows() -> List[Row]:
    return [*single_runs(), *scheduled_runs(), *joined_runs(), *actions(), *operations(),
            *listings(), *without_evalsha(), *other_targets()]
