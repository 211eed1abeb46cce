"""virt-v2v installs drivers in a guest. It gets our own qcow2 files, and a domain XML of ours."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from pathlib import Path

from lxml import etree

from kvmha.core import files, xml_text
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.model.vms.disks import Disk
from kvmha.operations.vm.importing.desired import Drivers
from kvmha.operations.vm.importing.machine import Machine
from kvmha.stack.disks.disk_sources import target_names
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.files.tasks.tasks import STALL_SECONDS, Task

PROGRAM = "virt-v2v"
_NAME = "guest"
# Its helpers end with it.
_ALONE = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")
_HINT = "if the guest has virtio drivers, add virtio=True, which copies the disks unchanged"


def is_installed(runner: Runner) -> bool:
    """Return True if this node has virt-v2v."""
    return runner.attempt([PROGRAM, "--version"]) is not None


def convert(
    task: Task, runner: Runner, machine: Machine, disks: Sequence[Path], tell: Callable[[str], None]
) -> tuple[list[Path], Drivers]:
    """Return converted copies of ``disks``, in a folder beside them; and the guest's drivers."""
    folder = disks[0].with_name(PROGRAM)
    files.remove_folder(folder)
    source, output = folder / "source.xml", [""]
    files.write(source, _domain(machine, disks))

    def report(text: str) -> None:
        task.report(f"installing drivers with {PROGRAM}")
        *lines, output[-1] = (output[-1] + text).split("\n")
        output[-1:-1] = lines
        for line in lines:
            if step := re.match(r"\[ *[\d.]+\] (.+)", line):
                tell(f"{PROGRAM}: {step[1]}")

    argv = [*_ALONE, "env", "LIBGUESTFS_BACKEND=direct", PROGRAM, "--root", "first"]
    argv += ["-i", "libvirtxml", str(source), "-o", "local", "-os", str(folder), "-of", "qcow2"]
    try:
        runner.follow(argv, report, timeout=STALL_SECONDS, hint=_HINT)
    except KvmhaError:
        files.remove_folder(folder)  # it may have used up the room
        raise
    result = folder / f"{_NAME}.xml"
    root = domain.parse(files.read(result) or "", where=str(result))
    made = root.xpath("devices/disk[@device='disk']/source/@file")
    if len(made) != len(disks):
        raise KvmhaError(f"{PROGRAM} wrote {len(made)} disks, expected {len(disks)}", hint=_HINT)
    bus = root.xpath("string(devices/disk[@device='disk']/target/@bus)")
    return [folder / Path(path).name for path in made], Drivers(
        bus="sata" if bus == "ide" else str(bus),  # q35 has no IDE
        card=str(root.xpath("string(devices/interface/model/@type)")) or "virtio",
        is_uefi=bool(root.xpath("os[@firmware='efi' or loader/@type='pflash']")),
        warnings=_warnings("\n".join(output)),
    )


def _warnings(output: str) -> tuple[str, ...]:
    found = re.findall(rf"(?ms)^{PROGRAM}: warning: (.*?)(?=^\[|^{PROGRAM}:|\Z)", output)
    return tuple(" ".join(text.split()) for text in found)


def _domain(machine: Machine, disks: Sequence[Path]) -> str:
    root = etree.Element("domain", type="kvm")
    domain.add(root, "name", _NAME)
    domain.add(root, "memory", str(machine.memory // 1024), unit="KiB")
    system = domain.add(root, "os", firmware="efi" if machine.is_uefi else "bios")
    domain.add(system, "type", "hvm")
    devices = domain.add(root, "devices")
    for path, target in zip(disks, target_names(Disk(size=0, bus="scsi")), strict=False):
        disk = domain.add(devices, "disk", type="file", device="disk")
        domain.add(disk, "driver", name="qemu", type="qcow2")
        domain.add(disk, "source", file=str(path))
        domain.add(disk, "target", dev=target, bus="scsi")
    for card in machine.cards:
        interface = domain.add(devices, "interface", type="bridge")
        domain.add(interface, "source", bridge="br0")
        if card.mac:
            domain.add(interface, "mac", address=card.mac)
    return xml_text.indented(root)
