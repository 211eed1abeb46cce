"""Lines of the master's history in a Salt job, which every accepted minion can read."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import field
from typing import Any

from kvmha.core import serialize
from kvmha.core.immutable import immutable
from kvmha.jobs.salt_adapter import pki
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.stack.history.store import Batch, Store


@immutable
class SealedLines:
    """A batch of the log ``origin`` up to the number ``last``, sealed for each minion by its ID."""

    origin: str = ""
    last: int = 0
    copies: Mapping[str, str] = field(default_factory=dict)

    def news(self, opts: Mapping[str, Any], store: Store) -> Batch | None:
        """Return the batch for the minion with ``opts``, unless its ``store`` has all of it."""
        copy = self.copies.get(opts.get("id", ""))
        if not copy or store.positions().get(self.origin, 0) >= self.last:
            return None  # most jobs of a command: loading a private key is slow
        return serialize.from_dict(Batch, Keys.with_master(opts).unseal(copy))


class Sealer:
    """Seals batches for the master with ``opts``: each one once for a minion."""

    def __init__(self, opts: Mapping[str, Any]) -> None:
        self._opts = opts
        self._keys: Keys | None = None
        self._copies: dict[tuple[Batch, str], str] = {}

    def seal(self, batch: Batch, minions: Collection[str]) -> SealedLines:
        """Return ``batch`` for those of ``minions`` whose keys are accepted."""
        known = [minion for minion in minions if pki.accepted(self._opts, minion).exists()]
        copies = {minion: self._copy(batch, minion) for minion in known if batch.lines}
        return SealedLines(batch.origin, batch.last, copies)

    def _copy(self, batch: Batch, minion: str) -> str:
        if (batch, minion) not in self._copies:
            self._keys = self._keys or Keys.of_master(self._opts)
            keys = self._keys.with_minion(self._opts, minion)
            self._copies[batch, minion] = keys.seal(serialize.to_dict(batch))
        return self._copies[batch, minion]
