"""The watchers complete each other's logs through a private attribute of Pacemaker."""

from __future__ import annotations

import base64
import zlib
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import field, replace

from kvmha.core import records
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.stack.agents.state import HISTORY_NOTICE
from kvmha.stack.history.store import Batch, Store
from kvmha.stack.pacemaker.format_tools import reports

_ATTRIBUTE = ("attrd_updater", "--name", HISTORY_NOTICE)
_LINES = 256  # in an offer
_PACKED, _UNPACKED = 8 << 10, 1 << 20  # bytes of a notice
_SENDERS = 2  # hosts that offer the same lines: the watcher of one may be stopped
_OFFERED, _RETRY, _TIMEOUT = 60.0, 600.0, 10.0  # seconds


@immutable
class Notice:
    """A host's attribute: the last number in each of its logs, and lines that another lacks."""

    positions: Mapping[str, int]
    offer: Batch = field(default_factory=Batch)

    @property
    def packed(self) -> str:
        """The value of the attribute."""
        data = zlib.compress(records.text_of(self, indent=None).encode())
        return f"1,{base64.b64encode(data).decode()}"


class Exchange:
    """One host's side. It keeps nothing that a restart would miss."""

    def __init__(self, runner: Runner, store: Store) -> None:
        self._runner, self._store = runner, store
        self._offered: dict[tuple[str, int], float] = {}  # since when, by log and position

    def step(self, node: str, now: float) -> None:
        """Take the offers of the other hosts, and renew the notice of ``node``."""
        seen = notices(self._runner)
        for host, notice in seen.items():
            if host != node:
                with suppress(OSError):  # with a full disk, it can still offer
                    self._store.take(notice.offer)
        own = Notice(self._store.positions())
        if gap := self._choose(set(_gaps(node, seen | {node: own})), now):
            own = replace(own, offer=self._store.following(*gap, _LINES))
            while len(own.packed) > _PACKED and (half := len(own.offer.lines) // 2):
                own = replace(own, offer=replace(own.offer, lines=own.offer.lines[:half]))
        if own != seen.get(node):
            argv = [*_ATTRIBUTE, "--private", "--update", own.packed]
            self._runner.run(argv, ok=None, timeout=_TIMEOUT)  # Pacemaker may have stopped

    def _choose(self, gaps: set[tuple[str, int]], now: float) -> tuple[str, int] | None:
        """A host that takes nothing must not keep the others waiting."""
        self._offered = {
            gap: since
            for gap, since in self._offered.items()
            if gap in gaps and now < since + _RETRY
        }
        current = (gap for gap, since in self._offered.items() if now < since + _OFFERED)
        newest = max(gaps - self._offered.keys(), key=lambda gap: gap[1], default=None)
        if gap := next(current, newest):
            self._offered.setdefault(gap, now)
        return gap


def notices(runner: Runner) -> dict[str, Notice]:
    """Return the readable notice of each host; none while Pacemaker is stopped."""
    answer = runner.run([*_ATTRIBUTE, "--query", "--all"], ok=None, timeout=_TIMEOUT)
    found = {}
    for host, value in reports(answer.stdout).items():
        with suppress(KvmhaError, ValueError, zlib.error):
            data = zlib.decompressobj().decompress(base64.b64decode(value[2:]), _UNPACKED)
            found[host] = records.parse(Notice, data.decode(), HISTORY_NOTICE)
    return found


def take_from_master(runner: Runner, store: Store, batch: Batch) -> None:
    """Take ``batch``. Leave a gap before it only if no other host can fill that."""
    if not store.take(batch):
        known = [it.positions.get(batch.origin, 0) for it in notices(runner).values()]
        if known and max(known) <= store.positions().get(batch.origin, 0):
            store.take(replace(batch, after=0))


def _gaps(node: str, seen: Mapping[str, Notice]) -> Iterator[tuple[str, int]]:
    """Yield the log and the end of each copy that ``node`` is to complete."""
    for origin in seen[node].positions:
        ends = {host: it.positions.get(origin, 0) for host, it in sorted(seen.items())}
        for end in set(ends.values()):
            if node in [host for host in ends if ends[host] > end][:_SENDERS]:
                yield origin, end
