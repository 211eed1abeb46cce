"""From the XML of an existing domain to its entry for the pillar's ``vms``."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core import values
from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.vms.domain import desired_firmware as firmware
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element

VOLUME = re.compile(r"/dev/(?!disk/|mapper/|dm-)([^/]+/[^/]+)\Z")
# Where parts of a domain may be, beside the cluster's filesystems: of other files no node tells.
_PLACES = ("/dev/", "/boot/", "/usr/share/", "/var/lib/libvirt/")


def _firmware(root: Element) -> dict[str, Any]:
    """Return UEFI and TPM as ``vms[].domain``, so that each new host gets their packages."""
    domain: dict[str, Any] = {}
    if root.xpath("os[@firmware='efi']"):
        domain["os"] = {"firmware": "efi"}
    elif firmware.is_uefi(root):
        domain["os"] = {"loader": root.findtext("os/loader"), "loader_options": {"type": "pflash"}}
    if (backend := root.find(firmware.EMULATED)) is not None:
        tpm = {**backend.getparent().attrib, "backend": {"type": "emulator"}}
        domain["devices"] = {"tpms": [tpm]}
    if firmware.has_tpm(root):  # for hosts that have not mounted the VM's filesystem
        domain["uuid"] = root.findtext("uuid")
    return domain


@immutable
class Part:
    """Something that a domain stands on: its ``role``, such as nvram, and its path.

    ``shared`` tells whether all nodes have to see the same, or each only one of that name;
    ``format`` is the image's, as the domain says it.
    """

    role: str
    path: str
    shared: bool = True
    format: str = "raw"


@immutable
class PathFacts:
    """A file or a ``block`` device on one node.

    A file has a raw ``length`` beside its image's ``size``, and it ``refers`` to its backing file.
    ``stable`` is the name by which all nodes find a device.
    """

    there: bool = False
    block: bool = False
    size: int = 0
    length: int = 0
    refers: str = ""
    serial: str = ""
    stable: str = ""


def list_parts(root: Any) -> list[Part]:
    """Return everything outside of itself that the domain ``root`` reads or writes by a path."""
    parts = []
    for disk in root.iterfind("devices/disk"):
        source, target = disk.find("source"), disk.find("target")
        where = target.get("dev", "?") if target is not None else "?"
        if source is not None and {*source.attrib} - {"startupPolicy", "index"}:
            path = source.get("file") or source.get("dev") or ""
            kind = f"{disk.get('device', 'disk')} {where}"
            parts.append(
                Part(kind, path or f"({disk.get('type')})", format=overlays.format_of(disk))
            )
    if store := firmware.store_path(root):
        parts.append(Part("nvram", store))
    for tag in ("kernel", "initrd", "loader"):
        if text := (root.findtext(f"os/{tag}") or "").strip():
            parts.append(Part(tag, text, shared=False))
    return parts


def may_be_at(spec: ClusterSpec, path: str) -> bool:
    """Tell whether a domain that is adopted may have a part at ``path``."""
    mounts = (f"{filesystem.mount}/" for filesystem in spec.storage.filesystems)
    return path.startswith((*mounts, *_PLACES)) and ".." not in path.split("/")


def snippet(
    spec: ClusterSpec, name: str, root: Any, host: str, paths: Mapping[str, PathFacts]
) -> dict[str, Any]:
    """Return the item of ``vms`` for the domain ``root`` that ``host`` has.

    ``paths`` is what ``host`` says of each path: size, and its other names. What the vocabulary
    cannot say stays in the domain XML.
    """
    files = [part.path for part in list_parts(root)]
    filesystem = next(
        (fs for fs in spec.storage.filesystems for f in files if f.startswith(f"{fs.mount}/")),
        spec.storage.filesystems[0],
    )
    folder = f"{filesystem.mount}/{name}/"
    item: dict[str, Any] = {"name": name, "filesystem": filesystem.name}
    item |= {"memory": _memory(root), "vcpus": int(root.findtext("vcpu") or 1)}
    item["type"] = root.get("type", "kvm")
    machine = root.find("os/type")
    if machine is not None and machine.get("machine"):
        item["machine"] = machine.get("machine")
    if root.find("devices/serial[@type='file']/source") is not None:
        log = root.find("devices/serial[@type='file']/source").get("path")
        if log == f"{folder}serial.log":
            item["heartbeat"] = "serial"
    item["disks"] = [
        _disk(disk, folder, paths) for disk in root.iterfind("devices/disk") if is_disk(disk)
    ]
    item["interfaces"] = list(_interfaces(root))
    item["domain"] = _firmware(root)
    item["prefer"] = [host]
    inherited = [key for key in ("disks", "interfaces") if getattr(spec.vm_defaults, key)]
    return {key: it for key, it in item.items() if it not in ([], {}) or key in inherited}


def _disk(disk: Any, folder: str, paths: Mapping[str, PathFacts]) -> dict[str, Any]:
    source = disk.find("source")
    path = source.get("file") or source.get("dev") or ""
    view = paths.get(path, PathFacts())
    length = view.length if overlays.format_of(disk) == "raw" else 0
    item: dict[str, Any] = {"size": values.size(length or view.size or 1)}
    bus = disk.find("target").get("bus", "virtio")
    item |= {"bus": bus} if bus != "virtio" else {}
    if disk.get("type") == "block":
        volume = VOLUME.match(path)
        place = {"volume": volume[1]} if volume else {"device": view.stable or path}
        return {**place, **item, "existing": True}
    form = overlays.format_of(disk)
    return {"file": path.removeprefix(folder), **item} | ({"format": form} if form != "raw" else {})


def _interfaces(root: Any) -> Iterator[dict[str, Any]]:
    for card in root.iterfind("devices/interface[@type='bridge']"):
        mac, model = card.find("mac"), card.find("model")
        item = {"bridge": card.find("source").get("bridge", "")}
        item |= {"mac": mac.get("address")} if mac is not None else {}
        item |= {"model": model.get("type")} if model is not None else {}
        yield item


def is_disk(disk: Any) -> bool:
    """Return True for a hard disk with a source."""
    return disk.get("device", "disk") == "disk" and disk.find("source") is not None


def _memory(root: Any) -> str:
    memory = domain.values(root).get("memory", "")
    return memory.replace(" ", "")


def with_vm(document: Mapping[str, Any], item: dict[str, Any]) -> tuple[dict[str, Any], bool]:
    """Return ``document`` with the VM ``item`` in it, and whether it was there."""
    known = any(vm.get("name") == item["name"] for vm in document.get("vms") or ())
    whole: Any = copy.copy(document)  # keeps its class, which says whose it is
    if not known:
        whole["vms"] = [*(whole.get("vms") or ()), item]
    return whole, known
