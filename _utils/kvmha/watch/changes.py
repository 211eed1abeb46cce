"""What changed from one look at a cluster to the next, as events."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from kvmha.corosync.quorum import Partition
from kvmha.health import guests
from kvmha.health.snapshot import ObservedNode, Snapshot
from kvmha.health.timeline import BOTH, Event, Sample, events, hosts_of
from kvmha.spec.cluster import ClusterSpec


def addresses(spec: ClusterSpec) -> dict[str, str]:
    """Return the virtual addresses that ``spec`` names: name -> address without its prefix."""
    return {
        f"vip-{tier.name}": tier.vip.address.partition("/")[0] for tier in spec.tiers if tier.vip
    }


def sample(snapshot: Snapshot, vips: Mapping[str, str]) -> Sample:
    """Return where each VM and each of ``vips`` (name -> address) was, and which nodes answered.

    What runs twice is on both, ``ha-host1 and ha-host2``: that is seen, not hidden.
    """
    holders = {name: snapshot.holders(address) for name, address in vips.items()}
    places = {**snapshot.places, **holders}
    where = {name: BOTH.join(hosts) for name, hosts in places.items() if hosts}
    return Sample(snapshot.time, where, {node.name: node.answered for node in snapshot.nodes})


def out_of_sight(
    before: Snapshot | None, now: Snapshot, vips: Mapping[str, str], unseen: Mapping[str, str]
) -> dict[str, str]:
    """Return each VM and address, with its last place, whose host cannot tell if it is still there.

    ``unseen`` is what this function returned for the look ``before``.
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
    """Return what differs between two looks; of the first look, what there is.

    ``unseen`` was ``out_of_sight`` at the look ``before``. Nothing is gone until its host says so.
    """
    hidden, new = out_of_sight(before, now, vips, unseen), sample(now, vips)
    looks = [new]
    if before is not None:
        old = sample(before, vips)
        known = {**{name: unseen[name] for name in unseen.keys() - new.where.keys()}, **old.where}
        where = {name: place for name, place in known.items() if name not in hidden}
        looks.insert(0, replace(old, where=where))
    changes = [event for event in events(looks) if before is None or event.time == now.time]
    changes += [
        Event(now.time, name, f"cannot be seen on {place}", bad=True)
        for name, place in hidden.items()
        if name not in unseen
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
            changes += [
                Event(now.time, vm, guests.power_cut(node.name, time), bad=True)
                for vm, time in node.power_cuts.items()
                if last.answered and last.power_cuts.get(vm) != time
            ]
    return changes


def _transitions(before: Snapshot | None, now: Snapshot) -> Iterator[Event]:
    resources = {name for node in now.trusted for name in node.transitions}
    for resource in sorted(name for name in resources if name.startswith("vm-")):
        old, new = before and before.transition(resource), now.transition(resource)
        if new and not (old and old.state == new.state):
            yield Event(now.time, resource.removeprefix("vm-"), new.text("").lstrip())


def _partitions(before: Snapshot | None, now: Snapshot) -> Iterator[Event]:
    old = before.partitions if before else ()
    if now.partitions != old:
        listed = " | ".join(map(partition_text, now.partitions))
        is_lost = not all(part.quorate for part in now.partitions)
        yield Event(now.time, "membership", listed or "not reported by any node", bad=is_lost)


def partition_text(partition: Partition) -> str:
    """Return a partition as a phrase: its members, whether it has quorum, its DC."""
    quorum = "quorum" if partition.quorate else "no quorum"
    dc = f", DC {partition.dc}" if partition.dc else ", no DC"
    return f"{', '.join(partition.members)} ({quorum}{dc})"


def _node_changes(old: ObservedNode, new: ObservedNode) -> Iterator[tuple[str, bool]]:
    """What a node says of itself, and whether that is bad: daemons, links, boots.

    Good news is only told after bad.
    """
    for daemon in ("corosync", "pacemaker"):
        was, runs = getattr(old, daemon), getattr(new, daemon)
        if was != runs and (not runs or old.answered):
            yield f"{daemon} {'is running' if runs else 'is not running'}", not runs
    yield from _links(old, new)
    if old.answered and new.uptime < old.uptime:
        yield f"booted {new.uptime:.0f} s ago", False
    for name in sorted({*old.flags, *new.flags}):
        gone = set(old.flags.get(name, ())) - set(new.flags.get(name, ()))
        come = set(new.flags.get(name, ())) - set(old.flags.get(name, ()))
        if new.name == new.dc and (gone or come):
            states = [*(f"is {flag}" for flag in sorted(come)), *(f"not {flag}" for flag in gone)]
            yield f"reports {name} {', '.join(states)}", bool(come)
    for name, loss in new.unreachable.items():
        if name not in old.unreachable or old.unreachable[name].state != loss.state:
            yield f"storage {name} is unreachable ({loss.state})", True
    for name in sorted(old.unreachable.keys() - new.unreachable.keys()):
        yield f"storage {name} is no longer reported as unreachable", False
    for aspect, reason in new.errors.items():
        if aspect not in old.errors:
            yield f"{aspect}: {reason}", True


def _links(old: ObservedNode, new: ObservedNode) -> Iterator[tuple[str, bool]]:
    was = {(link.number, link.peer): link.connected for link in old.links}
    for link in new.links:
        if was.get((link.number, link.peer), True) != link.connected:
            state = "is back" if link.connected else "is down"
            yield f"link {link.number} to {link.peer} {state}", not link.connected
