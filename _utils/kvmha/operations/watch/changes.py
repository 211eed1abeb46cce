"""The differences between two snapshots of a cluster, as events."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from kvmha.core.names import is_vm_resource, vm_name_of
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Crm, Membership, Network, Schedule, Storage, known
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.facts.timeline import BOTH, Event, Sample, events, hosts_of
from kvmha.observing.problems import guests
from kvmha.stack.corosync.quorum import Partition


def addresses(spec: ClusterSpec) -> dict[str, str]:
    """Return the virtual addresses that ``spec`` names: name -> address without its prefix."""
    return {
        f"vip-{tier.name}": tier.vip.address.partition("/")[0] for tier in spec.tiers if tier.vip
    }


def sample(snapshot: Snapshot, vips: Mapping[str, str]) -> Sample:
    """Return the hosts of each VM and each of ``vips`` (name -> address), and who responded.

    A resource that runs twice shows both hosts: ``ha-host1 and ha-host2``.
    """
    holders = {name: snapshot.holders(address) for name, address in vips.items()}
    places = {**snapshot.places, **holders}
    where = {name: BOTH.join(hosts) for name, hosts in places.items() if hosts}
    return Sample(snapshot.time, where, {node.name: node.answered for node in snapshot.nodes})


def unconfirmed(now: Snapshot) -> dict[str, tuple[str, ...]]:
    """Return VM -> hosts for the VMs that Pacemaker runs on hosts that cannot be checked."""
    vms = {now.vm_of(it): it for view in now.views.values() for it in view.resources}
    unseen = (vm for vm in sorted(vms) if vm and not now.hosts(vm))
    return {vm: hosts for vm in unseen if (hosts := now.unconfirmed(vms[vm]))}


def out_of_sight(
    before: Snapshot | None, now: Snapshot, vips: Mapping[str, str], unseen: Mapping[str, str]
) -> dict[str, str]:
    """Return VM or address -> last known host, for those whose host cannot be checked ``now``.

    ``unseen`` is this function's result for the snapshot ``before``.
    """
    last = {**unseen, **(sample(before, vips).where if before else {})}
    found = sample(now, vips).where
    return {
        name: last[name]
        for name in sorted(last.keys() - found.keys())
        if now.cannot_tell(hosts_of(last[name]), is_address=name in vips)
    }


def between(
    before: Snapshot | None, now: Snapshot, vips: Mapping[str, str], unseen: Mapping[str, str]
) -> list[Event]:
    """Return the events between two snapshots; without ``before``, the initial state.

    ``unseen`` is the result of ``out_of_sight`` for ``before``. A resource counts as gone only when
    its host reports that.
    """
    hidden, new = out_of_sight(before, now, vips, unseen), sample(now, vips)
    looks = [new]
    if before is not None:
        old = sample(before, vips)
        seen = {**{name: unseen[name] for name in unseen.keys() - new.where.keys()}, **old.where}
        where = {name: place for name, place in seen.items() if name not in hidden}
        looks.insert(0, replace(old, where=where))
    changes = [event for event in events(looks) if before is None or event.time == now.time]
    changes += [
        Event(now.time, name, f"cannot be seen on {place}", bad=True)
        for name, place in hidden.items()
        if name not in unseen
    ]
    if before is None:
        changes += [
            Event(now.time, vm, f"on {BOTH.join(hosts)}, by Pacemaker")
            for vm, hosts in unconfirmed(now).items()
        ]
    silent = [node.name for node in now.nodes if not node.answered] if before is None else []
    changes += [Event(now.time, name, "does not respond", bad=True) for name in silent]
    changes += _partitions(before, now)
    changes += _transitions(before, now)
    for node in now.nodes:
        last = before.node(node.name) if before else ObservedNode(node.name)
        if node.answered:
            changes += [
                Event(now.time, node.name, text, bad) for text, bad in _node_changes(last, node)
            ]
        if (earlier := known(last.host)) and (host := known(node.host)):
            changes += [
                Event(now.time, vm, guests.power_cut(node.name, time), bad=True)
                for vm, time in host.power_cuts.items()
                if earlier.power_cuts.get(vm) != time
            ]
    return changes


def _transitions(before: Snapshot | None, now: Snapshot) -> Iterator[Event]:
    resources = {name for view in now.views.values() for name in view.transitions}
    resources |= {name for it in now.each(Schedule).values() for name in it.scheduled}
    for resource in sorted(name for name in resources if is_vm_resource(name)):
        old, new = before and before.transition(resource), now.transition(resource)
        if new and not (old and old.state == new.state):
            yield Event(now.time, vm_name_of(resource), new.text("").lstrip())


def _partitions(before: Snapshot | None, now: Snapshot) -> Iterator[Event]:
    old = before.partitions if before else ()
    if now.partitions != old:
        listed = " | ".join(_partition_text(now, part) for part in now.partitions)
        is_lost = not all(part.quorate for part in now.partitions)
        yield Event(now.time, "membership", listed or "not reported by any node", bad=is_lost)


def _partition_text(now: Snapshot, partition: Partition) -> str:
    """Return a partition as a phrase: its members, whether it has quorum, its DC."""
    quorum = "quorum" if partition.quorate else "no quorum"
    none = ", no DC" if now.knows_dc(partition) else ", DC unknown"
    dc = f", DC {partition.dc}" if partition.dc else none
    return f"{', '.join(partition.members)} ({quorum}{dc})"


def _node_changes(old: ObservedNode, new: ObservedNode) -> Iterator[tuple[str, bool]]:
    """Yield (text, whether it is bad news) for each change of a node.

    A healthy state is reported only when the node returns to it.
    """
    yield from _daemon("corosync", known(old.membership), known(new.membership))
    yield from _daemon("pacemaker", known(old.crm), known(new.crm))
    if network := known(new.network):
        yield from _links(known(old.network) or Network(), network)
    if (before := known(old.host)) and (host := known(new.host)) and host.uptime < before.uptime:
        yield f"booted {host.uptime:.0f} s ago", False
    if new.is_dc:
        yield from _flags(known(old.crm) or Crm(), new.require(Crm))
    if storage := known(new.storage):
        yield from _storage(known(old.storage) or Storage(), storage)
    for label, reason in new.unread.items():
        if label not in old.unread:
            yield f"{label}: {reason}", True


def _daemon(
    name: str, old: Membership | Crm | None, new: Membership | Crm | None
) -> Iterator[tuple[str, bool]]:
    if old and new and old.running != new.running:
        yield f"{name} {'is running' if new.running else 'is not running'}", not new.running


def _flags(old: Crm, new: Crm) -> Iterator[tuple[str, bool]]:
    for name in sorted({*old.flags, *new.flags}):
        gone = set(old.flags.get(name, ())) - set(new.flags.get(name, ()))
        come = set(new.flags.get(name, ())) - set(old.flags.get(name, ()))
        if gone or come:
            states = [*(f"is {flag}" for flag in sorted(come)), *(f"not {flag}" for flag in gone)]
            yield f"reports {name} {', '.join(states)}", bool(come)


def _storage(old: Storage, new: Storage) -> Iterator[tuple[str, bool]]:
    for name, loss in new.unreachable.items():
        if name not in old.unreachable or old.unreachable[name].state != loss.state:
            state = loss.state if loss.state == "damaged" else f"unreachable ({loss.state})"
            yield f"storage {name} is {state}", True
    for name in sorted(old.unreachable.keys() - new.unreachable.keys()):
        state = "damaged" if old.unreachable[name].state == "damaged" else "unreachable"
        yield f"storage {name} is no longer reported as {state}", False


def _links(old: Network, new: Network) -> Iterator[tuple[str, bool]]:
    was = {(link.number, link.peer): link.connected for link in old.links}
    for link in new.links:
        if was.get((link.number, link.peer), True) != link.connected:
            state = "is back" if link.connected else "is down"
            yield f"link {link.number} to {link.peer} {state}", not link.connected
