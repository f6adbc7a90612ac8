# SPDX-License-Identifier: MIT
"""github_api.py DIRECTORY: the part of GitHub's API that `make publish` uses, for gh(1).

It listens on DIRECTORY/socket, and writes a configuration for GH_CONFIG_DIR=DIRECTORY that sends
all of gh's requests there.  Uploads go to DIRECTORY/draft, which becomes DIRECTORY/release when it
is published.  DIRECTORY/v1 has the commit of that tag.  A request fails with 403 if its path
contains the text in DIRECTORY/refuse.
"""
import http.server
import json
import os
import shutil
import socketserver
import sys
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

REPOSITORY = "/repos/Shop/rlock/"
URL = f"http://api.github.localhost{REPOSITORY}releases/1"
RELEASE = {"id": 1, "url": URL, "html_url": URL, "upload_url": URL + "/assets{?name,label}"}
DRAFT, PUBLISHED, TAG, REFUSE = map(Path, ("draft", "release", "v1", "refuse"))


def answer(method, url, body):
    if REFUSE.exists() and REFUSE.read_text().strip() in url.geturl():
        return 403, {"message": "Forbidden"}
    match method, *url.path.removeprefix(REPOSITORY).split("/"):
        case "POST", "", "graphql":
            return 200, {"data": {"repository": {"ref": {"id": "tag"}}}}
        case "GET", "", "repos", *_ if url.path + "/" == REPOSITORY:
            return 200, {"full_name": "Shop/rlock"}
        case "GET", "releases", "tags", _ if PUBLISHED.exists():
            return 200, {"assets": [{"name": name} for name in os.listdir(PUBLISHED)]}
        case "POST", "releases" if json.loads(body)["draft"]:
            Path("release.json").write_bytes(body)
            shutil.rmtree(DRAFT, ignore_errors=True)
            DRAFT.mkdir()
            return 201, RELEASE
        case "POST", "releases", "1", "assets":
            (DRAFT / parse_qs(url.query)["name"][0]).write_bytes(body)
            return 201, {}
        case "PATCH", "releases", "1":
            DRAFT.rename(PUBLISHED)
            return 200, RELEASE
        case "GET", "git", "ref", "tags", "v1" if TAG.exists():
            return 200, {}
        case "POST", "git", "refs" if not TAG.exists() and b'"refs/tags/v1"' in body:
            TAG.write_text(json.loads(body)["sha"])
            return 201, {}
        case "PATCH", "git", "refs", "tags", "v1" if TAG.exists():
            TAG.write_text(json.loads(body)["sha"])
            return 200, {}
    return 404, {"message": "Not Found"}


class Handler(http.server.BaseHTTPRequestHandler):
    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, reply = answer(self.command, urlsplit(self.path), body)
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(json.dumps(reply).encode())

    do_GET = do_HEAD = do_POST = do_PATCH = do_DELETE = serve

    def address_string(self):
        return "gh"


os.chdir(sys.argv[1])
with socketserver.ThreadingUnixStreamServer("socket", Handler) as server:
    Path("config.yml").write_text(f"http_unix_socket: {Path('socket').resolve()}\n")
    server.serve_forever()
