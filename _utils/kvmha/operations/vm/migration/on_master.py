"""Live migration: collecting the nodes' public keys, and which VM may come to which node."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Problem, texts
from kvmha.core.plan import Change, Plan
from kvmha.core.serialize import to_dict
from kvmha.core.unknown import Unknown
from kvmha.jobs.health import latest
from kvmha.jobs.job import Job
from kvmha.jobs.nodes import Nodes, required
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Aspect
from kvmha.operations.plans import survey
from kvmha.operations.plans.decisions import Move, decisions
from kvmha.operations.vm.migration import moves as migration
from kvmha.stack.corosync import authkey
from kvmha.stack.migration import on_node
from kvmha.stack.migration.offers import Offers, Question, known
from kvmha.stack.vms.libvirt import desired_migration


def plan(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return which public keys of nodes this master does not know yet."""
    return _plan(master, spec)[0].to_dict()


def of_answers(master: Master, cluster: ClusterSpec, planned: survey.Answers) -> Plan:
    """Return the same by the answers to the survey, without another question."""
    keys = {
        node: Unknown(str(answer.ssh["error"])) if "error" in answer.ssh else answer.ssh
        for node, answer in planned.items()
    }
    return _compare(master, cluster, required(keys))[0]


def apply(
    master: Master, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Keep the public keys that the nodes show, each under the name of the node that was asked."""
    todo, identities = _plan(master, spec)
    todo.refuse_stale(expect)
    if todo:
        text = records.text_of(identities, sort_keys=True)
        path, owner = _path(master, master.cluster(spec)[1]), master.opts.get("user", "")
        authkey.keep(path, text.encode(), mode=0o644, owner=owner)
    return todo.to_dict()


def matrix(master: Master, spec: dict[str, Any] | None = None) -> dict[str, list[str]]:
    """Ask the nodes about each VM; return ``problems`` and a ``table``.

    A node in standby has no shared storage and takes no VM: it is left out. A deployment that
    changes only some VMs asks only about those.
    """
    cluster, snapshot = master.cluster(spec)[1], latest(master, spec)
    if (due := decisions(master.run).due) and (changed := due.changed_vms(cluster)):
        cluster = replace(cluster, vms=tuple(vm for vm in cluster.vms if vm.name in changed))
    later = {vm.name for vm in master.run.deferred} | snapshot.installing
    if later:  # they have no XML yet
        cluster = replace(cluster, vms=tuple(vm for vm in cluster.vms if vm.name not in later))
    nodes = [node for node in master.in_service(cluster) if not snapshot.is_parked(node)]
    live = tuple(vm.name for vm in cluster.vms if vm.migrate)
    question = Question(tuple(vm.name for vm in cluster.vms), live, tuple(nodes if live else ()))
    offers = ask(master, spec, nodes, question)
    offers = _with_arrivals(master, spec, offers, dict.fromkeys(live, nodes))
    return {
        "problems": texts(migration.check(cluster, offers)),
        "table": migration.table(cluster, offers, is_brief=due is not None),
    }


def failing_moves(
    job: Job,
    todo: Plan,
    waited_for: Collection[str] = (),
    offers: Offers | None = None,
    unheard: Collection[str] = (),
) -> list[str]:
    """Return why VMs that ``todo`` moves would not arrive, once those ``waited_for`` have no job.

    Without a change, the moves are those of an earlier run, and under way. VMs may leave hosts that
    are ``unheard``.
    """
    own = {vm.resource for vm in job.cluster.vms}
    if Aspect.ADOPTION not in job.needs and todo.placement.keys() - own:
        job.look(job.needs | {Aspect.ADOPTION})  # for the names of adopted VMs
    planned = [
        replace(it, after_jobs=it.vm in waited_for) for it in migration.moves(todo, job.snapshot)
    ]
    if not todo:
        return []
    sick, hint = job.snapshot.sick_hosts, "wait until salt-run kvmha.status is healthy"
    if targets := sorted(sick.keys() & {move.target for move in planned}):
        return texts(Problem(it, f"is sick, and takes no VM: {sick[it]}", hint) for it in targets)
    # Only the target can be asked then, as for a start there.
    planned = [
        replace(it, source=it.target, is_live=False) if it.source in unheard else it
        for it in planned
    ]
    return check_moves(job.master, planned, offers=offers)


def check_moves(
    master: Master,
    moves: Collection[Move],
    spec: dict[str, Any] | None = None,
    offers: Offers | None = None,
) -> list[str]:
    """Return why one of ``moves`` would fail. Only their nodes are asked.

    ``offers`` that have come with another answer save the job, if they cover all moves.
    """
    return texts(_failures(master, moves, spec, offers))


def _failures(
    master: Master,
    moves: Collection[Move],
    spec: dict[str, Any] | None,
    offers: Offers | None = None,
) -> list[Problem]:
    if not moves:
        return []
    cluster = master.cluster(spec)[1]
    ends = {node for move in moves for node in (move.source, move.target)}
    nodes = [node.name for node in cluster.nodes if node.name in ends]
    live = [move for move in moves if move.is_live]
    # An adopted VM has its own way to other hosts, which is not tried.
    own = {vm.name for vm in cluster.vms}
    targets = sorted({move.target for move in live if move.vm in own})
    vms = sorted({move.vm for move in moves} & own)
    question = Question(tuple(vms), tuple(move.vm for move in live), tuple(targets))
    given = {node: it for node, it in known(offers or {}).items() if it.answers(question)}
    if ends <= {*given} and all(
        move.vm in given[move.source].running and move.target in given[move.source].peers
        for move in live
    ):
        offers = {node: given[node] for node in nodes}
    else:
        offers = ask(master, spec, nodes, question)
    arrivals = {move.vm: [it.target for it in live if it.vm == move.vm] for move in live}
    offers = _with_arrivals(master, spec, offers, arrivals)
    parked = list(filter(latest(master, spec).is_parked, nodes))
    return migration.check_moves(cluster, offers, moves, parked)


def check_deployment(master: Master, spec: dict[str, Any] | None = None) -> list[str]:
    """Return why a live migration that the plan of this run has announced would fail."""
    if (held := decisions(master.run).held) is not None:
        return list(held)
    return texts(_planned_failures(master, spec))


def _planned_failures(master: Master, spec: dict[str, Any] | None) -> list[Problem]:
    stay = {vm.name for vm in master.cluster(spec)[1].vms if not vm.migrate}
    moves = [move for move in decisions(master.run).moves if move.is_live and move.vm not in stay]
    return _failures(master, moves, spec)


def hold_failing(master: Master, spec: dict[str, Any] | None = None) -> list[str]:
    """Keep the VMs whose migration would fail on their hosts, for the rest of this run.

    Returns the problems, unless each belongs to one VM.
    """
    failures, planned = _planned_failures(master, spec), decisions(master.run).moves
    places = {f"{move.vm} on {move.target}": move for move in planned}
    failing, problems = {places.get(failure.place) for failure in failures}, texts(failures)
    if None in failing:
        return problems
    if failing:
        targets = {move.resource: "" if move in failing else move.target for move in planned}
        decisions(master.run).targets = targets
        for problem in problems:
            master.progress(f"  {problem}")
        problems.append("These VMs keep their hosts and their location rules.")
    decisions(master.run).held = problems
    return []


def ask(
    master: Master, spec: dict[str, Any] | None, nodes: Collection[str], question: Question
) -> Offers:
    """Put ``question`` to ``nodes``, with one Salt job."""
    offers = Nodes.of(master, *master.cluster(spec)).try_each(nodes, on_node.offer, question)
    short = [node for node, offer in known(offers).items() if not offer.answers(question)]
    return {**offers, **dict.fromkeys(short, Unknown("invalid response: a VM is missing"))}


def _with_arrivals(
    master: Master,
    spec: dict[str, Any] | None,
    offers: Offers,
    targets: Mapping[str, Collection[str]],
) -> Offers:
    """Ask the ``targets`` of each running domain about needs that its XML file does not name."""
    first, result = known(offers), dict(offers)
    unchecked = [
        (node, name, domain.fit.needs)
        for host, source in first.items()
        for name, domain in source.running.items()
        for node in targets.get(name, ())
        if node != host and node in first and not first[node].arrival(name, domain)
    ]
    needs = {name: it for _, name, it in unchecked}
    vms = tuple(vm.name for vm in master.cluster(spec)[1].vms if vm.name in needs)
    nodes = {node for node, _, _ in unchecked}
    for node, more in ask(master, spec, nodes, Question(vms, needs=needs)).items():
        if isinstance(more, Unknown):
            result[node] = more
        else:
            cpus = {**first[node].cpus, **more.cpus}
            result[node] = replace(first[node], fits=more.fits, cpus=cpus)
    return result


def _plan(master: Master, spec: dict[str, Any] | None) -> tuple[Plan, dict[str, Any]]:
    """Return the plan, and the public keys by node; former nodes are left out."""
    pillar, cluster = master.cluster(spec)
    nodes = Nodes.of(master, pillar, cluster)
    keys = nodes.ask_each(master.in_service(cluster), on_node.identity)
    return _compare(master, cluster, to_dict(keys))


def _compare(
    master: Master, cluster: ClusterSpec, observed: Mapping[str, Mapping[str, Any] | None]
) -> tuple[Plan, dict[str, Any]]:
    identities = {node: answer for node, answer in observed.items() if answer}
    desired_migration.identities(identities)
    path = _path(master, cluster)
    text = files.read(path)
    known = records.parse_cache(dict[str, dict[str, Any]], text, path) or {}
    identities |= {node: known[node] for node in master.run.out if node in known}
    changes = []
    for node in dict.fromkeys([*known, *identities]):
        old, new = known.get(node), identities.get(node)
        if old != new:
            shown = (_fingerprints(old), _fingerprints(new))
            changes.append(Change.between(f"master:ssh[{node}]", *shown))
    notes = [f"{node} has no migration key yet" for node in observed if node not in identities]
    return Plan(tuple(changes), text or "", tuple(notes)), identities


def _fingerprints(identity: Mapping[str, Any] | None) -> str | None:
    try:
        return desired_migration.identities({"": identity})[""].describe() if identity else None
    except KvmhaError:
        return "damaged"


def _path(master: Master, cluster: ClusterSpec) -> Path:
    return authkey.path_of(master.config_folder, cluster.cluster.name).with_name("ssh.json")
