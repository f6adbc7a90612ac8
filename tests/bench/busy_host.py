"""Prints how long it takes to stop a command and a section on a busy host.

The host has 2,000 other processes with 200,000 descriptors, all younger than the script.  The
script has a child, and that has one without the descriptor.  The time runs from the start of
`rlock --stop -n` until all three have ended.

usage: busy_host.py RLOCK DIRECTORY ROUNDS
"""

import os
import select
import statistics
import subprocess
import sys
import time

PROCESSES = 2000
DESCRIPTORS = 100
WORK = "sh -c 'sleep 600 9>&- & echo started; wait'; :"
FORMS = {
    "a wrapped command": 'exec "$0" -k "$1" -- sh -c "$2"',
    "a section": 'exec 9>"$3/section"; "$0" -k "$1" 9 || exit; eval "$2"',
    "a section whose script has ended": 'exec 9>"$3/section"; "$0" -k "$1" 9 || exit; sh -c "$2" &',
}


def start(rlock: str, directory: str, form: str, key: str) -> tuple[subprocess.Popen[bytes], int]:
    """Returns the script, and a pipe that ends when the script and its descendants have."""
    read_end, write_end = os.pipe()
    script = subprocess.Popen(
        ["sh", "-c", form, rlock, key, WORK, directory],
        stdout=write_end,
        stderr=subprocess.DEVNULL,
    )
    os.close(write_end)
    if os.read(read_end, 100) != b"started\n":
        sys.exit(f"{key} did not start")
    return script, read_end


def stop(rlock: str, key: str, pipe: int) -> float:
    began = time.monotonic()
    subprocess.run([rlock, "--stop", "-n", "-q", key], check=False)
    if not select.select([pipe], [], [], 60)[0]:
        sys.exit(f"{key} was not stopped")
    return (time.monotonic() - began) * 1000


def main() -> None:
    rlock, directory, rounds = sys.argv[1], sys.argv[2], int(sys.argv[3])
    runs = [
        (name, f"busy{n}.{i}", *start(rlock, directory, form, f"busy{n}.{i}"))
        for n in range(rounds)
        for i, (name, form) in enumerate(FORMS.items())
    ]
    # Each of the others ends when this process does, and so closes their stdin.
    leash, held_end = os.pipe()
    files = [os.open(os.devnull, os.O_RDONLY) for _ in range(DESCRIPTORS - 3)]
    others = [
        subprocess.Popen(["cat"], stdin=leash, stdout=subprocess.DEVNULL, pass_fds=files)
        for _ in range(PROCESSES)
    ]
    times: dict[str, list[float]] = {name: [] for name in FORMS}
    for name, key, script, pipe in runs:
        times[name].append(stop(rlock, key, pipe))
        script.wait()
    os.close(held_end)
    for other in others:
        other.wait()
    print(
        f"| time to stop, next to {PROCESSES} processes with {PROCESSES * DESCRIPTORS} descriptors,"
        f" {rounds} rounds | median | longest |\n|---|---|---|"
    )
    for name, ms in times.items():
        print(f"| {name} | {statistics.median(ms):.0f} ms | {max(ms):.0f} ms |")


main()
