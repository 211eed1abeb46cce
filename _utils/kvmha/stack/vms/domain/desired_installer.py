"""Builds the domain XML in which a VM's installer runs: its boot settings and its console."""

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
    """Return the addresses of the two planned changes that create ``vm`` and run its installer.

    An address identifies a change in a plan, for example ``domain:NAME``.
    """
    return {f"domain:{vm.name}:{INSTALL}", f"domain:{vm.name}"}


def install_root(root: domain.Element, vm: Vm, paths: Mapping[str, str]) -> domain.Element:
    """Edit the domain XML ``root`` of ``vm`` so that it boots the installer; return ``root``.

    ``paths`` has the key ``iso``, or the keys ``kernel`` and ``initrd``, and optionally
    ``answers``. These files replace the VM's own boot settings. The domain stops at the installer's
    first reboot, because starting the installed system is left to the cluster.

    The installer gets only the cloud-init seed and the disks in ``vms[].disks``. Disks under the
    pillar key ``domain`` may hold data, which an unattended installer would overwrite without
    asking.
    """
    new = {target for _, target in disk_sources.targets(vm)}
    for disk in root.xpath("devices/disk[not(@device) or @device='disk' or @device='lun']"):
        is_seed = disk.xpath("string(self::*[readonly]/source/@file)").endswith(f"/{SEED}")
        if disk.find("target").get("dev") not in new and not is_seed:
            disk.getparent().remove(disk)
    unwanted = "on_reboot | os/boot | os/kernel | os/initrd | os/cmdline | */*/boot"
    # A panic must not count as the installer's end. An installer may search only the first drive.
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
    """Remove the passthrough devices: on another host, their addresses name other devices."""
    for device in root.xpath("devices/hostdev | devices/interface[@type='hostdev']"):
        device.getparent().remove(device)


def chosen_entry(vm: Vm, first: Entry | None) -> Entry | None:
    """Return the ISO's GRUB entry for direct kernel boot, or None to use its own boot loader.

    Direct boot is for ``install.cmdline``, and for SUSE with an answer file, because SUSE's menus
    wait for a key. Raises KvmhaError if ``cmdline`` is set and the ISO has no such entry.
    """
    if vm.install.cmdline and first is None:
        raise KvmhaError(
            f"{vm.install.iso} has no GRUB menu with a Linux kernel to pass install.cmdline to",
            hint=f"remove install.cmdline from {vm.name}, or set kernel and initrd instead of iso",
        )
    is_unattended_suse = bool(first and vm.install.answers and _is_suse(first))
    return first if vm.install.cmdline or is_unattended_suse else None


def command_line(vm: Vm, entry: Entry) -> str:
    """Return the installer's kernel command line.

    The GRUB entry's arguments come first, then kvmha's, then the pillar's. If an argument is
    repeated, its last value applies.
    """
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
