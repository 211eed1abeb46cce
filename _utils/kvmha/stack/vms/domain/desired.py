"""Builds a VM's domain XML from the pillar, and plans the changes to the stored one."""

from __future__ import annotations

import copy
import functools
import uuid
from collections.abc import Mapping
from dataclasses import field

from lxml import etree

from kvmha.core import values
from kvmha.core.errors import InvalidInput, Problem, Refused
from kvmha.core.immutable import immutable
from kvmha.core.memo import derived
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.secrets import fingerprint
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.domain import Domain
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.stack.disks import disk_sources
from kvmha.stack.vms.domain import (
    defaults,
    desired_disks,
    desired_hardware,
    desired_label,
    desired_monitor,
    generation,
    merge,
    overlays,
    pci,
)
from kvmha.stack.vms.domain import desired_cdrom as cdrom
from kvmha.stack.vms.domain import desired_xml as domain_desired_xml
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_firmware import in_folder
from kvmha.stack.vms.domain.format_image import Image
from kvmha.stack.vms.domain.hardware import Offers, recorded
from kvmha.stack.vms.domain.identity import identified

QEMU_LOGS = "/var/log/libvirt/qemu"
_NAMESPACE = uuid.UUID("5d0f0a4e-3a0f-5a52-8f3c-6b1f6a1f7c11")


@immutable
class Observed:
    """The current state of a VM's files.

    ``mounted`` is the filesystem type at the mount point. If it is empty, nothing is mounted and
    the other fields are unknown. ``xml`` is the text of the domain XML. ``is_readable_by_others``
    is True if users other than root can read it, although it can hold passwords. ``images`` has
    each existing disk file, by its ``file`` key. ``leftovers`` are paths that a killed run left.
    ``disks`` is the state of the volumes, devices and seed. ``monitor`` is the text of the guest
    check script.
    """

    mounted: str = ""
    folder: bool = False
    xml: str | None = None
    is_readable_by_others: bool = False
    images: Mapping[str, Image] = field(default_factory=dict)
    leftovers: tuple[str, ...] = ()
    disks: desired_disks.ObservedDisks = field(default_factory=desired_disks.ObservedDisks)
    monitor: str | None = None


def find(spec: ClusterSpec, name: str) -> Vm:
    """Return the VM called ``name``; raise InvalidInput when the spec has none."""
    vms = _by_name(spec)
    if name not in vms:
        known = f"known: {', '.join(vms) or 'none'}"
        raise InvalidInput("vm", [Problem("vm", f"there is no VM {name!r}", known)])
    if spec.filesystem_of(vms[name]) is None:
        hint = "use a name from storage.filesystems"
        problem = Problem(f"vms[{name}].filesystem", "there is no such filesystem", hint)
        raise InvalidInput("spec", [problem])
    return vms[name]


@derived
def _by_name(spec: ClusterSpec) -> dict[str, Vm]:
    return {vm.name: vm for vm in spec.vms}


def serial_log(spec: ClusterSpec, vm: Vm) -> str:
    """Return the path of the file that logs the guest's first serial port."""
    return f"{spec.folder_of(vm)}/serial.log"


def _console_log(spec: ClusterSpec, vm: Vm) -> str:
    """Return the path of the log of the guest's serial console.

    The log is in the VM's folder only with ``heartbeat: serial``, since other nodes must then read
    it. Otherwise it is on the local disk, because SELinux keeps virtlogd out of the VM's folder.
    """
    is_read = vm.heartbeat == "serial"
    return serial_log(spec, vm) if is_read else f"{QEMU_LOGS}/{vm.name}-serial.log"


def domain_uuid(cluster: str, vm: str) -> str:
    """Return the uuid of a VM: the same on every node, at every run."""
    return str(uuid.uuid5(_NAMESPACE, f"{cluster}/{vm}"))


