# SPDX-License-Identifier: MIT
"""kinds.py: rounds of soak.py with locks of all kinds.

mix         16 loops take locks of all kinds at random: exclusive and shared on
            two keys, three slots on two others, runs nested in one another,
            with and without --fence and --min-hold; a round is a run of each
            loop.  One run in twenty is killed by SIGKILL at a random moment of
            its start, its wait or its command.  The commands log begin and
            end.  Judged: no writer with anyone, at most three slots at once,
            no slot twice; of two runs that can't hold it together the later
            one has the greater fence, and no fence comes twice; no key that
            rlock has written is ever without an expiry (looked at all the
            while, by one script); at the end, after the leases of the killed
            and one more run on each key, nothing is left but fences.  A killed
            run ends, for this, with the last line that its command wrote, or
            when it was killed if that was later: its lease lasts longer.
"""
import collections
import os
import random
import threading
import time

from common import (BOUND, RLOCK, STAMP, Redis, boot, done, in_parallel,
                    lasting_keys, rlock, stamps, wait_for)

NEVER = float("inf")
LOOPS = 16
SLOTS = 3
# What has no expiry, and what there is.
LOOK = """
local out, all = {}, redis.call('KEYS', '*')
for _, key in ipairs(all) do
  if redis.call('PTTL', key) == -1 then out[#out + 1] = key end
end
return {out, all}"""
# Kinds of a run, the outer ones first; what it is for the others; its key.
KINDS = {"x": ("x", "rw"), "s": ("s", "rw"), "j": ("j", "slots"),
         "xx": ("x", "rw"), "xs": ("x", "rw"), "ss": ("s", "rw")}
OPTIONS = {"x": [], "s": ["-s"], "j": ["-j", str(SLOTS)]}


class Span:
    """A run's command: from begin to end, in microseconds."""

    def __init__(self, name, begin, slot, fence):
        self.name, self.begin, self.end = name, begin, NEVER
        self.key, self.kind, _ = name.split(".")
        self.slot, self.fence = slot, fence


def spans(log, killed):
    """Those of a log; names are KEY.KIND.NUMBER."""
    found = {}
    with open(log, encoding="ascii") as file:
        for line in file:
            what, at, _, name, _, slot, fence = line.split()
            if what == "begin":
                found[name] = Span(name, int(at), slot, fence)
            else:
                found[name].end = int(at)
    for name, at in killed.items():
        if name in found and found[name].end == NEVER:
            found[name].end = max(at, found[name].begin)
    return found


def never_together(a, b):
    """Must one of them have given the lock back before the other got it?"""
    return "x" in (a.kind, b.kind) or a.kind == "j" and a.slot == b.slot


def judge(runs, figures):
    """Exclusion and fences of the runs of one key."""
    inside, numbered = [], []
    for run in sorted(runs, key=lambda r: r.begin):
        inside = [r for r in inside if r.end > run.begin]
        if inside and "x" in run.kind + "".join(r.kind for r in inside):
            figures.fault("%s: a writer is not alone: %s" % (
                run.name, [r.name for r in inside]))
        if run.slot not in (map(str, range(SLOTS)) if run.kind == "j" else "-"):
            figures.fault("%s: slot %s" % (run.name, run.slot))
        inside.append(run)
        slots = [r.slot for r in inside if r.kind == "j"]
        if len(set(slots)) < len(slots):
            figures.fault("%s: slots %s at once" % (run.name, slots))
        figures.add("at once, " + run.kind, len(inside))
        if run.fence != "-":
            before = max([int(r.fence) for r in numbered if r.end < run.begin
                          and never_together(r, run)], default=0)
            if int(run.fence) <= before:
                figures.fault("%s: fence %s after %d" % (
                    run.name, run.fence, before))
            numbered.append(run)
    fences = collections.Counter(r.fence for r in numbered)
    for fence, n in fences.items():
        if n > 1:
            figures.fault("fence %s is there %d times" % (fence, n))


