# SPDX-License-Identifier: MIT
"""Relays between a command and all its servers, which count bytes and round trips.

To count round trips, the relays hold back all replies until nothing moves any more.  The command
then waits for a reply, so they pass on all that they have, and count one round trip.
"""
import os
import socket
import time
from typing import Callable, Dict, Iterable

from ports import Port
from proxy import Hub, Pair, Pipe, Relay

QUIET_S = 0.008
HOLD_MAX_S = 0.5  # well below rlock's timeout for a reply
ROUND_TRIPS_MAX = 500


class CountingRelay(Relay):
    sent_bytes = 0
    reads = 0

    def _read(self, pair: Pair, sock: socket.socket, pipe: Pipe) -> None:
        chunks = len(pipe.waiting)
        super()._read(pair, sock, pipe)

        self.reads += 1
        if pipe is pair.up and len(pipe.waiting) > chunks:
            self.sent_bytes += len(pipe.waiting[-1][1])

    def pass_replies(self) -> bool:
        """Call this in the hub's thread.  Returns whether there were any."""
        has_replies = any(pair.down.waiting for pair in self.pairs)
        self.mode = "pass"
        self.flush()
        self.mode = "mute"
        return has_replies


class Relays:
    def __init__(self, hub: Hub, ports: Iterable[int]) -> None:
        self.hub = hub
        self.own_ports = {port: Port() for port in ports}
        self.relays = [CountingRelay(hub, ("127.0.0.1", own.number), ("127.0.0.1", port))
                       for port, own in self.own_ports.items()]

    @property
    def environment(self) -> Dict[str, str]:
        """The variables that make a command connect through the relays."""
        ports = {f"REDIRECT_{relay.to[1]}": str(relay.port) for relay in self.relays}
        return {**ports, "LD_PRELOAD": f"{os.environ['RLOCK_BUILD']}/bench/redirect"}

    @property
    def sent_bytes(self) -> int:
        return sum(relay.sent_bytes for relay in self.relays)

    def set(self, mode: str, delay_ms: int = 0) -> None:
        """proxy.py describes the modes."""
        for relay in self.relays:
            relay.set(mode, delay_ms)

    def close(self) -> None:
        for relay in self.relays:
            relay.close()

    def count_round_trips(self, has_ended: Callable[[], bool]) -> int:
        """Set the mode `mute` before the command starts.  This stops above ROUND_TRIPS_MAX."""
        count = 0
        while count <= ROUND_TRIPS_MAX:
            self._wait_until_quiet()
            if has_ended():
                break
            count += self.hub.call(lambda: any([relay.pass_replies() for relay in self.relays]))

        self.set("pass")
        return count

    def _wait_until_quiet(self) -> None:
        deadline = time.monotonic() + HOLD_MAX_S
        before, reads = None, self._reads()
        while reads != before and time.monotonic() < deadline:
            time.sleep(QUIET_S)
            before, reads = reads, self._reads()

    def _reads(self) -> int:
        return self.hub.call(lambda: sum(relay.reads for relay in self.relays))
