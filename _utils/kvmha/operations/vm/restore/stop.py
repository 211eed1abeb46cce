"""Stops a VM so that a backup can replace its files. See ADR 54.

Copying the backup can take hours, and the VM may be running on another node by then.
"""

from __future__ import annotations

import fcntl
import os
import struct
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import lru_cache, partial
from pathlib import Path
from typing import Any

from kvmha.core.errors import CommandFailed, Refused, TimedOut
from kvmha.core.plan import Plan
from kvmha.core.wait import eventually, pause
from kvmha.operations.vm.restore import volumes
from kvmha.operations.vm.restore.survey import Restore
from kvmha.stack import vm_power
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources import retries
from kvmha.stack.vms.files.tasks.tasks import Task
from kvmha.stack.vms.libvirt.processes import guests

_POLL_SECONDS, _UNLOCK_SECONDS = 5.0, 15.0
_F_OFD_GETLK, _FLOCK = 36, struct.Struct("hhqqi4x")
_WRITER_BYTE = 101  # locked by a QEMU with write permission: block/file-posix.c


def plan(here: NodeContext, work: Restore) -> Plan | None:
    """Plan the VM's stop; return None if it has no resource, and raise Refused for an obstacle."""
    if work.entry or not _resources(status := pacemaker.status(here.runner), work):
        return None
    return _plan(here, work, status)


def wait_until_possible(here: NodeContext, task: Task, work: Restore) -> Plan:
    """Wait until Pacemaker can stop the VM, and return a fresh plan for that.

    Obstacles such as maintenance mode only delay the restore, so that the copied data is not lost.
    """
    tell_once = lru_cache(maxsize=1)(here.tell)
    while True:
        status = pacemaker.status(here.runner)
        if status["quorate"]:
            _refuse_gone(here, work, status)
        try:
            return _plan(here, work, status)
        except (Refused, CommandFailed) as error:
            tell_once(stage := f"waiting: {error.message}")
            task.report(stage)
        pause(_POLL_SECONDS)


@contextmanager
def stopped(here: NodeContext, task: Task, work: Restore) -> Iterator[None]:
    """Stop the VM before the ``with`` block; raise TimedOut unless Pacemaker confirms the stop."""
    name = work.vm.name

    def doubt() -> str:
        status = pacemaker.status(here.runner)
        is_active = any(resource["active"] for resource in _resources(status, work))
        return f"{name} has not stopped" if is_active else _doubt(here, work, status)

    with volumes.kept_here(here, work):
        here.tell(f"stopping {name}")
        task.report(f"stopping {name}")
        vm_power.stop(here, (name,))
        eventually(doubt, timeout=here.cluster.deadlines.resources.total_seconds())
        if work.late_disks:  # a guest may take minutes to shut down
            _refuse_gone(here, work, pacemaker.status(here.runner))
        with task.guarded(partial(volumes.refuse_deactivation, here, work)):
            yield


def refuse_running(here: NodeContext, work: Restore) -> None:
    """Raise Refused if the VM runs without Pacemaker's knowledge, on any node."""
    name = work.vm.name

    def sign() -> str:
        if name in guests():
            return f"{name} still runs on {here.node}"
        busy = filter(_has_writer, [*(disk.path for disk in work.file_disks), *work.overlay_files])
        return "; ".join(f"a QEMU still writes to {path}" for path in busy)

    try:
        eventually(sign, timeout=_UNLOCK_SECONDS)
    except TimedOut as error:
        raise Refused(error.message, hint=f"on its host: virsh shutdown {name}") from None


def _plan(here: NodeContext, work: Restore, status: Mapping[str, Any]) -> Plan:
    if reason := _doubt(here, work, status):
        raise Refused(reason, hint="salt-run kvmha.status")
    return vm_power.plan_stop(here, (work.vm.name,))


def _doubt(here: NodeContext, work: Restore, status: Mapping[str, Any]) -> str:
    """Return why Pacemaker may not know where the VM runs, or would not stop it."""
    reasons = [] if status["quorate"] else [f"{here.node} has no quorum"]
    reasons += [
        f"{name} is not fenced yet" for name, it in status["nodes"].items() if it["unclean"]
    ]
    if any(it["blocked"] or not it["managed"] for it in _resources(status, work)):
        reasons.append(f"Pacemaker does not manage {work.vm.name} now")
    return "; ".join(reasons)


def _refuse_gone(here: NodeContext, work: Restore, status: Mapping[str, Any]) -> None:
    """Raise Refused if the VM has left the cluster, or this node is losing its storage."""
    name = work.vm.name
    if all(resource["orphaned"] for resource in _resources(status, work)):
        raise Refused(f"{name} was removed from the cluster", hint="restore with to=NAME")
    if status["nodes"].get(here.node, {}).get("standby") or here.node in status.get("leaving", ()):
        text = f"{here.node} is leaving service; {name} still has its data"
        raise Refused(text, hint="repeat the restore")
    for volume in volumes.exclusive(here, work):
        hosts = retries.hosts(status, volume)
        if hosts and here.node not in hosts:
            text = f"{volume} has moved to {hosts[0]}; {name} still has its data"
            raise Refused(text, hint="repeat the restore")


def _resources(status: Mapping[str, Any], work: Restore) -> list[Mapping[str, Any]]:
    return retries.instances(status, work.vm.resource)


def _has_writer(path: Path) -> bool:
    """Return True if a QEMU holds the write lock on the image ``path``.

    QEMU makes the same test before it opens an image. On OCFS2 and GFS2, it covers all nodes.
    """
    question = _FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, _WRITER_BYTE, 1, 0)
    try:
        with path.open("rb") as image:
            kind: int = _FLOCK.unpack(fcntl.fcntl(image, _F_OFD_GETLK, question))[0]
    except OSError:  # a disk that is lost or unreadable needs its restore most
        return False
    return kind != fcntl.F_UNLCK
