"""Extends the interface to libvirt with operations on the disks of running domains."""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from contextlib import suppress

from kvmha.core.errors import CommandFailed, KvmhaError, TimedOut
from kvmha.core.wait import pause
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.migration_blockers import version_in
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.libvirt import format_virsh
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.format_virsh import Block

OnBytes = Callable[[int, int], None]  # takes the bytes done and the total
_LONGEST_PAUSE = 2.0  # seconds between polls
# An older QEMU copies nothing in this mode while any write of the guest is in flight: d69a879bdf.
_SYNCHRONOUS_SINCE = (7, 2)


class Blocks(Libvirt):
    """libvirt's block operations on running domains. A ``target`` is a disk, such as ``vda``."""

    def listed(self) -> dict[str, list[Block]]:
        """Return the disks of each active domain."""
        return format_virsh.blocks(self.run("domstats", "--list-active", "--block", "--raw"))

    def resize(self, name: str, target: str, size: int) -> None:
        """Resize a disk to ``size`` bytes, and notify the guest. A smaller size truncates it."""
        with stalls.stalling(name):
            self.run("blockresize", name, target, f"{size}B")

    def mirror(
        self, name: str, target: str, path: str, on_bytes: OnBytes, format: str = ""
    ) -> None:
        """Copy a disk to the new file ``path``; QEMU keeps that up to date until ``end_mirror``.

        Without ``format``, the copy has the format of the disk. If ``path`` is an overlay, only the
        top file is copied: ``path`` must then exist, backed by copies of the lower files.
        """
        shallow = ["--shallow", "--reuse-external", "--format", overlays.FORMAT]
        options = shallow if overlays.layer_of(path) else ["--format", format] if format else []
        if version_in(self.run("version").rpartition("QEMU")[2]) >= _SYNCHRONOUS_SINCE:
            # Otherwise a guest that writes faster than the new storage never lets the copy end.
            options = [*options, "--synchronous-writes"]
        self.run("blockcopy", name, target, "--dest", path, "--transient-job", *options)
        try:
            is_ready = self.wait(name, target, _only_gains(on_bytes))
        except TimedOut as error:
            hint = f"check the storage of {path}, or repeat this when {name} writes less"
            raise TimedOut(error.message, hint=hint) from None
        if not is_ready:
            hint = (
                f"check whether {name} has stopped, or the filesystem of {path} is full; see: "
                f"/var/log/libvirt/qemu/{name}.log"
            )
            raise KvmhaError(f"copying disk {target} of {name} ended early", hint=hint)

    def wait(self, name: str, target: str, on_bytes: OnBytes) -> bool:
        """Wait until a disk's block job is ready to pivot; return False if the job is gone.

        That includes a guest that has stopped. There is no time limit: ``on_bytes`` is called at
        each poll, and may raise to abort the job. After a failed poll, it gets the previous
        progress again.
        """
        done, total, began = 0, 0, time.monotonic()
        while True:
            with suppress(CommandFailed):
                if not (progress := self.progress(name, target)):
                    return False
                done, total = progress
                if self._is_mirrored(name, target, "[@ready='yes']"):
                    return True
            try:
                on_bytes(done, total)
            except Exception:
                with suppress(CommandFailed):
                    self.run("blockjob", name, target, "--abort")
                raise
            pause(min(0.1 + (time.monotonic() - began) / 20, _LONGEST_PAUSE))

    def progress(self, name: str, target: str) -> tuple[int, int] | None:
        """Return the bytes done and the total of a disk's block job; None if there is no job."""
        job = self._if_running("blockjob", name, target, "--raw")
        found = re.search(r"cur=(\d+)\s+end=(\d+)", job)
        return (int(found[1]), int(found[2])) if found else None

    def pivot(self, name: str, *targets: str) -> None:
        """Pause the guest, and switch the disks ``targets`` over to their mirror copies.

        The guest stays paused until ``resume``, so the copies and the originals are equal until
        then.
        """
        stalls.begin(name)
        stalls.hold(name)
        self.run("suspend", name)
        for target in targets:
            self.run("blockjob", name, target, "--pivot")

    def end_mirror(self, name: str, target: str) -> domain.Element | None:
        """Abort the disk's block copy, if any; return the live XML, None if the domain is off."""
        text, mirror = self._if_running("dumpxml", name), "//disk[target/@dev=$dev]/mirror"
        if text and domain.parse(text).xpath(mirror, dev=target):
            self._if_running("blockjob", name, target, "--abort")
            text = self._if_running("dumpxml", name)
        root = domain.parse(text or "<domain/>")
        return root if root.get("id") else None

    def _if_running(self, command: str, name: str, *arguments: str) -> str:
        try:
            return self.run(command, name, *arguments)
        except CommandFailed:
            if name in self.run("list", "--name").split():
                raise
            return ""

    def _is_mirrored(self, name: str, target: str, condition: str = "") -> bool:
        root = domain.parse(self.run("dumpxml", name))
        return bool(root.xpath(f"//disk[target/@dev=$dev]/mirror{condition}", dev=target))

    def resume(self, name: str) -> None:
        """Resume the guest if it is paused, and undo the ``stalls.hold`` call of ``pivot``."""
        stalls.release(name)
        if self.is_paused(name):
            self.run("resume", name)
            stalls.end(name)

    def is_paused(self, name: str) -> bool:
        """Return True if the guest is paused."""
        return self._if_running("domstate", name).strip() == "paused"


def _only_gains(on_bytes: OnBytes) -> OnBytes:
    """Wrap a progress callback so that it advances only when the remaining bytes reach a new low.

    QEMU's count of finished bytes also grows when it copies data again that the guest has
    rewritten, although the job gets no closer to its end.
    """
    best = (0, 0)

    def report(done: int, total: int) -> None:
        nonlocal best
        if not best[0] or total - done < best[1] - best[0]:
            best = done, total
        on_bytes(*best)

    return report
