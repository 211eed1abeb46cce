"""Booting a backup from a child process, whose exit ends the domain and NBD servers. See ADR 54.

Only that child and its qemu-nbd access the NAS. libvirtd and QEMU see only sockets.
"""

from __future__ import annotations

import os
import shlex
import signal
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from kvmha.core import files, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, TimedOut
from kvmha.core.wait import eventually
from kvmha.model.vms import Vm
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup import desired_domain
from kvmha.stack.vm_backup.proof.desired import isolate
from kvmha.stack.vm_backup.store.source import Backup
from kvmha.stack.vm_backup.transfer.load import Layer
from kvmha.stack.vm_backup.transfer.nbd import Options, served
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.desired import QEMU_LOGS, domain_uuid
from kvmha.stack.vms.domain.desired_firmware import TPMS, store_name
from kvmha.stack.vms.files import images
from kvmha.stack.vms.files.tasks.child import Advance
from kvmha.stack.vms.files.tasks.tasks import STALL_SECONDS, Task
from kvmha.stack.vms.libvirt import selinux
from kvmha.stack.vms.libvirt.client import PROOF, Libvirt
from kvmha.stack.vms.libvirt.processes import guest_processes

# Where AppArmor and SELinux expect disks, and sockets.
SCRATCH, SOCKETS = Path("/var/lib/libvirt/images"), Path("/run/libvirt")
_SOCKET_LABEL = "system_u:object_r:svirt_socket_t:s0"
_FILE_LABEL = "system_u:object_r:svirt_image_t:s0"
_CACHE_BYTES = 256 * 1024  # for the tables of each layer; QEMU would take up to 32 MiB
# Firmware and boot loaders write to the console too, but do not go on doing so.
_BEATS, _BEAT_SECONDS = 4, 10.0


class Unbootable(KvmhaError):
    """The backup was booted, or that was attempted, but its guest did not come up."""


class Silent(Unbootable):
    """The guest runs, but did not respond in time."""


class Boot:
    """A test boot of a VM's backup, in the temporary domain ``name`` with the XML ``root``."""

    def __init__(self, here: NodeContext, vm: Vm, backup: Backup) -> None:
        self._here, self._vm, self.backup = here, vm, backup
        self._libvirt, self.name = Libvirt(here.runner, here.uri), f"{PROOF}{vm.name}"
        uuid = domain_uuid(here.cluster.cluster.first_name, self.name)
        self.root, _ = desired_domain.hardware(backup.xml(), self.name, backup.disks)
        self.root.set("type", vm.type)
        desired_domain.set_uuid(self.root, uuid)
        self._scratch, self._tpm = SCRATCH / self.name, Path(TPMS, uuid)
        self._sockets = SOCKETS / f"kvmha-{uuid[:8]}"
        self._log = Path(QEMU_LOGS, f"{self.name}-serial.log")

    def run(self, task: Task) -> None:
        """Boot the backup and clean up; raise Unbootable if the guest does not respond."""
        self._clean_up()
        try:
            self._write_scratch()
            self._here.tell(f"booting backup {self.backup.name}, and waiting for the guest")
            with task.keeping_room(SCRATCH):
                task.apart(self._boot, self.backup.folder)
        finally:
            self._clean_up()

    def socket(self, target: str) -> Path:
        """Return the path of the NBD socket for the disk ``target``.

        The socket is named like the domain's PID file so that AppArmor lets QEMU use it.
        virt-aa-helper creates no rule for an NBD socket, but each domain may use files of that
        name.
        """
        return self._sockets / target / f"{self.name}.pid"

    def _write_scratch(self) -> None:
        files.remove(self._log)
        for folder in (self._scratch, self._sockets):
            files.make_folder(folder, mode=0o711)
        for disk in self.backup.disks:
            path = self._scratch / f"{disk.target}.qcow2"
            images.create(self._here.runner, path, format="qcow2", size=disk.size, owner="proof")
        if self.backup.variables and (store := store_name(self.root, str(self._scratch))):
            files.write(self._scratch / store, self.backup.variables, mode=0o600)
        for file, data in self.backup.tpm.items():
            path = self._tpm / file.removeprefix("tpm/")
            files.make_folder(path.parent, mode=0o711)
            files.write(path, data, mode=0o600)

    def _boot(self, advance: Advance) -> None:
        seconds = (self._vm.start_timeout + self._here.cluster.deadlines.heartbeat).total_seconds()
        guest = _Guest(self._libvirt, self._vm, self.name, self._log, self.backup.folder)

        def watch() -> None:
            files.remove_folder(self._scratch)  # QEMU has its files open, so a kill leaves none
            try:
                guest.wait(seconds, advance)
            finally:
                self._kill()

        advance("booting", 0, 0)
        with ExitStack() as servers:
            serve = partial(self._serve, servers, self._qemu_user())
            exports = {target: serve(target) for target in self.backup.layers}
            isolate(self.root, str(self._scratch), exports, str(self._log))
            files.write(xml := self._sockets / "domain.xml", domain.render(self.root), mode=0o600)
            _while_running(self._here, xml, self.name, watch, seconds)

    def _qemu_user(self) -> str:
        root = xml_text.parse(self._libvirt.run("capabilities"), "the output of virsh capabilities")
        return str(root.xpath("string(host/secmodel[model='dac']/baselabel)")) or "+0"

    def _serve(self, servers: ExitStack, user: str, target: str) -> tuple[str, str]:
        """Export a disk over NBD to QEMU's ``user`` only; return the socket and the export name."""
        runner, image = self._here.runner, _chain(self.backup.layers[target])
        label = [f"--selinux-label={_SOCKET_LABEL}"] if selinux.is_enabled() else []
        try:
            server = served(runner, image, "--read-only", *label, sockets=self._sockets)
            export = servers.enter_context(server)
        except TimedOut:
            raise
        except KvmhaError as error:
            raise Unbootable(f"the backup does not start: {error.message}") from None
        private, socket = export["server"]["path"], self.socket(target)
        runner.run(["chmod", "600", private])
        runner.run(["chown", user, private])
        if label:
            files.set_label(private, _FILE_LABEL)
        files.make_folder(socket.parent, mode=0o711)
        files.rename(private, socket)
        return str(socket), export["export"]

    def _kill(self) -> None:
        """Send SIGKILL to QEMU: blocked in a read, it ignores SIGTERM, and libvirtd would wait."""
        for name, process in guest_processes():
            if name == self.name:
                with suppress(ProcessLookupError):
                    os.kill(process, signal.SIGKILL)

    def _clean_up(self) -> None:
        self._kill()
        with suppress(CommandFailed):
            self._libvirt.run("destroy", self.name)
        for folder in (self._scratch, self._sockets, self._tpm):
            files.remove_folder(folder)


