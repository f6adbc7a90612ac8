# SPDX-License-Identifier: MIT
"""refusals.py: each kind of run and action in database 9, with each of its commands refused once.

A use is played without a refusal, to count its commands, and then twice for each command: with BUSY
and with NOPERM.  With three servers, the first one refuses.  The rules, and their exceptions:

- Database 0 is the same afterward.  A plain lock may pass through it in the meantime.
- No two commands overlap.
- One BUSY changes no exit status, except that -n may exit with 69.
- A success is real, except that a run whose release is refused warns, and keeps its status.
"""
import concurrent.futures
import itertools
import json
import os
import subprocess

from common import BOUND, RLOCK, Connection, wait_for
from refusing_proxy import RefusingProxy
from setups import DATA, HOST, Server

BUSY = "BUSY Redis is busy running a script."
NOPERM = "NOPERM this user has no permissions"
FAILURES = (69, 77, 78)

HOLD = "--acquire --note n -t 10m"
JOB = "--every 300d --attempts 2 --history 3"
WORK = "echo working; read -r _ || true"  # until its input is closed

CONTENTS = """local rows = {}
for i, key in ipairs(redis.call('KEYS', ARGV[1])) do
  rows[i] = key .. ' ' .. redis.sha1hex(redis.call('DUMP', key))
end
return rows"""


class Case:
    """One use with one refusal, on a lock of its own."""
    numbers = itertools.count(10000)

    def __init__(self, place, servers, number, error):
        self.place, self.error, self.key = place, error, f"k{next(self.numbers)}"
        self.ports = [server.port for server in servers]
        self.proxy = RefusingProxy(self.ports[0], number, error)
        self.faults, self.before = [], []

    def need(self, fact, fault):
        if not fact:
            self.faults.append(fault)

    def ask(self, *words, server=0, db=9):
        connection = Connection((HOST, self.ports[server]))
        connection.ask("select", db)
        return connection.ask(*words)

    def database_0(self):
        return sorted(self.ask("eval", CONTENTS, 0, f"*{self.key}*", db=0))

    def is_held(self, seconds=0):
        votes = [self.ask("ttl", "lock:" + self.key, server=n) > seconds
                 for n in range(len(self.ports))]
        return sum(votes) > len(votes) / 2

    def shell(self, script, first_port, db):
        """The script calls rlock as $R, and finds the name of the lock in $K."""
        urls = [f"redis://app:p@{HOST}:{port}/{db}" for port in (first_port, *self.ports[1:])]
        return ["env", "RLOCK_URL=" + " ".join(urls), "RLOCK_TTL=10m", "R=" + RLOCK,
                "K=" + self.key, "WORK=" + WORK, "sh", "-fc", script.replace("$R", '"$R"')]

    def direct(self, options, db=9):
        """What rlock prints if it bypasses the proxy."""
        return subprocess.run(self.shell("exec $R -k $K " + options, self.ports[0], db), text=True,
                              capture_output=True, timeout=BOUND).stdout.strip()

    def fill_in_id(self, options):
        if "--id ID" not in options:
            return options
        holder = json.loads(self.direct("--status --json"))["holders"][0]
        return options.replace("--id ID", "--id " + holder["id"])

    def start(self, script):
        self.process = self.place.start(self.key, self.shell(script, self.proxy.port, 9),
                                        stdin=subprocess.PIPE)

    def has_said(self, text):
        return text in self.place.read(self.key + ".log")

    def wait_to_hear(self, text):
        wait_for(lambda: self.process.poll() is not None or self.has_said(text), text)
        return self.has_said(text)

    def ends_with(self, wanted, tries_once=False):
        self.process.stdin.close()
        status = self.process.wait(BOUND)
        if self.error == NOPERM:
            allowed = (*FAILURES, 0) if self.has_said("could not release") else FAILURES
        else:
            allowed = (69,) if tries_once and self.proxy.refused else ()
        self.need(status == wanted or status in allowed, f"exit status {status}")
        return status == wanted


def run(options="", script='exec $R {} sh -c "$WORK"', after=None, during=None, status=0):
    """`after` ends the lock of an earlier holder, and `during` happens while the command runs."""
    def play(case):
        token = after and case.direct(HOLD)
        case.start(script.format("-v --log json -k $K " + options))
        if after:
            case.wait_to_hear('"waiting"')
            case.need(not case.has_said("working"), "it overlaps the holder")
            after(case, token)
        if case.wait_to_hear("working"):
            case.need(case.is_held() and not case.direct("-n echo ran"), "a rival overlaps it")
            if during:
                during(case)
        if case.ends_with(status, options == "-n"):
            case.need(case.has_said("working"), "the command did not run")
            check_release(case, options)
    return play


