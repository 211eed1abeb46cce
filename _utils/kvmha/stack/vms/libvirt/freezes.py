"""Runs a virsh command while a guest's filesystems are frozen, for backups and snapshots.

A single virsh process freezes, runs the command and thaws. It outlives this process and ignores its
signals, so a killed job leaves no guest frozen.
"""

from __future__ import annotations

import re
import shlex
import tempfile
import uuid
from collections.abc import Sequence
from pathlib import Path

from kvmha.core import files, printable
from kvmha.core.errors import CommandFailed, KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.core.wait import pause
from kvmha.model.vms import Vm
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.libvirt.client import Libvirt

SECONDS = 600  # Windows' agent allows a minute for each stage of VSS
THAW_PAUSES = (0, 2, 10)  # seconds before each repetition
_AGENT = "devices/channel/target[@name='org.qemu.guest_agent.0'][@state='connected']"
_LONGEST_REASON = 300


@immutable
class Freeze:
    """The outcome of a filesystem freeze. ``error`` is empty unless one was tried and failed."""

    is_quiesced: bool = False
    error: str = ""
    is_thawed: bool = True


def why_not(vm: Vm, root: Element) -> str:
    """Return why the guest's filesystems are not to be frozen, or an empty string if they are."""
    if not vm.freeze:
        return "the VM has freeze: false"
    return "" if root.xpath(_AGENT) else "no guest agent is connected"


@immutable
class Freezer:
    """Freezes and thaws the filesystems of the domain ``name`` on this host, by its guest agent."""

    runner: Runner
    uri: str
    name: str

    @property
    def _libvirt(self) -> Libvirt:
        return Libvirt(self.runner, self.uri)

    def run(self, verb: Sequence[str], documents: Sequence[str], *, freeze: bool) -> Freeze:
        """Run the virsh command ``verb`` on the domain; with ``freeze``, while it is frozen.

        The XML ``documents`` are passed as files. The command runs even if the freeze fails. Raises
        CommandFailed if the command fails, and KvmhaError if the guest hangs in its freeze or was
        frozen and cannot be thawed.
        """
        with tempfile.TemporaryDirectory() as folder, stalls.stalling(self.name):
            command = [*verb, self.name]
            for number, text in enumerate(documents):
                files.write(f"{folder}/{number}", text, mode=0o600)
                # This path vanishes with the job, so a late command cannot run during the next job.
                command.append(f"{Path('/proc/self').resolve()}/root{folder}/{number}")
            output, outcome = (
                self._frozen(command) if freeze else (self._run_all(command)[0], Freeze())
            )
        if error := _error_in(output):
            raise self._libvirt.error((*verb, self.name), error)
        return outcome

    def thaw(self) -> bool:
        """Thaw the guest's filesystems, with retries; return True once its agent confirms."""
        for seconds in THAW_PAUSES:
            pause(seconds)
            try:
                self._libvirt.run("domfsthaw", self.name)
            except CommandFailed:
                continue
            return True
        return False

    def _frozen(self, command: Sequence[str]) -> tuple[str, Freeze]:
        """Return the output of ``command``, and the outcome of the freeze around it."""
        try:
            froze, output, thawed = self._run_all(
                ["domfsfreeze", self.name], command, ["domfsthaw", self.name]
            )
        except CommandFailed as error:
            raise self._may_be_frozen(error.output) from None
        reason = _error_in(froze) or _error_in(thawed)
        was_frozen = bool(re.search(r"(?m)^Froze [1-9]", froze))
        was_asked = "domain is not running" not in froze  # libvirt also prints that if paused
        if was_asked and _error_in(thawed) and not self.thaw():
            if was_frozen:
                raise self._may_be_frozen(reason)
            return output, Freeze(error=str(self._may_be_frozen(reason)), is_thawed=False)
        reason = reason or ("" if was_frozen else "the guest agent froze no filesystem")
        return output, Freeze(not reason, reason)

    def _run_all(self, *commands: Sequence[str]) -> list[str]:
        """Run ``commands`` in one virsh; return each output, or an error line if unfinished."""
        mark = uuid.uuid4().hex  # errors quote the guest, which must not know it
        line = "; ".join(f"{shlex.join(command)}; echo {mark}" for command in commands)
        *finished, rest = self._libvirt.run_detached(line, timeout=SECONDS).split(mark)
        return finished + [f"error: virsh ended early\n{rest}"] * (len(commands) - len(finished))

    def _may_be_frozen(self, reason: str) -> KvmhaError:
        hint = f"on its host: virsh domfsthaw {self.name}; if this recurs, set freeze: false for it"
        return KvmhaError(f"{self.name} may be frozen: {reason}", hint=hint)


def _error_in(output: str) -> str:
    """Return libvirt's reason, which is the last of virsh's errors."""
    errors = re.findall(r"(?m)^error: (.+)", output)
    return printable.short(printable.line(errors[-1]), _LONGEST_REASON) if errors else ""
