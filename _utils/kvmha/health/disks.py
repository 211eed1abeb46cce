"""Shared disks: there on every node, and the same disk on each."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from kvmha.core.errors import Problem
from kvmha.disks.sources import device_sizes
from kvmha.disks.validate_owners import claimed
from kvmha.fencing.schema import LOST
from kvmha.spec.cluster import ClusterSpec
from kvmha.spec.devices import paths

Facts = Mapping[str, Any]


def check_disks(
    spec: ClusterSpec, facts: Mapping[str, Facts], *, without: Collection[tuple[str, str]] = ()
) -> Iterator[Problem]:
    """Yield what is wrong with the disks; what a node still has to log in for is not.

    ``without`` are node and disk where it is no matter that it is missing.
    """
    for node, node_facts in facts.items():
        gone = [path for path in missing(spec, node_facts) if (node, path) not in without]
        if gone and not node_facts.get("pending"):
            hint = "check that the LUN is mapped to this host"
            yield Problem(node, f"has no {', '.join(gone)}", hint, "DISK_MISSING")
    growing = device_sizes(spec)  # a node that still sees the old size is about to read it again
    for path in paths(spec):
        views = {
            node: node_facts["devices"][path]
            for node, node_facts in facts.items()
            if (node, path) not in without
        }
        for node, view in views.items():
            if view["kind"] == "other":
                yield Problem(node, f"{path} is not a block device", code="DISK_MISSING")
        blocks = {node: view for node, view in views.items() if view["kind"] == "block"}
        sizes = {node: view["size"] for node, view in blocks.items()}
        if not sizes or not min(sizes.values()) < growing.get(path, 0) <= max(sizes.values()):
            yield from _different(path, sizes, "bytes")
        serials = {node: view["serial"] for node, view in blocks.items() if view["serial"]}
        wwids = {node: view["wwid"] for node, view in blocks.items() if view.get("wwid")}
        # The same truth twice, mostly: one line is enough.
        problems = list(_different(path, serials, "serial numbers"))
        yield from problems or _different(path, wwids, "WWIDs")
    yield from _doubled(spec, facts)


def check_initiators(spec: ClusterSpec, facts: Mapping[str, Facts]) -> Iterator[Problem]:
    """Yield the initiator names that several nodes have: a target takes them for one node."""
    if not spec.storage.iscsi.targets or spec.storage.iscsi.initiator_prefix:
        return
    nodes: dict[str, list[str]] = {}
    for node, node_facts in facts.items():
        if node_facts.get("initiator"):
            nodes.setdefault(node_facts["initiator"], []).append(node)
    for name, same in nodes.items():
        if len(same) > 1:
            hint = "set storage.iscsi.initiator_prefix to generate a name for each node"
            text = f"use the same iSCSI initiator name, {name}"
            yield Problem(", ".join(same), text, hint, "INITIATOR_SHARED")


def spared(spec: ClusterSpec, facts: Mapping[str, Facts]) -> set[tuple[str, str]]:
    """Return node and disk where a cluster that lives can do without that disk of SBD's.

    A new cluster begins with all of them; one that lost a disk is not to be held up by that.
    """
    disks = spec.fencing.disks
    pairs = set()
    for node, node_facts in facts.items():
        gone = [path for path in disks if node_facts["devices"][path]["kind"] == "missing"]
        if node_facts.get("sbd_runs") and spec.fencing.level(len(disks) - len(gone)) != LOST:
            pairs |= {(node, path) for path in gone}
    return pairs


def missing(spec: ClusterSpec, facts: Facts) -> list[str]:
    """Return the disks that the node with these ``facts`` does not have."""
    return [path for path in paths(spec) if facts["devices"][path]["kind"] == "missing"]


def _doubled(spec: ClusterSpec, facts: Mapping[str, Facts]) -> Iterator[Problem]:
    """Yield the cluster's disks that are one disk under two names: one use would end the other.

    Two disks of SBD's that are one LUN are lost together.
    """
    nodes: dict[str, list[str]] = {}
    ours = dict.fromkeys(path for path, _ in claimed(spec))
    for node, node_facts in facts.items():
        first: dict[tuple[str, int], str] = {}
        for path in ours:
            view = node_facts["devices"].get(path, {})
            identity = view.get("wwid") or view.get("number") or path
            other = first.setdefault((identity, view.get("size", 0)), path)
            if other != path:
                nodes.setdefault(f"{other} and {path} are the same disk, {identity}", []).append(
                    node
                )
    for description, names in nodes.items():
        hint = "specify a different disk for one of them"
        yield Problem(", ".join(names), description, hint, "DISK_TWICE")


def _different(path: str, values: Mapping[str, Any], meaning: str) -> Iterator[Problem]:
    if len(set(values.values())) > 1:
        listed = ", ".join(f"{node}: {value}" for node, value in values.items())
        text = f"{path} is not the same disk on all nodes: {listed} ({meaning})"
        yield Problem("", text, "use a name from /dev/disk/by-id", "DISK_DIFFERS")
