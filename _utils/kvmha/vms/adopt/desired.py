"""The adoption of a libvirt domain: its entry for the pillar, and the steps that are left.

Each step is known by its result, so that an interrupted run is continued. See ADR 90.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from kvmha.core import values
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.secrets import fingerprint
from kvmha.disks.sources import target_names
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.adopt import desired_firmware as adopt_firmware
from kvmha.vms.adopt.copies import Copy
from kvmha.vms.domain import desired as domain_desired
from kvmha.vms.domain import format as domain
from kvmha.vms.domain import overlays
from kvmha.vms.domain.schema import Domain
from kvmha.vms.firmware import desired_xml as firmware
from kvmha.vms.libvirt import migration_blockers
from kvmha.vms.schema import Vm
from kvmha.vms.schema_disks import Disk

_VOLUME = re.compile(r"/dev/(?!disk/|mapper/|dm-)([^/]+/[^/]+)\Z")
_SETTLED = ("/dev/disk/by-id/scsi-", "/dev/disk/by-id/wwn-", "/dev/disk/by-id/")
# Where parts of a domain may be, beside the cluster's filesystems: of other files no node tells.
_PLACES = ("/dev/", "/boot/", "/usr/share/", "/var/lib/libvirt/")
OFF = ("shut off", "crashed", "no state")


@dataclass(frozen=True)
class Part:
    """Something that a domain stands on: its ``role``, such as nvram, and its path.

    ``shared`` tells whether all nodes have to see the same, or each only one of that name;
    ``format`` is the image's, as the domain says it.
    """

    role: str
    path: str
    shared: bool = True
    format: str = "raw"


@dataclass(frozen=True)
class Observed:
    """The domain as one node sees it; ``placed`` has its XML on each cluster filesystem.

    ``state`` is virsh's word, empty where the node does not know the domain; ``persistent``
    tells whether it is defined there. ``resource`` is the state of the cluster's resource:
    ``managed``, ``unmanaged`` or, when there is none, empty; ``hosts`` is where that runs.
    ``xml`` is that of the next start, and ``running`` that of the active domain. ``copies`` are
    due, and with ``is_unfinished`` the end of earlier ones. Only this node can see ``obstacles``
    and ``warnings``.
    """

    xml: str = ""
    state: str = ""
    persistent: bool = False
    autostart: bool = False
    saved: bool = False
    snapshots: tuple[str, ...] = ()
    placed: Mapping[str, str] = field(default_factory=dict)
    resource: str = ""
    hosts: tuple[str, ...] = ()
    running: str = ""
    copies: tuple[Copy, ...] = ()
    is_unfinished: bool = False
    obstacles: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    has_leases: bool = False

    @property
    def runs(self) -> bool:
        """Whether the domain is active on the node."""
        return bool(self.state) and self.state not in OFF


@dataclass(frozen=True)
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


@dataclass(frozen=True)
class Reach:
    """The parts of a domain that a node has; it ``lacks`` these packages for UEFI or a TPM."""

    paths: Mapping[str, PathFacts]
    lacks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)


@dataclass(frozen=True)
class Case:
    """One adoption: where the VM is, what is left to do, and its item for the pillar."""

    vm: Vm
    host: str
    live: bool
    todo: Plan
    snippet: dict[str, Any]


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


def refuse_elsewhere(spec: ClusterSpec, paths: Iterable[str]) -> None:
    """Raise KvmhaError for the first of ``paths`` where no part of a domain may be."""
    for path in paths:
        if not may_be_at(spec, path):
            hint = "add the file to vms in the pillar, or move it to a cluster filesystem"
            raise KvmhaError(f"{path}: an adopted VM cannot have files in this location", hint=hint)


def harmless(text: str) -> str:
    """Return a domain XML without the passwords that libvirt keeps in it."""
    root = domain.parse(text)
    for graphics in root.iterfind("devices/graphics"):
        graphics.attrib.pop("passwd", None)
    return domain.render(root)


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
        _disk(disk, folder, paths) for disk in root.iterfind("devices/disk") if _is_disk(disk)
    ]
    item["interfaces"] = list(_interfaces(root))
    item["domain"] = adopt_firmware.settings(root)
    item["prefer"] = [host]
    return {key: value for key, value in item.items() if value not in ([], {})}


def entry(
    spec: ClusterSpec, root: Any, host: str, paths: Mapping[str, PathFacts]
) -> dict[str, Any]:
    """Return the ``snippet``, with the keys whose defaults would be wrong for this domain."""
    item = snippet(spec, root.findtext("name"), root, host, paths)
    disks, usual = item.get("disks", []), set()
    targets = [overlays.target_of(it) for it in root.iterfind("devices/disk") if _is_disk(it)]
    for disk, target in zip(disks, targets, strict=True):
        names = target_names(Disk(size=1, bus=disk.get("bus", "virtio")))
        if target != next(name for name in names if name not in usual):
            disk["target"] = target
        usual.add(target)
    for model in root.xpath(
        "devices/controller[@type='scsi'][@index='0']/@model[.!='virtio-scsi']"
    ):
        devices = item.setdefault("domain", {}).setdefault("devices", {})
        devices["controllers"] = [{"type": "scsi", "index": 0, "model": str(model)}]
    return item | ({"migrate": False} if _ties_to_host(root) else {})


def differs_from_defaults(spec: ClusterSpec, vm: Vm, root: Any) -> bool:
    """Return True if ``root`` needs ``domain.whole`` to keep its clock, serial port and so on."""
    whole = replace(vm, domain=replace(vm.domain or Domain(), whole=True))
    kept, usual = (domain.diff(vm.name, root, adopted_xml(spec, it, root)) for it in (whole, vm))
    return len(kept) < len(usual)


def plan(
    spec: ClusterSpec, vm: Vm, host: str, here: Observed, notes: Sequence[str], *, live: bool
) -> Plan:
    """Return the steps that are left to take ``vm`` from ``host`` under the cluster."""
    at = f"adopt:{vm.name}"
    steps = [Change(Action.UPDATE, f"{at}:copy[{it.target}]", it.old, it.new) for it in here.copies]
    if here.is_unfinished and not steps:
        steps.append(Change(Action.RUN, f"{at}:copy", None, "finish the switch to the copies"))
    if here.persistent and here.runs and not live:
        method = f"graceful shutdown on {host}, timeout {values.duration(vm.stop_timeout)}"
        cost = Disruption.RESOURCE_RESTART
        steps.append(Change(Action.RUN, f"{at}:shutdown", None, method, cost))
    if here.persistent or not here.placed:
        steps.append(Change(Action.CREATE, f"{at}:xml", None, domain_desired.xml_path(spec, vm)))
    held = " (unmanaged until Pacemaker finds it running)" if live else ""
    resource = Change(Action.CREATE, f"{at}:resource", None, f"{vm.resource}{held}")
    gone = Change(Action.DELETE, f"{at}:definition", f"defined in libvirt on {host}", None)
    added, removed = [] if here.resource else [resource], [gone] if here.persistent else []
    steps += [*added, *removed] if live else [*removed, *added]
    if here.resource == "unmanaged" or (added and live):
        steps.append(Change(Action.UPDATE, f"{at}:managed", False, True))
    adopted = [] if steps else [f"{vm.name} is adopted: the cluster manages it as {vm.resource}"]
    return Plan(tuple(steps), fingerprint((host, here.xml, here.state, live)), (*adopted, *notes))


def steps_of(todo: Plan) -> list[str]:
    """Return the names of the steps in a ``plan``; all disks are copied in one."""
    names = (change.address.rpartition(":")[2].partition("[")[0] for change in todo.changes)
    return list(dict.fromkeys(names))


def notes(spec: ClusterSpec, vm: Vm, root: Any, *, live: bool) -> list[str]:
    """Return what the domain XML takes from the pillar, from its next start on, and what moves."""
    changes = domain.diff(vm.name, root, adopted_xml(spec, vm, root))
    later = [f"at the next VM start: {change.text()}" for change in changes]
    if ties := [] if spec.migrates(vm) else _ties_to_host(root):
        later.append(f"{vm.name} restarts when it moves, because it has {' and '.join(ties)}")
    return later + adopt_firmware.notes(spec, vm, root, live=live)


def adopted_xml(spec: ClusterSpec, vm: Vm, root: Any) -> Any:
    """Return the domain XML with which the cluster starts the domain ``root``."""
    return domain_desired.complete(spec, vm, root, {})


def _ties_to_host(root: Any) -> list[str]:
    """Return the hardware that may not migrate. The pillar's default cannot see it."""
    ties = migration_blockers.certain(root)
    if not ties and migration_blockers.is_up_to_qemu(root):
        ties.append("a device or setting that QEMU may not migrate")
    if root.xpath("cpu[@mode='host-passthrough' or @mode='maximum']"):
        ties.append("its host's CPU (if all hosts have the same, set migrate: true)")
    return ties


def stable_name(path: str, names: Sequence[str]) -> str:
    """Return the name by which every node finds the disk ``path``; empty when there is none.

    ``names`` are its other names. That of a logical volume is its own.
    """
    if _VOLUME.match(path) or path.startswith("/dev/disk/by-id/"):
        return path
    for prefix in _SETTLED:
        for name in sorted(names):
            if name.startswith(prefix):
                return name
    return ""


def _disk(disk: Any, folder: str, paths: Mapping[str, PathFacts]) -> dict[str, Any]:
    source = disk.find("source")
    path = source.get("file") or source.get("dev") or ""
    view = paths.get(path, PathFacts())
    length = view.length if overlays.format_of(disk) == "raw" else 0
    item: dict[str, Any] = {"size": values.size(length or view.size or 1)}
    bus = disk.find("target").get("bus", "virtio")
    item |= {"bus": bus} if bus != "virtio" else {}
    if disk.get("type") == "block":
        volume = _VOLUME.match(path)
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


def _is_disk(disk: Any) -> bool:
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
