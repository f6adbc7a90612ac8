"""one_script.py DIR TO DIGEST: a relay to the socket TO that disturbs the requests for one script.

Line N of DIR/faults says what happens to request N, and the last line
applies to all further ones:

    pass      nothing
    -ERROR    the server does not get the request, and this error is the answer
    drop      the server does not get the request, and no answer comes
    close     the connection breaks before the server gets the request
    lose      the connection breaks after the server has carried it out
    swallow   the server carries it out, but no answer comes
    hold      the server gets the request only when DIR/go exists, even if the client has left
    mute      the client gets the answer only when DIR/go exists

It prints its port, each fault when it begins, and "carried out" after a `hold`.
It passes on no notifications, so it is not for waiters.
"""
import hashlib
import itertools
import socket
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

DIRECTORY, TO, DIGEST = Path(sys.argv[1]), sys.argv[2], sys.argv[3].encode()
numbers = itertools.count()


def say(text: str) -> None:
    sys.stdout.write(text + "\n")
    sys.stdout.flush()


def read_value(source: BinaryIO) -> list[bytes]:
    """Returns the lines and strings of one request or reply."""
    line = source.readline()
    if not line:
        raise ConnectionError
    if line[:1] == b"*":
        return [line, *(part for _ in range(int(line[1:])) for part in read_value(source))]
    if line[:1] == b"$" and int(line[1:]) >= 0:
        return [line, source.read(int(line[1:]) + 2)]
    return [line]


def choose_fault(request: list[bytes]) -> str:
    script = request[4][:-2] if request[2].startswith(b"EVAL") else b""
    if DIGEST not in (script, hashlib.sha1(script).hexdigest().encode()):
        return "pass"
    faults = (DIRECTORY / "faults").read_text().splitlines()
    fault = faults[min(next(numbers), len(faults) - 1)]
    say(fault)
    return fault


def wait_for_go() -> None:
    while not (DIRECTORY / "go").exists():
        time.sleep(0.01)


def relay(client: socket.socket) -> None:
    with suppress(OSError), client, socket.socket(socket.AF_UNIX) as server:
        server.connect(TO)
        requests, replies = client.makefile("rb"), server.makefile("rb")
        while (fault := choose_fault(request := read_value(requests))) != "close":
            if fault[0] == "-":
                client.sendall(fault.encode() + b"\r\n")
                continue
            if fault == "drop":
                requests.read()
                break
            if fault == "hold":
                wait_for_go()
            server.sendall(b"".join(request))
            reply = read_value(replies)

            if fault == "hold":
                say("carried out")
            elif fault == "mute":
                wait_for_go()
            elif fault == "swallow":
                requests.read()
            if fault in ("lose", "swallow"):
                break
            client.sendall(b"".join(reply))
        client.shutdown(socket.SHUT_RDWR)


listener = socket.create_server(("127.0.0.1", 0))
say(str(listener.getsockname()[1]))
while True:
    threading.Thread(target=relay, args=(listener.accept()[0],)).start()
