"""Splits the changes to a domain XML into live changes and those that wait for the next start."""

from __future__ import annotations

import copy
import hashlib
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace

from lxml import etree

from kvmha.core import values, xml_text
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.stack.vms.domain import defaults, match, merge, overlays, pci, updates
from kvmha.stack.vms.domain import desired_cdrom as cdrom
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_disks import SEED

# Buses on which QEMU plugs disks while the guest runs.
HOT_BUSES = ("virtio", "scsi", "usb")
ATTACH, DETACH, SET_VCPUS = "attach-device", "detach-device", "setvcpus"
UPDATE = "update-device"
_SCSI = "controller[@type='scsi']"
_REMOVABLE = "self::*[@type='kvm']/vcpus/vcpu[@enabled='yes'][@hotpluggable='yes']"
_PATH = "source/@*[name()='file' or name()='dev']"


@immutable
class LiveChange:
    """One change to a running domain, with the virsh command (``verb``) that makes it.

    ``arguments`` follow the domain's name. ``part`` names the device or element that changes.
    ``xml`` is the device to attach, detach or update.
    """

    change: Change
    part: str
    verb: str
    arguments: tuple[str, ...] = ()
    xml: str = ""

    @property
    def key(self) -> str:
        """The ID under which the domain's metadata lists this change if it was refused."""
        text = f"{self.verb} {self.part} {self.change.new}"
        return hashlib.sha256(text.encode()).hexdigest()[:12]


@immutable
class Live:
    """The differences between a running domain and its desired XML.

    ``steps`` can be applied live; ``rest`` waits for the next start.
    """

    steps: tuple[LiveChange, ...] = ()
    rest: tuple[Change, ...] = ()

    @property
    def changes(self) -> tuple[Change, ...]:
        """The changes that can be applied live."""
        return tuple(step.change for step in self.steps)

    @property
    def outstanding(self) -> tuple[Change, ...]:
        """All differences, whether they can be applied live or need a restart."""
        return (*self.changes, *self.rest)

    def added_to(self, todo: Plan, name: str) -> Plan:
        """Return the plan ``todo`` plus the live changes of VM ``name``; the rest become notes."""
        notes = (f"at the next VM start: {change.text()}" for change in self.rest)
        pending = (name,) if self.rest else ()
        changes = (*todo.changes, *self.changes)
        return replace(todo, changes=changes, pending=pending).noted(*notes)


def live(
    name: str,
    running: domain.Element,
    desired: domain.Element,
    *,
    on_request: bool = False,
    exists: Callable[[str], bool] = bool,
) -> Live:
    """Compare the XML ``running`` with ``desired``; split the changes into live and next-start.

    These can change live: the memory balloon up to the memory size at start, the number of vCPUs up
    to its maximum, disks on hotpluggable buses, network cards with an address, the networks of the
    cards, and CD media. An optional CD image is inserted only if ``exists(path)`` is true. Only
    devices that the pillar once named are unplugged. Source: virsh(1).

    ``on_request`` is True if a user has named this VM in a command with ``live=True``. That permits
    unplugging, and retries the changes that the domain has refused before.
    """
    after = copy.deepcopy(running)
    refused = set() if on_request else merge.refused(running)
    loss = Disruption.RELOAD if on_request else Disruption.RESOURCE_RESTART
    steps = []

    def take(step: LiveChange) -> bool:
        if step.key not in refused:
            address = f"domain:{name}:live:{step.change.address}"
            steps.append(replace(step, change=replace(step.change, address=address)))
        return step.key not in refused

    _memory(after, desired, take)
    _processors(after, desired, take)
    _unplug(after, desired, take, loss)
    _plug(after, desired, take)
    for update in [*updates.media(after, desired, exists), *updates.cards(after, desired)]:
        _update(update, take)
    for system in after.xpath("os[not(@firmware)][loader/@type='pflash']"):
        if "os@firmware" in merge.owned(after):
            system.set("firmware", "efi")  # libvirt 9 replaces it with the files that it selected
    merged = merge.merge(after, desired)
    for root in (after, merged):
        etree.strip_elements(root, cdrom.RECORD)  # only the stored XML needs it
    return Live(tuple(steps), tuple(domain.diff(name, after, merged)))


def record(
    running: domain.Element,
    desired: domain.Element,
    done: Collection[LiveChange],
    refused: Collection[LiveChange] = (),
) -> str:
    """Return the metadata that lists which values of the domain ``running`` came from the pillar.

    The list includes the effects of the live changes in ``done``, and the next plan reads it. A
    value stays listed if its removal waits for the next start. So does a device that the guest has
    not released yet.
    """
    changed = {step.part for step in done if step.verb != DETACH}
    present = {domain.device_of(address) for address in domain.values(running)}
    names = {name for name in merge.owned(desired) if domain.device_of(name) in changed}
    ends = tuple(f"{it.part}.{tag}" for it in done if it.verb == UPDATE for tag in updates.PARTS)
    for name in (it for it in merge.owned(running) if not it.startswith(ends)):
        part = domain.device_of(name)
        if part in present or not part.startswith(("disk[", "interface[", "controller[")):
            names.add(name)
    memory = _current_memory(desired) if "currentMemory" in changed else merge.asked_memory(running)
    keys = merge.refused(running) - {step.key for step in done}
    return merge.marker(names, memory, keys | {step.key for step in refused})


