"""Detects disks that are used twice under different names, which only a host can resolve.

``/dev/sdc``, ``/dev/mapper/mpathb`` and a name in ``/dev/disk/by-path`` may be one LUN. A
partition, a logical volume and a loop device are backed by another device. Several symbolic or hard
links may lead to the same file.
"""

from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Iterator
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from kvmha.core.errors import Refused
from kvmha.core.memo import cached_query
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage_part import HasStorage
from kvmha.model.vms import Vm
from kvmha.stack.disks import blockdev, identity, openers, sysfs
from kvmha.stack.disks.disk_sources import Source, sources
from kvmha.stack.disks.disk_sources import key as name_key
from kvmha.stack.disks.validate_owners import SHARE, claimed

_SYSFS = Path("/sys/dev/block")
Keys = frozenset[str]


def conflicts(spec: ClusterSpec, vm: Vm) -> list[str]:
    """Describe each disk of ``vm`` that this host, the cluster or another VM already uses.

    Disks that do not exist on this host are not checked. Runs no command.
    """
    disks, problems = _disks(spec), []
    for source in disks.of_vm.get(vm.name, ()):
        # An unmounted device-mapper holder may be the guest's own volume group, seen from here.
        used = "" if source.shared else blockdev.in_use(source.path, held=False)
        if used:
            problems.append(f"{vm.name} would use {source.path}, which is {used} on this host")
        elif other := disks.rival(source):
            same = "" if other.path == source.path else f", under the name {other.path}"
            problems.append(f"{vm.name} would use {source.path}, which is {other.use}{same}")
    return problems


def refuse(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused if this host, the cluster or another VM already uses a disk of ``vm``."""
    problems = conflicts(spec, vm)
    if problems:
        hint = f"specify another disk; {SHARE} domain.devices.disks of each VM"
        raise Refused(f"refused: {'; '.join(problems)}", hint=hint)


def overlap(spec: ClusterSpec, one: str, other: str) -> bool:
    """Return True if two paths lead to the same disk, or to a disk and a part of it."""
    if name_key(spec, one) == name_key(spec, other):
        return True
    keys = _keys(one)
    return bool(keys and (keys & _below(other) or _keys(other) & (keys | _below(one, whole=True))))


def refuse_doubled(spec: HasStorage, *devices: str) -> None:
    """Raise Refused if the pillar also uses one of ``devices`` under another name.

    No consent overrides this: one use would destroy the other's data at each run.
    """
    listed = list(claimed(spec)) if isinstance(spec, ClusterSpec) else []
    for device in devices:
        keys = _keys(device)
        for path, use in listed:
            if path != device and keys & _keys(path):
                raise Refused(
                    f"refused: {device} is {use}, under the name {path}",
                    hint="specify another disk for one of the two",
                )


def given_up(spec: ClusterSpec) -> Iterator[str]:
    """Yield a problem for each disk in ``consent.overwrite`` that this host is using.

    Each node must check this, because the node that overwrites a disk cannot see whether other
    nodes use it. An entry includes a checksum of the disk. If the content has changed since, the
    entry no longer permits anything, and is ignored.
    """
    for entry in spec.consent.overwrite:
        device, *stamps = entry.split()
        if not (stamps and identity.number(device)):
            continue
        used = blockdev.in_use(device) or openers.opener(device)
        if used and stamps[0] in (blockdev.stamp(device), blockdev.read_note(device).gave_up):
            hint = "stop everything that uses the disk, or remove the consent from the pillar"
            yield f"{device} is listed in consent.overwrite, but is {used} (hint: {hint})"


class _Use(NamedTuple):
    """One use of a disk, by the cluster itself or by the VM named in ``vm``.

    ``rank`` numbers the uses in the order of the pillar.
    """

    rank: int
    path: str
    use: str
    vm: str = ""
    shared: bool = False


class _Disks:
    """An index of the pillar's disks on this host, by identity and by underlying device."""

    def __init__(self, spec: ClusterSpec) -> None:
        self.of_vm: dict[str, list[Source]] = defaultdict(list)
        self._being: dict[tuple[str, bool], list[_Use]] = defaultdict(list)
        self._above: dict[tuple[str, bool], list[_Use]] = defaultdict(list)
        self._keys = functools.cache(_keys)
        uses = [_Use(rank, path, use) for rank, (path, use) in enumerate(claimed(spec))]
        for source in sources(spec):
            if not source.folder and self._keys(source.path):
                self.of_vm[source.vm].append(source)
                use = f"a disk of {source.vm}"
                uses.append(_Use(len(uses), source.path, use, source.vm, source.shared))
        for item in uses:
            for key in self._keys(item.path):
                self._being[key, item.shared].append(item)
            for key in _below(item.path):
                self._above[key, item.shared].append(item)

    def rival(self, source: Source) -> _Use | None:
        """Return the first use of the disk ``source`` by anything but its own VM, or None.

        The use of a device above or below that disk, such as a partition, also counts.
        """
        keys = self._keys(source.path)
        around = keys | _below(source.path, whole=True)
        kinds = (False,) if source.shared else (False, True)  # all VMs may have one CD
        near = [self._being[key, shared] for key in around for shared in kinds]
        near += [self._above[key, shared] for key in keys for shared in kinds]
        return min((other for other in chain(*near) if other.vm != source.vm), default=None)


@cached_query
def _disks(spec: ClusterSpec) -> _Disks:
    return _Disks(spec)


def _keys(path: str) -> Keys:
    """Return the unique identifiers of the device or file at ``path``; empty if it is missing."""
    device = identity.number(path)
    if device:
        return frozenset({device, identity.identity(path)} - {""})
    try:
        status = Path(path).stat()
    except OSError:
        return frozenset()
    return frozenset({f"file {status.st_dev}:{status.st_ino}"})


def _below(path: str, *, whole: bool = False) -> Keys:
    """Return the identifiers of all devices and files that back the device at ``path``.

    With ``whole=True``, the search does not descend below a logical volume. Logical volumes on the
    same disk never overlap, so sharing that disk is no conflict.
    """
    device = identity.number(path)
    return frozenset(_stack(device, whole=whole)) if device else frozenset()


def _stack(device: str, *, whole: bool) -> Iterator[str]:
    folder = _SYSFS / device
    if whole and sysfs.attribute(folder / "dm/uuid").startswith("LVM-"):
        return
    image = sysfs.attribute(folder / "loop/backing_file")
    if image:
        yield from _keys(image)
    lower = [folder.resolve().parent] if (folder / "partition").exists() else []
    if (folder / "slaves").is_dir():
        lower += [entry.resolve() for entry in (folder / "slaves").iterdir()]
    for entry in lower:
        number = sysfs.attribute(entry / "dev")
        if number:
            yield from (number, *filter(None, [identity.identity_of_number(number)]))
            yield from _stack(number, whole=whole)
