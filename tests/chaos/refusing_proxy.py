# SPDX-License-Identifier: MIT
"""refusing_proxy.py: a relay that makes the server refuse one command.

It swaps the command for one that the server rejects, so that a transaction aborts as after a real
refusal, and then changes the text of the error.  Unlike progs/proxy.py, it parses the protocol.
"""
import re
import socket
import threading
from contextlib import suppress

from setups import HOST

REJECTED = re.compile(rb"(ERR unknown command .REFUSED|wrong number of arguments for 'exec')[^\r]*")


def shut(connection, how=socket.SHUT_RDWR):
    with suppress(OSError):
        connection.shutdown(how)


def read_commands(file):
    """Yields the name and the bytes of each command."""
    while header := file.readline():
        parts = [header]
        for _ in range(int(header[1:])):
            parts.append(file.readline())
            parts.append(file.read(int(parts[-1][1:]) + 2))
        yield parts[2].strip().decode(), b"".join(parts)


class RefusingProxy:
    """Answers command `number`, counted from 1 over all connections, with `error`."""

    def __init__(self, server_port, number, error):
        self.server_port, self.number, self.error = server_port, number, error.encode()
        self.count, self.refused, self.clients = 0, None, set()
        self.counting = threading.Lock()
        self.listener = socket.create_server((HOST, 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with self.listener, suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                self.clients.add(client)
                threading.Thread(target=self.relay, args=[client], daemon=True).start()

    def relay(self, client):
        with client, socket.create_connection((HOST, self.server_port)) as server:
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            requests = threading.Thread(target=self.pass_on, args=[client, server], daemon=True)
            requests.start()
            with suppress(OSError), server.makefile("rb") as replies:
                for line in replies:
                    with suppress(OSError):
                        client.sendall(REJECTED.sub(self.error, line))
            shut(client)
            requests.join()
        self.clients.discard(client)

    def pass_on(self, client, server):
        with suppress(OSError, ValueError), client.makefile("rb") as requests:
            for name, command in read_commands(requests):
                with self.counting:
                    self.count += 1
                    if self.count == self.number:
                        self.refused = name
                        command = b"EXEC x\r\n" if name == "EXEC" else b"REFUSED\r\n"
                server.sendall(command)
        shut(server, socket.SHUT_WR)

    def cut(self):
        for client in list(self.clients):
            shut(client)

    def close(self):
        shut(self.listener)
