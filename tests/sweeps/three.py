# SPDX-License-Identifier: MIT
"""three.py SUBJECT: tries each rule on each of three locks, holders, schedules or Sentinels."""
import itertools
import signal
import sys
import time

from setups import OneServer, Sentinels
from stepped_run import WORK, rlock
from store import EXCLUSIVE, HOUR, OK, SERVERS, SHARED, Lock, differences, make_token, short_id
from sweep import expect, expect_equal, sweep

ORDINALS = ["first", "second", "third"]
RENEWAL = 10  # seconds
STOPPED = 128 + signal.SIGTERM
RIVAL = make_token("a")


def start_work(setup, options):
    return setup.start([*rlock(f"-v -t 2m {options}"), "-c", WORK])


# Three locks.  Each rule gets the options that name them all, and the name of one.

LOCKS = {name: Lock(SERVERS[0], name) for name in "abc"}


def give_to_rival(lock):
    lock.server("DEL", lock.name, lock.key("holds"))
    lock.server("SET", lock.name, RIVAL, "PX", HOUR)


def expect_held(names):
    held = [name for name, lock in LOCKS.items() if lock.is_held()]
    expect_equal("the list of held locks", held, list(names))


def expect_wait_for(run, name):
    run.pass_time(RENEWAL / 2)
    expect(LOCKS[name].server("EXISTS", LOCKS[name].key("queue")) and not run.has_started(),
           f"the run does not wait for {name}")

    assert LOCKS[name].ask("release", EXCLUSIVE, RIVAL) == OK
    run.await_work()
    expect_held("abc")


def is_busy_with_n(setup, keys, name):
    give_to_rival(LOCKS[name])
    start_work(setup, f"{keys} -n").expect_status(75)
    expect_held(name)


def is_busy(setup, keys, name):
    give_to_rival(LOCKS[name])
    expect_wait_for(start_work(setup, keys), name)


def is_taken_during_wait(setup, keys, name):
    last = Lock(SERVERS[0], "d")
    give_to_rival(last)
    run = start_work(setup, f"{keys} -k d")
    run.settle()
    expect_held("abc")

    give_to_rival(LOCKS[name])
    assert last.ask("release", EXCLUSIVE, RIVAL) == OK
    expect_wait_for(run, name)


def is_lost(setup, keys, name):
    run = start_work(setup, keys).await_work()
    give_to_rival(LOCKS[name])
    expect_equal("the exit status", run.status(within=RENEWAL + 1), 76)
    expect_held(name)


def is_lost_at_end(setup, keys, name):
    run = start_work(setup, keys).await_work()
    give_to_rival(LOCKS[name])
    run.finish()
    run.expect_status(76)
    expect_held(name)


def is_stopped(setup, keys, name):
    run = start_work(setup, keys).await_work()
    setup.operate(f"--stop {name} -n")
    run.expect_status(STOPPED)
    expect_held("")


def is_joined(setup, keys, name):
    _, tokens = setup.operate(f"--acquire -t 1h {keys}")
    expect_equal("the step's result", setup.operate(f"-k {name} --token '{tokens}' echo ran"),
                 (0, "ran"))
    setup.operate(f"--release {name} --token '{tokens}'")
    expect_held("abc".replace(name, ""))


def is_lost_before_step(setup, keys, name):
    _, tokens = setup.operate(f"--acquire -t 1h {keys}")
    give_to_rival(LOCKS[name])
    for action in "echo ran", "--renew -t 1h", "--release":
        result = setup.operate(f"{keys.removesuffix('-s')} --token '{tokens}' {action}")
        expect_equal(f"the result of {action}", result, (76, ""))
    expect_held(name)


LOCK_RULES = {
    "is busy, so -n gives up": is_busy_with_n,
    "is busy, so the run waits": is_busy,
    "is taken during the wait for a fourth, so the run waits again": is_taken_during_wait,
    "is lost, so the command is stopped": is_lost,
    "is lost just before the end, so the run has failed": is_lost_at_end,
    "gets --stop, so the command is stopped": is_stopped,
    "is used and released with the tokens of --acquire": is_joined,
    "is lost after --acquire, so the tokens are refused": is_lost_before_step,
}


def check_lock(rule, keys, name):
    LOCK_RULES[rule](OneServer(), keys, name)


