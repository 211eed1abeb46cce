"""Runs the unattended installer of a VM on this node, and checks whether it succeeded."""

from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, printable, values
from kvmha.core.errors import KvmhaError, Refused, TimedOut
from kvmha.core.runner import Runner
from kvmha.core.secrets import without_values
from kvmha.core.values import MIB
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.disks import disk_io, disk_sources
from kvmha.stack.host import room
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.format_crm_mon import offline
from kvmha.stack.vms.actions.firmware import firmware
from kvmha.stack.vms.domain import desired_disks as domain_disks
from kvmha.stack.vms.domain import desired_installer, format_grub
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired import QEMU_LOGS
from kvmha.stack.vms.files import images, vm_disks
from kvmha.stack.vms.files.guard import guard
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.record import INSTALLATION, RUNNING
from kvmha.stack.vms.files.tasks.tasks import Cancelled, Task
from kvmha.stack.vms.libvirt.client import Libvirt

_MEDIA = ("iso", "kernel", "initrd")
_LINES = 8  # of the console, in an error
_TERMINAL_CONTROL = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|[()][0-~]|[0-~])")


def install(
    runner: Runner,
    spec: ClusterSpec,
    vm: Vm,
    root: domain.Element,
    *,
    fetch: Callable[[str], str],
    read_text: Callable[[str], str],
    task: Task,
) -> None:
    """Run the installer in the domain ``root`` until it shuts down, and record its success.

    If a killed run has left the installer running, wait for that one. It is powered off after
    ``install.timeout``, or when ``task`` is cancelled. Raises KvmhaError then, and also if the
    domain was destroyed or the installer wrote nothing.
    """
    libvirt, log = Libvirt(runner), Path(QEMU_LOGS, f"{vm.name}-install.log")
    with _media(runner, spec, vm, fetch, read_text) as (booted, paths):
        if not libvirt.is_active(vm.name):
            root = desired_installer.install_root(root, booted, paths)
            if task.record.node in vm.avoid:  # a highstate cannot choose its host
                desired_installer.drop_host_devices(root)
            desired_installer.log_console(root, str(log))
            firmware.prepare(runner, spec, vm, root)
            libvirt.create(domain.render(root))
        task.enter(f"installing, with the console in {log}")
        seconds = _wait(libvirt, vm, log, task)
    if failure := _failure(runner, spec, vm):
        raise KvmhaError(
            f"the installer of {vm.name} {failure}{_last_lines(vm, log)}",
            hint=f"read {log}, then repeat the command to install again",
        )
    task.conclude(f"the installer ended after {seconds:.0f} s")
    vm_disks.note_install(spec, vm, domain_disks.FINISHED)


def refuse_second(runner: Runner, folder: str, node: str) -> None:
    """Raise Refused if a killed run may have left the installer running on another host."""
    last = tasks.latest(folder, INSTALLATION)
    if not last or last.state != RUNNING or last.node == node:
        return
    if last.node not in offline(pacemaker.status(runner)):
        hint = f"end it with salt-run kvmha.cancel {last.vm}, and deploy again"
        raise Refused(f"the installer of {last.vm} may still run on {last.node}", hint=hint)


def abandon(libvirt: Libvirt, folder: Path, node: str) -> None:
    """Power off the installer that a killed run has left here, and remove its media."""
    vm = folder.name
    with suppress(Cancelled), tasks.running(str(folder), INSTALLATION, node, lambda _: None):
        if (folder / f"{vm}.xml").exists():  # installed: a running domain is the VM itself
            return
        if libvirt.is_active(vm):
            libvirt.destroy(vm)
        for name in (domain_disks.ANSWERS, *(f"install.{key}" for key in _MEDIA)):
            files.remove(folder / name)
        raise Cancelled(f"the installation of {vm} was cancelled by kvmha.cancel")


def _wait(libvirt: Libvirt, vm: Vm, log: Path, task: Task) -> float:
    def running() -> str:
        if not libvirt.is_active(vm.name):
            return ""
        task.check()
        return "the installer is running"

    try:
        return eventually(running, timeout=vm.install.timeout.total_seconds(), interval=2)
    except Cancelled:
        libvirt.destroy(vm.name)
        raise
    except TimedOut:
        libvirt.destroy(vm.name)
        limit = values.duration(vm.install.timeout)
        raise TimedOut(
            f"the installer of {vm.name} was powered off after {limit}{_last_lines(vm, log)}",
            hint=f"read {log}; complete the answers or raise install.timeout, and deploy again",
        ) from None