class Watch(threading.Thread):
    """Looks at all keys every few ms: none is without an expiry."""

    def __init__(self, redis, figures):
        super().__init__(daemon=True)
        self.redis, self.figures = redis, figures
        self.over = threading.Event()
        self.looks, self.seen = 0, collections.Counter()

    def run(self):
        try:
            while not self.over.wait(0.003):
                bare, keys = self.redis.ask("eval", LOOK, 0)
                self.looks += 1
                self.seen.update({k.split(":")[1] if k.startswith("rlock:")
                                  else k.rstrip("01") for k in keys})
                for key in bare:
                    self.figures.fault("%s has no expiry" % key)
        except Exception as error:  # a watch that ended has seen nothing
            self.figures.fault("the watch: %s" % error)

    def finish(self):
        self.over.set()
        self.join(BOUND)
        return "%d looks, with %s" % (self.looks, ", ".join(
            "%s %d" % pair for pair in sorted(self.seen.items())))


class Mix:
    """What the runs of it share."""

    def __init__(self, redis, folder, figures):
        self.redis, self.figures = redis, figures
        self.log, self.killed = folder + "/log", {}
        self.counts = collections.Counter()
        self.environment = dict(os.environ, RLOCK_URL=redis.url)
        self.lock = threading.Lock()

    def count(self, what):
        with self.lock:
            self.counts[what] += 1

    def start(self, chance, kinds, name, ms):
        key = name.split(".")[0]
        command = [STAMP, self.log, "span", name, str(ms)]
        for kind in reversed(kinds):
            options = ["-k", key, "-t", "1", "-w", "60", *OPTIONS[kind]]
            if chance.random() < 0.5:
                options.append("--fence")
            if kind != "s" and chance.random() < 0.1:
                options += ["--min-hold", "20ms"]
            command = [RLOCK, *options, "--", *command]
        return rlock(*command[1:], env=self.environment)

    def one(self, n):
        chance = random.Random("mix %d %d" % (n, os.getpid()))
        kinds = chance.choice([*KINDS, "s", "s", "ss", "ss", "j", "j"])
        kind, key = KINDS[kinds]
        name = "%s%d.%s.%d" % (key, chance.randrange(2), kind, n)
        if chance.random() < 0.05:
            self.kill(chance, kinds, name)
            return
        status = done(self.start(chance, kinds, name, chance.randrange(5)), 90)
        self.count(kinds)
        if status != 0:
            self.figures.fault("%s: status %d" % (name, status))

    def kill(self, chance, kinds, name):
        child = self.start(chance, kinds, name, chance.randrange(60))
        if chance.random() < 0.5:   # its start, its wait
            time.sleep(chance.choice((0.005, 0.05)) * chance.random())
        else:                       # its command
            wait_for(lambda: child.poll() is not None or any(
                e[3] == name for e in stamps(self.log)), "the command")
            time.sleep(0.06 * chance.random())
        if child.poll() is None:
            child.kill()
            self.killed[name] = int(boot() * 1e6)
            self.count("killed")
        done(child)


def mix(rounds, folder, figures):
    redis = Redis(folder)
    watch, runs = Watch(redis, figures), Mix(redis, folder, figures)
    watch.start()
    before = boot()
    in_parallel(rounds * LOOPS, LOOPS, runs.one, figures)
    took = boot() - before
    # What is dead in a queue goes when somebody comes, or after two minutes.
    for n, kind in enumerate("xjxj"):
        name = "%s%d.%s.%d" % (KINDS[kind][1], n // 2, kind, rounds * LOOPS + n)
        if done(runs.start(random.Random(), kind, name, 0)) != 0:
            figures.fault("%s, the last one, failed" % name)
    wait_for(lambda: all(key.startswith("rlock:fence:")
                         for key in lasting_keys(redis)),
             "the last leases to end", 5)
    looks = watch.finish()
    for key in lasting_keys(redis):
        if int(redis.ask("pttl", key)) <= 0:
            figures.fault("%s has no expiry" % key)
    if redis.ask("pubsub", "channels"):
        figures.fault("somebody listens still")
    found = spans(runs.log, runs.killed)
    for run in found.values():
        if run.end == NEVER:
            figures.fault("%s never ended" % run.name)
    for key in sorted({run.key for run in found.values()}):
        judge([run for run in found.values() if run.key == key], figures)
    begun = sum(name in found for name in runs.killed)
    print("mix: %d runs in %.1f s: %s (%d of them had begun); at most %d "
          "readers and %d slots at once" % (
              rounds * LOOPS, took, ", ".join(
                  "%s %d" % pair for pair in sorted(runs.counts.items())),
              begun, max(figures.values["at once, s"]),
              max(figures.values["at once, j"])))
    print("expiry: " + looks)
