"""Finds the ISO images that a command may insert into a VM's CD drive.

All other files are refused, so that the command's user cannot read host files through a guest.
"""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.model.vms import Vm
from kvmha.stack.disks.disk_sources import sources
from kvmha.stack.vms.domain.cdrom_places import is_within, mounts

_FOLDER = "iso"
# The first volume descriptor of ISO 9660 (ECMA-119) or UDF (ECMA-167), behind its type.
_OFFSET, _SIGNATURES = 16 * 2048 + 1, (b"CD001", b"BEA01")


def find(spec: ClusterSpec, vm: Vm, name: str) -> str:
    """Return the path of the ISO image ``name``; raise Refused unless ``vm`` may use it."""
    folders = [f"{mount}/{_FOLDER}" for mount in mounts(spec, vm)]
    path = Path(folders[0], name)
    if str(path) != vm.cdrom:
        _require_offered(spec, path, folders)
    if not path.is_file():
        offered = sorted(it.name for it in Path(folders[0]).glob("*.iso"))
        hint = known(path.name, offered) if offered else f"copy the image to {folders[0]}"
        raise Refused(f"there is no file {path}", hint=hint)
    with files.reading(path) as stream:
        stream.seek(_OFFSET)
        if stream.read(5) not in _SIGNATURES:
            raise Refused(f"{path} is not an ISO image", hint="unpack it, or copy it again")
    return str(path)


def _require_offered(spec: ClusterSpec, path: Path, folders: list[str]) -> None:
    hint = f"copy the image to {folders[0]}"
    if not (str(path).isprintable() and is_within(str(path), folders)):
        raise Refused(f"{str(path)!r} is not in {' or '.join(folders)}", hint=hint)
    has_xml = any(Path(folder, f"{_FOLDER}.xml").exists() for folder in folders)
    if has_xml or any(vm.name == _FOLDER for vm in spec.vms):
        hint = "rename that VM, or set cdrom in the pillar"
        raise Refused(f"{folders[0]} is the directory of the VM {_FOLDER}", hint=hint)
    real = [f"{Path(folder).parent.resolve()}/{_FOLDER}" for folder in folders]
    if not is_within(str(path.resolve()), real):
        raise Refused(f"{path} is a link to another directory", hint=hint)
    for disk in sources(spec):
        is_near = not disk.shared and is_within(disk.path, [str(Path(it).parent) for it in folders])
        if is_near and path.resolve().is_relative_to(Path(disk.path).resolve()):
            raise Refused(f"{path} is a disk of {disk.vm}", hint="name an ISO image")