def check_release(case, options):
    if case.error == NOPERM and case.has_said("could not release"):
        return
    case.need(case.is_held() == ("--min-hold" in options), "the release had no effect")
    if "--once" in options or "--every" in options:
        case.need(not case.direct(options + " -n echo again"), "the success is not recorded")


def release(case, token):
    case.direct(f"--release --token '{token}'")


def expire(case, token):
    case.direct(f"--renew -t 100ms --token '{token}'")


def renew(case):
    case.wait_to_hear('"renewed"')


def reconnect(case):
    wait_for(lambda: case.proxy.refused or case.ask("exists", "lock:" + case.key), "the vote")
    if not case.proxy.refused:
        case.proxy.cut()
        wait_for(lambda: case.proxy.refused or case.has_said('"renewed"'), "a renewal")


def delete(case):
    case.ask("del", "lock:" + case.key)


def action(options, setup, has_worked, status=0):
    """`setup` runs in both databases, so that there is something to harm in database 0."""
    def play(case):
        case.direct(setup, db=0)
        case.before = case.database_0()
        token = case.direct(setup)
        case.start("exec $R " + case.fill_in_id(options).replace("TOKEN", f"'{token}'"))
        if case.ends_with(status, "-n" in options.split()):
            case.need(has_worked(case), "false success")
    return play


def stop(case, options=""):
    script = 'exec $R -k $K -t 9 sh -c "$WORK"'
    holders = [case.place.start(case.key + "-holders", case.shell(script, case.ports[0], db),
                                stdin=subprocess.PIPE) for db in (0, 9)]
    wait_for(lambda: case.place.read(case.key + "-holders.log").count("working") == 2, "holders")
    case.start("exec $R --stop $K -w 30 " + case.fill_in_id(options))
    if case.ends_with(0):
        case.need(not case.is_held(), "false success")
    for holder in holders:
        holder.communicate(timeout=BOUND)
    case.need(holders[0].returncode == 0, "the holder in database 0 is stopped")


def turn(case):
    """A step waits for its turn after another one, which bypasses the proxy."""
    step = f"exec $R -v -k $K --token '{case.direct(HOLD)}' "
    first = case.place.start(case.key + "-first",
                             case.shell(step + 'sh -c "$WORK"', case.ports[0], 9),
                             stdin=subprocess.PIPE)
    wait_for(lambda: "working" in case.place.read(case.key + "-first.log"), "the first step")
    case.start(step + "echo working")
    case.wait_to_hear("waiting for its turn")
    case.need(not case.has_said("working"), "it overlaps the first step")
    first.communicate(timeout=BOUND)
    if case.ends_with(0):
        case.need(case.has_said("working") and case.is_held(), "false success")


def doctor(case):
    """A refusal is a finding, so any verdict is right."""
    case.start("exec $R --doctor --prefix $K")
    case.process.communicate(timeout=BOUND)
    case.need(case.has_said("Verdict"), "there is no verdict")


def register(case):
    """--register gets the server from the crontab, and not from its own environment."""
    case.start("""printf '%s\\n' RLOCK_CONFIG=/dev/null "RLOCK_URL=${RLOCK_URL}" \\
        "@yearly (rlock -k $K --max-run 1h) true" | $R -q --crontab - | $R --register -""")
    if case.ends_with(0):
        case.need('"job_state": "new"' in case.direct("--status --json"), "false success")


def pause_directly(case, db=9):
    case.direct(JOB + " false", db)
    subprocess.run(case.shell("exec $R --pause $K", case.ports[0], db), check=True,
                   stdout=subprocess.DEVNULL, timeout=BOUND)


def resume(case):
    for db in (0, 9):
        pause_directly(case, db)
    case.before = case.database_0()
    case.start("exec $R --resume $K")
    if case.ends_with(0):
        case.need(case.direct(JOB + " echo again"), "false success")


def paused(case):
    pause_directly(case)
    case.start(f"exec $R -k $K {JOB} echo working")
    case.ends_with(75)
    case.need(is_skipped(case), "it runs during the pause")


def is_paused(case):
    return '"job_state": "paused"' in case.direct("--status --json")


def is_free(case):
    return not case.is_held()


