# SPDX-License-Identifier: MIT
"""history.py: what a round of storm.py has left, judged.

A Run is a run of rlock: what it was to do, what was done to it, how it ended.
What its command has done comes from the log: begin, beats, end; a command that
was killed has ended with its last line.  judge() gives the promises that were
broken, as sentences.
"""
import collections

SLOTS = 3
OWN = (0, 3)        # what commands end with
DIED = (-9, -15)    # rlock, of what was sent to it
# A lock that was taken away by force may have two holders until the first one
# has looked, and its command has ended; a lease that a server's clock ends early
# until it was renewed: so much of the TTL, and
LOOK, EARLY = 1.0 / 3 + 0.5, 1.0
HOLD_BACK = 8       # seconds for which waiters leave a lock free after an outage
SLACK = 0.2         # seconds
START = 0.3         # seconds from the grant to the command, if no fault delays it

# A fault has removed a lock at some time between `earliest` and `latest`.
# `share` is LOOK or EARLY.
Removal = collections.namedtuple("Removal", "earliest latest share")


class Run:
    def __init__(self, name, kind, key, ttl, patient, status):
        self.name, self.kind, self.key = name, kind, key
        self.ttl, self.patient, self.own = ttl, patient, status
        self.direct = True      # no proxy between it and the server
        self.hit = []           # what was done to it
        self.started = self.ended = self.status = self.child = None
        self.killed = None      # when it was sent KILL
        self.begin = self.last = None
        self.finished = False   # its command came to its end
        self.slot = self.fence = self.token = self.pid = None

    def __str__(self):
        return "%s (%s%s)" % (self.name, "" if self.direct else "proxied",
                              "".join(", " + what for what in self.hit))


def read_log(path, runs):
    """Fill in what the commands did."""
    try:
        with open(path, encoding="ascii") as file:
            lines = file.read().split("\n")[:-1]
    except FileNotFoundError:
        return
    for line in lines:
        what, at, pid, name, token, slot, fence = line.split()
        run = runs[name]
        if what == "begin":
            run.begin, run.pid, run.slot = int(at) / 1e6, int(pid), slot
            run.fence, run.token = fence, token
        run.last = int(at) / 1e6
        run.finished = what == "end"


def lost_lock_to(run, successor, forced):
    """Whether a fault can have removed the lock of `run` before `successor`
    began, and `run` has stopped its command in time.

    The command of `run` can even begin after that of its successor: a proxy
    can delay the answer that grants the lock, for as long as the lease lasts.
    """
    granted = max(run.started, run.begin - (START if run.direct else run.ttl))
    return any(granted <= removal.latest and
               removal.earliest <= successor.begin and
               run.last <= removal.latest + run.ttl * removal.share + SLACK
               for removal in forced)


def exclusion(runs, forced):
    """No two that may not: but right after their lock was taken by force."""
    inside = []
    for run in sorted((r for r in runs if r.begin), key=lambda r: r.begin):
        inside = [r for r in inside if r.last > run.begin]
        for other in inside:
            if not (run.kind == other.kind == "s" or
                    run.kind == other.kind == "j" and run.slot != other.slot):
                if not (lost_lock_to(other, run, forced) or
                        lost_lock_to(run, other, forced)):
                    yield "%s begins %.1f ms before %s is over, which had a " \
                        "TTL of %g s and ended with %s" % (
                            run, (other.last - run.begin) * 1000, other,
                            other.ttl, other.status)
        inside.append(run)
        slots = [r for r in inside if r.kind == "j"]
        if len(slots) > SLOTS and not forced:
            yield "%d slots at once: %s" % (len(slots), run)


def fences(runs, forced):
    """Of two runs that exclude each other, the later has the greater fencing
    token, unless it had lost the lock before its command began."""
    seen = {}
    numbered = [r for r in runs if r.begin and r.fence != "-"]
    for run in sorted(numbered, key=lambda r: r.begin):
        if run.fence in seen and "x" in (run.kind, seen[run.fence].kind):
            yield "%s has the fence of %s" % (run, seen[run.fence])
        seen[run.fence] = run
    for run in numbered:
        for other in numbered:
            if other.last < run.begin and "x" in (other.kind, run.kind) and \
                    int(run.fence) <= int(other.fence) and \
                    not lost_lock_to(run, other, forced):
                yield "%s: fence %s after %s of %s" % (
                    run, run.fence, other.fence, other)
                break


def statuses(run):
    """How it ended, and whether that is what its command tells."""
    status = run.status
    if status in OWN:
        if status != run.own:
            yield "%s: status %d, of nobody" % (run, status)
        elif not run.begin:
            yield "%s: status %d, but its command never ran" % (run, status)
        elif not run.finished:
            yield "%s: status %d, but its command did not end" % (run, status)
    elif status in (69, 75):
        if run.begin:
            yield "%s: status %d, but its command ran" % (run, status)
        if run.patient:
            yield "%s: status %d, though it was to wait" % (run, status)
    elif status == 71:
        if run.begin or not run.killed:
            yield "%s: status 71" % run
    elif status in DIED:
        if not run.hit:
            yield "%s: died of signal %d, which nobody sent" % (run, -status)
    elif status != 76:
        yield "%s: status %s" % (run, status)
    if run.killed and run.last and run.last > run.killed + 1:
        yield "%s: its command ran %.1f s after rlock was killed" % (
            run, run.last - run.killed)


def order(runs, line):
    """Of those in line whom nobody touched, who came first begins first."""
    place = {token: n for n, token in enumerate(line)}
    waited = sorted((r for r in runs if r.token in place and r.direct and
                     not r.hit and r.kind == "x"), key=lambda r: r.begin)
    for n, run in enumerate(waited):
        over = [r for r in waited[:n] if place[r.token] > place[run.token]]
        if over:
            yield "%s was overtaken by %s" % (run, ", ".join(map(str, over)))


def gaps(runs, calm, bound):
    """In calm, nobody waits while nobody holds, once the hold-back is over."""
    ordered = sorted((r for r in runs if r.begin), key=lambda r: r.begin)
    free = calm + HOLD_BACK
    for run in ordered:
        if run.begin > calm and not run.hit:
            since = max(free, run.started)
            if run.begin - since > bound:
                yield "%s waited %.1f s for a free lock" % (
                    run, run.begin - since)
        free = max(free, run.last)


def judge(runs, forced, line, calm, longer=0):
    """All of it; forced: {key: [Removal]}; line: {key: [token]}; longer: what the
    server's clock was set back."""
    by_key = collections.defaultdict(list)
    for run in runs:
        by_key[run.key].append(run)
        yield from statuses(run)
    for key, some in by_key.items():
        yield from exclusion(some, forced.get(key, []))
        yield from fences(some, forced.get(key, []))
        yield from order(some, line.get(key, []))
        # Who is in line behind one that died looks after 6 s at the latest.
        yield from gaps(some, calm, 6.5 + longer)
