"""The fencing ledger: when each node was last fenced, and by what; proof that it works.

Pacemaker's fencer keeps its history in memory alone. Nodes that join get it from the others, but
it ends when the whole cluster stops, and a long one is cut (``fenced_history.c``). So each node's
watcher keeps the last fencing of each host, and each status adds both to a file on the master,
which outlives the nodes. Drills and tests of fencing are in that history, too.

The history does not name the device, only the node that used it (``delegate``). That node's log
does, as long as it is kept. Where only one device can fence a node, it was that one.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field, replace
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.values import timestamp
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import RESERVATION, SBD
from kvmha.observing.facts.aspects import Crm, Events
from kvmha.observing.facts.snapshot import Snapshot

WATCHDOG = "watchdog"
# Whom the fencer names where somebody said that a node is off, with stonith_admin --confirm
# (``stonith_manual_ack`` in fenced_remote.c): no device has proved anything then.
_HUMAN = "a human"


@immutable
class NodeFencing:
    """That ``node`` was fenced: ``time`` in seconds since 1970, 0.0 for never.

    ``devices`` can do it, by the pillar; ``proven`` ({device: time}) are those that are known to
    have done it, and when last. ``action`` (reboot, off), ``delegate`` (the node that did it) and
    ``client`` (the program that asked) are Pacemaker's words. ``failed`` is the time of a
    fencing that failed since then, else 0.0.
    """

    node: str
    devices: tuple[str, ...] = ()
    time: float = 0.0
    action: str = ""
    delegate: str = ""
    client: str = ""
    failed: float = 0.0
    proven: Mapping[str, float] = field(default_factory=dict)

    @property
    def unproven(self) -> tuple[str, ...]:
        """The devices that were never seen to fence the node."""
        return tuple(device for device in self.devices if device not in self.proven)


FencingHistory = Mapping[str, NodeFencing]


def devices_of(spec: ClusterSpec, node: str) -> tuple[str, ...]:
    """Return the fencing devices that can fence ``node``, by the pillar."""
    devices = [device.name for device in spec.fencing.devices if node in device.targets]
    if spec.fencing.disks:
        devices[:0] = (RESERVATION, SBD) if spec.fencing.fast_failover else (SBD,)
    return (*devices, *([WATCHDOG] if spec.fencing.diskless else []))


def merge(spec: ClusterSpec, old: FencingHistory, snapshot: Snapshot) -> dict[str, NodeFencing]:
    """Return the ledger with what the nodes' histories tell beyond ``old``; a node each.

    Every node of ``spec`` is in it, one that was never fenced with the time 0.0.
    """
    records = snapshot.each(Events).values()
    events = [event for crm in snapshot.each(Crm).values() for event in crm.fencing_history]
    events += [event for it in records for event in it.past_fencings]
    logged = [event for it in records for event in it.fenced if event["ok"]]
    return {
        node.name: _proven(spec, _latest(spec, node.name, old.get(node.name), events), logged)
        for node in spec.nodes
    }


def _latest(
    spec: ClusterSpec, node: str, old: NodeFencing | None, events: Sequence[Mapping[str, str]]
) -> NodeFencing:
    """Return ``old`` with the last success and the last failure of the history."""
    latest = old or NodeFencing(node)
    devices = devices_of(spec, node)
    node_events = [event for event in events if event.get("target") == node]
    for event in node_events:
        time = timestamp(event.get("completed")) or 0.0
        proves = event.get("status") == "success" and event.get("delegate") != _HUMAN
        if proves and time > latest.time:
            alone = {devices[0]: time} if len(devices) == 1 else {}
            latest = replace(
                latest,
                proven={**latest.proven, **alone},
                time=time,
                action=event.get("action", ""),
                delegate=event.get("delegate", ""),
                client=event.get("client", ""),
            )
    failed = _failed(node_events, latest.failed)
    return replace(latest, failed=failed if failed > latest.time else 0.0)


def _proven(
    spec: ClusterSpec, proof: NodeFencing, logged: Sequence[Mapping[str, Any]]
) -> NodeFencing:
    """Return ``proof`` with which devices can fence the node, and which of them did."""
    devices = devices_of(spec, proof.node)
    proven = {name: time for name, time in proof.proven.items() if name in devices}
    for event in logged:
        name = str(event["device"]).removeprefix("fencing-")
        if event["target"] == proof.node and name in devices:
            proven[name] = max(proven.get(name, 0.0), event["time"])
    return replace(proof, devices=devices, proven=proven)


def _failed(events: Iterable[Mapping[str, str]], before: float) -> float:
    failures = (event for event in events if event.get("status") == "failed")
    return max((timestamp(event.get("completed")) or 0.0 for event in failures), default=before)