def build(spec: ClusterSpec, vm: Vm) -> domain.Element:
    """Build the domain XML of ``vm`` from the pillar alone, without the default hardware."""
    root = _with_settings(_shorthand(spec, identified(spec, vm, None), None), vm)
    merge.mark_owned(root)
    return root


def _with_settings(root: domain.Element, vm: Vm) -> domain.Element:
    """Return a copy of ``root`` with ``vm.domain`` merged in, or ``root`` if that is not set."""
    if vm.domain is None:
        return root
    return merge.merge(root, domain_desired_xml.encode(vm.domain))


def _shorthand(spec: ClusterSpec, vm: Vm, stored: domain.Element | None) -> domain.Element:
    """Build the XML from the VM's pillar keys other than ``domain``.

    Media keep the target names that they have in the XML ``stored``.
    """
    settings = vm.domain or Domain()
    root = etree.Element("domain", type=vm.type)
    domain.add(root, "name", vm.name)
    if settings.uuid or not settings.whole:
        domain.add(
            root, "uuid", settings.uuid or domain_uuid(spec.cluster.first_name, vm.first_name)
        )
    for tag in ("memory",) if settings.whole else ("memory", "currentMemory"):
        defaults.set_size(domain.add(root, tag), vm.memory)
    domain.add(root, "vcpu", str(vm.vcpus))
    if not settings.whole:
        _add_defaults(root, vm, (settings.os and settings.os.arch) or "x86_64")
    elif vm.machine:
        domain.add(domain.add(root, "os"), "type", "hvm", machine=vm.machine)
    devices = domain.add(root, "devices")
    desired_disks.add(devices, spec, vm, stored)
    _add_interfaces(devices, vm)
    _add_serial(devices, spec, vm)
    _add_agent_and_watchdog(devices, vm)
    if not settings.whole:
        domain.add(devices, "memballoon", model="virtio")
    return root


def complete(
    spec: ClusterSpec, vm: Vm, stored: domain.Element | None, offers: Offers | None
) -> domain.Element:
    """Return the complete domain XML of ``vm``: the pillar merged into the XML ``stored``.

    ``offers`` has the virtual hardware that each host supports, and is needed to choose a CPU model
    or machine type. If it is None, as in a preview, the XML has a description of the pending choice
    in place of the chosen value.
    """
    named = identified(spec, vm, stored)
    root = _shorthand(spec, named, stored)
    result = _with_settings(root, vm)
    hardware = desired_hardware.choose(spec, vm, result, stored, offers)
    if hardware:
        desired_hardware.add(root, named, hardware, stored, _console_log(spec, vm))
        desired_label.add(root, spec, vm, stored, offers or {})
        result = _with_settings(root, vm)
    cdrom.add_drive(result, vm, stored)
    generation.keep(result, stored, is_preview=offers is None)
    if stored is None:
        merge.mark_owned(result)
    else:
        result = merge.merge(cdrom.emptied(stored), result)
        desired_hardware.fit_cores(result, vm)
    cdrom.load(result, vm, stored)
    desired_disks.put_seed_last(result, spec, vm)
    if hardware:
        before = stored
        if stored is not None and not recorded(stored):
            before = copy.deepcopy(stored)
            pci.pin(before)
        pci.pin(result, before)
    merge.ask_memory_at_start(result)
    return in_folder(result, spec, vm)


def stored_root(spec: ClusterSpec, vm: Vm, observed: Observed) -> domain.Element | None:
    """Return the stored domain XML of ``vm``, or None."""
    return None if observed.xml is None else parse_stored(spec, vm, observed.xml)


def chooses_hardware(spec: ClusterSpec, vm: Vm, observed: Observed) -> bool:
    """Return True if writing the XML of ``vm`` involves choosing its CPU model or machine type."""
    stored = stored_root(spec, vm, observed)
    return recorded(complete(spec, vm, stored, None)) not in (None, recorded(stored))


