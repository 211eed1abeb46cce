"""Which events a look shows for the first time.

Every node draws the same conclusions, and one sends them. So a node that becomes DC knows what
has been sent, and what the lost host was running.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from kvmha.core.printable import some
from kvmha.core.values import age
from kvmha.notifications.look import Look

FENCING, FAILOVER, VM_FAILED = "fencing", "failover", "vm_failed"
QUORUM_LOST, STORAGE_LOST = "quorum_lost", "storage_lost"

# In seconds:
_NOTICED = 30.0  # after a fencing, Pacemaker may still list the host as online and as DC
_RECOVERY = 300.0  # for the VMs of a host to start elsewhere
_CLUSTER_STOP = 120.0  # without quorum, while the nodes leave one by one
_STALL = 15.0  # a shorter one is the failover of a path
_NAMED = 10  # VMs in a list


@dataclass(frozen=True)
class Event:
    """What a recipient gets from the DC, or else from the node ``sender``."""

    kind: str
    sentence: str
    sender: str = ""


@dataclass
class Memory:
    """What the earlier looks showed. Fencings and failures before ``since`` are history.

    ``seen`` has the time of the last fencing of each host, and of the last failure of each VM on a
    host. Hosts are ``away`` from their fencing until they are back, and ``unfenced`` from a failed
    one until they are clean. ``displaced`` has the VMs that each host has lost, the last of them at
    ``displaced_at``. ``stalls`` has the time at which each storage became unreachable, and
    ``lost`` those that were reported. ``quorate_at`` is 0 once the loss of quorum was reported.
    """

    since: float
    seen: dict[str, float] = field(default_factory=dict)
    away: tuple[str, ...] = ()
    unfenced: tuple[str, ...] = ()
    places: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    displaced: dict[str, tuple[str, ...]] = field(default_factory=dict)
    displaced_at: dict[str, float] = field(default_factory=dict)
    stalls: Mapping[str, float] = field(default_factory=dict)
    lost: tuple[str, ...] = ()
    quorate_at: float = 0.0

    def see(self, look: Look) -> list[Event]:
        """Return what is new in ``look``, and remember it; nothing until a DC is elected."""
        fencing = look.fenced.get(look.dc)
        if not look.dc or (fencing and look.time < fencing.time + _NOTICED):
            return []
        events = [
            *self._quorum(look),
            *self._storage(look),
            *self._failures(look),
            *self._fencings(look),
            *self._failed_fencings(look),
            *self._failovers(look),
        ]
        self.places = look.places
        return events

    def _quorum(self, look: Look) -> Iterator[Event]:
        if look.quorate:
            self.quorate_at = look.time
        elif self.quorate_at and (look.unclean or look.time > self.quorate_at + _CLUSTER_STOP):
            self.quorate_at = 0.0
            without = f" without {_list(look.absent)}" if look.absent else ""
            yield Event(QUORUM_LOST, f"Quorum is lost on {_list(look.online)}{without}.")

    def _storage(self, look: Look) -> Iterator[Event]:
        self.stalls = {name: self.stalls.get(name, look.time) for name in look.unreachable}
        self.lost = tuple(name for name in self.lost if name in look.unreachable)
        given_up = {
            (name, host)
            for name, hosts in look.unreachable.items()
            for host, state in hosts.items()
            if state == "lost"
        }
        for _, host in given_up:
            self._displace(look, host, (vm for vm in self.places if look.running.get(vm) != host))
        new = [name for name in look.unreachable if name not in self.lost]
        is_late = any(look.time >= self.stalls[name] + _STALL for name in new)
        if is_late or any(name in new for name, _ in given_up):
            self.lost += tuple(new)
            hosts = sorted({host for name in new for host in look.unreachable[name]})
            # An affected DC may be fenced before it has sent this.
            sender = next((host for host in (look.dc, *look.online) if host not in hosts), "")
            text = f"Storage {_list(new)} is unreachable from {_list(hosts)}."
            yield Event(STORAGE_LOST, text, sender)

    def _failures(self, look: Look) -> Iterator[Event]:
        new = {}
        for failure in sorted(look.failures, key=lambda failure: failure.time):
            if self._is_new(f"{failure.vm} on {failure.host}", failure.time):
                new[failure.vm] = f"{failure.vm} on {failure.host} ({failure.text})"
                self._displace(look, failure.host, [failure.vm])
        if new:
            subject = "A VM has" if len(new) == 1 else f"{len(new)} VMs have"
            yield Event(VM_FAILED, f"{subject} failed: {some(list(new.values()), 3)}.")
        for migration in look.migrations:
            if self._is_new(f"{migration.resource} from {migration.source}", migration.time):
                yield Event(VM_FAILED, f"{migration.text().rstrip('.')}.")

    def _fencings(self, look: Look) -> Iterator[Event]:
        """DLM and Pacemaker each ask for the fencing of a lost host: that is one event."""
        for host, fencing in look.fenced.items():
            if self._is_new(host, fencing.time) and host not in self.away:
                self.away += (host,)
                self._displace(look, host, self.places)
                by = f" by {fencing.by}" if fencing.by else ""
                yield Event(FENCING, f"Host {host} was fenced{by}.")
        self.away = tuple(
            host
            for host in self.away
            if host not in look.online or look.time < self.seen[host] + _NOTICED
        )

    def _failed_fencings(self, look: Look) -> Iterator[Event]:
        self.unfenced = tuple(host for host in self.unfenced if host in look.unclean)
        for host, fencing in look.unfenced.items():
            is_awaited = look.quorate and host in look.unclean and host not in self.away
            is_new = self._is_new(f"{host} unfenced", fencing.time)
            if is_new and is_awaited and host not in self.unfenced:
                self.unfenced += (host,)
                text = f"Host {host} could not be fenced, so its VMs cannot start elsewhere."
                yield Event(FENCING, text)

    def _failovers(self, look: Look) -> Iterator[Event]:
        running = {vm: host for vm, host in look.running.items() if host not in self.away}
        for host, vms in list(self.displaced.items()):
            down = [vm for vm in vms if vm not in running]
            if down and look.time < self.displaced_at[host] + _RECOVERY:
                continue
            del self.displaced[host], self.displaced_at[host]
            moved = [f"{vm} on {running[vm]}" for vm in vms if running.get(vm, host) != host]
            parts = [f"restarted {_list(moved)}"] if moved else []
            parts += [f"{_list(down)} still down after {age(_RECOVERY)}"] if down else []
            if parts:
                yield Event(FAILOVER, f"Failover from {host}: {'; '.join(parts)}.")

    def _displace(self, look: Look, host: str, vms: Iterable[str]) -> None:
        """Await the next start of those ``vms`` that were on ``host``."""
        if affected := [vm for vm in vms if host in self.places.get(vm, ())]:
            self.displaced[host] = tuple(sorted({*self.displaced.get(host, ()), *affected}))
            self.displaced_at[host] = look.time

    def _is_new(self, key: str, time: float) -> bool:
        is_new = time > self.seen.get(key, self.since)
        if is_new:
            self.seen[key] = time
        return is_new


def _list(names: Iterable[str]) -> str:
    return some(list(names), _NAMED)
