"""The figures that Prometheus is told of a cluster, from what one node sees.

Every node tells its own view: that of a partition differs, and that is what alerts are for.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import field
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.unknown import Unknown
from kvmha.core.values import timestamp
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.views.format_prometheus import Metric, Sample
from kvmha.observing.views.usage_metrics import usage_metrics
from kvmha.stack.history import failover_result
from kvmha.stack.notifications.format_message import Delay
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING, ClusterState
from kvmha.stack.storage.format_health import Paths, Unreachable
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF, History
from kvmha.stack.vms.actions.usage.readings import VmUsage

_PHASES = ("seconds", "detection", "fencing", "start")


@immutable
class Observed:
    """The readings of ``node``. A part that is named in ``errors`` has no sample but ``up`` = 0.

    ``corosync`` and ``pacemaker`` are the answers of their tools' ``status``; ``disks`` are those
    of SBD with (error, slots); ``drift`` is part -> changes that the pillar wants; ``proofs`` are
    those of VMs whose filesystem is mounted here. ``unreachable``, ``paths``, ``used`` and the
    backups are as in ``ObservedNode``; ``time`` is in epoch seconds.
    """

    node: str
    corosync: Mapping[str, Any] | Unknown = field(default_factory=dict)
    pacemaker: ClusterState | Unknown = field(default_factory=NOT_RUNNING.copy)
    disks: Mapping[str, tuple[str, Mapping[str, str]]] = field(default_factory=dict)
    drift: Mapping[str, int] = field(default_factory=dict)
    proofs: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    errors: tuple[str, ...] = ()
    seconds: float = 0.0
    unreachable: Mapping[str, Unreachable] = field(default_factory=dict)
    paths: Mapping[str, Paths] = field(default_factory=dict)
    used: Mapping[str, float] = field(default_factory=dict)
    backups: Mapping[str, History] = field(default_factory=dict)
    backups_since: float = 0.0
    backups_error: str = ""  # of vm_backups.directory
    time: float = 0.0
    undelivered: Mapping[str, Delay] = field(default_factory=dict)
    usage: Mapping[str, VmUsage] = field(default_factory=dict)


def metrics(spec: ClusterSpec, observed: Observed) -> list[Metric]:
    """Return all metrics; the label ``cluster`` is for the renderer to add."""
    return [
        *_membership(spec, observed),
        *_pacemaker(spec, observed),
        *_fencing(observed),
        *_storage(observed),
        *_backups(spec, observed),
        *usage_metrics(observed.usage),
        _gauges(
            "kvmha_undelivered_seconds", "Age of the oldest notification that waits.", "to",
            {to: delay.seconds for to, delay in observed.undelivered.items()},
        ),
        _gauges(
            "kvmha_drift_changes", "Changes needed to match the pillar, by part.", "part",
            observed.drift,
        ),
        Metric(
            "kvmha_failover_seconds",
            "Duration of the last failover test of a VM, by phase.",
            tuple(
                Sample(getattr(result, phase), {"vm": vm, "phase": _phase(phase)})
                for vm, result in failover_result.readable(observed.proofs).items()
                for phase in _PHASES
            ),
        ),
        _gauges(
            "kvmha_collect_error", "1 for each part that could not be collected.", "part",
            dict.fromkeys(observed.errors, 1),
        ),
        _gauge("kvmha_collect_seconds", "Time taken to collect these metrics.", observed.seconds),
    ]  # fmt: skip


def _phase(name: str) -> str:
    return "total" if name == "seconds" else name


def _gauge(name: str, text: str, value: float) -> Metric:
    return Metric(name, text, (Sample(value),))


def _gauges(name: str, text: str, label: str, values: Mapping[str, float]) -> Metric:
    return Metric(name, text, tuple(Sample(value, {label: key}) for key, value in values.items()))


def _membership(spec: ClusterSpec, observed: Observed) -> Iterator[Metric]:
    corosync = {} if isinstance(observed.corosync, Unknown) else observed.corosync
    yield _gauge("kvmha_nodes_configured", "Nodes listed in the pillar.", len(spec.nodes))
    runs = bool(corosync.get("running"))
    yield _gauge("kvmha_corosync_up", "Whether corosync runs on this node.", runs)
    if not runs:
        return
    yield _gauge("kvmha_quorate", "Whether this node's partition has quorum.", corosync["quorate"])
    yield _gauge("kvmha_votes", "Votes of this node's partition.", corosync["votes"])
    yield _gauge("kvmha_expected_votes", "Expected votes.", corosync["expected_votes"])
    members = sorted(str(member) for member in corosync["members"])
    yield _gauge("kvmha_members", "Members of this node's partition.", len(members))
    # Partitions of the cluster: count(count by (members) (kvmha_partition)).
    yield _gauges("kvmha_partition", "Partition members, as a label. Always 1.", "members", {
        ",".join(members): 1
    })  # fmt: skip
    yield Metric(
        "kvmha_link_up",
        "Whether the knet link from this node to a peer is connected.",
        tuple(_links(spec, observed.node, corosync)),
    )


def _links(spec: ClusterSpec, own: str, corosync: Mapping[str, Any]) -> Iterator[Sample]:
    names = {str(node.id): node.name for node in spec.nodes}
    for number, peers in corosync.get("links", {}).items():
        for peer, state in peers.items():
            name = names.get(peer, peer)
            if name != own:
                yield Sample(state == "connected", {"link": number, "peer": name})


def _pacemaker(spec: ClusterSpec, observed: Observed) -> Iterator[Metric]:
    pacemaker = NOT_RUNNING if isinstance(observed.pacemaker, Unknown) else observed.pacemaker
    runs = pacemaker["running"]
    yield _gauge("kvmha_pacemaker_up", "Whether Pacemaker runs on this node.", runs)
    if not runs:
        return
    nodes = pacemaker["nodes"]
    online = sum(flags["online"] for flags in nodes.values())
    yield _gauge("kvmha_nodes_online", "Nodes that are online in Pacemaker.", online)
    yield _gauge("kvmha_dc", "Whether this node is the DC.", pacemaker["dc"] == observed.node)
    yield Metric(
        "kvmha_node_flag",
        "Whether Pacemaker reports a node as standby, maintenance, pending or unclean.",
        tuple(
            Sample(flags[flag], {"node": name, "flag": flag})
            for name, flags in nodes.items()
            for flag in ("standby", "maintenance", "pending", "unclean")
        ),
    )
    here = [vm.name for vm in spec.vms if _runs_here(observed, pacemaker, vm)]
    yield _gauge("kvmha_vms", "VMs that Pacemaker runs on this node.", len(here))
    yield Metric(
        "kvmha_vm_active",
        "Whether Pacemaker runs the VM on this node. A sum above 1 means that it runs twice.",
        tuple(Sample(vm.name in here, {"vm": vm.name}) for vm in spec.vms),
    )
    yield _gauge("kvmha_failed_actions", "Failed actions.", len(pacemaker["failures"]))
    fenced = dict(_fenced(pacemaker["fencing_history"]))
    yield _gauges(
        "kvmha_fenced_timestamp_seconds",
        "Time of the last successful fencing of a node.",
        "node",
        fenced,
    )
    failed = sum(event.get("status") == "failed" for event in pacemaker["fencing_history"])
    yield _gauge("kvmha_fencing_failures", "Failed actions in the fencing history.", failed)


def _runs_here(observed: Observed, pacemaker: ClusterState, vm: Vm) -> bool:
    """Pacemaker lists a VM as stopped while it awaits a probe: then its QEMU counts."""
    return any(
        observed.node in status["nodes"] if status["active"] else vm.name in observed.usage
        for status in pacemaker["resources"]
        if status["id"] == vm.resource
    )


def _fenced(history: list[dict[str, str]]) -> Iterator[tuple[str, float]]:
    """Yield node and time, oldest first, so that the last one stays."""
    for event in reversed(history):
        time = timestamp(event.get("completed"))
        if event.get("status") == "success" and time:
            yield event.get("target", ""), time


def _storage(observed: Observed) -> Iterator[Metric]:
    yield Metric(
        "kvmha_storage_unreachable_seconds",
        "For how long this node has been unable to read a shared disk.",
        tuple(
            Sample(loss.seconds, {"storage": name, "state": loss.state})
            for name, loss in observed.unreachable.items()
        ),
    )
    yield Metric(
        "kvmha_multipath_paths",
        "Active and failed paths of a multipath map on this node.",
        tuple(
            Sample(count, {"map": item.name, "state": state})
            for item in observed.paths.values()
            for state, count in (("active", item.active), ("failed", item.failed))
        ),
    )
    yield _gauges(
        "kvmha_filesystem_used_ratio", "Used share of a filesystem, 0 to 1.", "mount", observed.used
    )


def _backups(spec: ClusterSpec, observed: Observed) -> Iterator[Metric]:
    times, failed, late = [], [], []
    for vm, history in observed.backups.items():
        overdue = schedule.overdue(spec, vm, history, observed.time, observed.backups_since)
        for kind in (BACKUP, PROOF):
            attempts, labels = history.of(kind), {"vm": vm, "kind": kind}
            if attempts.good.time:
                times.append(Sample(int(attempts.good.time), labels))
            failed.append(Sample(bool(attempts.last.error), labels))
            late.append(Sample(kind in overdue, labels))
    yield Metric(
        "kvmha_backup_timestamp_seconds", "Time of a VM's last good backup or proof.", tuple(times)
    )
    yield Metric("kvmha_backup_failed", "Whether the last backup or proof failed.", tuple(failed))
    yield Metric("kvmha_backup_overdue", "Whether a backup or proof is overdue.", tuple(late))
    yield _gauges(
        "kvmha_backup_freeze_failed",
        "Whether the guest failed to freeze for its last backup.",
        "vm",
        {vm: bool(history.backups.good.freeze_error) for vm, history in observed.backups.items()},
    )
    if spec.vm_backups.directory:
        text = "Whether this node can write backups."
        yield _gauge("kvmha_backup_directory_ok", text, not observed.backups_error)


def _fencing(observed: Observed) -> Iterator[Metric]:
    yield _gauges(
        "kvmha_sbd_device_ok",
        "Whether this node can read an SBD disk.",
        "device",
        {path: not error for path, (error, _) in observed.disks.items()},
    )
    yield Metric(
        "kvmha_sbd_slot_clear",
        "Whether a node's slot on an SBD disk is clear.",
        tuple(
            Sample(message == "clear", {"device": path, "node": node})
            for path, (_, slots) in observed.disks.items()
            for node, message in slots.items()
        ),
    )
