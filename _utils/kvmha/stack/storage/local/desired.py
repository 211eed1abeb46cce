"""What XFS and ext4 need on a disk: filesystems that one node mounts at a time."""

from __future__ import annotations

from kvmha.core import consent
from kvmha.core.plan import Plan
from kvmha.core.values import MIB
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.storage import desired as storage_desired
from kvmha.stack.storage.desired import DesiredFilesystem, ObservedDisk

KINDS = ("xfs", "ext4")
# xfs_format.h, struct xfs_dsb: sb_inprogress.
_XFS_MAGIC, _XFS_IN_PROGRESS = b"XFSB", 126
# mkfs.xfs(8) takes no less than 300 MB for anything but tests. With the MiB that is left out.
_SMALLEST = {"xfs": 302 * MIB, "ext4": 17 * MIB}


def desired_filesystem(spec: ClusterSpec, filesystem: Filesystem) -> DesiredFilesystem:
    """Return ``filesystem`` as it should be made; by its label it is known again."""
    name = spec.cluster.name
    text, owner = storage_desired.text(filesystem), consent.owner(name)
    return DesiredFilesystem(filesystem, name, filesystem.name, text, owner)


def is_unfinished(head: bytes) -> bool:
    """Tell whether a disk that begins with ``head`` carries an XFS whose mkfs was cut short.

    mkfs.xfs writes the superblock first; it takes this mark away last.
    """
    return head.startswith(_XFS_MAGIC) and head[_XFS_IN_PROGRESS] != 0


def mkfs(filesystem: Filesystem, size: int) -> list[str]:
    """Return the command that makes ``filesystem`` on its disk of ``size`` bytes.

    The disk is not discarded: that would take our note. Raises KvmhaError for a disk that is
    too small.
    """
    storage_desired.refuse_small(filesystem, size, _SMALLEST[filesystem.type])
    usable = storage_desired.usable(size)
    label = ["-L", filesystem.name]
    if filesystem.type == "xfs":
        return ["mkfs.xfs", "-q", "-K", *label, "-d", f"size={usable}", filesystem.device]
    blocks = usable // storage_desired.BLOCK
    size_options = ["-b", str(storage_desired.BLOCK), filesystem.device, str(blocks)]
    return ["mkfs.ext4", "-q", "-E", "nodiscard", *label, *size_options]


def plan(spec: ClusterSpec, filesystem: Filesystem, observed: ObservedDisk) -> Plan:
    """Return what is needed for ``filesystem`` to be on its disk; raise Refused without consent.

    It is there when type and label are right and mkfs came to its end: mkfs.ext4 writes the
    superblock last, mkfs.xfs a mark that it takes away last. A note that is left proves nothing
    against that: somebody may have mounted the filesystem since. Another cluster can have given the
    same label: where nothing says that it is ours, the pillar has to.
    """
    desired = desired_filesystem(spec, filesystem)
    is_there = storage_desired.is_labelled(desired, observed) and not observed.unfinished
    if is_there and not observed.known:
        device, signatures, stamp = filesystem.device, observed.signatures, observed.stamp
        consent.refuse([consent.strange(device, signatures, spec.consent, stamp)])
        is_there = not consent.is_given(device, signatures, spec.consent.overwrite, stamp)
    todo = storage_desired.plan(desired, observed, spec.consent.overwrite, is_there=is_there)
    if todo:
        mkfs(filesystem, observed.size)
    return todo