def agent_answers(libvirt: Libvirt, name: str) -> bool:
    """Return True if the domain ``name`` runs on this host, and its guest agent responds."""
    with suppress(CommandFailed):
        libvirt.run("qemu-agent-command", name, '{"execute": "guest-ping"}')
        return True
    return False


def _chain(layers: Sequence[Layer]) -> Options:
    """Return QEMU's options for ``layers`` as a backing chain, overriding the images' headers."""
    image: Options = {}
    for layer in reversed(layers):
        file = {"driver": "file", "filename": layer.path, "locking": "off"}
        image = {
            "driver": "qcow2",
            "file": file,
            "l2-cache-size": _CACHE_BYTES,
            "backing": image or None,
        }
    return image


class _StopDomain(Exception):
    """Raised to stop virsh, and with it the test domain, once the guest has been checked."""


def _while_running(
    here: NodeContext, xml: Path, name: str, watch: Callable[[], None], seconds: float
) -> None:
    """Start the domain from ``xml``, call ``watch``, and then destroy the domain.

    The domain cannot outlive this process: libvirt destroys it when virsh exits, and virsh exits
    with us.
    """

    def on_output(text: str) -> None:
        if text.strip():  # virsh reports that it has created the domain
            watch()
            raise _StopDomain

    limit = int(2 * (seconds + STALL_SECONDS))
    create = shlex.join(["create", "--autodestroy", str(xml)])
    stay = f"event --domain {name} --event lifecycle --loop --timeout {limit}"
    try:
        Libvirt(here.runner, here.uri).follow(f"{create}; {stay}", on_output, timeout=limit)
    except _StopDomain:
        return
    except CommandFailed as error:
        if error.returncode is None:
            raise
        why = " ".join(error.output.replace("error: ", "").splitlines()[1:-1]) or error.output
        raise Unbootable(f"the backup does not start: {why}") from None
    raise KvmhaError(f"libvirt has not started {name}", hint=f"read {QEMU_LOGS}/{name}.log")


@dataclass
class _Guest:
    """The guest in the test domain ``name``; ``log`` is its console, ``nas`` its backup folder."""

    libvirt: Libvirt
    vm: Vm
    name: str
    log: Path
    nas: Path
    beats: int = 0
    size: int = 0
    next_beat: float = 0.0

    def wait(self, seconds: float, advance: Advance) -> None:
        """Wait up to ``seconds`` for the guest to respond, not counting time when the NAS hangs."""
        began = time.monotonic()

        def clock() -> float:
            nonlocal began
            spent = time.monotonic() - began
            os.statvfs(self.nas)  # never cached, so it blocks while the NAS hangs
            began = time.monotonic() - spent
            advance("waiting for the guest", int(1000 * spent), 0)
            return spent

        try:
            eventually(self._missing, timeout=seconds, interval=2, clock=clock)
        except TimedOut as error:
            hint = f"read {self.log}; a slow guest needs a longer vms[].start_timeout"
            raise Silent(error.message, hint=hint) from None

    def _missing(self) -> str:
        if agent_answers(self.libvirt, self.name):
            return ""
        if self.name not in self.libvirt.run("list", "--name").split():
            text = "the guest powered off, rebooted or crashed before it answered"
            raise Unbootable(text, hint=f"read {self.log}")
        monitor = self.vm.monitor
        if self.vm.heartbeat != "serial" or (monitor and monitor.guest_agent):
            return "the guest agent does not respond"
        return "" if self._has_heartbeat() else "neither the guest agent nor the console responds"

    def _has_heartbeat(self) -> bool:
        """Poll the console; return True once it has had new output four times, 10 s apart."""
        now, (size, line) = time.monotonic(), images.tail(self.log)
        if line and size != self.size and now >= self.next_beat:
            self.beats, self.next_beat = self.beats + 1, now + _BEAT_SECONDS
        self.size = size
        return self.beats >= _BEATS
