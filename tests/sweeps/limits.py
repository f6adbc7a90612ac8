# SPDX-License-Identifier: MIT
"""limits.py lasting|passing|starting: a waiter with a limit meets a fault that lasts, one that
passes, or a server that starts during its wait."""
import itertools
import json
import os
import re
import signal
import sys

from address import ALL, OUTAGES, RETRIED, STATUSES
from plain_run import nested, rlock, section, step, wrapped
from setups import SETUPS, Majority, OneServer
from store import EXCLUSIVE, HOUR, OK, POOL, make_outer_token, make_token
from sweep import expect, sweep

TIMEOUT = 2  # the default of --connect-timeout and --command-timeout; all times are in seconds
OUTAGE = 8  # a waiter in the queue asks again after 5 seconds, and that request has to time out
TICK = 0.001  # the smallest step of the clock

DENIALS = ["WRONGPASS", "NOPERM"]
REFUSED_WRITES = ["OOM", "READONLY"]
FEW = ["healthy", "down", "frozen", "OOM"]


class Limit:
    def __init__(self, options, wait=None, retries=None):
        """The times are those of -w and of -r."""
        self.options, self.wait, self.retries = options, wait, retries
        self.seconds = min(time for time in (wait, retries) if time is not None)


# The limits, and the lasting conditions that they meet.  -r 2 ends before a request times out.
SINGLE_TRY = Limit("-n", wait=0)
SHORT_WAIT = Limit("-w 0.85", wait=0.85)  # the first vote times out in the last try
LIMITS = {
    SINGLE_TRY: ALL,
    Limit("-w 6", wait=6): ALL,
    Limit("-r 6", retries=3.5): ALL,
    Limit("-r 2", retries=0.3): ["down", "frozen"],
    SHORT_WAIT: ["frozen"],
    Limit("-r 9 -w 3", wait=3, retries=6.5): FEW,
    Limit("-r 6 -w 6", wait=6, retries=3.5): FEW,
}
# These outlast OUTAGE.
LONG_WAIT, MANY_RETRIES = Limit("-w 14", wait=14), Limit("-r 16", retries=13.5)


# The reasons to wait.  Each function blocks the lock on one server.

def add_holder(lock):
    lock.server("SET", lock.name, make_token("a"), "PX", HOUR)


def add_other_program(lock):
    lock.server("SET", lock.name, "without an expiry")


def add_hold_back(lock):
    lock.server("SET", lock.key("outage"), "wait", "PX", HOUR)


def end_suspicion(lock):
    """A run that starts during an outage then treats a young server like an old one."""
    run_id = re.search(r"run_id:(\w+)", lock.server("INFO", "server"))[1]
    lock.server("SET", lock.key("outage"), f"over:{run_id}")


class Waiter:
    def __init__(self, block, setup=OneServer, subscribes=True, polls=False):
        self.block, self.setup, self.subscribes, self.polls = block, setup, subscribes, polls
        self.has_queue = setup is not Majority

    def words(self, options):
        return wrapped(options)

    def unblock(self, lock):
        lock.server("DEL", lock.name)


class TurnWaiter(Waiter):
    """It joins a holder, but another run has the turn.  `form` is nested or step."""

    def __init__(self, form, **more):
        super().__init__(self.add_sibling, **more)
        self.form, self.outer = form, make_outer_token(is_run=form is nested)

    def add_sibling(self, lock):
        assert lock.ask("acquire", EXCLUSIVE, self.outer) == OK
        assert lock.begin_step(self.outer, make_token("a"))

    def words(self, options):
        return self.form(self.outer, options)

    def unblock(self, lock):
        lock.ask("release", EXCLUSIVE, make_token("a"))


WAITERS = {
    "a queued waiter": Waiter(add_holder),
    "a waiter in a hold-back": Waiter(add_hold_back),
    "a waiter that cannot subscribe": Waiter(add_holder, subscribes=False, polls=True),
    "a waiter after another program": Waiter(add_other_program, polls=True),
    "a waiter on three servers": Waiter(add_holder, Majority, polls=True),
    "a nested run that waits for its turn": TurnWaiter(nested),
    "a step that waits for its turn": TurnWaiter(step),
    "a step that waits on three servers": TurnWaiter(step, setup=Majority, polls=True),
}
# Until the server has answered, the others do not differ from the first of these.
NEW_RUNS = ["a queued waiter", "a waiter on three servers"]


