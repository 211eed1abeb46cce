"""Taking a libvirt domain that stands under the cluster: what is in the way, and what is left.

Each step is known by what it leaves behind, so that a run which was cut short is continued.
"""

from __future__ import annotations

import copy
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from kvmha.core import values
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.secrets import fingerprint
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.adopt import desired_firmware as adopt_firmware
from kvmha.vms.domain import desired as domain_desired
from kvmha.vms.domain import format as domain
from kvmha.vms.firmware import desired_xml as firmware
from kvmha.vms.schema import Vm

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
    bridges: tuple[str, ...]
    networks: tuple[str, ...]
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
        if source is not None:
            path = source.get("file") or source.get("dev") or ""
            kind = f"{disk.get('device', 'disk')} {where}"
            parts.append(Part(kind, path or f"({disk.get('type')})", format=_format(disk)))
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


def networks(root: Any) -> list[tuple[str, str]]:
    """Return the bridges and networks of the domain ``root``, each as its kind and name."""
    return [
        (kind, source.get(kind, ""))
        for source in root.iterfind("devices/interface/source")
        for kind in ("bridge", "network")
        if source.get(kind)
    ]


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


def check(spec: ClusterSpec, root: Any, reach: Mapping[str, Reach]) -> list[str]:
    """Return the reasons why the domain ``root`` cannot run on every node, with next steps."""
    problems = adopt_firmware.problems(spec, root, {node: it.lacks for node, it in reach.items()})
    for part in list_parts(root):
        if part.role != "nvram" or not adopt_firmware.store_moves(spec, root):
            problems += _unreachable(spec, part, reach)
    for kind, name in networks(root):
        lacking = [
            node
            for node, it in reach.items()
            if name not in (it.bridges if kind == "bridge" else it.networks)
        ]
        if lacking:
            problems.append(
                f"{kind} {name} is missing on {', '.join(lacking)} (hint: create it there)"
            )
    return problems


def added_disks(spec: ClusterSpec, vm: Vm, root: Any) -> list[str]:
    """Return why the pillar's ``vm`` is not the domain ``root``: it has disks that this has not."""
    existing = {_target(disk) for disk in root.iterfind("devices/disk")}
    desired = {_target(disk) for disk in domain_desired.build(spec, vm).iterfind("devices/disk")}
    return [
        f"{vm.name} has no disk {name}, but the pillar would add one (hint: name the disks of "
        "each bus consecutively, or adjust vms[].disks)"
        for name in sorted(desired - existing)
    ]


def in_the_way(
    name: str, observations: Mapping[str, Observed], host: str, *, live: bool
) -> list[str]:
    """Return what about the domain itself, on any node, speaks against taking it from ``host``."""
    problems = []
    for node, other in observations.items():
        if node != host and (other.persistent or (other.runs and node not in other.hosts)):
            state = "runs" if other.runs else "is defined"
            problems.append(
                f"{name} {state} on {node} too (hint: on that node, shut it down and run virsh "
                f"undefine --keep-nvram {name})"
            )
    here = observations[host]
    if here.saved:
        problems.append(
            f"{name} has a saved memory image on {host} (hint: virsh start {name}, or"
            f" virsh managedsave-remove {name})"
        )
    if here.snapshots:
        listed = ", ".join(here.snapshots)
        problems.append(
            f"{name} has libvirt snapshots on {host}: {listed} (hint: virsh snapshot-delete "
            f"--metadata {name} NAME)"
        )
    if live and here.persistent and not here.runs:
        problems.append(f"{name} is not running on {host} (hint: omit live=True)")
    return problems


def plan(
    spec: ClusterSpec, vm: Vm, host: str, here: Observed, notes: Sequence[str], *, live: bool
) -> Plan:
    """Return the steps that are left to take ``vm`` from ``host`` under the cluster."""
    xml = Change(Action.CREATE, f"adopt:{vm.name}:xml", None, domain_desired.xml_path(spec, vm))
    gone = Change(
        Action.DELETE, f"adopt:{vm.name}:definition", f"defined in libvirt on {host}", None
    )
    resource_text = f"vm-{vm.name}" + (
        " (unmanaged until Pacemaker finds it running)" if live else ""
    )
    resource = Change(Action.CREATE, f"adopt:{vm.name}:resource", None, resource_text)
    steps = []
    if here.persistent and here.runs and not live:
        limit = values.duration(vm.stop_timeout)
        method = f"graceful shutdown on {host}, timeout {limit}"
        address, cost = f"adopt:{vm.name}:shutdown", Disruption.RESOURCE_RESTART
        steps.append(Change(Action.RUN, address, None, method, cost))
    steps += [xml] if here.persistent or not here.placed else []
    added = [] if here.resource else [resource]
    removed = [gone] if here.persistent else []
    steps += [*added, *removed] if live else [*removed, *added]
    if here.resource == "unmanaged" or (added and live):
        address = f"adopt:{vm.name}:managed"
        steps.append(Change(Action.UPDATE, address, False, True))
    base = fingerprint((host, here, live))
    if not steps:
        return Plan((), base, (f"{vm.name} is adopted: the cluster manages it as vm-{vm.name}",))
    return Plan(tuple(steps), base, tuple(notes))


