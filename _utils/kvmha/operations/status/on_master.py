"""The views of a cluster that the master collects: status, explanations, support data."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.read_only import Upkeep, upkeep
from kvmha.core.unknown import Unknown
from kvmha.jobs import fencing_ledger, gather, silence
from kvmha.jobs.nodes import SILENT, Nodes, Wait, is_silent
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.master_pillar import doubtful
from kvmha.observing.facts.aspects import LOCAL, USUAL, Aspect
from kvmha.observing.facts.figures import Figures
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems.checks import status as status_of
from kvmha.observing.readers import agents as readers_agents
from kvmha.observing.readers.figures import figures
from kvmha.observing.views import explain_text
from kvmha.observing.views import support as views_support
from kvmha.observing.views.explain import Placement
from kvmha.operations.status import on_node
from kvmha.operations.status.deleted import deleted_vms
from kvmha.operations.vm.migration.starts import failing_failovers
from kvmha.stack.migration.offers import Offer

_DRIFT = frozenset({Aspect.COMPARISON, Aspect.SETTINGS})


def observe(
    master: Master,
    spec: dict[str, Any] | None = None,
    silent: float = 0,
    light: bool = False,
    drift: bool | str = False,
) -> dict[str, Any]:
    """Return the cluster as its nodes see it now: see ``kvmha_master.observe``."""
    nodes, aspects = Nodes.of(master, *master.cluster(spec), silent), LOCAL if light else USUAL
    aspects = aspects | _DRIFT if drift else aspects
    snapshot = gather.observe_cluster(nodes, aspects, all_drift=drift == "all", is_view=True)
    return dict(serialize.to_dict(snapshot))


def status(
    master: Master,
    spec: dict[str, Any] | None = None,
    silent: float = 0,
    drift: bool | str = True,
) -> dict[str, Any]:
    """Return the cluster's ``Status`` as plain data, and update the master's fencing history."""
    cluster = master.cluster(spec)[1]
    path = fencing_ledger.path_of(master.opts["cachedir"], cluster.cluster.name)
    troubles: list[str] = []
    try:
        known = fencing_ledger.read(path)
    except KvmhaError as error:
        known = {}
        troubles.append(str(error))
    nodes = Nodes.of(master, *master.cluster(spec), silent)
    if drift:
        snapshot, offers = _reports(nodes, all_drift=drift == "all")
        failing = failing_failovers(nodes, cluster, snapshot, snapshot.places, offers)
    else:
        snapshot, failing = gather.observe_cluster(nodes, USUAL, is_view=True), []
    on_other_disks = [problem.place for problem in failing if problem.code == "VM_DISKS_DIFFER"]
    deleted = deleted_vms(master, cluster, snapshot)
    cluster_status = status_of(cluster, snapshot, known, deleted, on_other_disks)
    try:
        if not troubles:
            ledger = {it.node: it for it in cluster_status.ledger}
            upkeep(Upkeep.RECORD, lambda: fencing_ledger.write(path, ledger))
    except KvmhaError as error:
        troubles.append(str(error))
    data: dict[str, Any] = serialize.to_dict(cluster_status)
    notes = [*silence.causes(master, cluster, snapshot), *doubtful(master.pillar, spec)]
    data["problems"] += map(str, failing)
    data["problem_codes"] += (problem.code for problem in failing)
    return data | {
        "problems": [*data["problems"], *troubles],
        "problem_codes": [*data["problem_codes"], *["LEDGER_UNUSABLE"] * len(troubles)],
        "notes": [*data["notes"], *map(str, notes)],
        "note_codes": [*data["note_codes"], *(note.code for note in notes)],
    }


def explain(
    master: Master,
    vm: str,
    spec: dict[str, Any] | None = None,
    silent: float = 0,
) -> dict[str, Any]:
    """Return why VM ``vm`` runs where it does, or does not run: ``text`` and its parts.

    The DC provides the explanation. If several partitions have a DC, all are shown, the quorate one
    first.
    """
    nodes = Nodes.of(master, *master.cluster(spec), silent)

    def waits(answers: Mapping[str, Placement | Unknown]) -> dict[str, Wait]:
        dcs = {it.dc for it in answers.values() if isinstance(it, Placement) and it.dc}
        return dict.fromkeys(nodes.minions.keys() - dcs, Wait.BRIEFLY) if dcs else {}

    answers = nodes.try_until(waits, nodes.minions, on_node.placement, str(vm))
    if not any(isinstance(it, Placement) and it.explanation for it in answers.values()):
        alive = [node for node, it in answers.items() if not is_silent(it)]
        answers |= nodes.try_each(alive, on_node.own_placement, str(vm))
    return explain_text.joined(vm, answers, [node for node, it in answers.items() if is_silent(it)])


def support(
    master: Master, spec: dict[str, Any] | None = None, silent: float = 0
) -> dict[str, Any]:
    """Return versions and other facts for the support report: see ``views.support.facts``."""
    pillar, cluster = master.cluster(spec)
    nodes = Nodes.of(master, pillar, cluster, silent)

    def parse(_node: str, response: Any) -> Mapping[str, Any] | Unknown:
        return response if isinstance(response, Mapping) else Unknown("invalid response")

    # Call the stable Salt function: versions matter most when a node has another release.
    answers = nodes.salt(nodes.minions, "kvmha_observe.versions", {}, parse)
    versions: dict[str, Mapping[str, Any] | None] = {
        node: {"error": it.reason} if isinstance(it, Unknown) else it
        for node, it in answers.items()
    }
    versions |= {node: None for node, it in answers.items() if it == SILENT}
    reports = nodes.try_each([node for node, it in versions.items() if it], readers_agents.report)
    agents = {node: [it.reason] if isinstance(it, Unknown) else it for node, it in reports.items()}
    return views_support.facts(cluster, master.document(spec), versions) | {"agents": agents}


def host_figures(master: Master) -> dict[str, Figures]:
    """Return memory, CPUs, space and VM usage of each node; the status reports missing nodes."""
    nodes = Nodes.of(master, *master.cluster(None))
    answers = nodes.try_each(nodes.minions, figures)
    return {node: it for node, it in answers.items() if isinstance(it, Figures)}


def _reports(nodes: Nodes, *, all_drift: bool) -> tuple[Snapshot, dict[str, Offer]]:
    """Return a snapshot with drift, and each node's report on which VMs it could start."""

    def facts(answers: Mapping[str, on_node.Report | Unknown]) -> dict[str, ObservedNode | Unknown]:
        return {name: it if isinstance(it, Unknown) else it.node for name, it in answers.items()}

    def waits(answers: Mapping[str, on_node.Report | Unknown]) -> dict[str, Wait]:
        return gather.waits(nodes, facts(answers), is_view=True)

    now, arguments = nodes.master.world.now(), (USUAL | _DRIFT, nodes.deadline, all_drift)
    answers = nodes.try_until(waits, nodes.minions, on_node.report, *arguments)
    seen = gather.snapshot_of(nodes, facts(answers))
    gather.remember_absent(nodes, seen, nodes.minions)
    offers = {
        name: it.offer for name, it in answers.items() if not isinstance(it, Unknown) and it.offer
    }
    return replace(seen, time=now), offers
