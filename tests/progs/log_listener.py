"""log_listener.py dgram|stream FILE: listens on /dev/log, and appends each message to FILE.

FILE appears when it is ready.  Start it only with a /dev of your own.
"""
import socket
import sys

is_stream = sys.argv[1] == "stream"
listener = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM if is_stream else socket.SOCK_DGRAM)
listener.bind("/dev/log")
if is_stream:
    listener.listen(4)

with open(sys.argv[2], "ab", buffering=0) as out:
    while True:
        if is_stream:
            with listener.accept()[0] as connection, connection.makefile("rb") as stream:
                out.write(stream.read().replace(b"\0", b"\n"))
        else:
            out.write(listener.recv(4096) + b"\n")
