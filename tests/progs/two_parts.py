#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""two_parts.py: a relay that loses one packet, in the middle of a waiter's request.

    two_parts.py LISTEN TO GAP

LISTEN and TO are the paths of sockets.  Of the first request that begins with UNSUBSCRIBE, it
passes on one packet, creates the file GAP, and passes on the rest when that file is gone.
"""
import pathlib
import socket
import sys
import threading
import time

PACKET = 1448
listen, to, gap = sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3])
has_split = threading.Event()


def relay(source, sink):
    while data := source.recv(65536):
        if b"UNSUBSCRIBE" in data[:30] and len(data) > PACKET and not has_split.is_set():
            has_split.set()
            sink.sendall(data[:PACKET])
            gap.touch()
            while gap.exists():
                time.sleep(0.02)
            data = data[PACKET:]
        sink.sendall(data)
    sink.shutdown(socket.SHUT_WR)


with socket.create_server(listen, family=socket.AF_UNIX) as listener:
    while True:
        client, server = listener.accept()[0], socket.socket(socket.AF_UNIX)
        server.connect(to)
        for ends in (client, server), (server, client):
            threading.Thread(target=relay, args=ends, daemon=True).start()