_Take = Callable[[LiveChange], bool]  # adds a step; False if the domain has refused it before


def _memory(after: domain.Element, desired: domain.Element, take: _Take) -> None:
    have, want = merge.asked_memory(after) or _current_memory(after), _current_memory(desired)
    has_balloon = after.xpath("devices/memballoon[not(@model='none')]")
    if want != have and has_balloon and 0 < want <= _size(after, "memory"):
        change = _change("currentMemory", values.size(have), values.size(want))
        if take(LiveChange(change, "currentMemory", "setmem", (str(want // 1024),))):
            have = want
    if want and want == have:
        _set_size(after, want)


def _processors(after: domain.Element, desired: domain.Element, take: _Take) -> None:
    """Add the step that changes the number of vCPUs, if that is possible live.

    libvirt removes only vCPUs that are marked as hotpluggable, such as those that were added live.
    Without KVM, no vCPU is removed: QEMU 7.2 would crash at the next hotplug.
    """
    vcpu, desired_vcpu = after.find("vcpu"), desired.find("vcpu")
    if vcpu is None or desired_vcpu is None:
        return
    most, have = int(vcpu.text or 1), int(vcpu.get("current") or vcpu.text or 1)
    least = have - len(after.xpath(_REMOVABLE))
    want = int(desired_vcpu.get("current") or desired_vcpu.text or 1)
    step = LiveChange(
        _change("vcpu@current", str(have), str(want)), "vcpu", SET_VCPUS, (str(want),)
    )
    if want == have or (least <= want <= most and take(step)):
        vcpu.attrib.pop("current", None)
        if "current" in desired_vcpu.attrib:
            vcpu.set("current", str(want))


def _unplug(after: domain.Element, desired: domain.Element, take: _Take, loss: Disruption) -> None:
    leaving = merge.owned(after) - merge.owned(desired)
    for name, device in reversed(list(_hot_devices(after, desired))):
        is_needed = device.tag == "controller" and after.xpath("devices/disk/target[@bus='scsi']")
        if name in leaving and _is_seed(device):  # seeds.py detaches it; that needs no permission
            after.find("devices").remove(device)
        elif name in leaving and not is_needed:
            old = domain.describe(defaults.lasting(after), name)
            change = Change(Action.DELETE, name, old, None, loss)
            if take(LiveChange(change, name, DETACH, xml=_text(device))):
                after.find("devices").remove(device)


def _plug(after: domain.Element, desired: domain.Element, take: _Take) -> None:
    for name, device in _hot_devices(desired, after):
        # libvirt would add a SCSI controller of another model
        lacks_bus = device.xpath("target[@bus='scsi']") and not after.xpath(f"devices/{_SCSI}")
        if pci.fits(after, device) and not lacks_bus:
            new = domain.describe(desired, name)
            change = Change(Action.CREATE, name, None, new, Disruption.RELOAD)
            if take(LiveChange(change, name, ATTACH, xml=_text(device))):
                after.find("devices").append(copy.deepcopy(device))


def _update(update: updates.Update, take: _Take) -> None:
    change = _change(update.name, update.old, update.new)
    if update.old == update.new or take(
        LiveChange(change, update.name, UPDATE, xml=_text(update.wanted))
    ):
        update.running.getparent().replace(update.running, update.wanted)


def _hot_devices(
    root: domain.Element, other: domain.Element
) -> Iterator[tuple[str, domain.Element]]:
    """Yield the pluggable devices of ``root`` that ``other`` lacks, controllers first.

    A disk that only gets another bus or target waits for the next start: the guest is using it.
    """
    names = domain.devices_by_name(other)
    paths = set(map(overlays.base_of, other.xpath(f"devices/disk/{_PATH}")))
    devices, own = domain.devices_by_name(root).items(), f"self::disk/{_PATH}"
    for name, device in sorted(devices, key=lambda item: item[1].tag != "controller"):
        is_new = name not in names and paths.isdisjoint(map(overlays.base_of, device.xpath(own)))
        if is_new and _is_hotpluggable(device):
            yield name, device


def _is_seed(device: domain.Element) -> bool:
    return bool(device.xpath("string(self::disk[readonly]/source/@file)").endswith(f"/{SEED}"))


def _is_hotpluggable(device: domain.Element) -> bool:
    if device.tag == "interface" or device.xpath(f"self::{_SCSI}"):
        return bool(match.identity(device))
    is_fixed = device.get("device", "disk") in ("cdrom", "floppy")
    return device.tag == "disk" and not is_fixed and device.find("target").get("bus") in HOT_BUSES


def _current_memory(root: domain.Element) -> int:
    return _size(root, "currentMemory") or _size(root, "memory")


def _change(address: str, old: str, new: str) -> Change:
    return Change(Action.UPDATE, address, old, new, Disruption.RELOAD)


def _size(root: domain.Element, tag: str) -> int:
    element = root.find(tag)
    return (defaults.size_of(element) or 0) if element is not None else 0


def _set_size(root: domain.Element, size: int) -> None:
    element = root.find("currentMemory")
    if element is not None:
        defaults.set_size(element, size)


def _text(device: domain.Element) -> str:
    alone = copy.deepcopy(device)
    alias = alone.find("alias")
    if alias is not None and not alias.get("name", "").startswith("ua-"):
        alone.remove(alias)
    return xml_text.text_of(alone)
