"""Looks for a command that --crontab accepts, although its exit status misleads.

    random_status.py RLOCK SHELL SEED COUNT

Runs each accepted command once without a failure, and once for each step that counts, which then
fails.  Prints the commands with a wrong status, and then how many were accepted.  It uses the
current directory, and needs no server.
"""
import os
import random
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, os.path.dirname(__file__))
from random_commands import Command  # noqa: E402

BATCH = 2000  # a crontab can have 1 MiB
PROGRAMS = {"w": '[ "$1" != "$FAILING" ] || [ -e failed ] || { : >failed; false; }',
            "always": '[ "$1" != "$FAILING" ] || { : >failed; false; }',
            "notify": ":"}
# Functions are faster, but a -c string needs the files.
FUNCTIONS = "".join(f"{name}() {{ {body}; }}; " for name, body in PROGRAMS.items())


def write_files(shell):
    Path("two-lines").write_text("1\n2\n")
    for name, body in PROGRAMS.items():
        Path(name).write_text(f"#!{shell}\n{body}\n")
        Path(name).chmod(0o755)


def make_commands(seed, count):
    source, commands = random.Random(seed), []
    while len(commands) < count:
        command = Command(source)
        if 1 <= command.steps <= 6 and len(command.text) < 400:
            commands.append(command)
    return commands


def find_accepted(rlock, shell, commands):
    lines = [f"0 2 * * * (/bin/rlock -k job{number} --max-run 1h) {command.text}\n"
             for number, command in enumerate(commands)]
    result = subprocess.run([rlock, "--crontab", "-"], input=f"SHELL={shell}\n" + "".join(lines),
                            capture_output=True, text=True)
    assert result.returncode in (0, 1), result
    refused = {int(line) - 2
               for line in re.findall(r"^rlock: [^:]*:(\d+): (?!warning)", result.stderr, re.M)}
    return [command for number, command in enumerate(commands) if number not in refused]


def run(shell, command, failing):
    """Returns the status, and whether the step has failed."""
    Path("failed").unlink(missing_ok=True)
    result = subprocess.run([shell, "-c", FUNCTIONS + command.text], stdin=subprocess.DEVNULL,
                            capture_output=True,
                            env={"PATH": f"{os.getcwd()}:/usr/bin:/bin", "FAILING": str(failing)})
    return result.returncode, Path("failed").exists()


def find_mistake(shell, command):
    if run(shell, command, 0) != (0, False):
        return "fails a good run"
    for step in sorted(set(range(1, command.steps + 1)) - command.excused):
        if run(shell, command, step) == (0, True):
            return f"hides step {step}"
    return None


def main(rlock, shell, seed, count):
    write_files(shell)
    commands = make_commands(int(seed), int(count))
    accepted = [command for start in range(0, len(commands), BATCH)
                for command in find_accepted(rlock, shell, commands[start:start + BATCH])]
    for command in sorted(accepted, key=lambda command: len(command.text)):
        if mistake := find_mistake(shell, command):
            print(f"{mistake}: {command.text}")
    print(len(accepted), "accepted")


if __name__ == "__main__":
    main(*sys.argv[1:])
