#!/usr/bin/env python3
"""runner.py host|container WORKFLOW ACTION: runs a workflow's only job as GitHub's runner would.

act ends a step's children, and runs one step at a time, which hides overlaps.  This program
imitates these behaviors of github.com/actions/runner, each with the file that has it:

- A step is a child of the runner, in its process group, with pipes for its output.  It is over
  when its process has exited and the pipes are closed, or 5 s after the exit.  (ProcessInvoker.cs)
- A cancellation sends SIGINT to that one process, SIGTERM after 7.5 s, and SIGKILL after 2.5 s
  more.  Its children get nothing.  (ProcessInvoker.cs)
- After a failure or a cancellation, a step runs only if its condition says so; this program knows
  `if: always()`.  Post steps run last, in reverse order.  (StepsRunner.cs)
- Background steps run next to the others.  The failure of one counts only when the job waits for
  it, which happens before the post steps at the latest.  (BackgroundStepCoordinator.cs)
- On the host, all steps have RUNNER_TRACKING_ID=github_UUID.  After the post steps, each process
  that still has this value gets SIGKILL.  (JobExtension.cs)
- A container's first process is tail.  (ContainerOperationProvider.cs)  Steps enter it by
  `docker exec`, with only their own variables, and the signals go to that client.  (StepHost.cs)
- An action finds its repository in GITHUB_ACTION_REPOSITORY.  (ActionRunner.cs)

A PID namespace stands in for the container.  ACTION is the directory of rlock.  Any other
action only has a post step, which runs its input `post`.  The variable SECRET_NAME is the secret
NAME.  SIGINT cancels the job.  The exit status is 1 if the job has failed or was canceled.
"""
import contextlib
import glob
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor

import yaml

# The client of `docker exec` dies of a signal, and takes the step's output with it.
DOCKER_EXEC = """exec 8< <(nsenter -t "$0" -p -m --wd="$PWD" "$@" 2>&1; echo "status=$?")
while IFS= read -r line <&8; do [[ $line == status=* ]] && exit "${line#*=}"; echo "$line"; done"""
CANCELLATION = ((signal.SIGINT, 7.5), (signal.SIGTERM, 2.5), (signal.SIGKILL, None))


def read(path):
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def read_pairs(path):
    return dict(line.split("=", 1) for line in read(path).splitlines())


def expand(value):
    return re.sub(r"\$\{\{ secrets\.(\w+) \}\}", lambda name: SECRETS.get(name[1], ""), str(value))


SECRETS = {name[7:]: os.environ.pop(name) for name in list(os.environ) if name[:7] == "SECRET_"}


