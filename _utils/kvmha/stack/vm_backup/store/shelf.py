"""The backups under one VM's name, and which of them may be removed."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path

from kvmha.core.immutable import immutable
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vm_backup.format_records import History, Identity, Manifest


@immutable
class Stored:
    """A backup with the ``sizes`` of its files, or the ``error`` that a restore would raise.

    ``chain`` is its manifest, then those that it builds on, as far as they can be read.
    """

    chain: tuple[Manifest, ...]
    sizes: Mapping[str, int]
    error: str = ""

    @property
    def size(self) -> int:
        """The bytes of this backup alone."""
        return sum(self.sizes.values())


@immutable
class Shelf:
    """The ``backups`` in ``folder`` by name, oldest first. Some may be of the VM's namesakes."""

    folder: Path
    backups: Mapping[str, Stored]

    def of(self, identity: Identity) -> dict[str, Stored]:
        """Return the backups that are known to be of one VM."""
        items = self.backups.items()
        return {name: it for name, it in items if it.chain and identity.owns(it.chain[0])}

    def expired(self, identity: Identity, rules: schedule.Policy, history: History) -> list[str]:
        """Return the VM's own backups that neither ``rules`` nor another backup needs."""
        own = self.of(identity)
        whole = [it.chain[0] for it in own.values() if not it.error]
        kept = {
            history.backups.good.backup,  # a killed run may have left a later one
            *self.backups.keys() - own.keys(),
            *schedule.kept(rules, whole),
            *schedule.kept(rules, [it.chain[0] for it in own.values()]),  # an error may pass
        }
        if history.proofs.last.error:
            kept.add(history.proofs.good.backup)
        for unreadable in (name for name, it in self.backups.items() if not it.chain):
            kept.update([name for name in own if name < unreadable][-1:])  # its likely parent
        kept |= {
            it.parent for name in kept & self.backups.keys() for it in self.backups[name].chain
        }
        return [name for name in own if name not in kept]

    def with_dependents(self, names: Collection[str]) -> list[str]:
        """Return those of ``names`` that exist, and all backups that build on one of them."""
        return [
            name
            for name, stored in self.backups.items()
            if name in names or any(it.parent in names for it in stored.chain)
        ]
