"""What the master tells of a cluster, from all its nodes: status, explanations, support data."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.health import explain_text, system_fencing_history, system_gather
from kvmha.health import support as health_support
from kvmha.health.problems import status as status_of
from kvmha.health.snapshot import Snapshot
from kvmha.jobs import system_silence as silence
from kvmha.jobs.system_nodes import Nodes
from kvmha.observing.facts.aspects import LOCAL, USUAL, Aspect
from kvmha.salt_adapter.call_minions import Answers, Awaited, call_minions_fast, doubtful
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec
from kvmha.status.figures import Figures
from kvmha.status.system_deleted import deleted_vms
from kvmha.status.system_node import figures


def observe(
    master: Master,
    spec: dict[str, Any] | None = None,
    silent: float = system_gather.SILENT,
    light: bool = False,
    drift: bool | str = False,
    *,
    awaits_members: bool = False,
) -> dict[str, Any]:
    """Return the cluster as its nodes see it now: see ``kvmha_master.observe``."""
    snapshot = _observe(
        master, spec, silent, light=light, drift=drift, awaits_members=awaits_members
    )
    return dict(serialize.to_dict(snapshot))


def status(
    master: Master,
    spec: dict[str, Any] | None = None,
    silent: float = system_gather.SILENT,
    drift: bool | str = True,
) -> dict[str, Any]:
    """Return the cluster as plain data of ``Status``, and keep the history of fencing."""
    cluster = master.cluster(spec)[1]
    path = system_fencing_history.path_of(master.opts["cachedir"], cluster.cluster.name)
    troubles: list[str] = []
    try:
        known = system_fencing_history.read(path)
    except KvmhaError as error:
        known = {}
        troubles.append(str(error))
    snapshot = _observe(master, spec, silent, drift=drift, awaits_members=True)
    cluster_status = status_of(cluster, snapshot, known, deleted_vms(master, cluster, snapshot))
    try:
        if not troubles:
            system_fencing_history.write(path, {it.node: it for it in cluster_status.ledger})
    except KvmhaError as error:
        troubles.append(str(error))
    data: dict[str, Any] = serialize.to_dict(cluster_status)
    notes = [*silence.causes(master, cluster, snapshot), *doubtful(master.pillar, spec)]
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
    silent: float = system_gather.SILENT,
) -> dict[str, Any]:
    """Return why VM ``vm`` runs where it does, or does not run: ``text`` and its parts.

    The DC is asked; where partitions have one each, all of them, the quorate one first.
    """
    pillar, cluster = master.cluster(spec)

    def dcs(answers: Sequence[Mapping[str, Any]]) -> Iterable[str]:
        """The DC runs the scheduler, while the others only name it."""
        return {str(answer["dc"]) for answer in answers if answer.get("dc")}

    for always in (False, True):
        arguments = {"spec": pillar, "vm": vm, "always": always}
        answers = _ask(master, cluster, "kvmha_observe.explain", silent, arguments, awaited=dcs)
        if any(answer and answer.get("headline") for answer in answers.values()):
            break
    return explain_text.joined(vm, answers)


def support(
    master: Master, spec: dict[str, Any] | None = None, silent: float = system_gather.SILENT
) -> dict[str, Any]:
    """Return what the support report tells beside plan and status: see ``kvmha.health.support``."""
    cluster = master.cluster(spec)[1]
    answers = _ask(master, cluster, "kvmha_observe.versions", silent, {})
    return health_support.facts(cluster, master.document(spec), answers)


def host_figures(master: Master) -> dict[str, Figures]:
    """Return the figures of the nodes that respond; the status reports those that do not."""
    nodes = Nodes.of(master, *master.cluster(None))
    answers = nodes.try_each(nodes.minions, figures)
    return {node: it for node, it in answers.items() if isinstance(it, Figures)}


def _ask(
    master: Master,
    cluster: ClusterSpec,
    function: str,
    silent: float,
    kwargs: dict[str, Any],
    *,
    awaited: Awaited | None = None,
) -> Answers:
    publish, clock = master.publish, master.world.clock
    return call_minions_fast(
        publish, cluster, function, kwargs, silent=float(silent), clock=clock, awaited=awaited
    )


def _observe(
    master: Master, spec: dict[str, Any] | None, silent: float, **options: Any
) -> Snapshot:
    needs, drift = LOCAL if options.get("light") else USUAL, options.get("drift")
    needs |= {Aspect.COMPARISON} if drift else set()
    nodes = Nodes.of(master, *master.cluster(spec), silent)
    return system_gather.observe_cluster(nodes, needs, all_drift=drift == "all")
