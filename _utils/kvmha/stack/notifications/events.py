"""Which events a look shows for the first time.

Every node draws the same conclusions, and one sends them. So a node that becomes DC knows what
has been sent, and what the lost host was running.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.core.printable import some
from kvmha.core.values import age
from kvmha.stack.notifications.look import NOTICED, Failure, Look

FENCING, FAILOVER, VM_FAILED = "fencing", "failover", "vm_failed"
QUORUM_LOST, STORAGE_LOST, STORAGE_FAILED = "quorum_lost", "storage_lost", "storage_failed"
HOST_DOWN, BLACKOUT, BACKUP_FAILED = "host_down", "blackout", "backup_failed"
FREEZE_FAILED, MAINTENANCE_MODE = "freeze_failed", "maintenance_mode"
FILESYSTEM_DAMAGED = "filesystem_damaged"
RESOLVED = "resolved"  # the end of any problem: no filter for the problem's kind matches it

_RECOVERY = 300.0  # seconds for the VMs of a host to start elsewhere
_NAMED = 10  # VMs in a list


@immutable
class Event:
    """What a recipient gets from the DC, or else from the node ``sender``.

    The history lists it under each VM among the words of its ``subjects``, unless it ``is_summary``
    of failures that have entries of their own.
    """

    kind: str
    sentence: str
    sender: str = ""
    resolves: str = ""
    subjects: tuple[str, ...] = ()
    is_summary: bool = False


@dataclass
class Memory:
    """What the earlier looks showed. Fencings and failures before ``since`` are history.

    ``seen`` has the time of the last fencing of each host, and of the last failure of each resource
    on a host. Hosts are ``away`` from their fencing until they are back, and ``unfenced`` from a
    failed one until they are clean. ``displaced`` has the VMs that each host has lost, the last of
    them at ``displaced_at``.
    """

    since: float
    seen: dict[str, float] = field(default_factory=dict)
    away: tuple[str, ...] = ()
    unfenced: tuple[str, ...] = ()
    places: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    displaced: dict[str, tuple[str, ...]] = field(default_factory=dict)
    displaced_at: dict[str, float] = field(default_factory=dict)
    had_quorum: bool = False
    hosts: dict[str, str] | None = None  # where each VM was last recorded as running, if at all
    causes: dict[str, str] = field(default_factory=dict)  # of each VM's next start
    unseen: dict[str, float] = field(default_factory=dict)  # since when a VM awaits its probe

    def see(self, look: Look) -> list[Event]:
        """Return what is new in ``look``, and remember it; nothing until a DC is elected."""
        if not look.is_settled:
            return []
        self.had_quorum |= look.quorate
        for host in {h for it in look.unreachable.values() for h in it if it[h] == "lost"}:
            self._displace(look, host, (vm for vm in self.places if look.running.get(vm) != host))
        events = [
            *self._migrations(look),
            *self._fencings(look),
            *self._failed_fencings(look),
            *self._failovers(look),
        ]
        self.places = look.places
        return events

    def new_failures(self, look: Look) -> list[Failure]:
        """Return the failures that no earlier call has returned, oldest first."""
        failures = sorted(look.failures, key=lambda it: (it.time, it.action != "start"))
        return [it for it in failures if self.is_new(f"{it.name} on {it.host}", it.time)]

    def _migrations(self, look: Look) -> Iterator[Event]:
        for migration in look.migrations:
            if self.is_new(f"{migration.resource} from {migration.source}", migration.time):
                vm = vm_name_of(migration.resource)
                yield Event(VM_FAILED, f"{migration.text().rstrip('.')}.", subjects=(vm,))

    def _fencings(self, look: Look) -> Iterator[Event]:
        """DLM and Pacemaker each ask for the fencing of a lost host: that is one event."""
        for host, fencing in look.fenced.items():
            if self.is_new(host, fencing.time) and host not in self.away:
                self.away += (host,)
                self._displace(look, host, self.places)
                by = f" by {fencing.by}" if fencing.by else ""
                yield Event(
                    FENCING, f"Host {host} was fenced{by}.", subjects=self.displaced.get(host, ())
                )
        self.away = tuple(
            host
            for host in self.away
            if host not in look.online or look.time < self.seen[host] + NOTICED
        )

    def _failed_fencings(self, look: Look) -> Iterator[Event]:
        self.unfenced = tuple(host for host in self.unfenced if host in look.unclean)
        for host, fencing in look.unfenced.items():
            is_awaited = look.quorate and host in look.unclean and host not in self.away
            is_new = self.is_new(f"{host} unfenced", fencing.time)
            if is_new and is_awaited and host not in self.unfenced:
                self.unfenced += (host,)
                text = f"Host {host} could not be fenced, so its VMs cannot start elsewhere."
                vms = tuple(vm for vm, hosts in look.places.items() if host in hosts)
                yield Event(FENCING, text, subjects=vms)

    def _failovers(self, look: Look) -> Iterator[Event]:
        running = {vm: host for vm, host in look.running.items() if host not in self.away}
        for host, vms in list(self.displaced.items()):
            down = [vm for vm in vms if vm not in running]
            if down and look.time < self.displaced_at[host] + _RECOVERY:
                continue
            del self.displaced[host], self.displaced_at[host]
            moved = [f"{vm} on {running[vm]}" for vm in vms if running.get(vm, host) != host]
            parts = [f"restarted {listed(moved)}"] if moved else []
            parts += [f"{listed(down)} still down after {age(_RECOVERY)}"] if down else []
            if parts:
                yield Event(FAILOVER, f"Failover from {host}: {'; '.join(parts)}.", subjects=vms)

    def _displace(self, look: Look, host: str, vms: Iterable[str]) -> None:
        """Await the next start of those ``vms`` that were on ``host``."""
        if affected := [vm for vm in vms if host in self.places.get(vm, ())]:
            self.displaced[host] = tuple(sorted({*self.displaced.get(host, ()), *affected}))
            self.displaced_at[host] = look.time

    def is_new(self, key: str, time: float) -> bool:
        """Return True once for each later ``time`` of ``key``."""
        is_new = time > self.seen.get(key, self.since)
        if is_new:
            self.seen[key] = time
        return is_new


def listed(names: Iterable[str]) -> str:
    """Return the first of ``names``, and how many more there are."""
    return some(list(names), _NAMED)
