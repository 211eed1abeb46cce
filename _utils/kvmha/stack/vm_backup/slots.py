"""The cluster's ``at_once`` slots for backups and for proofs, and the queue for them.

A slot is a lock file. Whoever waits for one writes a ticket with its rank, and the lowest rank is
next. Tickets only give the order, so one that is lost or damaged does no harm.

Proofs have slots of their own: if a backup cancelled them, one hourly VM would prevent all long
proofs. Without a shared filesystem, ``at_once`` applies to each node.
"""

from __future__ import annotations

import time
from contextlib import ExitStack, suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF
from kvmha.stack.vms.files.tasks.lock import holder, vm_lock

_TICKET = ".waiting@"
_TICKET_SECONDS = 420  # after which its writer counts as dead


@immutable
class Slots:
    """The ``count`` slots of each kind in ``folder``, as one ``waiter`` uses them."""

    folder: Path
    count: int
    waiter: str

    @classmethod
    def of(cls, spec: ClusterSpec, waiter: str) -> Slots:
        """Return the slots of the cluster; without a shared filesystem, those of this node."""
        shared = (item.mount for item in spec.storage.filesystems if item.is_shared)
        if not (folder := next(shared, "")):
            files.make_folder(folder := "/run/kvmha")
        return cls(Path(folder), spec.vm_backups.at_once, waiter)

    def queue(self, rank: str) -> None:
        """Write or renew the ticket."""
        with suppress(KvmhaError, OSError):
            files.write(self._ticket, f"{_stamp(0)} {rank}")

    def leave(self) -> None:
        """Remove the ticket."""
        with suppress(KvmhaError, OSError):
            files.remove(self._ticket)

    def is_turn(self, kind: str, rank: str) -> bool:
        """Return True if a slot is free, and no lower rank waits. A proof awaits all backups."""
        if all(map(holder, self._names(kind))):
            return False
        if kind == PROOF and any(map(holder, self._names(BACKUP))):
            return False
        for path in set(self.folder.glob(f"{_TICKET}*")) - {self._ticket}:
            with suppress(KvmhaError, OSError):
                written, _, other = (files.read(path) or "").partition(" ")
                if other < rank and _stamp(-_TICKET_SECONDS) < written < _stamp(_TICKET_SECONDS):
                    return False
        return True

    def take(self, kind: str, vm: str) -> ExitStack | None:
        """Return a slot, if one is free. It is held until it is closed, also in all forks."""
        slot = ExitStack()
        for name in self._names(kind):
            with suppress(Refused):
                slot.enter_context(vm_lock(name, f"a {kind} of {vm}", wait=False))
                return slot
        return None

    @property
    def _ticket(self) -> Path:
        return self.folder / f"{_TICKET}{self.waiter}"

    def _names(self, kind: str) -> list[str]:
        return [f"{self.folder}/{kind}@{number + 1}" for number in range(self.count)]


def _stamp(later: float) -> str:
    return f"{time.time() + later:012.0f}"
