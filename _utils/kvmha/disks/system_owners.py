"""Whose a disk is, as only a host can tell: one device or file has many names.

``/dev/sdc``, ``/dev/mapper/mpathb`` and a name in ``/dev/disk/by-path`` may be one LUN; a
partition, a volume of LVM and a loop device stand on another device; links lead to one file.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.disks import system as blockdev
from kvmha.disks import system_identity as identity
from kvmha.disks import system_openers as openers
from kvmha.disks.sources import Source, sources
from kvmha.disks.validate_owners import SHARE, claimed
from kvmha.schema.cluster import ClusterSpec
from kvmha.storage.schema_alone import HasStorage
from kvmha.vms.schema import Vm

_SYSFS = Path("/sys/dev/block")
Keys = frozenset[str]


def conflicts(spec: ClusterSpec, vm: Vm) -> list[str]:
    """Return which disks of ``vm`` are, on this host, those of the cluster or of another VM.

    What is not there on this host is not judged. Starts no program.
    """
    listed = [source for source in sources(spec) if not source.folder]
    ours = [(source, _keys(source.path)) for source in listed if source.vm == vm.name]
    problems = []
    for source, keys in ours:
        if not keys:
            continue
        # A map above that nobody has mounted may be the guest's own volume group, seen from here.
        used = "" if source.shared else blockdev.in_use(source.path, held=False)
        if used:
            problems.append(f"{vm.name} would use {source.path}, which is {used} on this host")
            continue
        around = keys | _below(source.path, whole=True)
        for path, use in _others(spec, source, listed):
            theirs = _keys(path)
            if keys & (theirs | _below(path)) or around & theirs:
                same = "" if path == source.path else f", under the name {path}"
                problems.append(f"{vm.name} would use {source.path}, which is {use}{same}")
                break
    return problems


def refuse(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused when a disk of ``vm`` is not its own on this host."""
    problems = conflicts(spec, vm)
    if problems:
        hint = f"specify another disk; {SHARE} domain.devices.disks of each VM"
        raise Refused(f"refused: {'; '.join(problems)}", hint=hint)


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


def _others(spec: ClusterSpec, source: Source, listed: list[Source]) -> Iterator[tuple[str, str]]:
    yield from claimed(spec)
    for other in listed:
        if other.vm != source.vm and not (other.shared and source.shared):
            yield other.path, f"a disk of {other.vm}"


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
