#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""replies.py: every answer of a server, spoilt in every way.

    replies.py [PART/OF [SEED]]     1/10: a tenth of all, drawn by the seed

A case is a way to use rlock (MODES), one of the answers that a good server
gives in it, and a way to spoil that answer: another one in its place (OTHERS),
a part of it changed, cut off, never there, twice, byte by byte.  A relay before
a real server does it.  A first run of each mode, with nothing spoilt, counts
its answers.  Whatever it is:

- rlock ends with a status that the manual knows, by no signal, in time;
- the command runs only while the lock is held on the server, and never where
  somebody else holds it;
- what it says is lines that begin with "rlock:", without control bytes;
- it needs no more than MEMORY, its limit: beyond that it would end with 71.
"""
import collections
import hashlib
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(HERE, "..", "progs")]
from common import (RLOCK, Figures, Redis, cluster_options, end_all, in_parallel,  # noqa: E402
                    start, wait_for)
from ports import Port  # noqa: E402

WIDTH = 8
MEMORY = 64 << 20       # bytes of address space
SANITIZED = bool(os.environ.get("RLOCK_SANITIZE"))
LIMIT = 20.0    # seconds; the waits of --doctor alone can add up to more than 5
STATUSES = {0, 1, 64, 69, 75, 76, 77, 78}
TTL = 600       # ms

E = b"\r\n"
OTHERS = {
    "error %s" % name: b"-" + text + E for name, text in {
        "ERR": b"ERR unknown command", "NOPERM": b"NOPERM no",
        "WRONGTYPE": b"WRONGTYPE Operation against a key", "OOM": b"OOM no",
        "READONLY": b"READONLY You can't write", "LOADING": b"LOADING wait",
        "BUSY": b"BUSY Redis is busy", "NOSCRIPT": b"NOSCRIPT none",
        "NOAUTH": b"NOAUTH Authentication required.",
        "WRONGPASS": b"WRONGPASS no", "MISCONF": b"MISCONF rdb",
        "MASTERDOWN": b"MASTERDOWN Link", "TRYAGAIN": b"TRYAGAIN later",
        "CLUSTERDOWN": b"CLUSTERDOWN The cluster is down",
        "CROSSSLOT": b"CROSSSLOT Keys", "MOVED": b"MOVED 5 127.0.0.1:1",
        "MOVED nowhere": b"MOVED", "MOVED far": b"MOVED 99999 999.1.1.1:99999",
        "ASK": b"ASK 5 127.0.0.1:1", "ASK empty": b"ASK 5 :", "none": b"",
        "long": b"ERR " + b"a" * 20000, "escapes": b"ERR \x1b[31m\x07\x9b1m",
        "EXECABORT": b"EXECABORT Transaction discarded",
    }.items()}
OTHERS.update({
    "nil": b"$-1" + E, "nil array": b"*-1" + E, "empty array": b"*0" + E,
    "one": b":1" + E, "minus one": b":-1" + E,
    "2^63": b":9223372036854775808" + E, "no number": b":x" + E,
    "status": b"+OK" + E, "empty status": b"+" + E,
    "empty": b"$0" + E + E, "text": b"$5" + E + b"hello" + E,
    "$-2": b"$-2" + E, "*-2": b"*-2" + E,
    "array of 2^31": b"*2147483648" + E, "array of 10^6": b"*1000000" + E,
    "bulk of 2^31": b"$2147483648" + E, "bulk of 2^29": b"$536870912" + E,
    "2^63 bulk": b"$9223372036854775807" + E,
    "HTTP": b"HTTP/1.1 400 Bad Request" + E + E,
    "TLS": b"\x15\x03\x01\x00\x02\x02\x28", "NUL": b"\0\0\0\0" + E,
    "deep": b"*1" + E.join([b""] + [b"*1"] * 10000) + E,
    "map": b"%1" + E + b"+a" + E + b"+b" + E, "null": b"_" + E,
    "double": b",1.5" + E, "true": b"#t" + E,
    "push": b">2" + E + b"+message" + E + b"+x" + E,
    "message": b"*3" + E + b"$7" + E + b"message" + E + b"$1" + E + b"x" + E +
               b"$1" + E + b"y" + E,
    "array of nil": b"*4" + E + (b"$-1" + E) * 4,
    "array of arrays": b"*4" + E + (b"*1" + E + b":1" + E) * 4,
    "large": b"$8000000" + E + b"x" * 8000000 + E,
    "10^5 items": b"*100000" + E + (b":7" + E) * 100000,
})
# What one item in an answer becomes; 0 is what grants.
ITEMS = (b"$-1" + E, b":-1" + E, b":9223372036854775807" + E, b":7" + E,
         b"$0" + E + E, b"$3" + E + b"\x1b[m" + E, b"*0" + E, b"+x" + E,
         b"-ERR x" + E)
MOVES = ("close", "cut", "half", "never", "twice", "slow", "late", "garbage")


def parse(data, at=0):
    """The reply at that place: its end and the places of its items; None if
    it is not whole."""
    line = data.find(E, at)
    if line < 0:
        return None
    end, items = line + 2, []
    kind, count = data[at:at + 1], data[at + 1:line]
    if kind == b"$" and int(count) >= 0:
        end += int(count) + 2
        return (end, []) if end <= len(data) else None
    if kind in b"*>%" and int(count) > 0:
        for _ in range(int(count) * (2 if kind == b"%" else 1)):
            inner = parse(data, end)
            if inner is None:
                return None
            items += [(end, inner[0])] + inner[1]
            end = inner[0]
    return end, items


class Relay:
    """Relays to a server; the answer number INDEX is spoilt HOW."""

    def __init__(self, path, server, index, how):
        self.server, self.index, self.how = server, index, how
        self.count, self.lock = 0, threading.Lock()
        self.answers = []
        if isinstance(server, str):
            self.listener = socket.socket(socket.AF_UNIX)
            self.listener.bind(path)
            self.listener.listen(64)
        else:
            self.listener = socket.create_server(("127.0.0.1", 0))
            self.port = self.listener.getsockname()[1]
        self.sockets = [self.listener]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                client = self.listener.accept()[0]
                server = socket.socket(
                    socket.AF_UNIX if isinstance(self.server, str)
                    else socket.AF_INET)
                self.sockets += [client, server]
                server.connect(self.server)
            except OSError:
                return
            for work in (self.up, self.down):
                threading.Thread(target=work, args=(client, server),
                                 daemon=True).start()

    @staticmethod
    def up(client, server):
        try:
            while True:
                data = client.recv(65536)
                if not data:
                    break
                server.sendall(data)
            server.shutdown(socket.SHUT_WR)
        except OSError:
            pass

    def down(self, client, server):
        data = b""
        try:
            while True:
                more = server.recv(65536)
                if not more:
                    break
                data += more
                while data:
                    found = parse(data)
                    if found is None:
                        break
                    answer, data = data[:found[0]], data[found[0]:]
                    with self.lock:
                        index, self.count = self.count, self.count + 1
                        self.answers.append((answer, found[1]))
                    if index == self.index:
                        self.spoil(client, answer, found[1])
                    else:
                        client.sendall(answer)
            client.shutdown(socket.SHUT_WR)
        except OSError:
            client.close()

    def spoil(self, client, answer, items):
        kind, what = self.how
        if kind == "other":
            client.sendall(OTHERS[what])
        elif kind == "item" and what[0] >= len(items):
            client.sendall(answer)      # it came in another order
        elif kind == "item":
            start, end = items[what[0]]
            client.sendall(answer[:start] + ITEMS[what[1]] + answer[end:])
        elif what == "close":
            raise OSError
        elif what == "cut":
            client.sendall(answer[:len(answer) // 2])
            raise OSError
        elif what == "half":
            client.sendall(answer[:len(answer) // 2])
            threading.Event().wait(LIMIT)
        elif what == "never":
            threading.Event().wait(LIMIT)
        elif what == "twice":
            client.sendall(answer + answer)
        elif what == "slow":
            for n in range(min(len(answer), 200)):
                client.sendall(answer[n:n + 1])
                time.sleep(0.0002)
            client.sendall(answer[200:])
        elif what == "late":
            time.sleep(0.25)
            client.sendall(answer)
        else:
            client.sendall(b"\0garbage" + answer)

    def close(self):
        for sock in self.sockets:
            try:
                sock.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass
            sock.close()


FAST = ["--connect-timeout", "200ms", "--command-timeout", "200ms"]
LEASE = ["-t", "%dms" % TTL]
OTHER = "rlock:1:" + "f" * 32 + ":host:user:1:0:"
TOKEN = "rlock:1:" + "e" * 32 + ":host:user:1:0:"
# MODE: (arguments before the key, or a verb; who holds it, or what job it is; ms the command runs)
MODES = {
    "free, -n": (["-n"], None, 0),
    "free, -w": (["-w", "1"], None, 0),
    "held, -n": (["-n"], "held", 0),
    "held, -w": (["-w", "400ms"], "held", 0),
    "held for a moment": (["-w", "3"], "moment", 0),
    "renewed": (["-n"], None, 900),
    "shared": (["-s", "-w", "1"], None, 0),
    "slots": (["-j", "2", "-w", "1"], None, 0),
    "fence": (["--fence", "-n"], None, 0),
    "once": (["--once", "1m", "-w", "1"], None, 0),
    "every": (["--every", "1m", "--history", "3", "-w", "1"], None, 0),
    "every, two locks": (["--every", "1m", "-w", "1"], None, 0),
    "step": (["--token", TOKEN, "-w", "1"], "ours", 0),
    "acquire": (["--acquire", "-n"], None, None),
    "renew": (["--renew", "--token", TOKEN], "ours", None),
    "release": (["--release", "--token", TOKEN], "ours", None),
    "status": (["--status"], "held", None),
    "list": (["--list"], "held", None),
    "runs": (["--runs"], "held", None),
    "overdue": (["--overdue"], None, None),
    "forget": (["--forget"], None, None),
    "pause": (["--pause", "-w", "1"], "job", None),
    "resume": (["--resume"], "paused", None),
    "register": (["--register", "-"], None, None),
    "break": (["--break"], "held", None),
    "doctor": (["--doctor"], None, None),
    "of three, one": (["-n"], None, 0),
    "sentinel": (["-n"], None, 0),
    "cluster": (["-n"], None, 0),
}


class Case:
    """One run of rlock behind a relay."""

    def __init__(self, folder, servers, mode, number, index, how):
        self.mode, self.index, self.how = mode, index, how
        self.options, self.holder, self.ms = MODES[mode]
        self.key, self.folder, self.servers = "k%d" % number, folder, servers
        self.path = "%s/%d.sock" % (folder, number)
        self.server = servers[3 if mode == "cluster" else 0]

    def __str__(self):
        return "%s, answer %d, %s" % (self.mode, self.index, self.how)

    def arguments(self, relay):
        url = "unix://" + self.path
        if self.mode == "sentinel":
            url = "sentinel://127.0.0.1:%d/main" % relay.port
        elif self.mode == "cluster":
            url = "cluster://127.0.0.1:%d" % relay.port
        words = [RLOCK, "-u", url, *FAST]
        if self.mode == "register":
            words = [RLOCK]
        if not SANITIZED:       # they need terabytes of addresses
            words = ["prlimit", "--as=%d" % MEMORY, *words]
        if self.mode.startswith("of three"):
            for server in self.servers[1:3]:
                words += ["-u", server.url]
        if self.mode in ("list", "overdue", "doctor", "register"):
            return words + self.options
        if self.mode in ("pause", "resume"):
            return words + self.options + [self.key]
        words += ["-k", self.key, *self.options]
        if self.mode == "every, two locks":
            words += ["-k", self.key + ".further"]
        if self.mode not in ("release", "status", "runs", "forget", "break"):
            words += LEASE
        if self.mode.startswith("of three"):
            # The two good servers must not miss the vote on a busy host.  Each has a
            # twentieth of the lease, but at most a second and --command-timeout.
            words += ["-t", "20", "--command-timeout", "2"]
        if self.ms is not None:
            # The lock as the server has it, seen by the command.
            words += ["--", "sh", "-c",
                      '"$0" -u "$1" --status "$2"; exec sleep %g' % (
                          self.ms / 1000),
                      RLOCK, self.server.url, self.key]
        return words

    def crontab(self):
        """The input of --register, which gets its server from there."""
        marked = ("RLOCK_CONFIG=/dev/null\nRLOCK_URL=unix://%s\n"
                  "@daily (every host) rlock -k %s --every @daily %s true\n"
                  % (self.path, self.key, " ".join(FAST)))
        return subprocess.check_output([RLOCK, "-q", "--crontab", "-"], input=marked.encode())

    def run(self):
        redis, lock = self.server, "lock:" + self.key
        if self.holder in ("job", "paused"):
            direct = [RLOCK, "-u", redis.url]
            subprocess.check_output(direct + ["-k", self.key, "--every", "1m", "true"])
            if self.holder == "paused":
                subprocess.check_output(direct + ["--pause", self.key])
        elif self.holder:
            redis.ask("set", lock, TOKEN if self.holder == "ours" else OTHER,
                      "px", 150 if self.holder == "moment" else 20000)
        relay = Relay(self.path, SPECIAL.get(self.mode, redis.path),
                      self.index, self.how)
        with tempfile.TemporaryFile(dir=self.folder) as stdin:
            if self.mode == "register":
                os.pwrite(stdin.fileno(), self.crontab(), 0)
            began = time.monotonic()
            child = subprocess.Popen(
                self.arguments(relay), stdin=stdin, stdout=subprocess.PIPE,
                stderr=subprocess.PIPE)
        timer = threading.Timer(LIMIT, child.kill)
        timer.start()
        out, err = [], []
        readers = [threading.Thread(target=lambda f=f, to=to: to.append(f.read()))
                   for f, to in ((child.stdout, out), (child.stderr, err))]
        for reader in readers:
            reader.start()
        child.wait()
        timer.cancel()
        for reader in readers:
            reader.join(LIMIT)
        child.stdout.close()
        child.stderr.close()
        took = time.monotonic() - began
        relay.close()
        if os.path.exists(self.path):
            os.unlink(self.path)
        self.out, self.err = b"".join(out), b"".join(err)
        self.took = took
        self.status, self.answers = child.returncode, relay.answers
        return self

    def broken(self):
        """What must not be, in words."""
        if self.status < 0:
            yield "signal %d after %.1f s" % (-self.status, self.took)
        elif self.status not in STATUSES:
            yield "status %d" % self.status
        for line in self.err.split(b"\n")[:-1]:
            if not re.fullmatch(rb"rlock: [^\x00-\x1f\x7f\x80-\x9f]+|"
                                rb"rlock: [ -~\xc2-\xf4\x80-\xbf]+", line):
                yield "it said %r" % line[:200]
        if self.err and not self.err.endswith(b"\n"):
            yield "no end of line: %r" % self.err[-80:]
        if self.status != 0 and not self.err and self.mode not in (
                "list", "status", "overdue", "forget", "release", "renew", "break",
                "doctor") and \
                self.status != 75:
            yield "status %d without a word" % self.status
        if self.ms is not None and self.out:
            if self.holder == "held":
                yield "the command ran: %r" % self.out[:200]
            elif b"held" not in self.out and not self.mode.startswith("of t"):
                yield "the command ran without the lock: %r" % self.out[:200]
        if self.ms is not None and self.status == 0 and not self.out:
            yield "0, and the command did not run"
        if self.mode.startswith("of three") and self.status != 0:
            yield "status %d: %s" % (self.status, self.err)
        if b"Sanitizer" in self.err or b"runtime error" in self.err:
            yield self.err[:500]


SPECIAL = {}        # MODE: where its server listens, if that is not a path


def start_servers(folder, reserved):
    """Three alone, one that is a cluster, and a sentinel for the first."""
    ports = [port.number for port in reserved]
    listen = ["--bind", "127.0.0.1", "--port"]
    servers = [Redis(folder, "r0", *listen, str(ports[0])),
               Redis(folder, "r1"), Redis(folder, "r2")]
    os.mkdir(folder + "/cluster")
    cluster = Redis(folder + "/cluster", "c", *listen, str(ports[1]), *cluster_options())
    cluster.ask("cluster", "addslots", *range(16384))
    wait_for(lambda: "cluster_state:ok" in cluster.ask("cluster", "info"),
             "the cluster")
    os.mkdir(folder + "/sentinel")
    with open(folder + "/sentinel/conf", "w", encoding="ascii") as file:
        print("port %d\nbind 127.0.0.1\nsentinel monitor main 127.0.0.1 %d 1"
              % (ports[2], ports[0]), file=file)
    start([os.environ.get("SERVER") or shutil.which("redis-server") or
           shutil.which("valkey-server"), folder + "/sentinel/conf",
           "--sentinel"], stdout=subprocess.DEVNULL)
    SPECIAL["sentinel"] = "127.0.0.1", ports[2]
    SPECIAL["cluster"] = "127.0.0.1", ports[1]
    return servers + [cluster]


def ways(answer, items):
    """All that can be done to it."""
    for name in OTHERS:
        yield "other", name
    for what in MOVES:
        yield "move", what
    for n in range(min(len(items), 12)):
        for m in range(len(ITEMS)):
            if answer[slice(*items[n])] != ITEMS[m]:
                yield "item", (n, m)


def choose(cases, seed, part, parts):
    """The cases of that part, counted from 1, in random order.  The part of a case depends only
    on the seed and the case itself, because a mode's answers can vary with timing."""
    def number(case):
        return int.from_bytes(hashlib.sha256(repr((seed, case)).encode()).digest(), "big")
    return sorted((case for case in cases if number(case) * parts >> 256 == part - 1), key=number)


