"""Health checks of disks, volumes and filesystems."""

from __future__ import annotations

import itertools
from collections.abc import Iterator

from kvmha.core.allowance import GROW
from kvmha.core.errors import Problem
from kvmha.core.plan import DEPLOY
from kvmha.core.printable import counted, short
from kvmha.core.values import age
from kvmha.model.cluster import ClusterSpec
from kvmha.model.devices import paths
from kvmha.model.volumes import used_by_a_vm, volumes
from kvmha.observing.facts.aspects import (
    Aspect,
    Devices,
    Examination,
    Filesystems,
    Labels,
    Redundancy,
    Storage,
    Watchdog,
)
from kvmha.observing.facts.host_facts import HostDisks
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems.disks import check_disks, check_initiators
from kvmha.observing.problems.status import Status
from kvmha.stack.resources.lvm import base
from kvmha.stack.resources.storage_watch import data_disks
from kvmha.stack.storage.format_health import _FULL, FILLING, check_command


def disks(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report shared disks that a node lacks, or that are not the same disk on all nodes.

    A missing SBD disk is reported as a fencing problem once sbd runs.
    """
    wanted = set(paths(spec))  # a node with a different pillar may have checked other disks
    facts = {
        node: HostDisks(it.disks, it.initiator)
        for node, it in status.snapshot.each(Devices).items()
        if wanted <= it.disks.keys()
    }
    watched = [node for node, it in status.snapshot.each(Watchdog).items() if it.sbd]
    told = set(itertools.product(watched, spec.fencing.disks))
    yield from check_disks(spec, facts, without=told)
    yield from check_initiators(spec, facts)


def unreachable(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report storage that kvmha's service storage-watch cannot read on a host, or found damaged."""
    for node, state in status.snapshot.each(Storage).items():
        for name, loss in state.unreachable.items():
            if loss.state == "damaged":
                filesystem = name.removeprefix("fs-")
                text = f"filesystem {filesystem} is damaged, and shut down {age(loss.seconds)} ago"
                yield Problem(node, text, check_command(filesystem), "FILESYSTEM_DAMAGED")
            else:
                text = f"storage {name} is unreachable for {age(loss.seconds)} ({loss.state})"
                hint = "check the SAN paths, and run dmesg on the node"
                yield Problem(node, text, hint, "STORAGE_UNREACHABLE")


def failed_paths(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the multipath maps that have a failed path, or no path at all."""
    for node, maps in status.snapshot.each(Redundancy).items():
        for item in maps.paths.values():
            if item.failed or not item.active:
                total = item.active + item.failed
                text = f"multipath map {item.name} has {item.active} of {total} paths up"
                yield Problem(node, text, "run multipath -ll on the node", "PATH_DOWN")


def fewer_paths(status: Status) -> Iterator[Problem]:
    """Report multipath maps that have fewer active paths than the same map on another host.

    A dead path is removed from its map after a while, and then no longer shows as failed. Only the
    comparison between hosts reveals that loss.
    """
    nodes = status.snapshot.each(Redundancy)
    for node, maps in nodes.items():
        for wwid, item in maps.paths.items():
            most = max(other.paths[wwid].active for other in nodes.values() if wwid in other.paths)
            if item.active and not item.failed and item.active < most:
                count = counted(item.active, "path")
                text = f"multipath map {item.name} has {count}, but {most} on another host"
                yield Problem(node, text, "run multipath -ll on the node", "PATHS_FEWER")


def not_queued(spec: ClusterSpec, snapshot: Snapshot) -> Iterator[Problem]:
    """Report data disks whose multipath map does not queue I/O.

    A map without active paths is skipped, because its queueing may have timed out.
    """
    maps = snapshot.each(Redundancy)
    for path in data_disks(spec):
        nodes = [
            node
            for node, devices in snapshot.each(Devices).items()
            if node in maps and (disk := devices.disks.get(path))
            if (found := maps[node].paths.get(disk.wwid)) and found.active and not found.queues
        ]
        if nodes:
            message = f"{path} does not queue I/O: a short outage of the array fails its VMs"
            hint = f"{DEPLOY} corrects that, unless the pillar sets no_path_retry"
            yield Problem(", ".join(nodes), message, hint, "DISK_NOT_QUEUEING")


def labels(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report wrong SELinux labels that deny libvirt access to its files."""
    for node, found in status.snapshot.each(Labels).items():
        for text in found.mislabelled.values():
            hint = f"{DEPLOY} corrects it while the VMs run"
            yield Problem(node, f"wrong SELinux label: {text}", hint, "LABEL_WRONG")


def full(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report the filesystems that have almost no free space."""
    for mount, share in _used(status).items():
        if share >= _FULL:
            yield _space(mount, share, "FILESYSTEM_FULL")


def filling(status: Status) -> Iterator[Problem]:
    """Report the filesystems that are above the warning threshold, but not yet full."""
    for mount, share in _used(status).items():
        if FILLING <= share < _FULL:
            yield _space(mount, share, "FILESYSTEM_FILLING")


def _used(status: Status) -> dict[str, float]:
    return {
        mount: share
        for it in status.snapshot.each(Filesystems).values()
        for mount, share in it.used.items()
    }


def _space(mount: str, share: float, code: str) -> Problem:
    hint = f"a VM pauses when its disk image cannot grow; free some space, or {GROW}"
    return Problem("", f"filesystem {mount} is {share:.0%} full", hint, code)


def storage(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report filesystems that do not respond, and missing mounts, lockspaces and volumes.

    Nothing counts as missing on a node in standby, where everything was stopped on purpose.
    """
    for node in status.snapshot.nodes:
        for mount, reason in node.failing_mounts.items():
            text = f"filesystem {mount}: {short(reason, 200)}"
            yield Problem(node.name, text, "run dmesg and dlm_tool ls on the node", "STORAGE_DOWN")
    up = {
        node.name
        for node in status.snapshot.nodes
        if node.runs_pacemaker and node.is_quorate and not status.snapshot.is_parked(node.name)
    }
    for store in status.stores:
        away = ", ".join(sorted(up - {*store.nodes, *store.unknown})) if store.shared else ""
        if away and store.is_lock:
            text = f"{store.name} ({store.kind}) is not joined on {away}"
            yield Problem("", text, code="LOCKS_MISSING")
        elif away:
            text = f"{store.name} ({store.kind}) is not mounted on {away}"
            yield Problem("", text, code="NOT_MOUNTED")
    yield from _single_node_mounts(spec, status)
    yield from _volumes(spec, status.snapshot, up)


def _single_node_mounts(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report non-cluster filesystems (xfs, ext4) that are not mounted on exactly one node."""
    kinds = {filesystem.mount: filesystem for filesystem in spec.storage.filesystems}
    is_seen = not status.snapshot.unknown(Aspect.HOST)
    for store in status.stores:
        if store.is_lock or store.shared:
            continue
        resource = f"fs-{kinds[store.name].name}"
        label, hint = f"{store.name} ({store.kind})", f"see crm_mon -1r for {resource}"
        if len(store.nodes) > 1:
            text = f"{label} IS MOUNTED ON {' AND '.join(store.nodes)}: risk of data corruption"
            yield Problem("", text, "immediately unmount it on all nodes but one", "MOUNTED_TWICE")
        elif not store.nodes and is_seen and not status.snapshot.is_stopped(resource):
            yield Problem("", f"{label} is not mounted on any node", hint, "NOT_MOUNTED")


def _volumes(spec: ClusterSpec, snapshot: Snapshot, up: set[str]) -> Iterator[Problem]:
    """Report logical volumes that are not active where they should be.

    A shared volume must be active on every node in ``up``. An exclusive volume must be active on
    exactly one node. A VM's exclusive volumes are skipped, because they are activated with the VM.
    """
    for volume in volumes(spec):
        if not (up and volume.present) or (not volume.shared and used_by_a_vm(spec, volume.name)):
            continue
        resource = (base(spec, volume.name) or "").removesuffix("-clone")
        active = snapshot.active_on(resource)
        away = ", ".join(sorted(up - set(active)))
        if volume.shared and away:
            text = f"volume {volume.name} is not active on {away}"
        elif not volume.shared and len(active) != 1:
            where = f"on {', '.join(active)}" if active else "nowhere"
            text = f"volume {volume.name} is active {where}; expected exactly one node"
        else:
            continue
        yield Problem("", text, f"see crm_mon -1r for {resource}", "VOLUME_INACTIVE")


def test_files(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report test files that one node wrote, and that another node lacks or reads differently.

    Only cluster filesystems are compared.
    """
    shared = {filesystem.name for filesystem in spec.storage.filesystems if filesystem.is_shared}
    nodes = {node: it.test_files for node, it in status.snapshot.each(Examination).items()}
    for reader, writer in itertools.permutations(nodes, 2):
        for name in sorted(shared & nodes[reader].keys() & nodes[writer].keys()):
            read = nodes[reader][name].get(writer)
            if read != nodes[writer][name].get(writer):
                text = f"{name} lacks the file that {writer} wrote"
                if read:
                    text = f"the test file on {name} differs from what {writer} wrote"
                hint = f"check dmesg on both nodes for dlm and {name}"
                yield Problem(reader, text, hint, "STORAGE_INCOHERENT")


def being_checked(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Report filesystems that are kept unmounted for fsck.

    Without this report, a deployment would just wait for them to be mounted.
    """
    held = {it.get("about") for it in status.snapshot.marks if it.get("code") == "CHECKING"}
    for name in (it.name for it in spec.storage.filesystems if it.resource in held):
        text = f"the check of filesystem {name} has not ended"
        yield Problem("", text, check_command(name), "CHECKING")
