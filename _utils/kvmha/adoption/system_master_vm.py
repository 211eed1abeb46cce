"""Existing libvirt VMs taken under the cluster, without copying their disks.

The steps are taken by the nodes, by their module ``kvmha_adopt``.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Plan
from kvmha.jobs.system_job import Job, plan_of
from kvmha.jobs.system_runner import Step, Work, run
from kvmha.operations.maintenance.system_master import end_command
from kvmha.pillar import load
from kvmha.salt_adapter.call_minions import call_all_minions
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.vms.adopt import desired as adopt
from kvmha.vms.domain import desired as domain_desired
from kvmha.vms.domain import format as domain

_REACH = "kvmha_adopt.list_reachable"


def apply(
    master: Master,
    vm: str,
    node: str = "",
    *,
    live: bool = False,
    allow: AllowanceLike = "resource_restart",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Adopt ``vm`` from ``node``, by default its only host; see ``salt-run kvmha.adopt_vm``."""
    work, title = partial(_work, vm=vm, node=node, live=live), f"the adoption of {vm}"
    return run(master, title, work, allow=allow, confirm=confirm, test=test, node=node)


def _work(job: Job, vm: str, node: str, *, live: bool) -> Work:
    case = case_of(job, vm, node, live=live)
    if not case.todo:
        return Work(notes=case.todo.notes)
    steps = []
    for change in case.todo.changes:
        title, act = _STEPS[change.address.rpartition(":")[2]]
        steps.append(Step(Plan((change,)), partial(act, job, case), f"{vm}: {title}"))
    how = "while it keeps running" if live else "which shuts it down if it runs, and starts it"
    return Work(
        [*steps, Step(Plan(), partial(_until_it_runs, job, case))],
        confirm=vm,
        effect=f"hands {vm} over to the cluster, {how}",
        command=("adopt_vm", vm, f"from={case.host}", *(["live=True"] if live else [])),
        backup=f"before adopting {vm}",
        notes=case.todo.notes,
        closing=lambda: case.todo.notes,
    )


def case_of(job: Job, name: str, node: str, *, live: bool) -> adopt.Case:
    """Look at all nodes; return the adoption, or raise Refused with all that is in the way."""
    document, cluster = job.master.document(None), job.cluster
    if not cluster.storage.filesystems:
        raise KvmhaError(f"{name} needs a cluster filesystem", hint="see storage.filesystems")
    answers = job.call([member.name for member in cluster.nodes], "kvmha_adopt.observe", vm=name)
    observed = {member: _to_observed(answer) for member, answer in answers.items()}
    source = _host(name, node, observed)
    text = answers[source].get("xml") or next(iter(answers[source]["placed"].values()))
    root = domain.parse(text, where=f"the domain {name} on {source}")
    nets = adopt.networks(root)
    needs = {
        "paths": [part.path for part in adopt.list_parts(root)],
        "bridges": [network for kind, network in nets if kind == "bridge"],
        "networks": [network for kind, network in nets if kind == "network"],
    }
    here = call_all_minions(job.master.cmd, cluster, _REACH, needs, nodes={source})[source]["paths"]
    snippet = adopt.snippet(cluster, name, root, source, here)
    whole, known = adopt.with_vm(document, snippet)
    reasons = adopt.in_the_way(name, observed, source, live=live)
    if document.get("unmanaged") == "remove" and not known:
        reasons.append(
            "the VM is not in the pillar, which sets unmanaged: remove, so the next deployment "
            f"would remove it (hint: add it to vms first: {snippet})"
        )
    if unreachable := adopt.check(cluster, root, _reach_from_all(job, needs, here)):
        reasons += [
            f"{out} is in maintenance, without the shared storage (hint: {end_command(out)})"
            for out in job.snapshot.out_of_service
        ] or unreachable
    if observed[source].resource == "":
        reasons += _pending(job, name, source)
    _refuse(name, reasons)
    bigger = load(whole)
    vm = domain_desired.find(bigger, name)
    _refuse(name, adopt.added_disks(bigger, vm, root))
    notes = [*adopt.notes(bigger, vm, root, live=live), f"for the pillar, under vms: {snippet}"]
    plan = adopt.plan(bigger, vm, source, observed[source], notes, live=live)
    return adopt.Case(vm, source, live, plan, snippet)


