"""What GFS2 needs on a disk, and what is still missing of it."""

from __future__ import annotations

from dataclasses import replace

from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.values import MIB
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.storage import desired as storage_desired
from kvmha.stack.storage.desired import DesiredFilesystem, ObservedDisk
from kvmha.stack.storage.format_gfs2 import Volume

PROTOCOL = "lock_dlm"
_JOURNAL_SMALLEST, _JOURNAL_LARGEST = 8 * MIB, 128 * MIB


@immutable
class Observed:
    """What was observed: the disk, the volume on it, and whether this node has it mounted."""

    disk: ObservedDisk
    volume: Volume | None
    mounted: bool = False


def table(spec: ClusterSpec, filesystem: Filesystem) -> str:
    """Return the lock table: the cluster's name, as corosync knows it, and the lockspace's."""
    return f"{spec.cluster.name}:{filesystem.name}"


def desired_filesystem(spec: ClusterSpec, filesystem: Filesystem) -> DesiredFilesystem:
    """Return ``filesystem`` as it should be made; its label is the lock table."""
    name = table(spec, filesystem)
    text = f"{name} ({filesystem.max_nodes} journals)"
    return DesiredFilesystem(filesystem, spec.cluster.name, name, text)


def ours(spec: ClusterSpec, filesystem: Filesystem, volume: Volume | None) -> bool:
    """Tell whether ``volume`` takes the locks of ``filesystem`` in this cluster."""
    expected = (PROTOCOL, table(spec, filesystem))
    return volume is not None and (volume.protocol, volume.table) == expected


def mkfs(spec: ClusterSpec, filesystem: Filesystem, size: int) -> list[str]:
    """Return the command that makes ``filesystem`` on its disk of ``size`` bytes.

    ``-O`` keeps it from asking; what is on the disk was dealt with before. ``-K`` leaves the
    disk's other content, our note, as it is. Journals take a sixteenth of a small disk instead
    of 128 MiB each. Raises KvmhaError for a disk that the journals would fill by half.
    """
    least = max(64 * MIB, 2 * _JOURNAL_SMALLEST * filesystem.max_nodes)
    storage_desired.refuse_small(filesystem, size, least, ", or a smaller max_nodes")
    usable = storage_desired.usable(size)
    journal = min(max(usable // (16 * filesystem.max_nodes), _JOURNAL_SMALLEST), _JOURNAL_LARGEST)
    return [
        "mkfs.gfs2",
        *("-q", "-O", "-K"),
        *("-p", PROTOCOL),
        *("-t", table(spec, filesystem)),
        *("-j", str(filesystem.max_nodes)),
        *("-J", str(journal // MIB)),
        *("-b", str(storage_desired.BLOCK)),
        filesystem.device,
        str(usable // storage_desired.BLOCK),
    ]


def plan(spec: ClusterSpec, filesystem: Filesystem, observed: Observed) -> Plan:
    """Return what is needed for ``filesystem`` to be on its disk with a journal per node.

    Raises Refused without consent. Journals are added where it is mounted, and safe at any
    time; they are never taken away.
    """
    is_there = ours(spec, filesystem, observed.volume)
    todo = storage_desired.plan(
        desired_filesystem(spec, filesystem),
        observed.disk,
        spec.consent.overwrite,
        is_there=is_there,
    )
    if not is_there or observed.volume is None:
        mkfs(spec, filesystem, observed.disk.size)
        return todo
    missing = filesystem.max_nodes - observed.volume.journals
    if missing <= 0:
        return todo
    if not observed.mounted:
        return todo.noted(
            f"{filesystem.name} needs {missing} more journals; they are added on a node that has "
            "it mounted"
        )
    change = Change(
        Action.UPDATE,
        f"gfs2:{filesystem.device}:journals",
        observed.volume.journals,
        filesystem.max_nodes,
    )
    return replace(todo, changes=(*todo.changes, change))


def jadd(filesystem: Filesystem, volume: Volume) -> list[str]:
    """Return the command that adds the missing journals to ``filesystem`` where it is mounted.

    Their size is gfs2_jadd's own, 32 MiB: it takes no smaller one.
    """
    missing = filesystem.max_nodes - volume.journals
    return ["gfs2_jadd", "-q", "-j", str(missing), filesystem.mount]