def notes(spec: ClusterSpec, vm: Vm, root: Any, *, live: bool) -> list[str]:
    """Return what the domain XML takes from the pillar, from its next start on, and what moves."""
    changes = domain.diff(vm.name, root, adopted_xml(spec, vm, root))
    later = [f"at the next VM start: {change.text()}" for change in changes]
    return later + adopt_firmware.notes(spec, vm, root, live=live)


def adopted_xml(spec: ClusterSpec, vm: Vm, root: Any) -> Any:
    """Return the domain XML with which the cluster starts the domain ``root``."""
    return domain_desired.complete(spec, vm, root, {})


def _unreachable(spec: ClusterSpec, part: Part, reach: Mapping[str, Reach]) -> Iterator[str]:
    views = {node: answer.paths.get(part.path, PathFacts()) for node, answer in reach.items()}
    lacking = [node for node, view in views.items() if not view.there]
    mounts = tuple(f"{filesystem.mount}/" for filesystem in spec.storage.filesystems)
    if not part.path.startswith("/"):
        yield (
            f"{part.role} has an unsupported source {part.path} (hint: only files and block "
            "devices can be adopted; see: virsh domblklist)"
        )
    elif not may_be_at(spec, part.path):
        yield (
            f"{part.role}: {part.path} is not on shared storage (hint: move it to "
            f"{' or '.join(mounts)} or to a SAN disk, then update the path with virsh edit)"
        )
    elif lacking:
        yield (
            f"{part.role}: {part.path} is missing on {', '.join(lacking)} (hint: move it to "
            f"{' or '.join(mounts)} or to a SAN disk, then update the path with virsh edit)"
        )
    elif part.format != "raw" and any(view.refers for view in views.values()):
        yield (
            f"{part.role}: {part.path} refers to another file (hint: shut the VM down and flatten "
            f"the image: qemu-img rebase -f {part.format} -b '' {part.path})"
        )
    elif part.shared and any(not view.block for view in views.values()):
        if not part.path.startswith(mounts):
            yield (
                f"{part.role}: {part.path} is a local file on each node (hint: move it to "
                f"{' or '.join(mounts)}, then update the path with virsh edit)"
            )
    elif part.shared:
        sizes = {view.size for view in views.values()}
        serials = {view.serial for view in views.values()}
        stable = next(iter(views.values())).stable
        if len(sizes) > 1 or len(serials) > 1 or not stable:
            yield (
                f"{part.role}: {part.path} does not appear to be the same SAN disk on all nodes "
                "(hint: its /dev/disk/by-id name, size and serial number must match on all nodes)"
            )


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
    length = view.length if _format(disk) == "raw" else 0
    item: dict[str, Any] = {"size": values.size(length or view.size or 1)}
    bus = disk.find("target").get("bus", "virtio")
    item |= {"bus": bus} if bus != "virtio" else {}
    if disk.get("type") == "block":
        volume = _VOLUME.match(path)
        place = {"volume": volume[1]} if volume else {"device": view.stable or path}
        return {**place, **item, "existing": True}
    form = _format(disk)
    return {"file": path.removeprefix(folder), **item} | ({"format": form} if form != "raw" else {})


def _format(disk: Any) -> str:
    driver = disk.find("driver")
    return str(driver.get("type", "raw")) if driver is not None else "raw"


def _interfaces(root: Any) -> Iterator[dict[str, Any]]:
    for card in root.iterfind("devices/interface[@type='bridge']"):
        mac, model = card.find("mac"), card.find("model")
        item = {"bridge": card.find("source").get("bridge", "")}
        item |= {"mac": mac.get("address")} if mac is not None else {}
        item |= {"model": model.get("type")} if model is not None else {}
        yield item


def _is_disk(disk: Any) -> bool:
    return disk.get("device", "disk") == "disk" and disk.find("source") is not None


def _target(disk: Any) -> str:
    target = disk.find("target")
    return str(target.get("dev", "")) if target is not None else ""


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
