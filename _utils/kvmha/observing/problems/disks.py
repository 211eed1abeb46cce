"""Shared disks: there on every node, and the same disk on each."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.devices import paths, storage_disks
from kvmha.model.fencing import LOST
from kvmha.observing.facts.host_facts import HostDisks
from kvmha.observing.problems.grouping import by_node
from kvmha.stack.disks.disk_sources import device_sizes
from kvmha.stack.disks.validate_owners import claimed


def check_disks(
    spec: ClusterSpec, hosts: Mapping[str, HostDisks], *, without: Collection[tuple[str, str]] = ()
) -> Iterator[Problem]:
    """Yield what is wrong with the disks; what a node still has to log in for is not.

    ``without`` are node and disk where it is no matter that it is missing.
    """
    for node, host in hosts.items():
        gone = [path for path in missing(spec, host) if (node, path) not in without]
        if gone and not host.pending:
            hint = "check that the LUN is mapped to this host"
            yield Problem(node, f"has no {', '.join(gone)}", hint, "DISK_MISSING")
    growing = device_sizes(spec)  # a node that still sees the old size is about to read it again
    for path in paths(spec):
        views = {
            node: host.devices[path] for node, host in hosts.items() if (node, path) not in without
        }
        for node, view in views.items():
            if view.kind == "other":
                yield Problem(node, f"{path} is not a block device", code="DISK_MISSING")
        blocks = {node: view for node, view in views.items() if view.kind == "block"}
        sizes = {node: view.size for node, view in blocks.items()}
        names = {view.wwid or view.serial for view in blocks.values()}
        is_enlarged = path in storage_disks(spec) and len(names) == 1 and all(names)
        is_due = sizes and min(sizes.values()) < growing.get(path, 0) <= max(sizes.values())
        if not (is_enlarged or is_due):
            yield from _different(path, sizes, "bytes")
        serials = {node: view.serial for node, view in blocks.items() if view.serial}
        wwids = {node: view.wwid for node, view in blocks.items() if view.wwid}
        # The same truth twice, mostly: one line is enough.
        problems = list(_different(path, serials, "serial numbers"))
        yield from problems or _different(path, wwids, "WWIDs")
    yield from by_node(_doubled(spec, hosts), hosts)


def check_initiators(spec: ClusterSpec, hosts: Mapping[str, HostDisks]) -> Iterator[Problem]:
    """Yield the initiator names that several nodes have: a target takes them for one node."""
    if not spec.storage.iscsi.targets or spec.storage.iscsi.initiator_prefix:
        return
    for name in filter(None, dict.fromkeys(host.initiator for host in hosts.values())):
        if len(same := [node for node, host in hosts.items() if host.initiator == name]) > 1:
            hint = "set storage.iscsi.initiator_prefix to generate a name for each node"
            text = f"use the same iSCSI initiator name, {name}"
            yield Problem(", ".join(same), text, hint, "INITIATOR_SHARED")


def spared(spec: ClusterSpec, hosts: Mapping[str, HostDisks]) -> set[tuple[str, str]]:
    """Return node and disk where a cluster that lives can do without that disk of SBD's.

    A new cluster begins with all of them; one that lost a disk is not to be held up by that.
    """
    disks = spec.fencing.disks
    pairs = set()
    for node, host in hosts.items():
        gone = [path for path in disks if host.devices[path].kind == "missing"]
        if host.sbd_runs and spec.fencing.level(len(disks) - len(gone)) != LOST:
            pairs |= {(node, path) for path in gone}
    return pairs


def missing(spec: ClusterSpec, host: HostDisks) -> list[str]:
    """Return the disks that ``host`` does not have."""
    return [path for path in paths(spec) if host.devices[path].kind == "missing"]


def _doubled(spec: ClusterSpec, hosts: Mapping[str, HostDisks]) -> Iterator[Problem]:
    """Yield the cluster's disks that are one disk under two names: one use would end the other.

    Two disks of SBD's that are one LUN are lost together.
    """
    ours = dict.fromkeys(path for path, _ in claimed(spec))
    for node, host in hosts.items():
        first: dict[tuple[str, int], str] = {}
        for path in (path for path in ours if path in host.devices):
            disk = host.devices[path]
            identity = disk.wwid or disk.number or path
            if (other := first.setdefault((identity, disk.size), path)) != path:
                text = f"{other} and {path} are the same disk, {identity}"
                yield Problem(node, text, "specify a different disk for one of them", "DISK_TWICE")


def _different(path: str, values: Mapping[str, object], meaning: str) -> Iterator[Problem]:
    if len(set(values.values())) > 1:
        listed = ", ".join(f"{node}: {value}" for node, value in values.items())
        text = f"{path} is not the same disk on all nodes: {listed} ({meaning})"
        yield Problem("", text, "use a name from /dev/disk/by-id", "DISK_DIFFERS")
