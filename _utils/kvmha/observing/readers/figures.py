"""Reading a node's capacity, usage and recent events for a report."""

from __future__ import annotations

import os
import time
from contextlib import suppress
from functools import partial

from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.model.storage import Filesystem
from kvmha.observing.facts.figures import EVENTS, Figures, Space
from kvmha.stack.history.caller import SCHEDULE
from kvmha.stack.history.entry import DONE, Entry
from kvmha.stack.history.query import Query
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext, looks
from kvmha.stack.notifications import node_history
from kvmha.stack.storage import answers
from kvmha.stack.storage.lvm import lvm
from kvmha.stack.vms.actions.usage import usage
from kvmha.stack.vms.files.tasks.child import in_child

_MONTH = 31 * 86_400


@looks
def figures(here: NodeContext) -> Figures:
    """Return this host's memory, CPUs, storage space, VM usage and recent events.

    Storage that does not respond in time is left out.
    """
    cluster, mounted = here.cluster, host.mounts()
    seconds = cluster.deadlines.check.total_seconds()
    readers = {
        item.mount: partial(_of_filesystem, item, seconds)
        for item in cluster.storage.filesystems
        if item.mount in mounted
    }
    if cluster.storage.volume_groups:
        readers["LVM"] = partial(_of_groups, here.runner)
    found: list[dict[str, Space]] = []
    if directory := cluster.vm_backups.directory:  # the fork comes before any thread
        with suppress(KvmhaError):
            found.append(in_child(lambda _: _of_folder(directory), directory, seconds))
    found += at_once(readers, seconds)[0].values()
    measured, _ = at_once({"usage": partial(usage.of_host, here.runner, here.uri)}, seconds)
    return Figures(
        host.memory(),
        os.cpu_count() or 0,
        {name: space for spaces in found for name, space in spaces.items()},
        _last_events(),
        usage=measured.get("usage", {}),
    )


def _last_events() -> tuple[Entry, ...]:
    """Return the newest entries of this node's history, going back at most one month.

    Successful runs of scheduled commands are left out, because there are too many of them.
    """
    entries = node_history.read(Query(since=time.time() - _MONTH))
    return tuple(it for it in entries if (it.user, it.outcome) != (SCHEDULE.user, DONE))[-EVENTS:]


def _of_filesystem(filesystem: Filesystem, seconds: float) -> dict[str, Space]:
    answers.require(filesystem, seconds, light=True)
    return _of_folder(filesystem.mount)


def _of_folder(path: str) -> dict[str, Space]:
    it = os.statvfs(path)
    return {path: Space((it.f_blocks - it.f_bfree) * it.f_frsize, it.f_bavail * it.f_frsize)}


def _of_groups(runner: Runner) -> dict[str, Space]:
    return {
        group.name: Space(sum(volume.size for volume in group.volumes), group.free)
        for group in lvm.read(runner).groups
    }
