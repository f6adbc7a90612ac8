"""sentinel.py DIR PORT: a Sentinel that says only what the files in DIR say.

primary  the primary's port, the epoch, and optionally the state of a failover
others   a line for each other Sentinel: its port, and for how many ms it has not answered a ping.
         Without this file, the Sentinel refuses to list them.
delay    how many seconds each reply takes

It prints its port, and then each command.
"""
import asyncio
import sys
from contextlib import suppress
from pathlib import Path

DIRECTORY = Path(sys.argv[1])


def encode(value: object) -> str:
    if isinstance(value, list):
        return f"*{len(value)}\r\n" + "".join(map(encode, value))
    return f"${len(str(value))}\r\n{value}\r\n"


def list_others() -> str:
    if not (DIRECTORY / "others").exists():
        return "-NOPERM this user has no permissions to run the 'sentinel|sentinels' command\r\n"
    rows = [line.split() for line in (DIRECTORY / "others").read_text().splitlines() if line]
    return encode([["ip", "127.0.0.1", "port", port, "last-ok-ping-reply", ms]
                   for port, ms in rows])


def answer(words: list[str]) -> str:
    port, epoch, *state = (DIRECTORY / "primary").read_text().split()
    if words[0] != "SENTINEL":
        return "+OK\r\n"
    if words[1] == "SENTINELS":
        return list_others()
    if words[1] == "MASTER":
        return encode(["config-epoch", epoch, "failover-state", "".join(state)])
    return encode(["127.0.0.1", port])


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    loop, due = asyncio.get_running_loop(), 0.0
    with suppress(OSError):
        while header := await reader.readline():
            lines = [await reader.readline() for _ in range(2 * int(header[1:]))]
            words = [line.decode().strip() for line in lines[1::2]]
            due = max(due + 1e-6, loop.time() + float((DIRECTORY / "delay").read_text()))
            loop.call_at(due, writer.write, answer(words).encode())
            print(*words, flush=True)
    writer.close()


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", int(sys.argv[2]))
    print(server.sockets[0].getsockname()[1], flush=True)
    await server.serve_forever()


asyncio.run(main())
