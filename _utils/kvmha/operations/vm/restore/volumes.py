"""Keeping the volumes of a VM on the node that restores them. See ADR 54."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.values import MIB
from kvmha.operations.vm.restore.survey import Restore
from kvmha.stack.host import processes
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.resources import lvm
from kvmha.stack.resources.transition import steering
from kvmha.stack.resources.transition.transition import plain, transition

_STAY_SECONDS = 7200.0
_SLOWEST_RATE = 5 * MIB  # per second
_VOLUME_AGENTS = ("LVM-activate", "LVM")


@contextmanager
def kept_here(here: NodeContext, work: Restore) -> Iterator[None]:
    """Pacemaker may move the volumes of a stopped VM, and fences a node that has one open.

    The constraint is never renewed: that would wait for migrations, and hold up the task's guards.
    """
    volumes = exclusive(here, work)
    seconds = _STAY_SECONDS + sum(disk.size for disk in work.late_disks) / _SLOWEST_RATE

    def change(edit: Callable[[Any], None]) -> None:
        if volumes:
            transition(
                here.runner, plain(here.runner, "place volumes", edit, *volumes, is_task=True)
            )

    try:
        change(lambda root: steering.keep_on(root, volumes, here.node, time.time() + seconds))
        yield
    finally:
        with suppress(KvmhaError):  # it expires
            change(lambda root: steering.let_move(root, volumes))


def refuse_deactivation(here: NodeContext, work: Restore) -> None:
    """Raise Refused as soon as the agent of a volume is stopping it, as for a standby.

    LVM waits 5 s for an open volume (``retry_deactivation``); then the node would be fenced.
    The CIB is too slow for that.
    """
    names = {volume.removesuffix("-clone") for volume in _volumes(here, work)}
    for process in processes.processes() if names else ():
        if processes.name(process) in _VOLUME_AGENTS and (name := _stopped_by(process)) in names:
            raise Refused(f"Pacemaker is stopping {name} on {here.node}", hint="repeat the restore")


def _stopped_by(agent: Path) -> str:
    """Return the resource that the process ``agent`` is stopping, if any."""
    with suppress(OSError):
        found = re.search(rb"OCF_RESOURCE_INSTANCE=([^:\0]+)", (agent / "environ").read_bytes())
        if found and (agent / "cmdline").read_bytes().endswith(b"\0stop\0"):
            return found[1].decode(errors="replace")
    return ""


def exclusive(here: NodeContext, work: Restore) -> list[str]:
    """Return the resources of the VM's exclusive volumes."""
    return [name for name in _volumes(here, work) if not name.endswith("-clone")]


def _volumes(here: NodeContext, work: Restore) -> list[str]:
    found = {lvm.base(here.cluster, disk.volume) for disk in work.vm.disks if disk.volume}
    return sorted(filter(None, found))
