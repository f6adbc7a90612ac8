# SPDX-License-Identifier: MIT
"""three.py SUBJECT: tries each rule on each of three locks, holders, servers, and so on."""
import itertools
import signal
import sys
import time

from plain_run import WORK, wrapped
from setups import Majority, OneServer, Sentinels
from store import (EXCLUSIVE, HELD, HOUR, OK, SERVERS, SHARED, Lock, connect, differences, digits,
                   make_token, short_id)
from sweep import cleanup, expect, expect_equal, sweep

ORDINALS = ["first", "second", "third"]
RENEWAL = 10  # seconds
STOPPED = 128 + signal.SIGTERM
RIVAL = make_token("a")


def start_work(setup, options, command=WORK):
    return setup.start(wrapped(f"-v -t 2m {options}", command))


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


def is_lost_during_suspension(setup, keys, name):
    run = start_work(setup, keys, f'trap "" TERM; {WORK}').await_work()
    run.suspend()
    give_to_rival(LOCKS[name])
    expect_equal("the exit status", run.status(within=RENEWAL + 1), 76)
    expect(not run.is_working(), "the command has resumed")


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
    "is lost after Ctrl-Z, so the command is killed without fg": is_lost_during_suspension,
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

HOLDER_KINDS = {"-s": SHARED, "-j 3": "j3"}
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
    words = action.format(id=short_id(target), note=position, token=target)
    status, _ = setup.operate(f"-k k {words}")
    # --stop exits with 78 for a freeze, but still keeps its later steps from starting.
    expect_equal("the exit status", status, 78 if "--stop" in words else 0)
    expect_equal("whether the target remains", bool(lock.facts_about(target, "lock")),
                 words.startswith(("--stop", "--renew")))
    affected = [note for note, token in tokens.items()
                if differences(before[note], lock.facts_about(token))]
    expect_equal("the list of affected holders", affected, [position])


def check_hand_over(option, position):
    """The waiter has no process, so it never confirms the short lease of its grant."""
    setup, lock, kind = OneServer(), Lock(SERVERS[0]), HOLDER_KINDS[option]
    others = [make_token(digit) for digit in "bc"]
    for token in others[:ORDINALS.index(position)]:
        assert lock.ask("acquire", kind, token) == OK
    run = start_work(setup, f"-k k {option}").await_work()
    for token in others[ORDINALS.index(position):]:
        assert lock.ask("acquire", kind, token) == OK
    connect(lock.server)("SUBSCRIBE", f"rlock:{digits(RIVAL)}")
    assert lock.ask("acquire", EXCLUSIVE if kind == SHARED else kind, RIVAL, waits=1) == HELD
    before = [lock.facts_about(token) for token in others]

    run.finish()
    run.expect_status(3)
    changed = sum(map(differences, before, map(lock.facts_about, others)), [])
    expect(not changed, f"its release has changed {changed}")


def holders():
    for (option, kind), position in itertools.product(HOLDER_KINDS.items(), ORDINALS):
        holder = f"the {position} holder with {option}"
        yield f"{holder} ends while another run waits", check_hand_over, option, position
        for action in HOLDER_ACTIONS:
            yield f"{action} for {holder}", check_holder, kind, action, position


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
    "a stop": (get_stopped, "--attempts 9", 75),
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

# How a run knows the Sentinel: from the URL, or from the others' lists, with these flags.
LISTINGS = {"in the URL": None, "listed": "sentinel", "listed as down": "s_down,sentinel"}


def arrange_sentinels(position, listing, condition):
    """Returns the setup, and a function that causes the failover."""
    setup = Sentinels()
    informed = setup.sentinels[ORDINALS.index(position)]
    others = [one for one in setup.sentinels if one is not informed]
    if flags := LISTINGS[listing]:
        setup.url = f"sentinel://{others[0]},{others[1]}/name"
        for one in others:
            one.peers = {peer: flags if peer is informed else "sentinel"
                         for peer in setup.sentinels if peer is not one}

    def fail_over():
        setup.fail_over([informed])
        give_to_rival(*setup.locks())
        for one in others:
            one.become(condition)
    return setup, fail_over


def follow_as_new_run(setup, fail_over):
    fail_over()
    start_work(setup, "-k k -w 10", "true").expect_status(75)


def follow_as_holder(setup, fail_over):
    run = start_work(setup, "-k k").await_work()
    fail_over()
    expect_equal("the exit status", run.status(within=RENEWAL + 3), 76)


def follow_as_waiter(setup, fail_over):
    old, = setup.locks()
    give_to_rival(old)
    run = start_work(setup, "-k k -w 10", "true")
    run.settle()
    fail_over()
    assert old.ask("release", EXCLUSIVE, RIVAL) == OK
    run.now_ms += 1000  # its host stalls until the next try is due
    run.expect_status(75)


def follow_as_polling_waiter(setup, fail_over):
    for server in SERVERS:
        server("ACL", "SETUSER", "default", "-subscribe")
        cleanup.callback(server, "ACL", "SETUSER", "default", "+subscribe")
    follow_as_waiter(setup, fail_over)


FOLLOWERS = {
    "a new run": follow_as_new_run,
    "a holder": follow_as_holder,
    "a waiter": follow_as_waiter,
    "a waiter that polls": follow_as_polling_waiter,
}


def check_sentinel(follower, *arrangement):
    FOLLOWERS[follower](*arrange_sentinels(*arrangement))


def sentinels():
    arrangements = [(listing, "healthy") for listing in LISTINGS]
    arrangements += [("in the URL", "down"), ("in the URL", "frozen")]
    for follower, position, arrangement in itertools.product(FOLLOWERS, ORDINALS, arrangements):
        row = follower, position, *arrangement
        name = "{} hears of it from the {}, which is {}; the others are {}".format(*row)
        yield name, check_sentinel, *row


# Three servers.  What only one of them says decides nothing.

def has_rival(setup, one):
    give_to_rival(one)
    run = start_work(setup, "-k k -n").await_work()
    run.pass_time(RENEWAL + 1)
    run.finish()
    run.expect_status(3)
    expect_equal("its holder", one.server("GET", one.name), RIVAL)


def is_free(setup, one):
    for lock in setup.locks():
        give_to_rival(lock)
    one.server("FLUSHALL")
    start_work(setup, "-k k -n", "true").expect_status(75)


def has_longer_lease(setup, one):
    _, token = setup.operate("--acquire k -t 2m")
    one.server("SET", one.name, token, "PX", HOUR)
    run = start_work(setup, f"-k k --token '{token}'").await_work()
    for address in setup.addresses:
        address.become("down")
    run.pass_time(119)
    expect(not run.is_working(), "the step has outlasted its lease on the other two")
    run.expect_status(76)


SERVER_RULES = {
    "names a rival, so a run gets the lock": has_rival,
    "is free, so a run gives up": is_free,
    "has a longer lease, so an outage stops a step in time": has_longer_lease,
}


def check_server(position, rule):
    SERVER_RULES[rule](Majority(), Lock(SERVERS[ORDINALS.index(position)]))


def servers():
    for row in itertools.product(ORDINALS, SERVER_RULES):
        yield "only the {} {}".format(*row), check_server, *row


SUBJECTS = {cases.__name__: cases for cases in (locks, holders, schedules, sentinels, servers)}
sweep(SUBJECTS[sys.argv[1]]())
