# SPDX-License-Identifier: MIT
"""wire.py: either end of a connection that speaks the Redis protocol."""
import socket


class Line(str):
    """A status or an error, with its first character."""


def encode(value):
    if isinstance(value, list):
        return f"*{len(value)}\r\n" + "".join(map(encode, value))
    if isinstance(value, int):
        return f":{value}\r\n"
    if isinstance(value, Line):
        return f"{value}\r\n"
    return "$-1\r\n" if value is None else f"${len(value)}\r\n{value}\r\n"


def decode(text, at=0):
    """Returns the value that begins at this index, and its end, or raises ValueError if the text
    has only a part of it."""
    end = text.index("\r\n", at)
    line, at = text[at:end], end + 2
    if line[0] in "+-":
        return Line(line), at

    number = int(line[1:])
    if line[0] == ":":
        return number, at
    if number < 0:
        return None, at
    if line[0] == "$":
        return text[at:at + number], text.index("\r\n", at + number) + 2

    values = []
    for _ in range(number):
        value, at = decode(text, at)
        values.append(value)
    return values, at


class Connection:
    def __init__(self, connected):
        self.socket, self.text, self.received = connected, "", []

    def send(self, value):
        self.socket.sendall(encode(value).encode("latin1"))

    def receive(self):
        """Waits for data, and adds its complete values to self.received."""
        data = self.socket.recv(65536)
        if not data:
            raise ConnectionResetError
        self.text += data.decode("latin1")
        while self.text:
            try:
                value, end = decode(self.text)
            except ValueError:
                return
            self.received.append(value)
            self.text = self.text[end:]

    def read(self):
        while not self.received:
            self.receive()
        return self.received.pop(0)


class Server(Connection):
    """A connection to a real server.  Call it with a command to get the reply."""

    def __init__(self, path):
        super().__init__(socket.socket(socket.AF_UNIX))
        self.path = path
        self.socket.connect(path)

    def __call__(self, *words):
        self.send([str(word) for word in words])
        return self.read()
