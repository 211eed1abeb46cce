"""Kills a job on a VM after one of its steps: a call that changes a file, or what QEMU does.

On a node of the lab, ``python -m`` this reads JSON: ``pillar``, ``node``, ``vm``, the ``jobs`` to
run, and the ``step`` after which the last one is killed. It prints the steps that this has taken.
"""

from __future__ import annotations

import json
import mmap
import os
import re
import signal
import sys
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.operations.vm.snapshot import on_node as snapshots
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.vm_backup.take import take
from kvmha.stack.vm_backup.transfer import save

_COMMANDS = re.compile(
    r"qemu-img (?:create|commit|rebase)|snapshot-create|blockcommit|--pivot"
    r"|(?<= )(?:resume|destroy)(?= )|backup-begin|domjobabort|checkpoint-delete"
)
_FILES = {
    r"\.snapshots\.json": "catalogue",
    r"(?<!domain)\.xml": "XML",
    r"\.backups\.json": "history",
    r"manifest\.json": "manifest",
    r"/\d{8}T\d{6}Z": "backup named",
}
_JOBS = {
    "snapshot_vm": (snapshots.plan_create, snapshots.create),
    "delete_snapshot": (snapshots.plan_delete, snapshots.delete),
    "revert_vm": (snapshots.plan_revert, snapshots.revert),
    "backup_vm": (take.plan, take.back_up),
}


def killed(job: Callable[[], object], number: int) -> str:
    """Kill ``job`` after its step ``number``; return that step, or nothing if it ended before."""
    return "".join(steps_taken(job, number)[number - 1 :])


def steps_taken(job: Callable[[], object], number: int) -> list[str]:
    """Kill ``job`` after its step ``number``, if it has one; return its steps up to there."""
    steps = mmap.mmap(-1, 4096)  # shared with the job's own forks, which close all files
    if not (child := os.fork()):
        try:
            _die_after(number, steps)
            job()
            os._exit(0)
        finally:
            traceback.print_exc()
            os._exit(1)
    assert os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) in (0, -signal.SIGKILL)
    return _lines(steps)


def _lines(steps: mmap.mmap) -> list[str]:
    return steps[:].rstrip(b"\0").decode().splitlines()


def _die_after(number: int, steps: mmap.mmap) -> None:
    job = os.getpid()

    def watch(owner: object, name: str, step_of: Callable[..., str]) -> None:
        real = getattr(owner, name)

        def call(*args, **kwargs):
            step = step_of(*args)
            result = real(*args, **kwargs)
            if step:
                steps.seek(steps.find(b"\0", 0))
                steps.write(f"{step}\n".encode())
                if len(_lines(steps)) == number:
                    for process in (job, os.getpid()):
                        os.kill(process, signal.SIGKILL)
            return result

        setattr(owner, name, call)

    for name in ("run", "follow"):
        watch(Runner, name, lambda _, argv, *__: ", ".join(_COMMANDS.findall(" ".join(argv))))
    watch(save, "save", lambda *_: "disk copied")
    watch(files, "write", lambda path, _: _written(path))
    watch(files, "rename", lambda _, path: _written(path))
    watch(files, "remove", lambda path: "overlay removed" if ".kvmha-" in str(path) else "")


def _written(path: str | Path) -> str:
    return next((step for end, step in _FILES.items() if re.search(f"{end}$", str(path))), "")


def _preview_and_run(here: NodeContext, vm: str, command: str) -> None:
    name, *words = command.split()
    preview, run = _JOBS[name]
    if preview(here, vm, *words):
        run(here, vm, *words)


if __name__ == "__main__":
    asked = json.load(sys.stdin)
    node = NodeContext(Runner(), load(asked["pillar"]), asked["node"])
    *first, last = (partial(_preview_and_run, node, asked["vm"], job) for job in asked["jobs"])
    for job in first:
        job()
    print(json.dumps(steps_taken(last, asked["step"])))
