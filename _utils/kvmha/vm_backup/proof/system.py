"""The proof of a backup: it boots on this host, in isolation, until its guest answers.

The domain and its loop devices belong to this process, and end with it. See ADR 54.
"""

from __future__ import annotations

import shlex
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from kvmha.core import files, printable, values
from kvmha.core.errors import CommandFailed, KvmhaError, Refused, TimedOut, of_system
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.core.wait import eventually
from kvmha.host import system as host
from kvmha.jobs.system_node_calls import Here, acts, looks
from kvmha.vm_backup import format_records
from kvmha.vm_backup.format_records import Attempt
from kvmha.vm_backup.proof import domain as proof_domain
from kvmha.vm_backup.restore import domain as restore_domain
from kvmha.vm_backup.store import system as store
from kvmha.vm_backup.store.system_source import Backup, find
from kvmha.vms import system_images as images
from kvmha.vms.domain import format as domain
from kvmha.vms.domain.defaults import size_of
from kvmha.vms.domain.desired import QEMU_LOGS, domain_uuid
from kvmha.vms.firmware.desired_xml import TPMS
from kvmha.vms.libvirt.system_client import PROOF
from kvmha.vms.libvirt.system_virsh import Virsh
from kvmha.vms.schema import Vm
from kvmha.vms.system_lock import vm_lock

_SCRATCH = Path("/var/lib/libvirt/images")  # where AppArmor and SELinux expect disks
_RESERVE = 256 * MIB  # of memory and of disk space, which stay for the host
# Firmware and boot loaders write to the console too, but do not go on doing so.
_BEATS, _BEAT_SECONDS = 4, 10.0


@looks
def provable(here: Here, vm: str, backup: str = "") -> str:
    """Return the backup that ``prove`` would boot; raise KvmhaError if it could not begin here."""
    source = find(here.cluster, here.vm(vm).name, backup)
    _domain(here, here.vm(vm), source)
    return source.name


@acts
def prove(here: Here, vm: str, backup: str = "") -> Attempt:
    """Boot ``backup`` of ``vm``, by default its newest; record the outcome, and return it.

    Raises Refused, and records nothing, while another job has the VM.
    """
    machine, error = here.vm(vm), ""
    with vm_lock(here.cluster.folder_of(machine), f"a proof of its backup on {here.node}"):
        try:
            source = find(here.cluster, vm, backup)
            backup = source.name
            _boot(here, machine, source)
        except (KvmhaError, OSError) as failure:
            error = str(of_system(failure) if isinstance(failure, OSError) else failure)
        attempt = Attempt(time.time(), printable.line(backup), printable.line(error))
        store.record_attempt(here.cluster, machine, format_records.PROOF, attempt)
    return attempt


def _domain(here: Here, vm: Vm, backup: Backup) -> domain.Element:
    """Return the hardware of the proof; raise Refused unless this host has the memory for it."""
    name = f"{PROOF}{vm.name}"
    root, _ = restore_domain.hardware(backup.xml(), name, backup.disks)
    root.set("type", vm.type)
    restore_domain.set_uuid(root, domain_uuid(here.cluster.cluster.first_name, name))
    needed, free = (size_of(root.find("memory")) or 0) + _RESERVE, host.memory("MemAvailable")
    if needed > free:
        raise Refused(
            f"the proof needs {values.rounded_size(needed)} of memory, but {here.node} has "
            f"{values.rounded_size(free)} available",
            hint=f"choose another host: salt-run kvmha.prove_backup {vm.name} node=NODE",
        )
    return root


def _boot(here: Here, vm: Vm, backup: Backup) -> None:
    root = _domain(here, vm, backup)
    name, virsh = root.findtext("name"), Virsh(here.runner, here.uri)
    guest = _Guest(virsh, vm, name, Path(QEMU_LOGS, f"{name}-serial.log"))
    folder, tpm = _SCRATCH / name, Path(TPMS, root.findtext("uuid"))
    seconds = (vm.start_timeout + here.cluster.deadlines.heartbeat) / 1000

    def clean_up() -> None:
        with suppress(CommandFailed):
            virsh.run("destroy", name)
        files.remove_folder(folder)
        files.remove_folder(tpm)

    def watch() -> None:
        files.remove_folder(folder)  # QEMU has its files open, so a kill leaves none
        here.tell(f"backup {backup.name} boots; waiting for the guest")
        guest.wait(seconds)

    clean_up()
    with backup.verified(here.tell), ExitStack() as stack:
        layers = {
            disk.target: [
                stack.enter_context(_loop(here.runner, path)) for path in backup.layers(disk.target)
            ]
            for disk in backup.disks
        }
        stack.callback(clean_up)
        _write_scratch(here.runner, backup, name, folder, tpm)
        files.remove(guest.log)
        proof_domain.isolate(root, str(folder), layers, str(guest.log))
        files.write(folder / "domain.xml", domain.render(root), mode=0o600)
        _while_running(here, folder / "domain.xml", name, watch, seconds)


