"""rewrite.py LISTEN TO OLD NEW: a relay between two Unix sockets that changes the requests.

It replaces OLD with NEW, which has the same length.  It prints "up" when it listens.
"""
import socket
import sys
import threading
from collections.abc import Iterable
from contextlib import suppress


def relay(pieces: Iterable[bytes], target: socket.socket) -> None:
    with suppress(OSError):
        for piece in pieces:
            target.sendall(piece)
        target.shutdown(socket.SHUT_RDWR)


old, new = (word.encode() for word in sys.argv[3:])
listener = socket.create_server(sys.argv[1], family=socket.AF_UNIX)
print("up", flush=True)
while True:
    client, server = listener.accept()[0], socket.socket(socket.AF_UNIX)
    server.connect(sys.argv[2])
    requests = (line.replace(old, new) for line in client.makefile("rb"))
    threading.Thread(target=relay, args=(requests, server)).start()
    threading.Thread(target=relay, args=(server.makefile("rb"), client)).start()
