"""Whose a disk is, as only a host can tell: one device or file has many names.

``/dev/sdc``, ``/dev/mapper/mpathb`` and a name in ``/dev/disk/by-path`` may be one LUN; a
partition, a volume of LVM and a loop device stand on another device; links lead to one file.
"""

from __future__ import annotations

import functools
from collections import defaultdict
from collections.abc import Iterator
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.memo import cached_query
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage_part import HasStorage
from kvmha.model.vms import Vm
from kvmha.stack.disks import blockdev, identity, openers
from kvmha.stack.disks.disk_sources import Source, sources
from kvmha.stack.disks.disk_sources import key as name_key
from kvmha.stack.disks.validate_owners import SHARE, claimed

_SYSFS = Path("/sys/dev/block")
Keys = frozenset[str]


def conflicts(spec: ClusterSpec, vm: Vm) -> list[str]:
    """Return which disks of ``vm`` are, on this host, those of the cluster or of another VM.

    What is not there on this host is not judged. Starts no program.
    """
    disks, problems = _disks(spec), []
    for source in disks.of_vm.get(vm.name, ()):
        # A map above that nobody has mounted may be the guest's own volume group, seen from here.
        used = "" if source.shared else blockdev.in_use(source.path, held=False)
        if used:
            problems.append(f"{vm.name} would use {source.path}, which is {used} on this host")
        elif other := disks.rival(source):
            same = "" if other.path == source.path else f", under the name {other.path}"
            problems.append(f"{vm.name} would use {source.path}, which is {other.use}{same}")
    return problems


def refuse(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused when a disk of ``vm`` is not its own on this host."""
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
    """Raise Refused when the cluster has one of ``devices`` for something else, by another name.

    Nobody can consent to that: one use would destroy the other at each run.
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
    """Yield why disks that are about to be overwritten must not be: this host uses them.

    The run that overwrites a disk sees its own node alone. A line of ``consent.overwrite`` that was
    forgotten in the pillar counts for nothing here, as its stamp is that of the former content.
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
    """A disk that the cluster or ``vm`` uses; ``rank`` is its place in the pillar."""

    rank: int
    path: str
    use: str
    vm: str = ""
    shared: bool = False


class _Disks:
    """All disks of the pillar that this host has, by what they are and by what they stand on."""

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
        """Return the first other use of the disk ``source``, or of what is above or below it."""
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
    """Return what tells the device or file at ``path`` from others; nothing where there is none."""
    device = identity.number(path)
    if device:
        return frozenset({device, identity.identity(path)} - {""})
    try:
        status = Path(path).stat()
    except OSError:
        return frozenset()
    return frozenset({f"file {status.st_dev}:{status.st_ino}"})


def _below(path: str, *, whole: bool = False) -> Keys:
    """Return the keys of all that the device at ``path`` stands on.

    ``whole`` leaves out what it has only a part of by LVM, which keeps the parts apart.
    """
    device = identity.number(path)
    return frozenset(_stack(device, whole=whole)) if device else frozenset()


def _stack(device: str, *, whole: bool) -> Iterator[str]:
    folder = _SYSFS / device
    if whole and (files.read(folder / "dm/uuid") or "").startswith("LVM-"):
        return
    image = (files.read(folder / "loop/backing_file") or "").strip()
    if image:
        yield from _keys(image)
    lower = [folder.resolve().parent] if (folder / "partition").exists() else []
    if (folder / "slaves").is_dir():
        lower += [entry.resolve() for entry in (folder / "slaves").iterdir()]
    for entry in lower:
        number = (files.read(entry / "dev") or "").strip()
        if number:
            yield from (number, *filter(None, [identity.identity_of_number(number)]))
            yield from _stack(number, whole=whole)
