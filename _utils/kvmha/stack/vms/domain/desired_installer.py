"""The domain of an installer: how it boots, and where its console goes."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.errors import KvmhaError
from kvmha.model.vms import Vm
from kvmha.stack.disks import disk_sources
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired_cdrom import DRIVE
from kvmha.stack.vms.domain.desired_disks import INSTALL, SEED, add_medium
from kvmha.stack.vms.domain.format_grub import Entry

# YaST would start the new system by kexec, and the installer's domain would never end.
_SUSE_ARGUMENTS = ("kexec_reboot=0", "textmode=1")


def task_changes(vm: Vm) -> set[str]:
    """Return the addresses of the changes that the unattended installation of a new VM makes."""
    return {f"domain:{vm.name}:{INSTALL}", f"domain:{vm.name}"}


def install_root(root: domain.Element, vm: Vm, paths: Mapping[str, str]) -> domain.Element:
    """Turn ``root``, the domain XML of ``vm``, into that of its installer; return it.

    ``paths`` has ``iso``, or ``kernel`` and ``initrd``, and perhaps ``answers``. The domain
    ends with the installer's first restart: the installed system is the cluster's to start.
    It boots in the place of whatever the VM's own domain says, and sees no disks but its seed and
    ``vms[].disks[]``: those of ``domain`` may hold data, and an unattended installer asks nobody.
    """
    new = {target for _, target in disk_sources.targets(vm)}
    for disk in root.xpath("devices/disk[not(@device) or @device='disk' or @device='lun']"):
        is_seed = disk.xpath("string(self::*[readonly]/source/@file)").endswith(f"/{SEED}")
        if disk.find("target").get("dev") not in new and not is_seed:
            disk.getparent().remove(disk)
    unwanted = "on_reboot | os/boot | os/kernel | os/initrd | os/cmdline | */*/boot"
    # A panic is not the installer's end, and it may look for its files in the first drive only.
    for child in root.xpath(f"{unwanted} | devices/panic | {DRIVE}"):
        child.getparent().remove(child)
    domain.add(root, "on_reboot", "destroy")
    devices = root.find("devices")
    if "kernel" in paths:
        system = root.find("os")
        for tag in ("kernel", "initrd"):
            domain.add(system, tag, paths[tag])
        if vm.install.cmdline:
            domain.add(system, "cmdline", vm.install.cmdline)
    if "iso" in paths:
        domain.add(add_medium(devices, paths["iso"]), "boot", order="1")
    if "answers" in paths:
        add_medium(devices, paths["answers"])
    return root


def drop_host_devices(root: domain.Element) -> None:
    """Remove what is passed through: on another host, its address names another device."""
    for device in root.xpath("devices/hostdev | devices/interface[@type='hostdev']"):
        device.getparent().remove(device)


def chosen_entry(vm: Vm, first: Entry | None) -> Entry | None:
    """Return the entry of the ISO image to boot directly; None to run its own boot loader.

    SUSE's menus wait for a key, so an answer file alone is reason enough there. Raises KvmhaError
    for a ``cmdline`` that no kernel would get.
    """
    if vm.install.cmdline and first is None:
        raise KvmhaError(
            f"{vm.install.iso} has no GRUB menu with a Linux kernel to pass install.cmdline to",
            hint=f"remove install.cmdline from {vm.name}, or set kernel and initrd instead of iso",
        )
    is_unattended_suse = bool(first and vm.install.answers and _is_suse(first))
    return first if vm.install.cmdline or is_unattended_suse else None


def command_line(vm: Vm, entry: Entry) -> str:
    """Return the entry's arguments, then kvmha's, then the pillar's; the last of a name wins."""
    arguments = list(entry.arguments)
    end = next((i for i, word in enumerate(arguments) if word in ("--", "---")), len(arguments))
    ours = ["console=ttyS0", *(_SUSE_ARGUMENTS if _is_suse(entry) else ())]
    arguments[end:end] = filter(None, [*ours, vm.install.cmdline])
    return " ".join(arguments)


def log_console(root: domain.Element, path: str) -> None:
    """Give the domain ``root`` one serial console, which is written to ``path``."""
    for device in root.xpath("devices/serial | devices/console"):
        device.getparent().remove(device)
    serial = domain.add(root.find("devices"), "serial", type="pty")
    domain.add(serial, "log", file=path, append="off")


def _is_suse(entry: Entry) -> bool:
    return entry.kernel.endswith("/loader/linux")