class Wait:
    """A run that meets the condition from its start, or once it has found the lock busy."""

    def __init__(self, waiter, limit, condition, is_new):
        self.waiter, self.setup = waiter, waiter.setup()
        for address, lock in zip(self.setup.primaries, self.setup.locks()):
            address.subscribes = waiter.subscribes
            end_suspicion(lock)
            waiter.block(lock)

        self.become(condition if is_new else "healthy")
        self.run = self.setup.start(waiter.words(f"-v -k k {limit.options}"))
        self.started_ms = self.run.now_ms
        if not is_new:
            self.run.await_fact(lambda: "waiting" in self.run.output(), "the run does not wait")
            self.become(condition)

    def become(self, condition):
        for address in self.setup.primaries:
            address.become(condition)

    def unblock(self):
        for lock in self.setup.locks():
            self.waiter.unblock(lock)
            end_suspicion(lock)

    def has_lock(self):
        return "acquired" in self.run.output()

    def expect_end(self, earliest, latest):
        self.run.pass_time(30, until=self.has_lock)
        expect(self.has_lock() or self.run.has_ended(), "the wait does not end")
        seconds = (self.run.now_ms - self.started_ms) / 1000
        expect(earliest <= seconds <= latest,
               f"the wait has ended after {seconds} s instead of {earliest:g} to {latest:g} s")

    def expect_to_give_up(self, status, earliest, latest):
        self.expect_end(earliest, latest)
        expect(not self.has_lock(), "the run has taken a busy lock")
        self.run.expect_status(status)


# How a wait has to end.  These functions return a status, and the earliest and latest time.

def overrun(condition):
    if condition != "frozen":
        return 0
    # The last request gets up to a second for its answer, even beyond -w or -r.
    return 1


def end_at_limit(waiter, seconds, condition):
    """Returns the earliest and latest time if -w or -r ends the wait."""
    latest = seconds + overrun(condition)
    if condition != "frozen" or waiter.has_queue:
        return seconds, latest

    # If a vote times out in the last try, the release that follows it has to time out, too.  Only
    # with SHORT_WAIT is that certain; otherwise it depends on the random pauses between the tries.
    # That release takes up to another second.
    return (latest + TICK if seconds == SHORT_WAIT.wait else seconds), latest + 1


def end_of_new_run(waiter, limit, condition):
    status = STATUSES.get(condition, 69)
    if condition in DENIALS:
        return status, 0, 0
    if condition in REFUSED_WRITES and not limit.wait:
        # A refusal may last, so a new run retries it only if -w limits the wait.
        return status, 0, 0
    if condition == "READONLY" and not waiter.has_queue:
        # READONLY is retried in case of a failover, and independent servers have none.
        return status, 0, 0
    if limit is SINGLE_TRY:
        seconds = TIMEOUT if condition == "frozen" else 0
    else:
        # A new run keeps trying to connect until -w or, without it, --connect-timeout expires.
        if limit.wait:
            return status, *end_at_limit(waiter, limit.wait, condition)
        seconds = TIMEOUT
    return status, seconds, seconds + overrun(condition)


def end_of_waiter(waiter, limit, condition):
    seconds = limit.seconds
    if condition in DENIALS:
        return 77, 0, seconds  # at the next request
    if condition == "OOM" and not waiter.has_queue:
        # Several servers have no queue, so their waiters treat OOM as a new run does.
        return (78, seconds, seconds) if limit.wait else (78, 0, 0.1)  # at the first poll

    counts_polls = waiter.polls and seconds == limit.retries
    if counts_polls and condition == "healthy":
        # -r counts the polls, and each delay between two polls is shortened by up to half.
        return 75, seconds / 2, seconds - TICK
    if counts_polls and condition == "frozen" and seconds < TIMEOUT:
        # -r does not count the wait for a reply, so a hung server adds --command-timeout.
        return 75, seconds + overrun(condition), seconds + TIMEOUT + overrun(condition)
    return 75, *end_at_limit(waiter, limit.seconds, condition)