class Job:
    def __init__(self, name, action, temp, in_container):
        self.action, self.temp = action, temp
        self.failed, self.canceled = False, threading.Event()
        self.posts, self.background = [], []
        self.tracking_id = f"github_{uuid.uuid4()}"
        self.env = {"RUNNER_ENVIRONMENT": "self-hosted", **os.environ, "CI": "true",
                    "RUNNER_TEMP": temp, "GITHUB_REPOSITORY": "shop/web", "GITHUB_JOB": name,
                    "GITHUB_RUN_ID": "4711"}
        self.container, self.enter = None, []
        if in_container:
            self.start_container()
        else:
            self.env["RUNNER_TRACKING_ID"] = self.tracking_id

    def start_container(self):
        self.container = subprocess.Popen(
            ["unshare", "-pf", "--kill-child", "--mount-proc",
             "sh", "-c", "echo; exec tail -f /dev/null"], stdout=subprocess.PIPE)
        self.container.stdout.readline()
        first = subprocess.check_output(["pgrep", "-P", str(self.container.pid)], text=True)
        self.enter = ["bash", "-c", DOCKER_EXEC, first.strip()]

    def new_file(self, text=""):
        with tempfile.NamedTemporaryFile("w", dir=self.temp, delete=False) as file:
            file.write(text)
        return file.name

    def execute(self, argv, env, cancelable):
        """Returns whether the step has succeeded, and what it has saved for its post step."""
        files = {f"GITHUB_{name}": self.new_file() for name in ("ENV", "PATH", "STATE", "OUTPUT")}
        process = subprocess.Popen(self.enter + argv, env=self.env | env | files, text=True,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, errors="replace")
        reader = threading.Thread(target=sys.stdout.writelines, args=[process.stdout], daemon=True)
        reader.start()
        over = threading.Event()
        threading.Thread(target=lambda: (process.wait(), reader.join(5), over.set())).start()
        while not over.wait(0.01):
            if cancelable and self.canceled.is_set():
                for number, seconds in CANCELLATION:
                    process.send_signal(number)
                    if over.wait(seconds):
                        break
        self.env |= read_pairs(files["GITHUB_ENV"])
        for directory in read(files["GITHUB_PATH"]).splitlines():
            self.env["PATH"] = f"{directory}:{self.env['PATH']}"
        return process.returncode == 0, read_pairs(files["GITHUB_STATE"])

    def script(self, text):
        return ["bash", "-e", self.new_file(expand(text))]

    def run_step(self, step):
        env = {name: expand(value) for name, value in step.get("env", {}).items()}
        inputs, cancelable = step.get("with", {}), "if" not in step
        if "run" in step:
            return self.execute(self.script(step["run"]), env, cancelable)[0]
        if step["uses"] != "OWNER/rlock@v3":
            self.posts.append((self.script(inputs.get("post", ":")), env))
            return True
        action = yaml.safe_load(read(f"{self.action}/action.yml"))
        defaults = {name: one.get("default", "") for name, one in action["inputs"].items()}
        env |= {f"INPUT_{name.upper()}": expand(text) for name, text in (defaults | inputs).items()}
        env["GITHUB_ACTION_REPOSITORY"] = "OWNER/rlock"
        node = f"{os.environ['PIPELINE_TOOLS']}/{action['runs']['using']}/bin/node"
        main, post = ([node, f"{self.action}/{action['runs'][key]}"] for key in ("main", "post"))
        succeeded, state = self.execute(main, env, cancelable)
        self.posts.append((post, env | {f"STATE_{name}": text for name, text in state.items()}))
        return succeeded

    def wait_for_background(self):
        while self.background:
            self.failed |= not self.background.pop().result()

    def run(self, steps):
        with ThreadPoolExecutor(10) as pool:
            for step in steps:
                if (self.failed or self.canceled.is_set()) and step.get("if") != "always()":
                    continue
                if "parallel" in step:
                    self.background += [pool.submit(self.run_step, s) for s in step["parallel"]]
                    self.wait_for_background()
                elif step.get("background"):
                    self.background.append(pool.submit(self.run_step, step))
                else:
                    self.failed |= not self.run_step(step)
            self.wait_for_background()
        for argv, env in reversed(self.posts):
            self.failed |= not self.execute(argv, env, cancelable=False)[0]

    def clean_up(self):
        if self.container:
            os.kill(int(self.enter[-1]), signal.SIGKILL)
            self.container.wait()
        for path in glob.glob("/proc/[0-9]*/environ"):
            with contextlib.suppress(OSError):
                if f"RUNNER_TRACKING_ID={self.tracking_id}" in read(path).split("\0"):
                    os.kill(int(path.split("/")[2]), signal.SIGKILL)


def main():
    place, path, action = sys.argv[1:]
    os.setsid()
    sys.stdout.reconfigure(line_buffering=True)
    workflow = yaml.safe_load(read(path))
    (name, definition), = workflow["jobs"].items()
    with tempfile.TemporaryDirectory(dir=os.path.dirname(path)) as temp:
        job = Job(name, action, temp, place == "container")
        job.env |= {name: expand(value) for name, value in workflow.get("env", {}).items()}
        signal.signal(signal.SIGINT, lambda *_: job.canceled.set())
        job.run(definition["steps"])
        job.clean_up()
    sys.exit(job.failed or job.canceled.is_set())


main()