def locks():
    for order, mode, name, rule in itertools.product(["abc", "bca", "cab"], ["-x", "-s"], LOCKS,
                                                     LOCK_RULES):
        keys = "".join(f"-k {one} " for one in order) + ("-s" if mode == "-s" else "")
        yield f"with {keys.strip()}, {name} {rule}", check_lock, rule, keys, name


# Three holders.

HOLDER_ACTIONS = ["--stop -n --id {id}", "--break --id {id}", "--release --id {id}",
                  "--release --note {note}", "--release --token {token}",
                  "--renew -t 2h --note {note}", "--renew -t 2h --token {token}"]


def check_holder(kind, action, position):
    setup, lock = OneServer(), Lock(SERVERS[0])
    tokens = {note: make_token(digit, False, note) for note, digit in zip(ORDINALS, "abc")}
    for token in tokens.values():
        assert lock.ask("acquire", kind, token) == OK
    before = {note: lock.facts_about(token) for note, token in tokens.items()}

    target = tokens[position]
    setup.operate("-k k " + action.format(id=short_id(target), note=position, token=target))
    affected = [note for note, token in tokens.items()
                if differences(before[note], lock.facts_about(token))]
    expect_equal("the list of affected holders", affected, [position])


def holders():
    kinds = {"reader": SHARED, "holder of a slot": "j3"}
    for kind, action, position in itertools.product(kinds, HOLDER_ACTIONS, ORDINALS):
        yield f"{action} for the {position} {kind}", check_holder, kinds[kind], action, position


# Three schedules.  The daily time was 13 hours ago, so that no period ends during the test.

DAILY = time.strftime("'CRON_TZ=UTC %M %H * * *'", time.gmtime(time.time() - 13 * 3600))
PARTNERS = {"a duration": "1d", "an expression": DAILY}


def run_job(setup, options):
    """Returns the exit status, which is 9 if the run was skipped."""
    return setup.operate(f"-k k --once-exit-code 9 {options}")[0]


def succeed(setup, every):
    assert run_job(setup, f"--every {every} true") == 0


def fail(setup, every):
    assert run_job(setup, f"--every {every} --attempts 1 false") == 1


def get_stopped(setup, every):
    run = start_work(setup, f"-k k --every {every}").await_work()
    setup.operate("--stop k -n")
    run.expect_status(STOPPED)


# What closes a period; the options and the exit status of the next run.
CLOSINGS = {
    "a success": (succeed, "", 9),
    "the last attempt": (fail, "--attempts 1", 75),
    "a stop": (get_stopped, "", 75),
}


def check_schedule(closing, position, closer, follower):
    setup, others = OneServer(), ["1h", "1w"]
    close, options, status = CLOSINGS[closing]
    for turn in ORDINALS:
        if turn == position:
            close(setup, PARTNERS[closer])
        else:
            succeed(setup, others.pop())

    expect_equal("the next run's exit status",
                 run_job(setup, f"--every {PARTNERS[follower]} {options} true"), status)


def schedules():
    for row in itertools.product(CLOSINGS, ORDINALS, PARTNERS, PARTNERS):
        yield "{} of the {} schedule, {}, counts for {}".format(*row), check_schedule, *row


# Three Sentinels.  The new primary has given the lock to a rival, but the old one would grant it.

def check_sentinel(who, position, others):
    setup = Sentinels()
    run = start_work(setup, "-k k").await_work() if who == "a holder" else None
    informed = setup.sentinels[ORDINALS.index(position)]
    setup.fail_over([informed])
    give_to_rival(*setup.locks())
    for sentinel in setup.sentinels:
        sentinel.become("healthy" if sentinel is informed else others)

    if run:
        expect_equal("the exit status", run.status(within=RENEWAL + 3), 76)
    else:
        start_work(setup, "-k k -w 10").expect_status(75)


def sentinels():
    others = ["healthy", "down", "frozen"]
    for row in itertools.product(["a new run", "a holder"], ORDINALS, others):
        yield "{} hears only from the {}; the others are {}".format(*row), check_sentinel, *row


SUBJECTS = {"locks": locks, "holders": holders, "schedules": schedules, "sentinels": sentinels}
sweep(SUBJECTS[sys.argv[1]]())
