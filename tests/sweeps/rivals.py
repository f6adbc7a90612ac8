# SPDX-License-Identifier: MIT
"""rivals.py SETUP: a rival with -n meets a holder."""
import itertools
import os
import signal
import sys
import tempfile

from plain_run import (HANG_SECONDS, WORK, PlainRun, in_background, is_alive, section, state_of,
                       wait_until, wrapped)
from store import SERVERS, flush
from sweep import cleanup, expect, expect_equal, sweep

SETUP = sys.argv[1]
OPTIONS = "-t 1h --connect-timeout 1m --command-timeout 1m"
KINDS = ["-x", "-s", "-j 2"]
RIVALS = {"a run": wrapped, "a section": section}


# The ways to hold a lock.

def run_command(options):
    return PlainRun(wrapped(options)).await_work()


def begin_section(options):
    return PlainRun(section(options)).await_work()


def keep_writer_waiting(options):
    run = run_command(options)
    waiter = PlainRun(wrapped(f"-v {options}"))
    wait_until(lambda: "waiting" in waiter.output(), "the second run does not wait")
    return run


def outlast_outer_run(options):
    wait = 'until grep -q "^working as" /dev/stdout; do sleep 0.01; done'
    run = PlainRun(wrapped(options, f"{in_background(wrapped(options))} {wait}")).await_work()
    expect_equal("the outer run's exit status", run.process.wait(HANG_SECONDS), 0)
    return run


def outlast_worker(options):
    """The front is stopped, so it has yet to end the rest of the command."""
    command = f"echo $PPID; {in_background(['sh', '-c', WORK])} wait"
    run = PlainRun(wrapped(options, command)).await_work()
    front, worker = run.process, int(run.output().split()[0])
    front.send_signal(signal.SIGSTOP)
    cleanup.callback(front.send_signal, signal.SIGCONT)
    wait_until(lambda: state_of(front.pid) == "T", "the front does not stop")

    os.kill(worker, signal.SIGKILL)
    wait_until(lambda: not is_alive(worker), "the worker does not die")
    return run


WITH_WAITER = "a run with a waiter"
HOLDERS = {
    "a run": run_command,
    WITH_WAITER: keep_writer_waiting,
    "a section": begin_section,
    "a nested run whose outer run has ended": outlast_outer_run,
    "a run whose worker was killed": outlast_worker,
}
# The options of the holder, and the locks that the rival tries.
HOLDS = [(kind, "-k a", "a") for kind in KINDS] + [("-x", "-k a -k b -k c", "abc")]


def status_of_rival(kinds):
    if kinds in ({"-s"}, {"-j 2"}):
        return 3  # from its command
    # Slots next to another kind are a mistake, except that a local pool can be locked exclusively.
    return 78 if "-j 2" in kinds and (SETUP == "server" or "-s" in kinds) else 75


def check(holder, kind, keys, rival, rival_kind, key):
    flush()
    directory = tempfile.mkdtemp(dir=os.environ["T"])
    # The prefix keeps a late release from the last case away from this one.
    os.environ["RLOCK_PREFIX"] = os.path.basename(directory)
    urls = {"local": f"local:{directory}", "server": f"unix://{SERVERS[0].path}"}
    os.environ["RLOCK_URL"] = urls[SETUP]

    held = HOLDERS[holder](f"{OPTIONS} {kind} {keys}")
    run = PlainRun(RIVALS[rival](f"{OPTIONS} -n {rival_kind} -k {key}", "exit 3"))
    expect_equal("the rival's exit status", run.process.wait(HANG_SECONDS),
                 status_of_rival({kind, rival_kind}))
    expect(held.is_working(), "the holder's command has been stopped")


def cases():
    for holder, (kind, keys, tried), rival, rival_kind in itertools.product(HOLDERS, HOLDS, RIVALS,
                                                                            KINDS):
        if holder == WITH_WAITER and kind != "-x":
            continue  # the second run would share the lock instead of waiting
        for key in tried:
            row = holder, kind, keys, rival, rival_kind, key
            yield "{}, with {} {}, meets {} with {} -k {}".format(*row), check, *row


sweep(cases())
