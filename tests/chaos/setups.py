# SPDX-License-Identifier: MIT
"""setups.py: real servers on loopback, and the maintenance that an operator does on them.

A setup has a `url` for rlock, and `maintain(number, note, midway)`.  That calls `midway`
as soon as the replica is promoted or the server is down, and returns as soon as a new client
would reach the new primary.  It passes what it has measured to `note`.
"""
import os
import random
import re
import signal
import threading
import time

from common import SERVER, Connection, cluster_options, wait_for
from ports import Port
from proxy import Hub, Relay

HOST = "127.0.0.1"
TTL = 6  # seconds
RESTART_TTL = 15  # leaves a busy machine two more seconds to start the server


def ms_since(start):
    return (time.time() - start) * 1000


class Server:
    """A server or a Sentinel, on a port that stays reserved while it is down."""

    def __init__(self, place, name, settings="", *arguments):
        self.place, self.name, self.arguments = place, name, arguments
        os.mkdir(place.path(name))
        self.reservation = Port()
        self.port = self.reservation.number
        with open(place.path(name + ".conf"), "w", encoding="ascii") as file:
            file.write(f"port {self.port}\nbind {HOST}\ndir {place.path(name)}\n{settings}")
        self.start()

    def start(self):
        self.process = self.place.start(
            self.name, [SERVER, self.place.path(self.name + ".conf"), *self.arguments])
        ready = re.compile(rf"^{self.process.pid}:.*(Ready to accept|\+monitor)", re.MULTILINE)
        wait_for(lambda: self.process.poll() is not None or
                 ready.search(self.place.read(self.name + ".log")), self.name)
        if self.process.poll() is not None:
            raise OSError(self.name + " does not start")

    def freeze(self, seconds):
        self.process.send_signal(signal.SIGSTOP)
        threading.Timer(seconds, self.process.send_signal, [signal.SIGCONT]).start()

    def ask(self, *words):
        try:
            return Connection((HOST, self.port)).ask(*words)
        except (OSError, ValueError):
            return None

    def shows(self, text, *words):
        return text in (self.ask(*words) or "")

    def do(self, *words):
        reply = self.ask(*words)
        if reply != "OK":
            raise OSError(f"{self.name}: {words}: {reply}")

    def is_primary(self):
        return self.shows("role:master", "info", "replication")


DATA = 'save ""\nrepl-diskless-sync-delay 0\n'


class Pair:
    """A primary, `old`, and its replica, `new`."""

    def __init__(self, place):
        self.old = Server(place, "old", DATA)
        self.new = Server(place, "new", DATA + f"replicaof {HOST} {self.old.port}\n")
        self.wait_for_replica()

    def wait_for_replica(self):
        # After the first copy, a replica gets writes only once it has acknowledged it.
        def confirms():
            connection = Connection((HOST, self.old.port))
            connection.ask("set", "{m}ready", 1)
            return connection.ask("wait", 1, 200) == 1
        wait_for(confirms, "the replica")

    def watch_old_primary(self):
        """From now on, last_write is when a script has last written on the old primary."""
        def watch():
            try:
                while True:
                    at, _, source, command = connection.read().split(" ")[:4]
                    if source == "lua]" and command.lower() in ('"set"', '"pexpire"', '"del"'):
                        self.last_write = float(at)
            except OSError:
                pass
        self.last_write = 0
        connection = Connection((HOST, self.old.port))
        connection.socket.settimeout(None)
        connection.ask("monitor")
        threading.Thread(target=watch, daemon=True).start()

    def wait_for_promotion(self):
        wait_for(self.new.is_primary, "the promotion")
        self.promoted_at = time.time()

    def finish(self, note):
        note("from the promotion to the last write on the old primary",
             max(0, self.last_write - self.promoted_at) * 1000)


