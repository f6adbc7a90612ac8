# SPDX-License-Identifier: MIT
"""A connection to a server that is already running, to prepare it and to read its counters."""
import re
import socket
from typing import Any


class Admin:
    def __init__(self, address: str) -> None:
        """The address is a port on this host, or the path of a socket."""
        if address.isdigit():
            connection = socket.create_connection(("127.0.0.1", int(address)))
        else:
            connection = socket.socket(socket.AF_UNIX)
            connection.connect(address)
        connection.settimeout(60)
        self.stream = connection.makefile("rwb")
        self.own_bytes = 0

    def ask(self, *words: object) -> Any:
        encoded = [str(word).encode() for word in words]
        request = b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in encoded)
        self.own_bytes += self.stream.write(b"*%d\r\n%s" % (len(words), request))
        self.stream.flush()
        return self._read_reply()

    def figure(self, section: str, name: str) -> int:
        return int(re.search(rf"^{name}:(\d+)", self.ask("INFO", section), re.M)[1])

    def bytes_from_others(self) -> int:
        return self.figure("stats", "total_net_input_bytes") - self.own_bytes

    def scripts(self) -> int:
        """Returns the calls of EVAL and EVALSHA, including those with an unknown digest."""
        statistics = self.ask("INFO", "commandstats")
        return sum(map(int, re.findall(r"^cmdstat_eval(?:sha)?:calls=(\d+)", statistics, re.M)))

    def _read_reply(self) -> Any:
        line = self.stream.readline().decode()
        kind, text = line[:1], line[1:-2]
        if kind == "+":
            return text
        if kind == ":":
            return int(text)
        if kind == "*":
            return [self._read_reply() for _ in range(int(text))]
        if kind == "$":
            return None if text == "-1" else self.stream.read(int(text) + 2)[:-2].decode()
        raise ConnectionError(text or "the server has closed the connection")
