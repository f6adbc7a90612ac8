#!/usr/bin/env python3
"""releases.py DIRECTORY [CERTIFICATE KEY]: serves the files of releases, and a proxy in front.

Its first line has the URLs of both, and the others say what was asked.  As GitHub does, it
redirects a download to a server on another port.  A path below /private needs the user `ci` with
the password `s3/cret`, a path below /silent gets no answer, a path below /unfinished gets one byte,
and /to?URL redirects to the URL.

The proxy reaches only these two servers, under any host name; SITE_HOST sets the name in their
URLs.  For the hosts in STALLS, it sends the given answer and then keeps the connection open.
"""
import base64
import contextlib
import os
import select
import socket
import ssl
import sys
import threading
from http.server import BaseHTTPRequestHandler, SimpleHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import urlsplit

PASSWORD = "Basic " + base64.b64encode(b"ci:s3/cret").decode()
STALLS = {
    "connect.example:443": b"",
    "handshake.example:443": b"HTTP/1.1 200 OK\r\n\r\n",
    "refused.example:443": b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n",
}


def stall(handler, answer):
    handler.wfile.write(answer)
    if handler.path.startswith("handshake"):
        handler.rfile.read(1)
    print("stalled:", handler.path)
    threading.Event().wait()


class Files(SimpleHTTPRequestHandler):
    def do_GET(self):
        if "Authorization" in self.headers:
            print("the password has reached another server")
        super().do_GET()


class Site(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path.startswith("/silent/"):
            stall(self, b"")
        elif self.path.startswith("/unfinished/"):
            stall(self, b"HTTP/1.0 200 OK\r\n\r\nx")
        elif self.path.startswith("/private/") and self.headers["Authorization"] != PASSWORD:
            self.send_error(401)
        else:
            self.send_response(302)
            file = URLS[Files] + self.path.removeprefix("/private")
            self.send_header("Location", self.path.partition("/to?")[2] or file)
            self.end_headers()


class Proxy(BaseHTTPRequestHandler):
    def connect(self, url):
        print("proxy:", self.command, url.path, self.headers["Proxy-Authorization"] == PASSWORD)
        assert any(urlsplit(known).port == url.port for known in URLS.values())
        return socket.create_connection(("127.0.0.1", url.port))

    def relay(self, server):
        other = {server: self.connection, self.connection: server}
        with server, contextlib.suppress(OSError):
            while data := (source := select.select(other, [], [])[0][0]).recv(65536):
                other[source].sendall(data)

    def do_CONNECT(self):
        if self.path in STALLS:
            stall(self, STALLS[self.path])
        server = self.connect(urlsplit("//" + self.path))
        self.send_response(200)
        self.end_headers()
        self.relay(server)

    def do_GET(self):
        url = urlsplit(self.path)
        server = self.connect(url)
        server.sendall(f"GET {url.path} HTTP/1.0\n{self.headers}".replace("\n", "\r\n").encode())
        self.relay(server)


def start(handler, certificate, host):
    server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
    if certificate:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificate)
        server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever).start()
    return f"{'https' if certificate else 'http'}://{host}:{server.server_port}"


os.chdir(sys.argv[1])
HOST = os.environ.get("SITE_HOST", "127.0.0.1")
URLS = {handler: start(handler, sys.argv[2:], HOST) for handler in (Site, Files)}
print(URLS[Site], start(Proxy, None, "127.0.0.1"))
threading.Event().wait()