def main():
    part, _, of = (sys.argv[1] if len(sys.argv) > 1 and sys.argv[1]
                   else "1/1").partition("/")
    seed = sys.argv[2] if len(sys.argv) > 2 and sys.argv[2] else str(
        random.SystemRandom().randrange(10 ** 9))
    for name in list(os.environ):
        if name.startswith("RLOCK_") and name not in (
                "RLOCK_BUILD", "RLOCK_SANITIZE") or name == "REDISCLI_AUTH":
            del os.environ[name]
    os.environ["RLOCK_CONFIG"] = "/dev/null"
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(1))
    folder, figures = tempfile.mkdtemp(prefix="rlock.", dir="/tmp"), Figures()
    counts = collections.Counter()
    try:
        reserved = [Port() for _ in range(3)]
        servers = start_servers(folder, reserved)
        plan = []
        for mode in MODES:
            good = Case(folder, servers, mode, len(plan), -1, None).run()
            for text in good.broken():
                figures.fault("%s: %s" % (good, text))
            for index, (answer, items) in enumerate(good.answers):
                plan += [(mode, index, how) for how in ways(answer, items)]
        plan = choose(plan, seed, int(part), int(of))

        def one(n):
            case = Case(folder, servers, plan[n][0], 1000 + n, *plan[n][1:])
            case.run()
            with figures.lock:
                counts[case.status] += 1
            figures.add("took", case.took * 1000)
            for text in case.broken():
                figures.fault("%s: %s" % (case, text))
        in_parallel(len(plan), WIDTH, one, figures)
    finally:
        end_all()
        shutil.rmtree(folder, ignore_errors=True)
    print("replies: SEED=%s: %d cases; status %s" % (seed, len(plan), ", ".join(
        "%s: %d" % pair for pair in sorted(counts.items()))))
    figures.show("took")
    for text in figures.broken[:60]:
        print("broken: " + text)
    print("replies: %d broken" % len(figures.broken), flush=True)
    return 1 if figures.broken else 0


if __name__ == "__main__":
    sys.exit(main())
