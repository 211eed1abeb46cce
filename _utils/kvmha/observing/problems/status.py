"""The status of a cluster: its nodes' facts, put side by side. ``problems`` judges it."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import field

from kvmha.core.immutable import immutable
from kvmha.core.values import timestamp
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import RESERVATION, SBD
from kvmha.model.storage.lvm import CLVMD, LVMLOCKD, SHARED
from kvmha.model.vms import Vm
from kvmha.observing.facts import fencing_history
from kvmha.observing.facts.aspects import Aspect, Comparison, Crm, Membership, Network, Storage
from kvmha.observing.facts.fencing_history import NodeFencing
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import guests
from kvmha.stack.corosync.quorum import Partition
from kvmha.stack.resources.domains import AGENTS
from kvmha.stack.resources.overlay import flatten


@immutable
class LinkState:
    """The knet link ``number`` between two nodes; ``broken`` are those who say so.

    Only the two know: a link that one of them calls connected may be dead for the other.
    """

    number: int
    nodes: tuple[str, str]
    broken: tuple[str, ...] = ()


@immutable
class Device:
    """A fencing device: Pacemaker has ``resource`` active on ``nodes``; it can fence ``fences``."""

    name: str
    resource: str
    nodes: tuple[str, ...]
    fences: tuple[str, ...]


@immutable
class Place:
    """Where a VM or an address is: ``nodes`` by the hosts themselves, ``believed`` by Pacemaker.

    ``heartbeat`` is the highest that a host tells, None for an address and what has none.
    ``state`` of a VM is for people: ``stopping for 42 s``, ``running, guest not checked``.
    """

    name: str
    resource: str
    nodes: tuple[str, ...]
    believed: tuple[str, ...]
    heartbeat: int | None = None
    address: str = ""
    state: str = ""


@immutable
class Store:
    """A filesystem or the locks of a volume group: ``nodes`` have it now, all should if shared."""

    name: str
    kind: str
    nodes: tuple[str, ...]
    shared: bool = True
    is_lock: bool = False
    unknown: tuple[str, ...] = ()  # the nodes that cannot tell


@immutable
class Status:
    """All of it. ``quorum`` ({node: why it has quorum or not}) is in words.

    ``ledger`` is the last fencing of each node that was seen to work, ``fencing_history`` are the
    events of all nodes, newest first. ``marks`` is what operators
    left behind, with its age in words. ``notes`` are worth knowing, ``problems`` are wrong now;
    ``note_codes`` and ``problem_codes`` are their codes, in the same order. ``deleted`` has the
    VMs that have lost their resource, each with the last backup that has it.
    """

    cluster: str
    snapshot: Snapshot
    partitions: tuple[Partition, ...] = ()
    quorum: Mapping[str, str] = field(default_factory=dict)
    links: tuple[LinkState, ...] = ()
    devices: tuple[Device, ...] = ()
    ledger: tuple[NodeFencing, ...] = ()
    fencing_history: tuple[Mapping[str, str], ...] = ()
    stores: tuple[Store, ...] = ()
    vms: tuple[Place, ...] = ()
    addresses: tuple[Place, ...] = ()
    failures: tuple[str, ...] = ()
    marks: tuple[str, ...] = ()
    drift: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    notes: tuple[str, ...] = ()
    problems: tuple[str, ...] = ()
    note_codes: tuple[str, ...] = ()
    problem_codes: tuple[str, ...] = ()
    deleted: Mapping[str, str] = field(default_factory=dict)


def combined(
    spec: ClusterSpec, snapshot: Snapshot, proofs: fencing_history.FencingHistory | None = None
) -> Status:
    """Return the status before anybody judges it: without problems and notes."""
    ledger = fencing_history.merge(spec, proofs or {}, snapshot)
    failures = dict.fromkeys(line for crm in snapshot.each(Crm).values() for line in crm.failures)
    return Status(
        cluster=spec.cluster.name,
        snapshot=snapshot,
        partitions=snapshot.partitions,
        quorum={
            name: quorum_text(it) for name, it in snapshot.each(Membership).items() if it.running
        },
        links=links(spec, snapshot),
        devices=tuple(_devices(spec, snapshot)),
        ledger=tuple(ledger.values()),
        fencing_history=_history(snapshot),
        stores=tuple(_stores(spec, snapshot)),
        vms=(*(_vm(snapshot, vm) for vm in spec.vms), *_adopted(spec, snapshot)),
        addresses=tuple(_addresses(spec, snapshot)),
        failures=tuple(failures),
        marks=tuple(dict.fromkeys(str(mark.get("text")) for mark in snapshot.marks)),
        drift=_drift(snapshot),
    )


def quorum_text(own: Membership) -> str:
    """Return why a node has quorum or not: ``2 of 3 votes, 2 needed: quorate``."""
    options = {"2Node": "two_node", "WaitForAll": "wait_for_all", "Qdevice": "qdevice"}
    flags = [options.get(flag, flag) for flag in own.quorum_flags]
    counted = f"{own.votes} of {own.expected_votes} votes, {own.needed} needed"
    verdict = "quorate" if own.quorate else "no quorum"
    if not own.quorate and own.votes >= own.needed > 0:
        verdict += (
            ": it has not yet seen all nodes since it started"
            if "WaitForAll" in own.quorum_flags
            else ": blocked"
        )
    return f"{counted}: {verdict}" + (f" ({', '.join(flags)})" if flags else "")


def links(spec: ClusterSpec, snapshot: Snapshot) -> tuple[LinkState, ...]:
    """Return each link between two nodes once, by the order of the pillar's nodes."""
    order = defaultdict(lambda: len(spec.nodes), {n.name: at for at, n in enumerate(spec.nodes)})
    broken: dict[tuple[int, str, str], tuple[str, ...]] = defaultdict(tuple)
    for node, network in snapshot.each(Network).items():
        for link in network.links:
            first, second = sorted((node, link.peer), key=order.__getitem__)
            broken[link.number, first, second] += () if link.connected else (node,)
    ordered = sorted(broken, key=lambda key: (key[0], order[key[1]], order[key[2]]))
    return tuple(LinkState(key[0], key[1:], broken[key]) for key in ordered)