class Sentinels(Pair):
    """SENTINEL FAILOVER, with three Sentinels that have their default settings.

    In every other round, the leader freezes while it is the only one that knows of the promotion.
    """

    def __init__(self, place):
        super().__init__(place)
        self.sentinels = [
            Server(place, f"sentinel{n}", f"sentinel monitor m {HOST} {self.old.port} 2\n",
                   "--sentinel") for n in range(3)]
        wait_for(lambda: all(map(self.is_ready, self.sentinels)), "the Sentinels")
        self.url = "sentinel://%s/m" % ",".join(f"{HOST}:{s.port}" for s in self.sentinels)
        self.watch_old_primary()

    @staticmethod
    def is_ready(sentinel):
        return (len(sentinel.ask("sentinel", "sentinels", "m") or ()) == 2 and
                any("ok" in replica for replica in sentinel.ask("sentinel", "replicas", "m") or ()))

    def names_new_primary(self, sentinel):
        return sentinel.shows(str(self.new.port), "sentinel", "get-master-addr-by-name", "m")

    def maintain(self, number, note, midway):
        def note_last_sentinel():
            wait_for(lambda: all(map(self.names_new_primary, self.sentinels)), "all Sentinels")
            note("from the promotion until all Sentinels name it", ms_since(self.promoted_at))
        leader = self.sentinels[(number + 1) % 3]
        leader.do("sentinel", "failover", "m")
        self.wait_for_promotion()
        if number % 2 == 0:
            leader.freeze(0.8)
        midway()
        wait_for(lambda: any(map(self.names_new_primary, self.sentinels)), "a Sentinel")
        note("from the promotion until one Sentinel names it", ms_since(self.promoted_at))
        threading.Thread(target=note_last_sentinel, daemon=True).start()


class Cluster(Pair):
    """CLUSTER FAILOVER, with three primaries.  The hash tag {m} is in slot 15627."""

    def __init__(self, place):
        servers = [Server(place, name, DATA, *cluster_options())
                   for name in ("first", "second", "old", "new")]
        self.old, self.new = servers[2:]
        for n, server in enumerate(servers[:3]):
            server.do("cluster", "addslots", *range(n * 5462, min(n * 5462 + 5462, 16384)))
            server.ask("cluster", "set-config-epoch", n + 1)
        for n, server in enumerate(servers):
            for other in servers[:n]:
                server.do("cluster", "meet", HOST, other.port)
        old_id = self.old.ask("cluster", "myid")
        wait_for(lambda: self.new.ask("cluster", "replicate", old_id) == "OK", "the cluster")
        wait_for(lambda: all(s.shows("cluster_state:ok", "cluster", "info") and
                             s.shows("slave " + old_id, "cluster", "nodes") for s in servers),
                 "the cluster")
        self.wait_for_replica()
        self.url = "cluster://" + ",".join(f"{HOST}:{s.port}" for s in servers[:3])
        self.watch_old_primary()

    def maintain(self, number, note, midway):
        self.new.do("cluster", "failover")
        self.wait_for_promotion()
        midway()


class Proxy(Pair):
    """The servers swap roles, in turn by REPLICAOF and by FAILOVER.  Up to a second later,
    the proxy sends new connections to the new primary.  It leaves open ones open."""

    def __init__(self, place):
        super().__init__(place)
        self.reservation = Port()
        self.relay = Relay(Hub(), (HOST, self.reservation.number), (HOST, self.old.port))
        self.url = f"redis://{HOST}:{self.relay.port}"
        self.watch_old_primary()

    def maintain(self, number, note, midway):
        if number % 2 == 0:
            self.old.do("replicaof", HOST, self.new.port)
            self.new.do("replicaof", "no", "one")
        else:
            self.old.do("failover")
        self.wait_for_promotion()
        midway()
        time.sleep(random.uniform(0, 1))
        self.relay.to = (HOST, self.new.port)

    def finish(self, note):
        super().finish(note)
        self.relay.close()


class Restart:
    """A server with appendonly is started again within a third of the lease."""

    def __init__(self, place):
        self.server = Server(place, "server", DATA + "appendonly yes\n")
        self.url = f"redis://{HOST}:{self.server.port}"

    def maintain(self, number, note, midway):
        began = time.time()
        self.server.process.terminate()
        self.server.process.wait()
        midway()
        time.sleep(max(0, began + random.uniform(0.5, 0.9) * RESTART_TTL / 3 - time.time()))
        self.server.start()
        note("the server was down for", ms_since(began))

    def finish(self, note):
        pass


FAILOVERS = {"sentinel": Sentinels, "cluster": Cluster, "proxy": Proxy}
