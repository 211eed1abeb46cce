"""Live migration: collecting the nodes' public keys, and which VM may come to which node."""

from __future__ import annotations

import functools
from collections.abc import Collection, Mapping
from pathlib import Path
from typing import Any

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError, Problem, texts
from kvmha.core.plan import Change, Plan
from kvmha.core.serialize import from_dict, to_dict
from kvmha.corosync import system_authkey as authkey
from kvmha.deployment import survey
from kvmha.health import answers, migration
from kvmha.health.migration import Move
from kvmha.jobs.system_health import latest
from kvmha.salt_adapter.call_minions import Answers, call_minions, patient
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.domain.needs import Needs
from kvmha.vms.libvirt import desired_migration
from kvmha.vms.libvirt import format_openssh as openssh


def plan(master: Master, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return which public keys of nodes this master does not know yet."""
    return _plan(master, spec)[0].to_dict()


def of_answers(master: Master, cluster: ClusterSpec, planned: survey.Answers) -> Plan:
    """Return the same by the answers to ``kvmha_observe.plan``, without another question."""
    return _compare(master, cluster, {node: answer.ssh for node, answer in planned.items()})[0]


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

    A node in standby has no shared storage and takes no VM: it is left out.
    """
    cluster, snapshot = master.cluster(spec)[1], latest(master, spec)
    nodes = [node for node in master.in_service(cluster) if not snapshot.is_parked(node)]
    live = [vm.name for vm in cluster.vms if vm.migrate]
    observed = _facts(master, spec, nodes, live, nodes if live else [])
    observed = answers.readable(observed, functools.partial(migration.table, cluster))
    return {
        "problems": texts(migration.check(cluster, observed)),
        "table": migration.table(cluster, observed),
    }


def check_moves(
    master: Master, moves: Collection[Move], spec: dict[str, Any] | None = None
) -> list[str]:
    """Return why one of ``moves`` would fail. Only their nodes are asked."""
    return texts(_failures(master, moves, spec))


def _failures(
    master: Master, moves: Collection[Move], spec: dict[str, Any] | None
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
    observed = _facts(master, spec, nodes, [move.vm for move in live], targets)
    parked = list(filter(latest(master, spec).is_parked, nodes))
    check = functools.partial(migration.check_moves, cluster, planned=moves, parked=parked)
    return check(answers.readable(observed, check))


def check_deployment(master: Master, spec: dict[str, Any] | None = None) -> list[str]:
    """Return why a live migration that the plan of this run has announced would fail."""
    if (held := master.run.deployment.held) is not None:
        return list(held)
    return texts(_planned_failures(master, spec))


def _planned_failures(master: Master, spec: dict[str, Any] | None) -> list[Problem]:
    stay = {vm.name for vm in master.cluster(spec)[1].vms if not vm.migrate}
    moves = [move for move in master.run.deployment.moves if move.is_live and move.vm not in stay]
    return _failures(master, moves, spec)


def hold_failing(master: Master, spec: dict[str, Any] | None = None) -> list[str]:
    """Keep the VMs whose migration would fail on their hosts, for the rest of this run.

    Returns the problems, unless each belongs to one VM.
    """
    failures, planned = _planned_failures(master, spec), master.run.deployment.moves
    places = {f"{move.vm} on {move.target}": move for move in planned}
    failing, problems = {places.get(failure.place) for failure in failures}, texts(failures)
    if None in failing:
        return problems
    if failing:
        targets = {move.resource: "" if move in failing else move.target for move in planned}
        master.run.deployment.targets = targets
        for problem in problems:
            master.progress(f"  {problem}")
        problems.append("These VMs keep their hosts and their location rules.")
    master.run.deployment.held = problems
    return []


def ask(
    master: Master, spec: dict[str, Any] | None, nodes: Collection[str], function: str, **more: Any
) -> Answers:
    """Call ``function`` on ``nodes``, if there are any, and wait for busy ones."""
    if not nodes:
        return {}
    pillar, cluster = master.cluster(spec)
    cmd, seconds = patient(master.cmd, cluster), cluster.deadlines.answer / 1000
    return call_minions(
        cmd, cluster, function, more | {"spec": pillar}, timeout=seconds, nodes=nodes
    )


def _facts(
    master: Master,
    spec: dict[str, Any] | None,
    nodes: list[str],
    live: list[str],
    targets: list[str],
) -> dict[str, Any]:
    """Ask ``nodes`` what the running VMs ``live`` need, and then what each node has."""
    call = functools.partial(ask, master, spec)
    first = call(nodes if live else (), "libvirt_migration.running", vms=live)
    first = {node: {"domains": {}} for node in nodes} | answers.readable(first, _needs)
    able = dict(answers.values(first, "domains"))
    second = call(able, "libvirt_migration.facts", domains=_needs(first), targets=targets)
    return first | {
        node: answer
        if answer is None or "error" in answer
        else {"migration": answer | {"domains": able[node]}}
        for node, answer in second.items()
    }


def _needs(observed: answers.Observations) -> dict[str, Any]:
    return {
        name: to_dict(from_dict(Needs, domain["needs"]))
        for answer in observed.values()
        if answer is not None and "error" not in answer
        for name, domain in answer["domains"].items()
    }


def _plan(master: Master, spec: dict[str, Any] | None) -> tuple[Plan, dict[str, Any]]:
    """Return the plan, and node -> what it shows of itself; former nodes are left out."""
    cluster = master.cluster(spec)[1]
    observed = ask(master, spec, master.in_service(cluster), "libvirt_migration.identity")
    return _compare(master, cluster, observed)


def _compare(
    master: Master, cluster: ClusterSpec, observed: answers.Observations
) -> tuple[Plan, dict[str, Any]]:
    problems = [*answers.silent(observed), *answers.broken(observed)]
    if problems:
        raise KvmhaError("\n".join(texts(problems)))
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
    if not identity:
        return None
    keys = [identity.get("key", ""), *identity.get("host_keys", ())]
    return ", ".join(map(openssh.fingerprint, filter(None, keys)))


def _path(master: Master, cluster: ClusterSpec) -> Path:
    return authkey.path_of(master.config_folder, cluster.cluster.name).with_name("ssh.json")
