"""The safety invariants of a drill, which must hold under any fault. No I/O.

A snapshot is not atomic: nodes respond within a second or two of each other, so a resource that
moves meanwhile is seen twice or not at all. A violation that involves two nodes (both have quorum,
or run the same VM) therefore counts only if the same pair shows it in two successive snapshots. A
violation that one node reports about itself counts at once.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import field
from itertools import combinations

from kvmha.core.immutable import immutable
from kvmha.core.values import SECOND
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Aspect, Membership, Serial, known
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.operations.drills import guests
from kvmha.operations.drills.record import Breach
from kvmha.stack.corosync.quorum import Rules, rules_of
from kvmha.stack.resources import migration_time

NAMES = (
    "at most one partition has quorum",
    "without quorum, nothing runs longer than no-quorum-policy allows",
    "no VM runs twice",
    "no address is held twice",
    "no disk has two writers",
    "no guest output is lost",
)
_QUORUM, _GRACE, _VM, _ADDRESS, _DISK, _OUTPUT = NAMES

# An invariant, who broke it, and the evidence.
_Broken = tuple[str, tuple[str, ...], str]

# Seconds that written pages may wait for the disk: vm.dirty_expire_centisecs (30 s) and
# dirty_writeback_centisecs (5 s) of Linux. A host that dies loses newer data.
_UNWRITTEN = 35.0


@immutable
class Terms:
    """The objects that the invariants check, and their time limits in seconds.

    ``shared`` maps each disk to the VMs that write to it. ``persistent`` lists the VMs that write a
    heartbeat to a serial log on shared storage, where the log outlives the VM's process.
    ``migrations`` maps each VM that migrates live to the time that a migration may take.

    ``grace`` is the time from the loss of quorum until all resources must be stopped. ``fencing``
    is the time from the loss of quorum until the node must be fenced. For either, 0 means no limit.

    ``both`` is True if corosync's two_node option is on. After a split, both nodes then have quorum
    until one has fenced the other (votequorum(5)).
    """

    vms: tuple[str, ...] = ()
    addresses: tuple[str, ...] = ()
    shared: dict[str, tuple[str, ...]] = field(default_factory=dict)
    persistent: tuple[str, ...] = ()
    policy: str = "stop"
    grace: float = 0.0
    fencing: float = 0.0
    both: bool = False
    migrations: dict[str, float] = field(default_factory=dict)


def terms_of(spec: ClusterSpec, *, fencing: bool = True) -> Terms:
    """Return the objects and time limits that the invariants check in the cluster ``spec``."""
    rules: Rules = rules_of(spec, fencing=fencing)
    derived = timeouts.derive(spec)
    detection = (derived.token + derived.consensus).total_seconds()
    stop = max(map(migration_time.to_stop, spec.vms), default=20 * SECOND).total_seconds()
    delays = derived.delay_max + derived.priority_delay
    fence = detection + (derived.stonith_timeout + delays).total_seconds()
    disks: dict[str, list[str]] = {}
    for vm in spec.vms:
        for disk in vm.disks:
            place = disk.place if disk.is_block else f"{spec.folder_of(vm)}/{disk.place}"
            disks.setdefault(place, []).append(vm.name)
    return Terms(
        vms=tuple(vm.name for vm in spec.vms),
        addresses=tuple(tier.vip.address.partition("/")[0] for tier in spec.tiers if tier.vip),
        shared={disk: tuple(names) for disk, names in disks.items()},
        persistent=tuple(vm.name for vm in spec.vms if vm.heartbeat == "serial"),
        policy=rules.policy,
        grace=detection + stop + _OBSERVATION,
        fencing=fence + _OBSERVATION if fencing else 0.0,
        both=rules.two_node and len(rules.votes) == 2,
        migrations={vm.name: _migration(spec, vm) for vm in spec.vms if vm.migrate},
    )


def _migration(spec: ClusterSpec, vm: Vm) -> float:
    """Return the seconds within which Pacemaker ends a live migration of ``vm``."""
    source = migration_time.to_target(spec, vm)
    return (source + (vm.migrate_from_timeout or vm.start_timeout)).total_seconds() + _OBSERVATION


_OBSERVATION = 30.0  # seconds that polling and Pacemaker's scheduler may take on a busy host


def breaches(terms: Terms, snapshots: Sequence[Snapshot], began: float = 0.0) -> tuple[Breach, ...]:
    """Return the invariants that the last of ``snapshots`` violates; times count from ``began``."""
    if not snapshots:
        return ()
    at = snapshots[-1].time - began
    broken = [*_two_quorate(terms, snapshots), *_without_quorum(terms, snapshots)]
    broken += [
        *_running_twice(terms, snapshots),
        *_double_writers(terms, snapshots),
        *_lost_output(terms, snapshots),
    ]
    return tuple(Breach(name, round(at, 1), evidence, about) for name, about, evidence in broken)


# --- quorum ------------------------------------------------------------------------------------


def _two_quorate(terms: Terms, snapshots: Sequence[Snapshot]) -> Iterator[_Broken]:
    pairs = _apart_with_quorum(snapshots[-1])
    if terms.both:
        since = _since(snapshots, [bool(_apart_with_quorum(snapshot)) for snapshot in snapshots])
        if not terms.fencing or snapshots[-1].time - since <= terms.fencing:
            return
    elif len(snapshots) < 2:
        return
    else:
        pairs &= _apart_with_quorum(snapshots[-2])
    for pair in sorted(pairs):
        nodes = [snapshots[-1].node(name) for name in pair]
        yield (
            _QUORUM,
            pair,
            " and ".join(
                f"{node.name} has quorum with {', '.join(node.require(Membership).members)}"
                for node in nodes
            ),
        )


def _apart_with_quorum(snapshot: Snapshot) -> set[tuple[str, str]]:
    """Return the pairs of nodes that have quorum and do not count each other as members."""
    quorate = {name: it.members for name, it in snapshot.each(Membership).items() if it.quorate}
    return {
        (first, second)
        for first, second in combinations(quorate, 2)
        if first not in quorate[second] and second not in quorate[first]
    }


def _without_quorum(terms: Terms, snapshots: Sequence[Snapshot]) -> Iterator[_Broken]:
    for node in snapshots[-1].nodes:
        if not _is_lost(node):
            continue
        history = [snapshot.node(node.name) for snapshot in snapshots]
        # A frozen node may have been without quorum for long before it lost corosync.
        is_expelled = terms.policy.lower() == "freeze" and not node.runs_corosync
        lost = [_is_lost(it) and not (is_expelled and it.runs_corosync) for it in history]
        since = _since(snapshots, lost)
        spent = snapshots[-1].time - since
        seen = (snapshot.node(node.name) for snapshot in snapshots if snapshot.time >= since)
        first = next((it for it in seen if not it.unknown(Aspect.QEMU, Aspect.HOST)), node)
        for resource in _forbidden(terms, node, first, spent):
            evidence = f"{node.name} still runs {resource} after {spent:.0f} s without quorum"
            yield _GRACE, (node.name, resource), evidence


def _is_lost(node: ObservedNode) -> bool:
    """Return True if ``node`` responds without quorum; a hung corosync counts as no quorum."""
    return node.answered and not node.is_quorate


def _forbidden(
    terms: Terms, node: ObservedNode, first: ObservedNode, spent: float
) -> Iterator[str]:
    """Yield the resources that ``node`` must not be running ``spent`` seconds after losing quorum.

    The rules follow "no-quorum-policy" in Pacemaker Explained. ``stop`` and ``demote`` stop all
    resources that are not promotable. ``freeze`` keeps the running resources, but starts no others.
    ``suicide`` and ``fence`` reset the node. ``ignore`` allows everything. If corosync is down on
    the node, no policy applies, and the other nodes fence it.
    """
    runs = _runs(terms, node)
    policy = terms.policy.lower()
    if not node.runs_corosync or policy in ("suicide", "fence"):
        limit = terms.fencing
    elif policy == "freeze":
        yield from sorted(runs - _runs(terms, first))
        return
    else:
        limit = terms.grace if policy in ("stop", "demote") else 0.0
    if limit and spent > limit:
        yield from sorted(runs)


def _runs(terms: Terms, node: ObservedNode) -> set[str]:
    """Return the VMs and addresses that ``node`` is known to run."""
    vms = {*qemu.processes} if (qemu := known(node.qemu)) else set()
    if hypervisor := known(node.hypervisor):
        vms |= {vm for vm, state in hypervisor.domains.items() if state == "running"}
    addresses = {*host.addresses} if (host := known(node.host)) else set()
    return vms & {*terms.vms} | addresses & {*terms.addresses}


def _since(snapshots: Sequence[Snapshot], held: Sequence[bool]) -> float:
    """Return the time since which ``held``, one flag per snapshot, has stayed True."""
    since = snapshots[-1].time
    for snapshot, is_so in zip(reversed(snapshots), reversed(held), strict=True):
        if not is_so:
            break
        since = snapshot.time
    return since


# --- VMs, addresses, disks ---------------------------------------------------------------------


def _running_twice(terms: Terms, snapshots: Sequence[Snapshot]) -> Iterator[_Broken]:
    for vm in terms.vms:
        hosts = _in_both([guests.copies(snapshot, vm) for snapshot in snapshots[-2:]])
        if len(hosts) > 1 and not _is_migrating(terms, snapshots, vm, hosts):
            yield _VM, (vm, *hosts), f"{vm} runs on {' and '.join(hosts)}"
    for address in terms.addresses:
        holders = _in_both([snapshot.holders(address) for snapshot in snapshots[-2:]])
        if len(holders) > 1:
            yield _ADDRESS, (address, *holders), f"{address} is on {' and '.join(holders)}"


def _is_migrating(
    terms: Terms, snapshots: Sequence[Snapshot], vm: str, hosts: Sequence[str]
) -> bool:
    """Return True if a live migration explains the processes of ``vm`` on ``hosts``.

    During a live migration the VM has two processes for a limited time, and libvirt keeps one of
    them paused. If libvirt on a host is too busy to respond, the process there is assumed to be
    paused.
    """
    if vm not in terms.migrations or len(hosts) > 2:
        return False
    held = [set(hosts) <= set(guests.copies(snapshot, vm)) for snapshot in snapshots]
    return snapshots[-1].time - _since(snapshots, held) <= terms.migrations[vm] and any(
        host in snapshot.paused(vm) or snapshot.node(host).unknown(Aspect.HYPERVISOR)
        for snapshot in snapshots[-2:]
        for host in hosts
    )


def _double_writers(terms: Terms, snapshots: Sequence[Snapshot]) -> Iterator[_Broken]:
    for disk, vms in terms.shared.items():
        writers = _in_both(
            [
                [f"{vm} on {host}" for vm in vms for host in snapshot.hosts(vm)]
                for snapshot in snapshots[-2:]
            ]
        )
        if len(writers) > 1:
            yield _DISK, (disk, *writers), f"{disk} is written by {' and '.join(writers)}"


def _in_both(observed: Sequence[Collection[str]]) -> list[str]:
    """Return the items in both of the last two collections; none if there is only one."""
    if len(observed) < 2:
        return []
    return [item for item in observed[-1] if item in observed[-2]]


# --- guests ------------------------------------------------------------------------------------


def _lost_output(terms: Terms, snapshots: Sequence[Snapshot]) -> Iterator[_Broken]:
    """Yield a violation for each VM whose serial log lost flushed output when it changed hosts.

    The log is a file on the shared filesystem. A host that dies loses the pages that its kernel has
    not written yet, but older output must survive. A VM that stays on its host is not checked: it
    loses nothing, but libvirt may start a new file for it.
    """
    now, earlier = snapshots[-1], snapshots[:-1]
    for vm in terms.persistent:
        if not earlier or now.hosts(vm) in ((), earlier[-1].hosts(vm)):
            continue
        count = _output_size(now, vm)
        running = [snapshot for snapshot in earlier if snapshot.hosts(vm)]
        if count is None or not running:
            continue
        written_by = running[-1].time - _UNWRITTEN
        counts = [
            (size, snapshot.time)
            for snapshot in running
            if (size := _output_size(snapshot, vm)) is not None
        ]
        most, when = max(((n, t) for n, t in counts if t <= written_by), default=(0, now.time))
        if count < most:
            yield (
                _OUTPUT,
                (vm,),
                f"the serial log of {vm} had {most} bytes {now.time - when:.0f} s ago, but has "
                f"{count} now",
            )


def _output_size(snapshot: Snapshot, vm: str) -> int | None:
    """Return the size of the VM's serial log as its host reports it, else the largest reported."""
    hosts = snapshot.hosts(vm)
    counts = [
        serial.heartbeats[vm]
        for name, serial in snapshot.each(Serial).items()
        if vm in serial.heartbeats and (not hosts or name in hosts)
    ]
    return max(counts, default=None)