def _add_defaults(root: domain.Element, vm: Vm, arch: str) -> None:
    """Add the settings that most guests need, in place of libvirt's defaults.

    libvirt never restarts a domain that has stopped: only the cluster does, perhaps elsewhere.
    """
    machine = {"machine": vm.machine} if vm.machine else {}
    domain.add(domain.add(root, "os"), "type", "hvm", arch=arch, **machine)
    if arch in ("x86_64", "i686", "aarch64"):
        features = domain.add(root, "features")
        domain.add(features, "acpi")  # without it a guest ignores `virsh shutdown`
        if arch != "aarch64":
            domain.add(features, "apic")
    domain.add(root, "clock", offset="utc")
    domain.add(root, "on_poweroff", "destroy")
    domain.add(root, "on_reboot", "restart")
    domain.add(root, "on_crash", "destroy")


def plan(spec: ClusterSpec, vm: Vm, observed: Observed) -> Plan:
    """Return the changes needed for ``vm``.

    If the stored XML names a disk that no longer exists, creating that disk again is classed as
    data loss. A disk does not vanish in normal operation, so this points to another fault.
    """
    changes: list[Change] = []
    notes: list[str] = []
    if not observed.mounted:
        filesystem = spec.filesystem_of(vm)
        mount = filesystem.mount if filesystem else "?"
        notes.append(f"{mount} is not mounted here yet, so its contents are unknown")
    if not observed.folder:
        changes.append(Change(Action.CREATE, f"domain:{vm.name}:folder", None, spec.folder_of(vm)))
    changes += [
        Change(Action.DELETE, f"domain:{vm.name}:leftover[{path}]", "unfinished file", None)
        for path in observed.leftovers
    ]
    changes += desired_monitor.changes(spec, vm, observed.monitor)
    changes += _disk_changes(spec, vm, observed, notes)
    changes += desired_disks.changes(spec, vm, observed.disks, notes, files=bool(observed.images))
    advice = desired_disks.advice(vm, observed.disks)
    changes += _xml_changes(spec, vm, observed, advice)
    if observed.is_readable_by_others:
        modes = "readable by all", "readable by root"
        changes.append(Change(Action.UPDATE, f"domain:{vm.name}@mode", *modes))
    return Plan(tuple(changes), fingerprint(observed), tuple(notes), advice=tuple(advice))


def desired_xml(
    spec: ClusterSpec, vm: Vm, observed: Observed, offers: Offers | None = None
) -> str | None:
    """Return the new text of the VM's domain XML, or None if the stored one needs no change."""
    if not _xml_changes(spec, vm, observed, []):
        return None
    return domain.render(complete(spec, vm, stored_root(spec, vm, observed), offers or {}))


def _disk_changes(spec: ClusterSpec, vm: Vm, observed: Observed, notes: list[str]) -> list[Change]:
    named = set()
    if observed.xml is not None and len(observed.images) < len(desired_disks.file_disks(vm)):
        named = set(
            map(overlays.base_of, domain.disk_files(parse_stored(spec, vm, observed.xml)).values())
        )
    changes = []
    for disk in desired_disks.file_disks(vm):
        image = observed.images.get(disk.file)
        path = disk_sources.path_of(spec, vm, disk)
        if image is None:
            lost = path in named
            cost = Disruption.DATA_LOSS if lost else Disruption.NONE
            description = _describe_disk(vm, disk)
            if lost:
                notes.append(
                    f"{path} is a disk of the VM but no longer exists: restore it if you can"
                )
            address = f"domain:{vm.name}:file[{disk.file}]"
            changes.append(Change(Action.CREATE, address, None, description, cost))
            continue
        if image.format != (form := desired_disks.new_format(vm, disk)):
            notes.append(f"{path} is {image.format}, not {form}: left unchanged")
        if values.rounded_up(image.size) != disk.size:  # a raw file may end within a sector
            have, want = values.size(image.size), values.size(disk.size)
            fate = (
                "the node that runs the VM will grow it"
                if image.size < disk.size
                else "disks cannot shrink"
            )
            notes.append(f"{path} has {have}, not {want}: {fate}")
    return changes