def is_skipped(case):
    return not case.has_said("working")


USES = {
    "plain": run(),
    **{options: run(options) for options in (
        "-n", "-s", "-j2", "--fence", "--once 1h", JOB, "--min-hold 10m", "-k $K.2")},
    "job with a further lock": run(JOB + " -k $K.2"),
    "section": run(script='exec 9>/dev/null; $R {} 9 && eval "$WORK" && $R --unlock 9'),
    "nested": run(script='exec $R {0} $R {0} sh -c "$WORK"'),
    "waiter": run(after=release),
    "supersede": run("--supersede", after=release),
    # This run is still subscribed at its first renewal, which retake sends at once.
    "heir": run("--on-lost retake", after=expire, during=renew),
    "reconnect": run(during=reconnect),
    "job reconnects": run("--once 1h", during=reconnect),
    "lost": run(during=delete, status=76),
    "busy": action("-k $K -n echo working", HOLD, is_skipped, 75),
    "done": action(f"-k $K {JOB} echo working", JOB + " echo working", is_skipped),
    "acquire": action("--acquire $K -t 10m", "true", Case.is_held),
    "renew": action("--renew $K --token TOKEN -t 1h", HOLD, lambda case: case.is_held(600)),
    "step": action("-k $K --token TOKEN echo working", HOLD,
                   lambda case: case.has_said("working") and case.is_held()),
    "turn": turn,
    "release": action("--release $K --token TOKEN", HOLD, is_free),
    "note": action("--release $K --note n", HOLD, is_free),
    "break": action("--break $K", HOLD, is_free),
    "stop": stop,
    "renew note": action("--renew $K --note n -t 1h", HOLD, lambda case: case.is_held(600)),
    "release id": action("--release $K --id ID", HOLD, is_free),
    "break id": action("--break $K --id ID", HOLD, is_free),
    "break slot": action("--break $K --id ID", HOLD + " -j2", is_free),
    "stop id": lambda case: stop(case, "--id ID"),
    "forget": action("--forget $K", JOB + " true", lambda case: case.direct(JOB + " echo again")),
    "pause": action("--pause $K", JOB + " true", is_paused),
    "resume": resume,
    "paused": paused,
    "register": register,
    "status": action("--status $K", HOLD, lambda case: case.has_said("held")),
    "list": action("--list $K*", HOLD, lambda case: case.has_said(case.key)),
    "runs": action("--runs $K --json", JOB + " true", lambda case: case.has_said('"outcome"')),
    "overdue": action("--overdue $K", "true", lambda case: case.has_said("never run"), 1),
    "doctor": doctor,
}
WITH_THREE = ("plain", "section", "nested", "waiter", "reconnect", "busy", "acquire", "renew",
              "step", "turn", "release", "break", "stop", "status",
              "renew note", "release id", "break id", "stop id")


def refusals(place, _number, _note):
    servers = [Server(place, f"server{n}", DATA + "user app on >p ~* &* +@all\n") for n in range(3)]
    faults = []

    def play(name, server_count, number=0, error=BUSY):
        case = Case(place, servers[:server_count], number, error)
        try:
            USES[name](case)
            wait_for(lambda: not case.proxy.clients, "the connections to close")
        except (TimeoutError, subprocess.TimeoutExpired) as timeout:
            case.faults.append(str(timeout))
        case.proxy.close()
        case.need(case.database_0() == case.before, "database 0 has changed")
        case.need(case.proxy.count > 0, "it has sent no command")
        if (name, server_count, number, error) == ("plain", 1, 1, NOPERM):
            case.need(case.has_said(NOPERM), "the proxy's refusal has not arrived")
        faults.extend(f"{name} on {server_count}, {error.split()[0]} at {case.proxy.refused} "
                      f"(command {number}, {case.key}.log): {fault}" for fault in case.faults)
        return case.proxy.count

    uses = [(name, 1) for name in USES] + [(name, 3) for name in WITH_THREE]
    with concurrent.futures.ThreadPoolExecutor(min(2 * len(os.sched_getaffinity(0)), 8)) as pool:
        counts = pool.map(lambda use: play(*use), uses)
        plan = [(*use, n + 1, error) for use, count in zip(uses, counts)
                for n in range(count) for error in (BUSY, NOPERM)]
        list(pool.map(lambda case: play(*case), plan))
    print(f"refusals: {len(uses)} uses, {len(plan)} cases, {len(faults)} faults")
    return faults


SCENARIOS = {"refusals": refusals}
