# SPDX-License-Identifier: MIT
"""tls_relay.py DIRECTORY: one address for TLS servers that replace each other.

It writes its port to DIRECTORY/port, and adds a line to DIRECTORY/log for each connection:
"handshake" if the client begins with TLS, and otherwise "probe".

For each new connection, it reads "PORT [N]" from DIRECTORY/route, and relays to that port.  With N,
it relays no probes: it closes them until it has seen N in all, and ignores the later ones.
With port 0, it closes the connection.  While DIRECTORY/delay exists, new connections wait, as they
do at a proxy whose server is down.  If DIRECTORY/crash exists, the next long request, such as a
full script, ends its connection, and that file becomes DIRECTORY/delay.

After SIGUSR1, the connections that exist acknowledge nothing, as if their host had died.  The log
then says "dead".
"""
import asyncio
import contextlib
import signal
import socket
import sys
from pathlib import Path
from typing import Set

TLS_HANDSHAKE = b"\x16"
LONG_REQUEST = 4096
IP_MINTTL = 21  # the kernel drops packets with a smaller TTL; unlike a firewall, it needs no root


class Relay:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.clients: Set[asyncio.StreamWriter] = set()
        self.probes = 0

    def log(self, line: str) -> None:
        with open(self.directory / "log", "a", encoding="ascii") as file:
            print(line, file=file)

    def die(self) -> None:
        for client in self.clients:
            if not client.is_closing():
                client.get_extra_info("socket").setsockopt(socket.IPPROTO_IP, IP_MINTTL, 255)
        self.log("dead")

    async def copy(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(65536):
                if len(data) > LONG_REQUEST and (self.directory / "crash").exists():
                    (self.directory / "crash").rename(self.directory / "delay")
                    return
                writer.write(data)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.clients.add(writer)
        with contextlib.closing(writer), contextlib.suppress(OSError):
            data = await reader.read(65536)
            port, *to_close = map(int, (self.directory / "route").read_text().split())
            is_probe = not data.startswith(TLS_HANDSHAKE)
            self.probes += is_probe
            is_delayed = (self.directory / "delay").exists()
            self.log("probe" if is_probe else "handshake")
            while is_delayed and (self.directory / "delay").exists():
                await asyncio.sleep(0.01)

            if not is_probe or not to_close:
                from_server, to_server = await asyncio.open_connection("127.0.0.1", port)
                to_server.write(data)
                await asyncio.gather(self.copy(reader, to_server), self.copy(from_server, writer))
            elif self.probes > to_close[0]:
                await reader.read()

    async def run(self) -> None:
        asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, self.die)
        server = await asyncio.start_server(self.serve, "127.0.0.1", 0)
        (self.directory / "log").touch()
        (self.directory / "port").write_text(f"{server.sockets[0].getsockname()[1]}\n")
        await server.serve_forever()


if __name__ == "__main__":
    asyncio.run(Relay(Path(sys.argv[1])).run())
