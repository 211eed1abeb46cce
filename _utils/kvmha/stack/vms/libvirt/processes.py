"""Virtual machines that run on this host, found by their processes and not by libvirt."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

from kvmha.core import files
from kvmha.stack.host import processes as host_processes
from kvmha.stack.host.processes import handles, link, processes

_LIBVIRTS = Path("/run/libvirt/qemu")  # libvirt keeps a file NAME.pid of each domain there
_EMULATORS = ("qemu-system-", "qemu-kvm")
_KVM = "anon_inode:kvm-vm"  # what the kernel calls the handle of a guest (virt/kvm/kvm_main.c)


def guests() -> tuple[str, ...]:
    """Return the name of the VM of each QEMU process that libvirt has started."""
    return tuple(sorted(name for name, _ in guest_processes()))


def qemus() -> Iterator[Path]:
    """Yield the /proc directory of each QEMU, by its name: reading its arguments can hang.

    Debian links ``kvm`` to QEMU, and libvirt's ``set_process_name`` calls it ``qemu:NAME``.
    """
    for process in processes():
        program = host_processes.name(process)
        if program == "kvm" or program.startswith((*_EMULATORS, "qemu:")):
            yield process


def guest_processes() -> list[tuple[str, int]]:
    """Return the VM and the ID of each QEMU process that libvirt has started."""
    found = []
    for process in qemus():
        try:
            arguments = (process / "cmdline").read_bytes().decode(errors="replace").split("\0")
        except OSError:  # it has ended
            continue
        found += [
            (value.partition(",")[0].removeprefix("guest="), int(process.name))
            for option, value in pairwise(arguments)
            if option == "-name" and value.startswith("guest=")
        ]
    return found


def process_of(vm: str) -> Path | None:
    """Return the /proc directory of the QEMU of ``vm``, from libvirt's PID file; or None."""
    number = (files.read(_LIBVIRTS / f"{vm}.pid") or "").strip()
    return Path("/proc", number) if number.isdecimal() else None


def without_libvirt() -> Iterator[str]:
    """Yield "program (pid N)" for each virtual machine that libvirt does not manage.

    QEMU is recognised by its name, as it can run without KVM; others by their open KVM handle.
    """
    managed = {(files.read(path) or "").strip() for path in _LIBVIRTS.glob("*.pid")}
    for process in processes():
        if process.name in managed:
            continue
        try:
            arguments = (process / "cmdline").read_bytes().decode(errors="replace").split("\0")
            if _is_guest(process, arguments):
                yield f"{Path(arguments[0]).name} (pid {process.name})"
        except OSError:  # it has ended
            continue


def _is_guest(process: Path, arguments: list[str]) -> bool:
    if any(machine.partition(",")[0] == "none" for machine in _machines(arguments)):
        return False  # libvirt probes QEMU's capabilities this way
    if Path(arguments[0]).name.startswith(_EMULATORS):
        return True
    return _KVM in map(link, handles(process))


def _machines(arguments: list[str]) -> Iterator[str]:
    for option, value in pairwise(arguments):
        if option in ("-machine", "-M"):
            yield value
