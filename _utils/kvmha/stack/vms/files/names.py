"""Reads the record of a VM's last rename, and checks the pillar against it."""

from __future__ import annotations

import os
from collections.abc import Sequence
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm

RECORD = ".rename.json"
HOW_TO = "docs/how-to/vms.md#rename-a-vm"


@immutable
class Rename:
    """The record of a VM's rename from ``old`` to ``new``, stored in ``.rename.json``.

    ``starts`` is True if the VM is to be started afterwards. The VM has a folder on each of
    ``mounts``; the first one holds its XML and this record.
    """

    old: str
    new: str
    former_names: tuple[str, ...]
    mounts: tuple[str, ...]
    starts: bool = False
    is_done: bool = False


def read(folder: str | Path) -> Rename | None:
    """Return the rename record in ``folder``, or None; raise KvmhaError if it is damaged."""
    path = f"{folder}/{RECORD}"
    if not os.path.lexists(path):  # cheaper than a read, and each plan checks each VM
        return None
    return records.parse(Rename, files.read(path), path, hint=f"see {HOW_TO}")


def command(vm: str) -> str:
    """Return the ``salt-run`` command line that renames a VM to ``vm``."""
    return f"salt-run kvmha.rename_vm {vm} confirm={vm}"


def setting(former_names: Sequence[str]) -> str:
    """Return the pillar's line for ``former_names``."""
    return f"former_names: [{', '.join(former_names)}]"


def former_folders(spec: ClusterSpec, vm: Vm) -> list[Path]:
    """Return the folders in which ``vm`` still has a domain XML under a former name."""
    return [
        Path(filesystem.mount, name)
        for name in sorted({*vm.former_names} - {vm.name})
        for filesystem in spec.storage.filesystems
        if Path(filesystem.mount, name, f"{name}.xml").exists()
    ]


def require_renamed(spec: ClusterSpec, vm: Vm) -> None:
    """Raise Refused unless the files of ``vm`` have the names that the pillar gives it."""
    if record := read(spec.folder_of(vm)):
        require_same(record, vm)
    if record and not record.is_done:
        raise Refused(f"the rename of {record.old} has not finished", hint=command(vm.name))
    if folders := former_folders(spec, vm):
        raise Refused(f"{vm.name} still has the name {folders[0].name}", hint=command(vm.name))


def require_same(record: Rename, vm: Vm) -> None:
    """Raise Refused if the pillar's ``vm`` contradicts the ``record`` in its folder."""
    if not record.is_done and record.new != vm.name:
        raise Refused(
            f"the rename of {record.old} to {record.new} has not finished",
            hint=f"set name: {record.new} and {setting(record.former_names)}, then "
            f"{command(record.new)}",
        )
    if record.former_names[:1] != (vm.first_name,):
        names = record.former_names if record.new == vm.name else (*record.former_names, record.new)
        raise Refused(
            f"{vm.name} would lose the backups and the cloud-init identity of its first name",
            hint=f"set {setting(names)} for it; see docs/how-to/vms.md#reuse-the-old-name",
        )
