# SPDX-License-Identifier: MIT
"""ports.py OWNER: print a TCP port that stays reserved until the process OWNER ends.

A socket stays bound to the port on all IPv4 addresses, and never listens.  The kernel then gives
the port to no other reservation and to no program that asks for a free one, and refuses connections
to it.  A server that is told the number can listen there, stop, and listen again, if it sets
SO_REUSEADDR, as Redis and Python's create_server do.

As a module, it gives Port.
"""
import errno
import os
import random
import socket
import subprocess
import sys

# With their bus ports, they avoid the kernel's own choices, and 16379, 19379 and 26379.
PORTS = range(11000, 16000)
BUS_OFFSET = 10000  # a node of a cluster also listens so far above its port


class Port:
    """The port `number` stays reserved while this object exists."""

    def __init__(self) -> None:
        for number in random.SystemRandom().sample(PORTS, len(PORTS)):
            self.number, self.sockets = number, (socket.socket(), socket.socket())
            if claim(self.sockets[0], number) and claim(self.sockets[1], number + BUS_OFFSET):
                return
        raise OSError("all ports for tests are in use")


def claim(sock: socket.socket, port: int) -> bool:
    """Sets SO_REUSEADDR only after the bind, which therefore fails if the port is reserved."""
    try:
        sock.bind(("", port))
    except OSError as error:
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return True


def main() -> None:
    port = Port()
    # tail keeps the sockets open.  It gets no session, directory or variable of the test, because
    # the tests find their own processes by these.
    subprocess.run(["setsid", "--fork", "tail", f"--pid={sys.argv[1]}", "-f", "/dev/null"],
                   pass_fds=[sock.fileno() for sock in port.sockets], check=True,
                   cwd="/", env={"PATH": os.environ["PATH"]},
                   stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    print(port.number)


if __name__ == "__main__":
    main()