def _failure(runner: Runner, spec: ClusterSpec, vm: Vm) -> str:
    """Return why the finished installer counts as failed, or an empty string if it succeeded."""
    reasons = re.findall(r": shutting down, reason=(\w+)", _tail(Path(QEMU_LOGS, f"{vm.name}.log")))
    if reasons and reasons[-1] != "shutdown":
        return f"did not finish (libvirt reports: {reasons[-1]})"
    first = vm.disks[0]
    head = _first_mib(
        runner, disk_sources.path_of(spec, vm, first), domain_disks.new_format(vm, first)
    )
    return "" if any(head) else f"ended and left {first.place} empty"


def _first_mib(runner: Runner, path: str, format: str) -> bytes:
    if format == "raw":
        return disk_io.read(path, 0, MIB)
    with tempfile.TemporaryDirectory() as folder:
        head = Path(folder, "head")
        files.opened(head, "create").close()
        image = guard.image(path, format)
        size = min(MIB, guard.info(runner, image)["virtual-size"])
        guard.run(runner, "convert", {"driver": "raw", "size": size, "file": image}, head)
        return disk_io.read(str(head), 0, MIB)


def _last_lines(vm: Vm, log: Path) -> str:
    """Return the last lines of the installer's console, for an error message.

    The kernel prints its arguments, which may be secret, so they are masked.
    """
    text = _TERMINAL_CONTROL.sub(" ", _tail(log))
    arguments = frozenset(word for word in vm.install.cmdline.split() if len(word) > 3)
    lines = filter(None, map(str.strip, without_values(text, arguments).splitlines()))
    shown = [printable.line(printable.short(line, 160)) for line in lines][-_LINES:]
    return "\n  ".join(["; its console ends with:", *shown]) if shown else "; its console is empty"


def _tail(path: Path) -> str:
    try:
        with files.reading(path) as stream:
            stream.seek(max(stream.seek(0, os.SEEK_END) - 16384, 0))
            return stream.read().decode(errors="replace")
    except FileNotFoundError:
        return ""


@contextmanager
def _media(
    runner: Runner,
    spec: ClusterSpec,
    vm: Vm,
    fetch: Callable[[str], str],
    read_text: Callable[[str], str],
) -> Iterator[tuple[Vm, dict[str, str]]]:
    """Provide the installer's boot files for the duration of a ``with`` block.

    Yields a copy of ``vm`` with the installer's full kernel command line, and the paths of the
    files. The files are in the VM's folder, where QEMU may read them, and are deleted afterwards.
    """
    folder, installer = Path(spec.folder_of(vm)), vm.install
    paths: dict[str, str] = {}
    try:
        for key in _MEDIA:
            if source := getattr(installer, key):
                paths[key] = str(folder / f"install.{key}")
                copy_medium(fetch(source), paths[key])
        if installer.checksum:
            images.verify(paths["iso"], installer.checksum)  # the copy: others may write the source
        if installer.iso and (installer.cmdline or installer.answers):
            entry = desired_installer.chosen_entry(vm, _first_entry(runner, paths["iso"]))
            if entry:
                for key, inside in (("kernel", entry.kernel), ("initrd", entry.initrd)):
                    paths[key] = str(folder / f"install.{key}")
                    runner.run(_extract_command(paths["iso"], inside, paths[key]), timeout=600)
                vm = replace(
                    vm,
                    install=replace(installer, cmdline=desired_installer.command_line(vm, entry)),
                )
        if installer.answers:
            paths["answers"] = str(folder / domain_disks.ANSWERS)
            texts = {installer.answers_file: read_text(installer.answers)}
            vm_disks.write_medium(runner, Path(paths["answers"]), "OEMDRV", texts)
        yield vm, paths
    finally:
        for path in paths.values():
            files.remove(path)


def _first_entry(runner: Runner, iso: str) -> format_grub.Entry | None:
    for place in format_grub.PLACES:
        menu = runner.run(_extract_command(iso, place, "-"), ok=None, hint="install xorriso").stdout
        if entry := format_grub.first_linux(menu):
            return entry
    return None


def _extract_command(iso: str, inside: str, target: str) -> list[str]:
    """Return the xorriso command that extracts the file ``inside`` from ``iso`` to ``target``.

    It copies only the content, so a symlink cannot lead out of the image.
    """
    options = ["-no_rc", "-osirrox", "on", "-iso_rr_pattern", "off", "-follow", "concat"]
    copy = ["-concat", "overwrite", target, f"/{inside.lstrip('/')}"]
    return ["xorriso", *options, "-indev", f"stdio:{iso}", *copy]


def copy_medium(source: str, path: str) -> None:
    """Copy a file of the installer to ``path``, where QEMU may read it."""
    require_medium(source)
    room.require([(path, Path(source).stat().st_size)], "the installer")
    files.copy(source, path, mode=0o644)


def require_medium(path: str) -> None:
    """Raise KvmhaError unless the installer's file ``path`` exists."""
    if not Path(path).exists():
        hint = "check the paths in vms[].install"
        raise KvmhaError(f"{path} does not exist on this node", hint=hint)
