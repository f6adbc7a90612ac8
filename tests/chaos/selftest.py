#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""selftest.py: the judges see what they are there for.

Each sort of broken promise is made up once, and has to be told; the good one
beside it has not.
"""
import os
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE]
from history import LOOK, Removal, Run, judge  # noqa: E402
from replies import MODES, Case, parse  # noqa: E402


def run(name, begin=None, last=None, kind="x", status=0, **more):
    """A run as it should be, but for what is given."""
    made = Run(name, kind, "k", 1, True, 0)
    made.started, made.status = 0.0, status
    made.begin, made.last = begin, begin if last is None else last
    made.finished = begin is not None
    made.slot, made.fence, made.token = "-", "-", name
    for field, value in more.items():
        setattr(made, field, value)
    return made


def stopped(**more):
    return run("a", 1, 5, hit=["kill"], status=-9, finished=False, **more)


def removed(at):
    return {"k": [Removal(at, at, LOOK)]}


def late(last=2.5, fence="5", direct=False, **more):
    """A run that was granted the lock before SHORT or LONG, but begins later."""
    return run("late", 2.4, last, fence=fence, direct=direct, **more)


SHORT, LONG = run("short", 2, 2.1, fence="6"), run("long", 2, 9, fence="6")

# What it is; runs; forced; line; a word of the verdict, or None.
HISTORIES = [
    ("one after the other", [run("a", 1, 2), run("b", 2, 3)], {}, {}, None),
    ("two writers", [run("a", 1, 3), run("b", 2, 4)], {}, {}, "before"),
    ("reader and writer", [run("a", 1, 3, "s"), run("b", 2, 4)], {}, {},
     "before"),
    ("two readers", [run("a", 1, 3, "s"), run("b", 2, 4, "s")], {}, {}, None),
    ("one slot twice", [run("a", 1, 3, "j", slot="0"),
                        run("b", 2, 4, "j", slot="0")], {}, {}, "before"),
    ("two slots", [run("a", 1, 3, "j", slot="0"),
                   run("b", 2, 4, "j", slot="1")], {}, {}, None),
    ("four slots", [run(str(n), 1, 3, "j", slot=str(n)) for n in range(4)],
     {}, {}, "4 slots"),
    ("broken by force", [run("a", 1, 2.3), run("b", 2, 4)], removed(1.9), {},
     None),
    ("force, but too long", [run("a", 1, 9), run("b", 2, 4)], removed(1.9), {},
     "before"),
    ("force, but before", [run("a", 1, 2.3), run("b", 2, 4)], removed(0.5), {},
     "before"),
    ("fences", [run("a", 1, 2, fence="5"), run("b", 3, 4, fence="6")], {}, {},
     None),
    ("a fence that falls", [run("a", 1, 2, fence="6"),
                            run("b", 3, 4, fence="5")], {}, {}, "fence"),
    ("a fence twice", [run("a", 1, 2, fence="5"), run("b", 3, 4, fence="5")],
     {}, {}, "fence"),
    ("a fence of long ago", [run("a", 1, 2, fence="9"), run("b", 3, 4, "s",
                                                          fence="3")],
     {}, {}, "fence"),
    ("a late grant of a removed lock", [SHORT, late()], removed(1.9), {}, None),
    ("late, next to its successor", [LONG, late()], removed(1.9), {}, None),
    ("late, but nothing was removed", [SHORT, late()], {}, {}, "fence"),
    ("late, and does not stop", [LONG, late(4)], removed(1.9), {}, "before"),
    ("late without a proxy", [SHORT, late(direct=True)], removed(1.9), {},
     "fence"),
    ("later than its lease", [SHORT, late(2.4, ttl=0.45)], removed(1.9), {},
     "fence"),
    ("late, but started after the removal", [LONG, late(started=1.95)],
     removed(1.9), {}, "before"),
    ("late, but the other began before the removal", [SHORT, late()],
     removed(2.2), {}, "fence"),
    ("late, with the same fence", [SHORT, late(fence="6")], removed(1.9), {},
     "has the fence"),
    ("in order", [run("a", 1, 2), run("b", 3, 4)], {}, {"k": ["a", "b"]}, None),
    ("overtaken", [run("a", 1, 2), run("b", 3, 4)], {}, {"k": ["b", "a"]},
     "overtaken"),
    ("0, never ran", [run("a")], {}, {}, "never ran"),
    ("0, not ended", [run("a", 1, finished=False)], {}, {}, "did not end"),
    ("another's status", [run("a", 1, status=3)], {}, {}, "of nobody"),
    ("75 and ran", [run("a", 1, status=75, patient=False)], {}, {}, "ran"),
    ("75, impatient", [run("a", status=75, patient=False)], {}, {}, None),
    ("75, patient", [run("a", status=75)], {}, {}, "was to wait"),
    ("69, patient", [run("a", status=69)], {}, {}, "was to wait"),
    ("crashed", [run("a", status=-11)], {}, {}, "status -11"),
    ("died of nothing", [run("a", status=-15)], {}, {}, "nobody sent"),
    ("killed, and the command with it", [stopped(killed=4.5)], {}, {}, None),
    ("killed, and its command ran on", [stopped(killed=2)], {}, {}, "ran 3.0"),
    ("a gap", [run("a", 11, 12), run("b", 20, 21)], {}, {}, "free lock"),
    ("a hold-back", [run("a", 9, 10)], {}, {}, None),
    ("a hold-back without end", [run("a", 17, 18)], {}, {}, "free lock"),
    ("78", [run("a", status=78)], {}, {}, "status 78"),
]


def case(mode="free, -n", status=0, out=b"k0: held\n", err=b""):
    made = Case("", [type("Server", (), {"url": ""})] * 4, mode, 0, 0, "x")
    made.status, made.out, made.err = status, out, err
    made.took = 0.1
    return made


REPLIES = [
    (case(), None),
    (case(status=-11), "signal 11"),
    (case(status=99), "status 99"),
    (case(err=b"rlock: k: \x1b[31m\n"), "it said"),
    (case(err=b"half"), "no end of line"),
    (case(err=b"Segmentation fault\n"), "it said"),
    (case(out=b"k0: free\n"), "without the lock"),
    (case(mode="held, -n"), "the command ran"),
    (case(mode="held, -n", status=75, out=b"", err=b"rlock: k: busy\n"), None),
    (case(out=b""), "did not run"),
    (case(status=78, out=b""), "without a word"),
    (case(status=71, out=b"", err=b"rlock: k: no memory\n"), "status 71"),
    (case(mode="of three, one", status=69, out=b"", err=b"rlock: no\n"),
     "status 69"),
]


def main():
    bad = 0
    for what, runs, forced, line, word in HISTORIES:
        told = list(judge(runs, forced, line, 0.5))
        if (not told) if word else told or \
                word and not any(word in text for text in told):
            bad = 1
            print("%s: %s" % (what, told))
        if word and told and not any(word in text for text in told):
            bad = 1
            print("%s: not %r: %s" % (what, word, told))
    for made, word in REPLIES:
        told = list(made.broken())
        if word is None and told or word and not any(
                word in text for text in told):
            bad = 1
            print("%s: %s, not %s" % (vars(made), told, word))
    for mode in MODES:
        case(mode)
    assert parse(b"*2\r\n:1\r\n$3\r\nabc\r\n") == (17, [(4, 8), (8, 17)])
    assert parse(b"*2\r\n:1\r\n$3\r\nab") is None
    return bad


if __name__ == "__main__":
    sys.exit(main())
