"""as_script.py gitlab|ansible|pod: reads a recipe in YAML, and prints a shell script that runs it.

The script exits with 0 if that system would report a success."""
import re
import shlex
import sys

import yaml


def gitlab(pipeline):
    yield "export CI=true; result=0"
    pipeline.pop("stages", None)
    for job in pipeline.values():
        allowed = job.get("allow_failure", {}).get("exit_codes", 0)
        dotenv = job.get("artifacts", {}).get("reports", {}).get("dotenv")
        yield "if true; then" if job.get("when") == "always" else "if [ $result = 0 ]; then"
        yield shlex.join(["bash", "-eo", "pipefail", "-c", "\n".join(job["script"])])
        yield f"case $? in 0 | {allowed}) ;; *) result=1 ;; esac"
        if dotenv:
            yield f'export "$(cat {dotenv})"; rm {dotenv}'
        yield "fi"
    yield "exit $result"


def ansible(tasks):
    for task in tasks:
        condition = task.get("failed_when", "task.rc not in [0]")
        allowed = re.fullmatch(r"\w+\.rc not in \[(.*)]", condition)[1].replace(",", " |")
        yield shlex.join(task["ansible.builtin.command"]["argv"])
        if not task.get("ignore_errors"):
            yield f"case $? in {allowed}) ;; *) exit 2 ;; esac"
    yield "exit 0"


def pod(spec):
    if spec.get("kind") == "CronJob":
        spec = spec["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    for container in spec.get("initContainers", []) + spec.get("containers", []):
        yield shlex.join(container["command"] + container["args"]) + " || exit"


SYSTEMS = {"gitlab": gitlab, "ansible": ansible, "pod": pod}
print(*SYSTEMS[sys.argv[1]](yaml.safe_load(sys.stdin)), sep="\n")