def _write_scratch(runner: Runner, backup: Backup, name: str, folder: Path, tpm: Path) -> None:
    files.make_folder(folder, mode=0o711)
    for disk in backup.disks:
        path = folder / f"{disk.target}.qcow2"
        images.create(runner, path, format="qcow2", size=disk.size, owner="proof")
    for file, data in backup.firmware(name).items():
        path = tpm / file.removeprefix("tpm/") if file.startswith("tpm/") else folder / file
        files.make_folder(path.parent, mode=0o711)
        files.write(path, data, mode=0o600)


@contextmanager
def _loop(runner: Runner, path: Path) -> Iterator[str]:
    """Yield a read-only device for the file ``path``, which libvirt would give to QEMU's user."""
    device = runner.run(["losetup", "--find", "--show", "--read-only", str(path)]).stdout.strip()
    with Path(device).open("rb"):
        runner.run(["losetup", "--detach", device])  # takes effect when nobody has it open
        status = Path(device).stat()
        try:
            yield device
        finally:
            runner.run(["chown", f"{status.st_uid}:{status.st_gid}", device])


class _Over(Exception):
    """The domain is not needed any more."""


def _while_running(
    here: Here, xml: Path, name: str, watch: Callable[[], None], seconds: float
) -> None:
    """Call ``watch`` while the domain runs. libvirt ends it with virsh, and virsh ends with us."""

    def on_output(text: str) -> None:
        if text.strip():  # virsh says that it has created the domain
            watch()
            raise _Over

    limit = int(2 * seconds) + 60
    create = shlex.join(["create", "--autodestroy", str(xml)])
    stay = f"event --domain {name} --event lifecycle --loop --timeout {limit}"
    argv = ["stdbuf", "-oL", "virsh", "--connect", here.uri, f"{create}; {stay}"]
    try:
        here.runner.follow(argv, on_output, timeout=limit)
    except _Over:
        return
    except CommandFailed as error:
        why = " ".join(error.output.replace("error: ", "").splitlines()[1:-1]) or error.output
        raise KvmhaError(f"the backup does not start: {why}") from None
    raise KvmhaError(f"libvirt has not started {name}", hint=f"read {QEMU_LOGS}/{name}.log")


@dataclass
class _Guest:
    """The guest of the domain ``name``, whose console is in ``log``."""

    virsh: Virsh
    vm: Vm
    name: str
    log: Path
    beats: int = 0
    size: int = 0
    next_beat: float = 0.0

    def wait(self, seconds: float) -> None:
        """Return when the guest has answered; raise KvmhaError if it does not."""
        try:
            eventually(self._missing, timeout=seconds, interval=2)
        except TimedOut as error:
            hint = f"read {self.log}; a slow guest needs a longer vms[].start_timeout"
            raise TimedOut(error.message, hint=hint) from None

    def _missing(self) -> str:
        with suppress(CommandFailed):
            self.virsh.run("qemu-agent-command", self.name, '{"execute": "guest-ping"}')
            return ""
        if self.name not in self.virsh.run("list", "--name").split():
            text = "the guest powered off, rebooted or crashed before it answered"
            raise KvmhaError(text, hint=f"read {self.log}")
        if host.free_space(_SCRATCH) < _RESERVE:
            raise KvmhaError(f"{_SCRATCH} is too full for the guest's writes", hint="free space")
        monitor = self.vm.monitor
        if self.vm.heartbeat != "serial" or (monitor and monitor.guest_agent):
            return "the guest agent does not respond"
        return "" if self._has_heartbeat() else "neither the guest agent nor the console responds"

    def _has_heartbeat(self) -> bool:
        """Count a beat if the console has grown, and has a whole line, long after the last beat."""
        now, (size, line) = time.monotonic(), images.tail(self.log)
        if line and size != self.size and now >= self.next_beat:
            self.beats, self.next_beat = self.beats + 1, now + _BEAT_SECONDS
        self.size = size
        return self.beats >= _BEATS
