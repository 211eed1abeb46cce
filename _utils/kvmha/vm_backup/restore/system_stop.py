"""Stopping a VM for its restore, wherever it runs after hours of copying. See ADR 54."""

from __future__ import annotations

import fcntl
import os
import struct
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.errors import CommandFailed, Refused, TimedOut
from kvmha.core.plan import Plan
from kvmha.core.wait import eventually, pause
from kvmha.jobs.system_node_calls import Here
from kvmha.operations.vm_power import system_node as vm_power
from kvmha.pacemaker import retries
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.resources import lvm
from kvmha.vm_backup.restore.system_survey import Restore
from kvmha.vms.system_processes import guests
from kvmha.vms.tasks.system import Task

_POLL_SECONDS, _UNLOCK_SECONDS = 5.0, 15.0
_F_OFD_GETLK, _FLOCK = 36, struct.Struct("hhqqi4x")
_WRITER_BYTE = 101  # which a QEMU that may write has locked: block/file-posix.c


def plan(here: Here, work: Restore) -> Plan | None:
    """Return the stop of the VM, or None if it has no resource; raise Refused for an obstacle."""
    if work.entry or not _resources(status := pacemaker.status(here.runner), work):
        return None
    return _plan(here, work, status)


def wait_until_possible(here: Here, task: Task, work: Restore) -> Plan:
    """Return the stop as it is now. Maintenance and the like only delay it, and keep the copy."""
    while True:
        status = pacemaker.status(here.runner)
        if status["quorate"]:
            _refuse_gone(here, work, status)
        try:
            return _plan(here, work, status)
        except (Refused, CommandFailed) as error:
            if (stage := f"waiting: {error.message}") != task.record.stage:
                here.tell(stage)
            task.report(stage)
        pause(_POLL_SECONDS)


def stop(here: Here, work: Restore) -> None:
    """Stop the VM; raise Refused unless Pacemaker confirms that for all nodes."""
    name = work.vm.name
    here.tell(f"stopping {name}")
    vm_power.stop(here, (name,))
    if any(disk.volume for disk in work.vm.disks):
        # Pacemaker may move them now, and fences a node that has one open.
        pacemaker.settle(here.runner, here.cluster.deadlines.resources / 1000)
    status = pacemaker.status(here.runner)
    _refuse_unsure(here, work, status)
    _refuse_gone(here, work, status)
    if any(resource["active"] for resource in _resources(status, work)):
        raise Refused(f"{name} has not stopped", hint=f"salt-run kvmha.explain {name}")


def refuse_running(here: Here, work: Restore) -> None:
    """Raise Refused if the VM runs without Pacemaker's knowledge, on any node."""
    name = work.vm.name

    def sign() -> str:
        if name in guests():
            return f"{name} still runs on {here.node}"
        busy = (disk.path for disk in work.file_disks if _has_writer(disk.path))
        return "; ".join(f"a QEMU still writes to {path}" for path in busy)

    try:
        eventually(sign, timeout=_UNLOCK_SECONDS)
    except TimedOut as error:
        raise Refused(error.message, hint=f"on its host: virsh shutdown {name}") from None


def _plan(here: Here, work: Restore, status: Mapping[str, Any]) -> Plan:
    _refuse_unsure(here, work, status)
    return vm_power.plan_stop(here, (work.vm.name,))


def _refuse_unsure(here: Here, work: Restore, status: Mapping[str, Any]) -> None:
    """Raise Refused unless Pacemaker knows where the VM runs, and would stop it."""
    reasons = [] if status["quorate"] else [f"{here.node} has no quorum"]
    reasons += [
        f"{name} is not fenced yet" for name, it in status["nodes"].items() if it["unclean"]
    ]
    if any(it["blocked"] or not it["managed"] for it in _resources(status, work)):
        reasons.append(f"Pacemaker does not manage {work.vm.name} now")
    if reasons:
        raise Refused(reasons[0], hint="salt-run kvmha.status")


def _refuse_gone(here: Here, work: Restore, status: Mapping[str, Any]) -> None:
    """Raise Refused if the VM has left the cluster, or one of its volumes has left this node."""
    name = work.vm.name
    if all(resource["orphaned"] for resource in _resources(status, work)):
        raise Refused(f"{name} was removed from the cluster", hint="restore with to=NAME")
    for volume in filter(None, (disk.volume for disk in work.vm.disks)):
        hosts = retries.hosts(status, lvm.base(here.cluster, volume) or "")
        if hosts and here.node not in hosts:
            text = f"volume {volume} has moved to {hosts[0]}; {name} still has its data"
            raise Refused(text, hint="repeat the restore")


def _resources(status: Mapping[str, Any], work: Restore) -> list[Mapping[str, Any]]:
    return retries.instances(status, f"vm-{work.vm.name}")


def _has_writer(path: Path) -> bool:
    """Ask as QEMU does before it opens an image. OCFS2 and GFS2 answer for all nodes."""
    question = _FLOCK.pack(fcntl.F_WRLCK, os.SEEK_SET, _WRITER_BYTE, 1, 0)
    try:
        with path.open("rb") as image:
            kind: int = _FLOCK.unpack(fcntl.fcntl(image, _F_OFD_GETLK, question))[0]
    except FileNotFoundError:
        return False
    return kind != fcntl.F_UNLCK
