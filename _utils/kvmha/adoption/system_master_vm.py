"""Existing libvirt VMs taken under the cluster, without copying their disks.

The steps are taken by the nodes, by their module ``kvmha_adopt``.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kvmha.backup import system_master as backups
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Plan
from kvmha.jobs import system_lock as lock
from kvmha.pillar import load
from kvmha.salt_adapter.call_minions import call_all_minions
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.adopt import desired as adopt
from kvmha.vms.domain import desired as domain_desired
from kvmha.vms.domain import format as domain

_REACH = "kvmha_adopt.list_reachable"


def plan(
    master: Master,
    vm: str,
    node: str = "",
    *,
    live: bool = False,
    spec: dict[str, Any] | None = None,
) -> dict[str, Any]:
    """Return the steps to take VM ``vm`` from ``node`` under the cluster.

    Without ``node`` it is the one that has it. Raises Refused with everything that is in the
    way. Empty when it is adopted. ``snippet`` is its item for ``vms`` in the pillar.
    """
    case = _case(master, spec, vm, node, live)
    return case.todo.to_dict() | {"snippet": case.snippet}


def apply(
    master: Master,
    vm: str,
    node: str = "",
    *,
    live: bool = False,
    spec: dict[str, Any] | None = None,
    confirm: str = "",
    expect: str | None = None,
) -> dict[str, Any]:
    """Do what ``plan`` says, step by step; a run that was cut short is continued by the next.

    ``confirm`` must be the VM's name once more. Without ``live`` the VM is shut down first,
    within its ``stop_timeout`` and never by force, and the cluster starts it.
    """
    lock.acquire(master, master.cluster(spec)[1], f"the adoption of {vm}")
    case = _case(master, spec, vm, node, live)
    case.todo.refuse_stale(expect)
    if case.todo and confirm != vm:
        effect = "keeps running" if live else "is shut down and started again by the cluster"
        raise Refused(f"adopting {vm} was not confirmed: it {effect}", hint=f"add confirm={vm}")
    gaps = backups.around_change(master, f"before adopting {vm}").notes if case.todo else ()
    for change in case.todo.changes:
        _STEPS[change.address.rpartition(":")[2]](master, case)
        master.progress(f"adopt: done: {change.text()}")
    if case.todo:
        _until_it_runs(master, case)
    return case.todo.noted(*gaps).to_dict() | {"snippet": case.snippet}


def _case(
    master: Master, spec: dict[str, Any] | None, name: str, node: str, live: bool
) -> adopt.Case:
    """Look at all nodes; return the adoption, or raise Refused with all that is in the way."""
    document, (pillar, cluster) = master.document(spec), master.cluster(spec)
    if not cluster.storage.filesystems:
        raise KvmhaError(f"{name} needs a cluster filesystem", hint="see storage.filesystems")
    answers = call_all_minions(
        master.cmd, cluster, "kvmha_adopt.observe", {"vm": name, "spec": pillar}
    )
    observed = {member: _to_observed(answer) for member, answer in answers.items()}
    source = _host(cluster, name, node, observed)
    text = answers[source].get("xml") or next(iter(answers[source]["placed"].values()))
    root = domain.parse(text, where=f"the domain {name} on {source}")
    paths = [part.path for part in adopt.list_parts(root)]
    nets = adopt.networks(root)
    needs = {
        "paths": paths,
        "bridges": [network for kind, network in nets if kind == "bridge"],
        "networks": [network for kind, network in nets if kind == "network"],
    }
    here = call_all_minions(master.cmd, cluster, _REACH, needs, nodes={source})[source]["paths"]
    reached = _reach_from_all(master, cluster, needs, here)
    snippet = adopt.snippet(cluster, name, root, source, here)
    whole, known = adopt.with_vm(document, snippet)
    reasons = adopt.in_the_way(name, observed, source, live=live)
    if document.get("unmanaged") == "remove" and not known:
        reasons.append(
            "the VM is not in the pillar, which sets unmanaged: remove, so the next deployment "
            f"would remove it (hint: add it to vms first: {snippet})"
        )
    reasons += adopt.check(cluster, root, reached)
    if observed[source].resource == "":
        reasons += _pending(master, pillar, name, source, cluster)
    _refuse(name, reasons)
    bigger = load(whole)
    vm = domain_desired.find(bigger, name)
    _refuse(name, adopt.added_disks(bigger, vm, root))
    notes = [*adopt.notes(bigger, vm, root, live=live), f"for the pillar, under vms: {snippet}"]
    plan = adopt.plan(bigger, vm, source, observed[source], notes, live=live)
    return adopt.Case(pillar, bigger, name, source, live, plan, snippet)


def _refuse(name: str, reasons: list[str]) -> None:
    if reasons:
        raise Refused("\n  ".join([f"{name} is not adopted:", *reasons]))


def _reach_from_all(
    master: Master, cluster: ClusterSpec, needs: dict[str, Any], here: dict[str, dict[str, Any]]
) -> dict[str, dict[str, Any]]:
    """Return what every node has, asked by the names that last: /dev/sdc is another disk there."""
    names = {path: view.get("stable") or path for path, view in here.items()}
    paths = list(names.values())
    answers = call_all_minions(master.cmd, cluster, _REACH, needs | {"paths": paths})
    for answer in answers.values():
        answer["paths"] = {path: answer["paths"][name] for path, name in names.items()}
    return answers


def _to_observed(answer: dict[str, Any]) -> adopt.Observed:
    fields = adopt.Observed.__dataclass_fields__
    facts = {key: value for key, value in answer.items() if key in fields}
    lists = {key: tuple(facts.get(key, ())) for key in ("snapshots", "hosts")}
    return adopt.Observed(**{**facts, **lists, "placed": bool(answer.get("placed"))})


def _host(cluster: ClusterSpec, name: str, node: str, observed: dict[str, adopt.Observed]) -> str:
    """Return the node that ``name`` is taken from."""
    owners = [owner for owner, state in observed.items() if state.persistent]
    owners = owners or [owner for owner, state in observed.items() if state.runs or state.placed]
    if node and cluster.node(node) is None:
        raise KvmhaError(f"there is no node {node}", hint=f"known nodes: {', '.join(observed)}")
    if node and node not in owners:
        raise KvmhaError(
            f"{node} has no VM {name}", hint=f"found on {', '.join(owners) or 'no node'}"
        )
    if not owners:
        raise KvmhaError(
            f"no node has a libvirt domain {name}", hint="see: salt '*' libvirt_domain.status"
        )
    return node or owners[0]


def _pending(master: Master, pillar: str, name: str, node: str, cluster: ClusterSpec) -> list[str]:
    """Return what the cluster would change anyway: it is not to come along unseen."""
    plan = call_all_minions(
        master.cmd, cluster, "kvmha_adopt.other_changes", {"vm": name, "spec": pillar}, nodes={node}
    )[node]
    return [
        f"the cluster differs from the pillar: {change.text()} (hint: salt-run kvmha.deploy)"
        for change in Plan.from_dict(plan).changes
    ]


def _shut_down(master: Master, case: adopt.Case) -> None:
    timeout = domain_desired.find(case.cluster, case.vm).stop_timeout / 1000
    _call_host(master, case, "kvmha_adopt.shut_down", {"timeout": timeout})


def _add_resource(master: Master, case: adopt.Case) -> None:
    """Let the CIB have the resource; for a running VM unmanaged, until the cluster has seen it."""
    _call_host(master, case, "kvmha_adopt.add_resource", _item(case) | {"live": case.live})
    if case.live:
        _until_it_runs(master, case)


_STEPS: dict[str, Callable[[Master, adopt.Case], None]] = {
    "shutdown": _shut_down,
    "xml": lambda master, case: _call_host(master, case, "kvmha_adopt.write_xml", _item(case)),
    "resource": _add_resource,
    "definition": lambda master, case: _call_host(master, case, "kvmha_adopt.undefine", {}),
    "managed": lambda master, case: _call_host(master, case, "kvmha_adopt.manage_resource", {}),
}


def _item(case: adopt.Case) -> dict[str, Any]:
    return {"vm": case.vm, "item": case.snippet, "spec": case.pillar}


def _until_it_runs(master: Master, case: adopt.Case) -> None:
    def missing() -> str:
        hosts = _to_observed(_observe_vm(master, case)).hosts
        if case.live and hosts and hosts != (case.host,):
            return f"vm-{case.vm} is active on {', '.join(hosts)}, expected only on {case.host}"
        return "" if hosts else f"vm-{case.vm} is not reported as running (hint: see crm_mon -1r)"

    master.wait(missing, timeout=case.cluster.deadlines.resources / 1000, interval=3)


def _observe_vm(master: Master, case: adopt.Case) -> dict[str, Any]:
    kwargs = {"vm": case.vm, "spec": case.pillar}
    function = "kvmha_adopt.observe"
    return call_all_minions(master.cmd, case.cluster, function, kwargs, nodes={case.host})[
        case.host
    ]


def _call_host(master: Master, case: adopt.Case, function: str, kwargs: dict[str, Any]) -> None:
    """Have the VM's host do a step: what the user confirmed is confirmed to it."""
    arguments = {"vm": case.vm, "confirm": case.vm, **kwargs}
    call_all_minions(master.cmd, case.cluster, function, arguments, nodes={case.host})
