"""The status's note about data disks whose multipath map does not queue."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.health.snapshot import Snapshot
from kvmha.spec.cluster import ClusterSpec
from kvmha.storage.multipath.paths import data_disks, not_queueing


def notes(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Yield one note for each such disk. A map without paths may have stopped queueing by now."""
    for path in data_disks(spec):
        wwids = {
            node.name: disk.wwid
            for node in snapshot.nodes
            if (disk := node.disks.get(path)) and (found := node.paths.get(disk.wwid))
            if found.active and not found.queues
        }
        if wwids:
            message, hint = not_queueing(spec, path, min(wwids.values()))
            yield Problem(", ".join(wwids), message, hint, "DISK_NOT_QUEUEING")
