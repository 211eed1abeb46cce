"""Shuts a dead host out of all LUNs. The order of the steps is that of ADR 111."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import partial

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.in_parallel import at_once
from kvmha.stack.disks import disk_io, format_sbd, reservations
from kvmha.stack.disks.luns import Lun
from kvmha.stack.disks.samples import PAGE
from kvmha.stack.services.fast_failover_settings import Settings
from kvmha.unattended.network_wait.fast_failover import deaths
from kvmha.unattended.network_wait.reports import Exchange, View


@immutable
class Fencing:
    """One fencing of ``host``. ``dead`` has the last sign of life of each dead host, by node ID."""

    settings: Settings
    exchange: Exchange
    luns: Sequence[Lun]
    members: Collection[int]
    dead: Mapping[int, float]
    host: str
    deadline: float

    def run(self, message: str) -> None:
        """Return only if the array has shut the host out, and SBD's ``message`` is written."""
        keys = self._on_luns(self._keys, self.luns)
        views = self._require_agreement()
        needed = {*self.members, *deaths.living(views)} - self.dead.keys()
        for lun, present in zip(self.luns, keys, strict=True):
            if lacking := [node for node in needed if self.settings.key(node) not in present]:
                raise KvmhaError(f"{lun.name} lacks the key of {self._names(lacking)}")
        self._on_luns(self._preempt, self.luns[:1])
        self._on_luns(self._preempt, self.luns[1:])
        for view in views:
            _write_message(view.disk, self.host, message, self._names([self.settings.node_id]))
        self._require_agreement()
        self._on_luns(self._verify, self.luns)
        self._require_agreement()
        self._require_time()

    @property
    def _victim(self) -> int:
        return self.settings.node_ids[self.host]

    def _require_agreement(self) -> list[View]:
        """Read the reports anew: the host is still silent, and all are ready."""
        views = self.exchange.now()
        if deaths.last_sign(views, self._victim) > self.dead[self._victim]:
            raise KvmhaError("it reports on the SBD disks again")
        members = {self.settings.node_id, *self.members}
        readiness = deaths.readiness_for(lun.wwid for lun in self.luns)
        if unready := deaths.unready(views, readiness, members, self.dead):
            raise KvmhaError(f"not ready for a reservation: {self._names(unready)}")
        return views

    def _keys(self, lun: Lun) -> Sequence[int]:
        keys = reservations.read(lun.running()[0].device).keys
        if not self.settings.owns(keys):
            raise KvmhaError(f"{lun.name} has the keys of another program")
        return keys

    def _preempt(self, lun: Lun) -> Sequence[int]:
        """A repeated fencing finds no key to preempt, but the renewal postpones the release."""
        path, key = lun.running()[0].device, self.settings.own_key
        reservations.renew(path, key)
        self._require_time()  # later, the other hosts may no longer be ready
        reservations.reserve(path, key)
        keys = reservations.read(path).keys
        if (other := self.settings.key(self._victim)) in keys:
            self._require_time()  # later, it may be the key of the host's next boot
            reservations.preempt(path, key, other)
        return keys

    def _verify(self, lun: Lun) -> Sequence[int]:
        found = reservations.read(lun.running()[0].device)
        is_reserved = found.reservation == reservations.ALL_REGISTRANTS
        has_victim = self.settings.key(self._victim) in found.keys
        if has_victim or not is_reserved or self.settings.own_key not in found.keys:
            raise KvmhaError(f"{lun.name} does not show that the host is shut out")
        return found.keys

    def _on_luns(
        self, step: Callable[[Lun], Sequence[int]], luns: Sequence[Lun]
    ) -> list[Sequence[int]]:
        tasks = {lun.wwid: partial(step, lun) for lun in luns}
        results, errors = at_once(tasks, self._require_time())
        if failed := [lun for lun in luns if lun.wwid in errors]:
            raise KvmhaError(f"on {failed[0].name}: {errors[failed[0].wwid]}")
        return [results[lun.wwid] for lun in luns]

    def _require_time(self) -> float:
        if (left := self.deadline - time.monotonic()) <= 0:
            raise KvmhaError("the disks respond too slowly")
        return left

    def _names(self, nodes: Collection[int]) -> str:
        names = {node: name for name, node in self.settings.node_ids.items()}
        return ", ".join(sorted(names.get(node, f"node {node}") for node in nodes))


def _write_message(disk: str, host: str, message: str, sender: str) -> None:
    """Do what ``sbd message`` does, without its wait."""
    header = format_sbd.parse(disk_io.read(disk, 0, PAGE))
    slots = format_sbd.slot_offsets(disk_io.read(disk, 0, header.length), header) if header else {}
    if not header or host not in slots:
        raise KvmhaError(f"{disk} has no slot for it")
    mailbox = format_sbd.mailbox(message, sender, header)
    disk_io.write_sectors(disk, slots[host] + header.sector_size, mailbox)
