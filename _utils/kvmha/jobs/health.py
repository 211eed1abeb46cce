"""Health checks of a deployment, and the snapshots that they use."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from typing import Any

from kvmha.core.errors import Problem, texts
from kvmha.core.unknown import Unknown
from kvmha.jobs import excuses, gather, incidents
from kvmha.jobs.nodes import Nodes, is_silent
from kvmha.jobs.on_node import write_test_files
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import USUAL, Aspect
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import cluster as problems_cluster
from kvmha.observing.problems import gates, guests, sickness
from kvmha.observing.problems import vms as problems_vms
from kvmha.observing.problems.grouping import grouped
from kvmha.observing.problems.status import combined

# Slow to collect, and used neither by a gate nor by a step after one.
_FOR_REPORTS = {Aspect.RESTARTS, Aspect.VM_BACKUPS, Aspect.EVENTS, Aspect.SERVICES}
_SETTLE = 30  # seconds that nodes wait for Pacemaker in one job, which saves further jobs


def gate_facts(master: Master, name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the settings of the health check (gate) ``name``.

    The keys are ``timeout`` and ``interval``, in seconds, and ``waits_for``, a text for the user.
    """
    gate, cluster = gates.gate(name), master.cluster(spec)[1]
    return {
        "timeout": gate.deadline(cluster).total_seconds(),
        "interval": gate.interval(cluster),
        "waits_for": gate.waits_for,
    }


def check_gate(
    master: Master, name: str, spec: dict[str, Any] | str | None = None, *, writing: bool = False
) -> dict[str, Any]:
    """Query all nodes, and evaluate the health check (gate) called ``name``.

    In the result, ``problems`` lists the reasons why the check fails. ``is_final`` is True if the
    check cannot pass until somebody intervenes.

    ``writing`` adds two tests. Each guest with ``heartbeat: serial`` must produce serial output
    between two snapshots of the cluster's state. If the gate is thorough (``Gate.is_thorough``),
    each node also writes a small file on every cluster filesystem, and all nodes read these files.
    Changes nothing else.
    """
    gate, (pillar, cluster) = gates.gate(name), master.cluster(spec)
    problems: list[Problem] = []
    if gate.is_thorough and writing:
        if guests.with_serial(cluster):
            observe(master, cluster, pillar)
        if cluster.storage.filesystems:
            problems += _write_test_files(master, cluster, pillar)
    if gate.is_thorough or not (writing and master.run.is_unjudged):
        needs = USUAL | {Aspect.EXAMINATION} if gate.is_thorough else USUAL
        needs = needs if gate.is_validation else needs - _FOR_REPORTS
        observe(master, cluster, pillar, needs, settle=_SETTLE)
    master.run.is_unjudged, snapshot = False, latest(master, spec)
    problems += gate.problems(cluster, snapshot)
    if writing:
        problems += guests.standing(cluster, earlier(master, snapshot), snapshot)
    lines = grouped(problems, [node.name for node in cluster.nodes])
    if any(problem.resource for problem in problems):
        lines = list(dict.fromkeys([*lines, *excuses.blamed(master, snapshot)]))
    return {"problems": lines, "is_final": gates.is_final(problems)}


def validate(master: Master, spec: dict[str, Any] | str | None = None) -> list[str]:
    """Run the full validation of the cluster, and return its problems. Writes test files."""
    return list(check_gate(master, "validated", spec, writing=True)["problems"])


def _write_test_files(master: Master, cluster: ClusterSpec, pillar: str) -> list[Problem]:
    """Have the nodes write their test files; return why some could not."""
    nodes, mark = Nodes.of(master, pillar, cluster), str(master.world.now())
    return [
        Problem(node, f"cannot write a test file: {answer.reason}")
        for node, answer in nodes.try_each(
            master.in_service(cluster), write_test_files, mark
        ).items()
        if isinstance(answer, Unknown) and not is_silent(answer)
    ]


def places_text(master: Master, spec: dict[str, Any] | None = None) -> str:
    """Return a sentence on where each VM runs, from the latest snapshot."""
    now = latest(master, spec)
    lines = guests.summary(master.cluster(spec)[1], earlier(master, now), now)
    return "; ".join(lines) or "The cluster has no VMs."


def notes(master: Master, name: str, spec: dict[str, Any] | None = None) -> list[str]:
    """Return notes for the report: VMs forced off during this run, and past resource failures.

    If the health check called ``name`` validates the deployment (``Gate.is_validation``), the notes
    also list lost SBD disks, pending VM restarts, and guests that were not checked.
    """
    cluster = master.cluster(spec)[1]
    status = combined(cluster, latest(master, spec))
    listed = list(problems_vms.past_failures(status))
    if gates.gate(name).is_validation:
        listed += problems_cluster.disks_spared(cluster, status)
        listed += problems_vms.restarts_pending(status)
        listed += guests.unchecked(cluster, status.snapshot)
    return [*incidents.sentences(master), *texts(listed)]


def earlier(master: Master, now: Snapshot) -> Snapshot:
    """Return the snapshot before the latest one, or ``now`` if there is none."""
    return master.run.earlier or now


def latest(master: Master, spec: dict[str, Any] | str | None) -> Snapshot:
    """Return the latest snapshot of this run; query the nodes if there is none yet."""
    pillar, cluster = master.cluster(spec)
    return master.run.latest or observe(master, cluster, pillar)


def observe(
    master: Master,
    cluster: ClusterSpec,
    pillar: str,
    needs: Collection[Aspect] = USUAL,
    *,
    nodes: Collection[str] | None = None,
    needed: Collection[str] = (),
    settle: int = 0,
) -> Snapshot:
    """Query the nodes, and store and return the new snapshot of the cluster's state.

    ``nodes`` defaults to all nodes that take part in this run. ``needs`` selects the kinds of facts
    to query. See ``observe_cluster`` for ``needed`` and ``settle``.
    """
    names = master.in_service(cluster) if nodes is None else nodes
    snapshot = gather.observe_cluster(
        Nodes.of(master, pillar, cluster), needs, names=names, needed=needed, settle=settle
    )
    snapshot = replace(snapshot, time=master.world.now())
    snapshot = excuses.applied(
        master, snapshot, is_partial=nodes is not None or not sickness.NEEDS.issubset(needs)
    )
    keep_as_latest(master, snapshot, is_unjudged=False)
    return snapshot


def keep_as_latest(master: Master, snapshot: Snapshot, *, is_unjudged: bool) -> None:
    """Store ``snapshot`` as the latest of this run, and record the VMs that were forced off.

    ``is_unjudged`` means that no health check has evaluated the snapshot yet. The validation of the
    deployment can then use this snapshot instead of querying the nodes again.
    """
    run = master.run
    run.earlier, run.latest, run.is_unjudged = run.latest, snapshot, is_unjudged
    incidents.remember(master, snapshot)