def _refuse(name: str, reasons: list[str]) -> None:
    if reasons:
        raise Refused("\n  ".join([f"{name} is not adopted:", *reasons]))


def _reach_from_all(
    job: Job, needs: dict[str, Any], here: dict[str, dict[str, Any]]
) -> dict[str, dict[str, Any]]:
    """Return what every node has, asked by the names that last: /dev/sdc is another disk there."""
    names = {path: view.get("stable") or path for path, view in here.items()}
    paths = list(names.values())
    answers = call_all_minions(job.master.cmd, job.cluster, _REACH, needs | {"paths": paths})
    for answer in answers.values():
        answer["paths"] = {path: answer["paths"][name] for path, name in names.items()}
    return answers


def _to_observed(answer: dict[str, Any]) -> adopt.Observed:
    fields = adopt.Observed.__dataclass_fields__
    facts = {key: value for key, value in answer.items() if key in fields}
    lists = {key: tuple(facts.get(key, ())) for key in ("snapshots", "hosts")}
    return adopt.Observed(**{**facts, **lists, "placed": bool(answer.get("placed"))})


def _host(name: str, node: str, observed: dict[str, adopt.Observed]) -> str:
    """Return the node that ``name`` is taken from."""
    owners = [owner for owner, state in observed.items() if state.persistent]
    owners = owners or [owner for owner, state in observed.items() if state.runs or state.placed]
    owners.sort(key=lambda owner: not observed[owner].runs)  # all hosts see the placed XML
    if node and node not in owners:
        raise KvmhaError(
            f"{node} has no VM {name}", hint=f"found on {', '.join(owners) or 'no node'}"
        )
    if not owners:
        raise KvmhaError(
            f"no node has a libvirt domain {name}", hint="see: salt '*' libvirt_domain.status"
        )
    return node or owners[0]


def _pending(job: Job, name: str, node: str) -> list[str]:
    """Return what the cluster would change anyway: it is not to come along unseen."""
    answer = job.call([node], "kvmha_adopt.other_changes", vm=name)[node]
    return [
        f"the cluster differs from the pillar: {change.text()} (hint: salt-run kvmha.deploy)"
        for change in plan_of(node, answer).changes
    ]


def _order(function: str, job: Job, case: adopt.Case, **kwargs: Any) -> None:
    """Have the VM's host do a step: what the user confirmed is confirmed to it."""
    kwargs |= {"vm": case.vm.name, "confirm": case.vm.name}
    function = f"kvmha_adopt.{function}"
    call_all_minions(job.master.cmd, job.cluster, function, kwargs, nodes={case.host})


def _shut_down(job: Job, case: adopt.Case) -> None:
    _order("shut_down", job, case, timeout=case.vm.stop_timeout / 1000)


def _write_xml(job: Job, case: adopt.Case) -> None:
    _order("write_xml", job, case, item=case.snippet, spec=job.pillar)


def _add_resource(job: Job, case: adopt.Case) -> None:
    """Let the CIB have the resource; for a running VM unmanaged, until the cluster has seen it."""
    _order("add_resource", job, case, item=case.snippet, spec=job.pillar, live=case.live)
    if case.live:
        _until_it_runs(job, case)


# By the last word of a change's address: the progress line, and the action.
_STEPS: dict[str, tuple[str, Callable[[Job, adopt.Case], None]]] = {
    "shutdown": ("shutting down", _shut_down),
    "xml": ("writing its domain XML", _write_xml),
    "resource": ("adding its resource", _add_resource),
    "definition": ("undefining it in libvirt", partial(_order, "undefine")),
    "managed": ("letting Pacemaker manage it", partial(_order, "manage_resource")),
}


def _until_it_runs(job: Job, case: adopt.Case) -> None:
    vm, host = case.vm.name, case.host

    def missing() -> str:
        hosts = _to_observed(job.call([host], "kvmha_adopt.observe", vm=vm)[host]).hosts
        if case.live and hosts and hosts != (host,):
            return f"vm-{vm} is active on {', '.join(hosts)}, expected only on {host}"
        return "" if hosts else f"vm-{vm} is not reported as running (hint: see crm_mon -1r)"

    job.master.wait(missing, timeout=job.cluster.deadlines.resources / 1000, interval=3)
