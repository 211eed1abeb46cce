"""Moving the local disks of a domain to the cluster's storage, while libvirt still defines it.

That definition names the current data at every moment: the guest is paused from the switch until
the definition is on the disk. A domain that is off is started paused, so its guest never runs, and
its own confined QEMU reads the images.
"""

from __future__ import annotations

import json
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.operations.vm.adoption.copies import Copy, in_use, switched
from kvmha.operations.vm.adoption.obstacles import differences
from kvmha.operations.vm.adoption.originals import Originals, set_aside
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.files.pending_adoption import DEFINITIONS, RECORD
from kvmha.stack.vms.files.tasks.tasks import Task
from kvmha.stack.vms.libvirt import virtlockd
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.client import SYSTEM

FORMER_XML = "before-kvmha.xml"  # in the VM's folder
_START_SECONDS = 600


@immutable
class Begun:
    """``.adopting.json``. From the time that it ``switches``, the guest may have written a copy.

    With ``pauses``, a paused guest was paused by the adoption.
    """

    copies: tuple[Copy, ...]
    switches: bool = False
    pauses: bool = False


class Transfer:
    """The copies of one domain in its ``folder``."""

    def __init__(self, runner: Runner, folder: str, uri: str = SYSTEM) -> None:
        self._runner, self._blocks = runner, Blocks(runner, uri)
        self._folder, self._name, self._record = folder, Path(folder).name, Path(folder, RECORD)

    def begun(self) -> Begun | None:
        """Return the record of a transfer that has not ended."""
        hint = (
            f"delete the copies that virsh domblklist {self._name} does not show, then: "
            f"{records.removal(self._record)}"
        )
        return records.parse(Begun, files.read(self._record), self._record, hint=hint)

    def has_never_run(self) -> bool:
        """Return True if the domain was started paused, and nobody has resumed it."""
        if not self._blocks.is_paused(self._name):
            return False
        answer = self._blocks.run("qemu-monitor-command", self._name, '{"execute":"query-status"}')
        return bool(json.loads(answer)["return"]["status"] == "prelaunch")

    def run(self, originals: Originals, task: Task) -> list[str]:
        """Copy the local disks, and switch to the copies; return a note for each original."""
        notes = self._finish()
        copies = tuple(originals.copies(self._current(), self._folder))
        if not copies:
            return notes
        if reasons := list(originals.obstacles(self._name, copies, ())):
            raise Refused("\n".join(reasons))
        files.make_folder(self._folder)
        files.write(self._record, records.text_of(Begun(copies)))
        try:
            self._mirror(copies, task)
            self._pivot(originals, Begun(copies))
        finally:
            notes += self._finish()
        if len(in_use(self._defined(), copies)) < len(copies):
            raise KvmhaError(f"{self._name} has stopped during the switch to its copies")
        return notes

    def _mirror(self, copies: Sequence[Copy], task: Task) -> None:
        if not self._current().get("id"):
            task.report("opening the disks")
            self._blocks.run("start", "--paused", self._name, timeout=_START_SECONDS)
        with task.keeping_room(self._folder):
            for it in copies:
                advance = partial(task.advance, f"copying {it.target}")
                self._blocks.mirror(self._name, it.target, it.new, advance, overlays.FORMAT)
                files.sync(it.new)  # now, to keep the pause short
        files.sync(self._folder)

    def _pivot(self, originals: Originals, begun: Begun) -> None:
        current, defined = self._current(), self._defined()
        local = [it.old for it in originals.copies(current, self._folder)]
        if any(differences(current, defined)) or local != [it.old for it in begun.copies]:
            raise KvmhaError(f"the devices of {self._name} were changed during the copy")
        if not Path(self._folder, FORMER_XML).exists():
            files.write(Path(self._folder, FORMER_XML), domain.render(defined), mode=0o600)
        begun = replace(begun, switches=True, pauses=not self._blocks.is_paused(self._name))
        files.write(self._record, records.text_of(begun))
        for it in begun.copies:  # the resume could not acquire a lease that the pause has kept
            virtlockd.release(self._name, it.new)
        self._blocks.pivot(self._name, *(it.target for it in begun.copies))

    def _finish(self) -> list[str]:
        """End the transfer that was begun: the domain keeps the files that it uses now."""
        if (begun := self.begun()) is None:
            return []
        current = self._current()
        if {it.new for it in begun.copies} & {*current.xpath("//backingStore/source/@file")}:
            hint = f"virsh blockcommit {self._name} DISK --active --pivot"
            raise Refused(f"{self._name} has got an overlay on its copy", hint=hint)
        if mirrored := current.xpath("devices/disk[mirror]/target/@dev"):
            for it in (it for it in begun.copies if it.target in mirrored):
                self._blocks.end_mirror(self._name, it.target)
            current = self._current()
        if used := in_use(current, begun.copies):
            self._define(used)
        if begun.pauses:
            self._blocks.resume(self._name)
        elif self.has_never_run():
            self._blocks.run("destroy", self._name, timeout=_START_SECONDS)
        stalls.release(self._name)
        notes = [set_aside(self._runner, it) for it in used]
        for it in {*begun.copies} - {*used}:
            if begun.switches and Path(it.new).exists():
                files.rename(it.new, spare := f"{it.new}.unused-{int(time.time())}")
                notes.append(f"the copy from an interrupted switch is kept as {spare}")
            files.remove(it.new)
        files.remove(self._record)
        files.sync(self._folder)
        return notes

    def _define(self, copies: Sequence[Copy]) -> None:
        """libvirt's pivot rewrites the definition, but not durably, and only where it matches."""
        for it in copies:
            files.sync(it.new)
        if in_use(defined := self._defined(), copies) != copies:
            self._blocks.run("define", "/dev/stdin", xml=domain.render(switched(defined, copies)))
        with suppress(FileNotFoundError):  # libvirt may run in a container
            files.sync(DEFINITIONS)

    def _current(self) -> domain.Element:
        return domain.parse(self._blocks.run("dumpxml", self._name))

    def _defined(self) -> domain.Element:
        return domain.parse(
            self._blocks.run("dumpxml", "--inactive", "--security-info", self._name)
        )
