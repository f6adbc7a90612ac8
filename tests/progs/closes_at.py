"""closes_at.py LISTEN TO COMMAND: a relay between two Unix sockets that lacks a command.

Like some proxies, it closes the connection when it gets COMMAND.  It prints "up" when it listens,
and "closed" each time.
"""
import socket
import sys
import threading
from contextlib import suppress

COMMAND = b"\r\n" + sys.argv[3].encode() + b"\r\n"


def relay(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(1 << 20):
            if COMMAND in data:
                print("closed", flush=True)
                break
            target.sendall(data)
    for end in source, target:
        with suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)


listener = socket.create_server(sys.argv[1], family=socket.AF_UNIX)
print("up", flush=True)
while True:
    client, server = listener.accept()[0], socket.socket(socket.AF_UNIX)
    server.connect(sys.argv[2])
    for ends in (client, server), (server, client):
        threading.Thread(target=relay, args=ends, daemon=True).start()