def _xml_changes(spec: ClusterSpec, vm: Vm, observed: Observed, advice: list[str]) -> list[Change]:
    old = stored_root(spec, vm, observed)
    new = complete(spec, vm, old, None)
    if old is None:
        summary = f"{values.size(vm.memory)}, {vm.vcpus} vcpu, {len(vm.disks)} disk(s), {vm.type}"
        return [Change(Action.CREATE, f"domain:{vm.name}", None, summary)]
    if etree.tostring(old) == etree.tostring(new):
        return []
    if lost := sorted(overlays.in_use(old) - overlays.in_use(new)):
        raise Refused(
            f"{overlays.base_of(lost[0][0])} cannot leave {vm.name} while it has snapshots: its "
            f"newest data is in {lost[0][0]}",
            hint="put the disk back in the pillar, and delete the snapshots first; see "
            f"salt-run kvmha.snapshots {vm.name}",
        )
    changes = domain.diff(vm.name, old, new)
    if changes:  # only now, when the VM needs a restart anyway
        advice += desired_hardware.advice(vm, new)
    return changes or _record_changes(vm, old, new)


def _record_changes(vm: Vm, old: domain.Element, new: domain.Element) -> list[Change]:
    """Return the change to the XML's metadata that lists the values which kvmha manages.

    This is for an XML that has no other change. A value must be listed even if the XML had it
    before the pillar set it. Otherwise the value would stay in the XML when its pillar key is
    removed.
    """
    was, now = merge.owned(old), merge.owned(new)
    if was == now:
        return []
    description = f"{len(now)} values, {len(now - was)} of them new"
    address = f"domain:{vm.name}:metadata.owned"
    return [Change(Action.UPDATE, address, f"{len(was)} values", description)]


def parse_stored(spec: ClusterSpec, vm: Vm, text: str) -> domain.Element:
    """Return the root of ``text``, the stored XML of ``vm``. The caller must not modify it."""
    return _parse(text, where=xml_path(spec, vm))


@functools.lru_cache(maxsize=2)  # the trees are large
def _parse(text: str, *, where: str) -> domain.Element:
    root = domain.parse(text, where=where)
    cdrom.restore_formats(root)
    return root


def _describe_disk(vm: Vm, disk: Disk) -> str:
    source = f" from {disk.source}" if disk.source else ", empty"
    return f"{desired_disks.new_format(vm, disk)} {values.size(disk.size)}{source}"


def _add_interfaces(devices: domain.Element, vm: Vm) -> None:
    for interface in vm.interfaces:
        kind = "network" if interface.network else "bridge"
        element = domain.add(devices, "interface", type=kind)
        domain.add(element, "mac", address=interface.mac)
        domain.add(element, "source", **{kind: interface.network or interface.bridge})
        if interface.openvswitch:
            domain.add(element, "virtualport", type="openvswitch")
        if interface.vlan:
            domain.add(domain.add(element, "vlan"), "tag", id=str(interface.vlan))
        domain.add(element, "model", type=interface.model)


def _add_serial(devices: domain.Element, spec: ClusterSpec, vm: Vm) -> None:
    if vm.heartbeat == "serial":
        element = domain.add(devices, "serial", type="file")
        domain.add(element, "source", path=serial_log(spec, vm), append="on")
    elif vm.domain and vm.domain.whole:
        return
    else:
        element = domain.add(devices, "serial", type="pty")
    domain.add(element, "target", port="0")


def _add_agent_and_watchdog(devices: domain.Element, vm: Vm) -> None:
    """Add the guest agent's channel, whose socket libvirt chooses, and the watchdog."""
    if vm.monitor is not None and vm.monitor.guest_agent:
        desired_hardware.add_agent_channel(devices)
    if vm.watchdog is not None:
        domain.add(devices, "watchdog", model=vm.watchdog.model, action=vm.watchdog.action)