def _devices(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Device]:
    fences = [(device.name, device.targets) for device in spec.fencing.devices]
    if spec.fencing.disks and "fencing" not in spec.as_found:
        own = (RESERVATION, SBD) if spec.fencing.fast_failover else (SBD,)
        fences[:0] = [(name, tuple(node.name for node in spec.nodes)) for name in own]
    for name, targets in fences:
        yield Device(name, f"fencing-{name}", snapshot.active_on(f"fencing-{name}"), targets)


def _history(snapshot: Snapshot) -> tuple[Mapping[str, str], ...]:
    events = {
        tuple(sorted(event.items())): event
        for crm in snapshot.each(Crm).values()
        for event in crm.fencing_history
    }
    newest = sorted(
        events.values(),
        key=lambda event: timestamp(event.get("completed")) or 0.0,
        reverse=True,
    )
    return tuple(newest)


def _stores(spec: ClusterSpec, snapshot: Snapshot) -> list[Store]:
    def blind(aspect: Aspect) -> tuple[str, ...]:
        return tuple(node.name for node in snapshot.nodes if node.unknown(aspect))

    stores = [
        Store(
            filesystem.mount,
            filesystem.type,
            tuple(node.name for node in snapshot.nodes if node.has_mounted(filesystem.mount)),
            filesystem.is_shared,
            unknown=blind(Aspect.HOST),
        )
        for filesystem in spec.storage.filesystems
    ]
    for group in spec.storage.volume_groups:
        # lvmlockd has a lockspace for each group, lvmlockd-dlm.c; clvmd one for all.
        space = f"lvm_{group.name}" if spec.storage.lvm.backend == LVMLOCKD else CLVMD
        held = tuple(name for name, it in snapshot.each(Storage).items() if space in it.lockspaces)
        shared = any(group.access_of(volume) == SHARED for volume in group.volumes)
        stores.append(
            Store(group.name, "VG lock", held, shared, is_lock=True, unknown=blind(Aspect.STORAGE))
        )
    return stores


def _vm(snapshot: Snapshot, vm: Vm) -> Place:
    resource, beat = snapshot.resource_of(vm.name), snapshot.heartbeat(vm.name)
    hosts, believed = snapshot.hosts(vm.name), snapshot.active_on(resource)
    is_read = vm.heartbeat == "serial" and beat is not None
    serial = f"{beat} bytes of serial output" if is_read else ""
    state = guests.state(snapshot, vm.name, serial)
    return Place(vm.name, resource, hosts, believed, beat, state=state)


def _adopted(spec: ClusterSpec, snapshot: Snapshot) -> list[Place]:
    """Return the VMs that the pillar has as resources under ``cib``, and not under ``vms``."""
    places, listed = [], {vm.name for vm in (*spec.vms, *spec.former_vms)}
    for item in flatten(spec.cib.resources):
        is_vm = item.id in snapshot.adopted or item.agent in AGENTS
        if is_vm and (name := snapshot.vm_of(item.id)) and name not in listed:
            where = (snapshot.hosts(name), snapshot.active_on(item.id))
            places.append(Place(name, item.id, *where, state=guests.state(snapshot, name, "")))
    return places


def _addresses(spec: ClusterSpec, snapshot: Snapshot) -> list[Place]:
    places = []
    for tier in spec.tiers:
        if tier.vip is not None:
            address, resource = tier.vip.address.partition("/")[0], f"vip-{tier.name}"
            where = (snapshot.holders(address), snapshot.active_on(resource))
            places.append(Place(tier.name, resource, *where, address=address))
    return places


def _drift(snapshot: Snapshot) -> dict[str, tuple[str, ...]]:
    """Return ``{"NODE: part": changes}``."""
    return {
        f"{node}: {part}": changes
        for node, it in snapshot.each(Comparison).items()
        if node not in snapshot.out_of_service
        for part, changes in it.drift.items()
    }