def check_lasting(waiter, limit, condition, is_new):
    rule = end_of_new_run if is_new and condition != "healthy" else end_of_waiter
    Wait(waiter, limit, condition, is_new).expect_to_give_up(*rule(waiter, limit, condition))


def outlast_outage(waiter, limit, condition, is_new):
    wait = Wait(waiter, limit, condition, is_new)
    wait.run.pass_time(OUTAGE)
    expect(not wait.run.has_ended(), "the outage has ended the wait")
    expect("trying again" in wait.run.output(), "the run has not noticed the outage")
    wait.become("healthy")
    wait.run.settle()  # a server that was frozen now reads the old requests
    return wait


def check_free_after_outage(waiter, limit, condition, is_new):
    wait = outlast_outage(waiter, limit, condition, is_new)
    wait.unblock()
    wait.expect_end(OUTAGE, limit.seconds)
    wait.run.await_work().finish(3)
    wait.run.expect_status(3)


def check_busy_after_outage(waiter, limit, condition, is_new):
    wait = outlast_outage(waiter, limit, condition, is_new)
    if waiter.polls and limit.retries:
        # -r counts the polls, and a failed try is not a poll, so an outage can double the wait.
        wait.expect_to_give_up(75, limit.seconds + TICK, 2 * limit.seconds)
    else:
        wait.expect_to_give_up(75, limit.seconds, limit.seconds)


def is_distinct(name, limit, condition, is_new):
    """Is this case possible, and not the same as another?"""
    if condition == "healthy":
        return is_new
    return name in NEW_RUNS if is_new else limit is not SINGLE_TRY


def describe(name, limit, condition, is_new):
    return f"{name}, with {limit.options}; the server {'is' if is_new else 'becomes'} {condition}"


def lasting_cases():
    for name, (limit, conditions), is_new in itertools.product(WAITERS, LIMITS.items(),
                                                               (True, False)):
        for condition in conditions:
            if is_distinct(name, limit, condition, is_new):
                yield (describe(name, limit, condition, is_new),
                       check_lasting, WAITERS[name], limit, condition, is_new)


def passing_cases():
    for name, limit, condition, is_new in itertools.product(
            WAITERS, (LONG_WAIT, MANY_RETRIES), OUTAGES + RETRIED, (True, False)):
        case = WAITERS[name], limit, condition, is_new
        rule = end_of_new_run if is_new else end_of_waiter
        _, earliest_end, _ = rule(*case[:3])
        if not is_distinct(name, limit, condition, is_new) or earliest_end < OUTAGE:
            continue

        start = describe(name, limit, condition, is_new)
        yield f"{start}, and then the lock is free", check_free_after_outage, *case
        if condition == "down":
            yield f"{start}, and then the lock is busy", check_busy_after_outage, *case


# A server that starts during the wait.  Its uptime follows the clock of the run.

DOWN = 0.5  # for how long the run finds no server
RECOVERY = 8
# A script adds the fraction of the real clock to the whole seconds of the imitated uptime.
RECOVERED = RECOVERY, RECOVERY + 2
LAST_TRY = 0.3
SHORT_LIMITS = ["-w 3", "-r 4", "-n --connect-timeout 2"]
KINDS = ["", "-s", "-j 2", "-k k2 -k k3", "--every 1d --history 3", "--supersede",
         "--on-unreachable run", "--on-unreachable skip", "--on-unreachable local"]


