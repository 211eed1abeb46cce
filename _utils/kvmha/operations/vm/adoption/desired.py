"""The adoption of a libvirt domain: its entry for the pillar, and the steps that are left.

Each step is known by its result, so that an interrupted run is continued.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field, replace
from typing import Any

from kvmha.core import values
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.secrets import fingerprint
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.domain import Domain
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.operations.vm.adoption import desired_firmware
from kvmha.operations.vm.adoption.copies import Copy
from kvmha.stack.disks.disk_sources import target_names
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import migration_blockers, overlays
from kvmha.stack.vms.domain.pillar_entry import VOLUME, PathFacts, is_disk, may_be_at, snippet

_SETTLED = ("/dev/disk/by-id/scsi-", "/dev/disk/by-id/wwn-", "/dev/disk/by-id/")
OFF = ("shut off", "crashed", "no state")


@immutable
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

    @property
    def runs(self) -> bool:
        """Whether the domain is active on the node."""
        return bool(self.state) and self.state not in OFF


@immutable
class Reach:
    """The parts of a domain that a node has; it ``lacks`` these packages for UEFI or a TPM."""

    paths: Mapping[str, PathFacts]
    lacks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)


@immutable
class Case:
    """One adoption: where the VM is, what is left to do, and its item for the pillar."""

    vm: Vm
    host: str
    live: bool
    todo: Plan
    snippet: dict[str, Any]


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


def entry(
    spec: ClusterSpec, root: Any, host: str, paths: Mapping[str, PathFacts]
) -> dict[str, Any]:
    """Return the ``snippet``, with the keys whose defaults would be wrong for this domain."""
    item = snippet(spec, root.findtext("name"), root, host, paths)
    disks, usual = item.get("disks", []), set()
    targets = [overlays.target_of(it) for it in root.iterfind("devices/disk") if is_disk(it)]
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
        steps.append(Change(Action.CREATE, f"{at}:xml", None, xml_path(spec, vm)))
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
    return later + desired_firmware.notes(spec, vm, root, live=live)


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
    if VOLUME.match(path) or path.startswith("/dev/disk/by-id/"):
        return path
    for prefix in _SETTLED:
        for name in sorted(names):
            if name.startswith(prefix):
                return name
    return ""
