"""Adds the CD drive to a domain XML, and sets the medium in it.

The pillar or a user's command sets the medium, whichever came last. A command that changes the
medium stores the pillar's ``cdrom`` value in the domain's metadata. A deployment keeps the
command's medium as long as the pillar still has that value.
"""

from __future__ import annotations

import copy

from lxml import etree

from kvmha.core.xml_text import select
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_disks import SEED
from kvmha.stack.vms.domain.desired_hardware import is_foreign
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.hardware import I440FX, family_of, recorded
from kvmha.stack.vms.domain.merge import owned
from kvmha.stack.vms.domain.overlays import target_of

ALIAS = "ua-cdrom"  # also QEMU's name for the drive, which agents/vm/cdrom.sh uses
DRIVE = f"devices/disk[alias/@name='{ALIAS}']"
BOOT_ORDER = ["hd", "cdrom"]
_NAMESPACE = "urn:kvmha:cdrom:1"
RECORD = f"{{{_NAMESPACE}}}cdrom"
# libvirt boots only the CD with the lowest name, and other media begin at sdf.
_SATA = [f"sd{letter}" for letter in "edcbafghijklmnopqrstuvwxyz"] + ["sdzz"]
_IDE = ["hdd", "hdc"]


def drive_of(root: Element | None) -> Element | None:
    """Return the CD drive that kvmha manages in the domain ``root``, or None."""
    return None if root is None else next(iter(select(root, DRIVE)), None)


def medium_in(drive: Element | None) -> str:
    """Return the path of the image in a CD drive, or an empty string."""
    return "" if drive is None else str(select(drive, "string(source/@file)"))


def add_drive(root: Element, vm: Vm, stored: Element | None) -> None:
    """Give ``root`` an empty drive, if the VM has or needs one. It boots after the disk."""
    had, hardware = drive_of(stored), recorded(root)
    is_needed = vm.cdrom or (stored is None and vm.install.is_by_hand)
    is_kept = had is not None or (hardware and hardware.cdrom)
    if drive_of(root) is not None or not (is_needed or is_kept):
        return
    are_both_in_use = had is not None and (medium_in(had) or _has_own_cd(stored, vm))
    if _has_own_cd(root, vm) and not (is_needed or are_both_in_use):
        return  # libvirt boots only one CD, and might choose the empty drive
    target = _target(root, stored)
    drive = domain.add(root.find("devices"), "disk", type="file", device="cdrom")
    domain.add(drive, "driver", name="qemu", type="raw")
    domain.add(drive, "target", dev=target, bus="ide" if target in _IDE else "sata")
    domain.add(drive, "readonly")  # so it takes no lease, and is in no snapshot or backup
    domain.add(drive, "alias", name=ALIAS)
    if not select(root, "os/boot | devices/*/boot") and not _has_foreign_order(stored):
        for system in root.iterfind("os"):
            for device in BOOT_ORDER:
                domain.add(system, "boot", dev=device)


def restore_formats(stored: Element) -> None:
    """Add ``type='raw'`` again to the pillar's CD drives: libvirt 11 drops it from empty ones."""
    for driver in select(stored, "devices/disk[@device='cdrom']/driver[not(@type)]"):
        if f"disk[{target_of(driver.getparent())}].driver@type" in owned(stored):
            driver.set("type", "raw")


def emptied(stored: Element) -> Element:
    """Return the XML ``stored`` with an empty CD drive, ready to be merged with the desired XML.

    After the merge, ``load`` inserts the medium.
    """
    if not medium_in(drive_of(stored)) and _replaced_medium(stored) is None:
        return stored
    root = copy.deepcopy(stored)
    etree.strip_elements(root, RECORD)
    for drive in select(root, DRIVE):
        _set_medium(drive, "")
    return root


def load(root: Element, vm: Vm, stored: Element | None) -> None:
    """Insert the pillar's medium into the CD drive of ``root``, or keep a command's choice.

    A medium that a command has inserted or ejected in the XML ``stored`` stays that way, unless the
    pillar's ``cdrom`` has changed since.
    """
    if (drive := drive_of(root)) is None:
        return
    if vm.cdrom:
        _set_medium(drive, vm.cdrom)
    if stored is not None and _replaced_medium(stored) == medium_in(drive):
        override(root, medium_in(drive_of(stored)))


def override(root: Element, path: str) -> None:
    """Insert the image ``path`` into the CD drive; an empty ``path`` ejects the medium.

    Deployments keep this choice until the pillar's ``cdrom`` changes.
    """
    drive, of_pillar = drive_of(root), _replaced_medium(root)
    if of_pillar is None:
        of_pillar = medium_in(drive)
    _set_medium(drive, path)
    etree.strip_elements(root, RECORD)
    if path != of_pillar:
        metadata, *_ = root.findall("metadata") or [domain.add(root, "metadata")]
        etree.SubElement(metadata, RECORD, replaces=of_pillar, nsmap={"cdrom": _NAMESPACE})


def inserted(vm: Vm, stored: Element) -> str:
    """Return the image that a command has inserted, if a deployment would keep it; else empty."""
    return medium_in(drive_of(stored)) if _replaced_medium(stored) == vm.cdrom else ""


def _has_own_cd(root: Element, vm: Vm) -> bool:
    """Return True if ``root`` has a CD drive from ``domain.devices.disks``."""
    others = {*select(root, "devices/disk[@device='cdrom']")} - {drive_of(root)}
    media = map(medium_in, others)
    return any(not it or (it != vm.driver_disk and not it.endswith(f"/{SEED}")) for it in media)


def _replaced_medium(root: Element) -> str | None:
    record = root.find(f"metadata/{RECORD}")
    return None if record is None else str(record.get("replaces", ""))


def _set_medium(drive: Element, path: str) -> None:
    etree.strip_elements(drive, "source")
    if path:  # libvirt starts and migrates the VM with an empty drive if the file is gone
        domain.add(drive, "source", file=path, startupPolicy="optional")


def _target(root: Element, stored: Element | None) -> str:
    """Return the CD drive's target name: its current one if still usable, or else a free one."""
    targets = "devices/disk/target/@dev"
    own = [] if stored is None else select(stored, f"{DRIVE}/target/@dev")
    others = set() if stored is None else {*select(stored, targets)} - {*own}
    used = others.union(select(root, targets))
    names = [*_IDE, *_SATA] if family_of(root) == I440FX else _SATA
    return min((name for name in names if name not in used), key=lambda name: name not in own)


def _has_foreign_order(stored: Element | None) -> bool:
    if stored is None:
        return False
    devices = domain.devices_by_name(stored) if select(stored, "devices/*/boot") else {}
    ordered = (name for name, device in devices.items() if device.find("boot") is not None)
    return any(is_foreign(stored, ".", f"{name}.boot") for name in ordered) or is_foreign(
        stored, "os/boot", "os.boot"
    )
