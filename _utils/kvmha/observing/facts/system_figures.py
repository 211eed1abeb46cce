"""Reading a node's figures for a report."""

from __future__ import annotations

import os
from contextlib import suppress
from functools import partial

from kvmha.calls.system_node_calls import NodeContext, looks
from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.host import system as host
from kvmha.notifications import system_outbox as outbox
from kvmha.observing.facts.figures import Figures, Space
from kvmha.storage import system_answers as answers
from kvmha.storage.lvm import system as lvm
from kvmha.storage.schema import Filesystem
from kvmha.vms.tasks.system_child import in_child


@looks
def figures(here: NodeContext) -> Figures:
    """Return this host's figures, without the storage that does not respond in time."""
    cluster, mounted = here.cluster, host.mounts()
    seconds = cluster.deadlines.check / 1000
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
    return Figures(
        host.memory(),
        os.cpu_count() or 0,
        {name: space for spaces in found for name, space in spaces.items()},
        tuple(outbox.messages(outbox.ROOT, outbox.HISTORY)),
    )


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
