# SPDX-License-Identifier: MIT
"""setups.py: the ways to arrange the three servers, and how each of them replaces a server."""
import os
import subprocess

from address import Address
from plain_run import HANG_SECONDS, rlock
from stepped_run import SteppedRun
from store import SERVERS, Lock, flush


def replicate(source, target):
    target("FLUSHALL")
    for key in source("KEYS", "*"):
        target("RESTORE", key, max(source("PTTL", key), 0), source("DUMP", key))


class OneServer:
    """One address.  A failover puts the next server behind it."""

    def __init__(self):
        flush()
        self.addresses = [Address(server) for server in SERVERS]
        self.primaries, self.sentinels = self.addresses[:1], []
        self.url = f"redis://{self.primaries[0]}"

    def start(self, words):
        return SteppedRun(words, self.sentinels + self.addresses, RLOCK_URL=self.url)

    def operate(self, arguments):
        """Runs another rlock directly on the primaries, and returns its status and output."""
        url = " ".join(f"unix://{address.server.path}" for address in self.primaries)
        result = subprocess.run(
            rlock(f"--connect-timeout 1m --command-timeout 1m {arguments}"), text=True,
            env=os.environ | dict(RLOCK_URL=url), capture_output=True,
            timeout=HANG_SECONDS)
        return result.returncode, result.stdout.strip()

    def locks(self, name="k"):
        return [Lock(address.server, name) for address in self.primaries]

    def promote_next(self):
        """Copies the data to the next server, and returns the index of that server."""
        old = self.primaries[0].server
        index = (SERVERS.index(old) + 1) % len(SERVERS)
        replicate(old, SERVERS[index])
        return index

    def fail_over(self):
        self.primaries[0].server = SERVERS[self.promote_next()]
        self.primaries[0].close_connections()


class Cluster(OneServer):
    def __init__(self):
        super().__init__()
        self.url = "cluster://" + ",".join(map(str, self.addresses))
        for address in self.addresses:
            address.primary, address.redirects = self.primaries[0], True

    def fail_over(self):
        self.primaries = [self.addresses[self.promote_next()]]
        for address in self.addresses:
            address.primary = self.primaries[0]


class Sentinels(OneServer):
    """A former primary keeps accepting writes, as it does after SENTINEL FAILOVER."""

    def __init__(self):
        super().__init__()
        self.sentinels = [Address(server) for server in SERVERS]
        self.url = f"sentinel://{','.join(map(str, self.sentinels))}/name"
        for sentinel in self.sentinels:
            sentinel.primary = self.primaries[0]

    def fail_over(self, informed=None):
        self.primaries = [self.addresses[self.promote_next()]]
        epoch = max(sentinel.epoch for sentinel in self.sentinels) + 1
        for sentinel in informed or self.sentinels:
            sentinel.primary, sentinel.epoch = self.primaries[0], epoch


class Majority(OneServer):
    def __init__(self):
        super().__init__()
        self.primaries = self.addresses
        self.url = " ".join(f"redis://{address}" for address in self.addresses)


SETUPS = {"server": OneServer, "cluster": Cluster, "sentinel": Sentinels, "majority": Majority}