class EarlyWait(Wait):
    """A run that starts just before its server.  Times count from the start of the server."""

    def __init__(self, setup, words, is_held=False):
        self.setup = SETUPS[setup]()
        if is_held:
            self.take_lock(words)

        self.become("down")
        self.run = self.setup.start(words)
        self.run.pass_time(DOWN)
        self.started_ms = self.run.now_ms
        self.start_server()
        self.run.pass_time(TIMEOUT, until=self.has_answer)
        expect(self.has_answer(), "the run has not noticed that the server has just started")
        self.answered = (self.run.now_ms - self.started_ms) / 1000

    def start_server(self):
        since_ms = self.run.now_ms
        self.setup.primaries[0].uptime = lambda: (self.run.now_ms - since_ms) // 1000
        self.become("healthy")

    def take_lock(self, words):
        kind = POOL if "-j" in words else EXCLUSIVE
        for digit in "ab":  # a pool has two slots
            self.setup.locks()[0].ask("acquire", kind, make_token(digit))

    def has_answer(self):
        return "just started" in self.run.output()

    def expect_to_run(self):
        self.expect_end(*RECOVERED)
        self.run.pass_time(2, until=self.run.has_started)
        self.run.await_work().finish(3)
        self.run.expect_status(3)

    def expect_to_fail(self, message):
        latest = self.answered + RECOVERY + 1 + TIMEOUT + LAST_TRY
        self.expect_to_give_up(69, RECOVERY, latest)
        expect(not self.run.has_started(), "the command has run without the lock")
        expect(message in self.run.output(), f"the run does not say '{message}'")


def check_stays_free(setup, options):
    report = os.path.join(os.environ["T"], "report")
    wait = EarlyWait(setup, wrapped(f"{options} -E 0 --report {report}"))
    wait.expect_to_run()
    with open(report) as file:
        waited = json.load(file)["wait_ms"] / 1000 - DOWN
    expect(RECOVERED[0] <= waited <= RECOVERED[1], f"the report has {waited} s after the start")


def check_connection_breaks(setup, options):
    wait = EarlyWait(setup, wrapped(f"{options} -E 0"))
    wait.run.pass_time(5)
    wait.setup.primaries[0].close_connections()
    wait.expect_to_run()


def check_is_held(setup, options):
    EarlyWait(setup, wrapped(options), is_held=True).expect_to_give_up(75, 0, 3 - DOWN)


def check_is_taken(setup, options):
    wait = EarlyWait(setup, wrapped(options))
    wait.take_lock(options.split())
    wait.expect_to_give_up(75, *RECOVERED)


def check_restarts(setup, options):
    wait = EarlyWait(setup, wrapped(f"{options} -E 0"))
    wait.run.pass_time(5)
    wait.become("down")
    wait.start_server()
    wait.expect_to_fail("has restarted again")


def check_goes_down(setup, options):
    wait = EarlyWait(setup, wrapped(f"{options} -E 0"))
    wait.run.pass_time(5)
    wait.become("down")
    wait.expect_to_fail("failed again")


def check_sigterm(setup, options):
    wait = EarlyWait(setup, wrapped(options))
    wait.run.pass_time(5)
    wait.run.process.send_signal(signal.SIGTERM)
    wait.run.await_fact(wait.run.has_ended, "SIGTERM does not end the wait")
    wait.expect_to_give_up(143, 5, 5 + wait.answered + TICK)


def check_section(setup, options):
    EarlyWait(setup, section(options)).expect_to_run()


def check_acquire(setup, options):
    wait = EarlyWait(setup, rlock(f"{options} --acquire -t 1h"))
    wait.expect_end(*RECOVERED)
    wait.run.expect_status(0)
    expect(wait.setup.locks()[0].is_held(), "the lock is free")


SEQUELS = {
    "the lock stays free": check_stays_free,
    "the connection breaks": check_connection_breaks,
    "the lock is held from the start": check_is_held,
    "another run takes the lock": check_is_taken,
    "the server restarts again": check_restarts,
    "the server goes down again": check_goes_down,
    "the run gets SIGTERM": check_sigterm,
}
OTHER_USES = {"the run is a section": check_section, "the run uses --acquire": check_acquire}


def starting_cases():
    for setup, limit, kind in itertools.product(("server", "sentinel", "cluster"), SHORT_LIMITS,
                                                KINDS):
        if kind and setup != "server" or kind == "--supersede" and limit.startswith("-n"):
            continue
        options = f"{limit} {kind}".strip()
        for sequel, check in (SEQUELS if kind else SEQUELS | OTHER_USES).items():
            yield f"{options}, on a {setup}; {sequel}", check, setup, f"-v -k k {options}"


sweep({"lasting": lasting_cases, "passing": passing_cases,
       "starting": starting_cases}[sys.argv[1]]())
