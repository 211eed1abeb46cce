"""Checks a VM's new domain XML before it replaces the stored one."""

from __future__ import annotations

import copy
import re
from contextlib import suppress

from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.stack.vms.domain import hardware
from kvmha.stack.vms.domain.desired_firmware import EMULATED, features
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.dry_run import refusal

_IN_PILLAR = "correct the VM in the pillar; see docs/how-to/domains.md#if-libvirt-refuses-a-change"
_USB_IDS = "devices/hostdev[@type='usb']/source/*[self::vendor or self::product]/@id"
_MODEL = "string(self::*[os/type/@arch='x86_64']/cpu[not(@mode) or @mode='custom']/model)"
_OF_FEATURE = {"uefi": "os/firmware | os/loader | os/nvram", "tpm": f"{EMULATED}/.."}


def require_accepted(
    libvirt: Libvirt, new: Element, old: Element | None, hint: str = _IN_PILLAR
) -> None:
    """Raise Refused if libvirt rejects the XML ``new``, unless it rejects ``old`` the same way.

    For a new VM (no ``old``) the error is a plain KvmhaError, so that it holds up no other VM.
    """
    reason = refusal(libvirt, new)
    if reason and old is not None and refusal(libvirt, old) == reason:
        reason = ""
    if reason := reason or _unknown_cpu(libvirt, new, old):
        error = KvmhaError if old is None else Refused
        raise error(f"libvirt refuses the new XML of {new.findtext('name')}: {reason}", hint=hint)


def before_packages(new: Element, old: Element | None) -> Element:
    """Return a copy of the XML ``new`` without any UEFI or TPM that ``old`` lacks.

    libvirt cannot check those until the deployment has installed their packages.
    """
    root = copy.deepcopy(new)
    for feature in {*features(new)} - {*(() if old is None else features(old))}:
        for element in root.xpath(_OF_FEATURE[feature]):
            element.getparent().remove(element)
        if feature == "uefi":
            root.find("os").attrib.pop("firmware", None)
    return root


def for_any_qemu(root: Element) -> Element:
    """Return a copy of the XML without emulator path, machine version and specific NIC models.

    The copy is used to validate the XML on a host where the VM must not run. That host's QEMU may
    be too old for the original.
    """
    root = copy.deepcopy(root)
    for emulator in root.findall("devices/emulator"):
        emulator.getparent().remove(emulator)
    for system in root.xpath("os/type[@machine]"):
        system.set("machine", hardware.family_of(root) or system.get("machine"))
    for model in root.xpath("devices/interface[not(address/@type != 'pci')]/model"):
        model.set("type", "virtio")
    return root


def check_usb_ids(new: Element, old: Element | None) -> list[str]:
    """Raise Refused for a new hex USB ID without ``0x``; return notes on new decimal IDs.

    A decimal ID is not refused because it can be right: YAML converts an unquoted ``0x0781`` to the
    decimal number 1921.
    """
    name, known, notes = new.findtext("name"), () if old is None else old.xpath(_USB_IDS), []
    for text in (it for it in new.xpath(_USB_IDS) if it not in known):
        hint = f'write an ID from lsusb as "0x{text:0>4}"'
        if re.fullmatch("[1-9][0-9]{0,3}", text):
            notes.append(f"{name}: the USB ID {text} means 0x{int(text):04x} (hint: {hint})")
        elif re.fullmatch("[0-9a-fA-F]{4}", text):
            raise Refused(f"{name}: libvirt would misread the USB ID {text}", hint=hint)
    return notes


def _unknown_cpu(libvirt: Libvirt, new: Element, old: Element | None) -> str:
    """Return an error text if ``new`` changes to a CPU model that libvirt does not know.

    A dry run misses this, because it ends before libvirt looks up the model.
    """
    model, before = new.xpath(_MODEL), "" if old is None else old.xpath(_MODEL)
    if model and model != before:
        with suppress(CommandFailed):
            if model not in libvirt.cpu_models("x86_64"):
                return f"the CPU model {model} is not in the list of virsh cpu-models x86_64"
    return ""
