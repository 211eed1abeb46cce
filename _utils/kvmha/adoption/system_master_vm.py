"""Existing libvirt VMs taken under the cluster, without copying their disks."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.adoption import system_node_vm as node_vm
from kvmha.config_backup.system_master import around_change
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import Plan
from kvmha.jobs.system_job import Job
from kvmha.jobs.system_runner import Step, Work, run
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.maintenance.system_master import end_command
from kvmha.pillar import load
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.vms.adopt import desired as adopt
from kvmha.vms.domain import desired as domain_desired
from kvmha.vms.domain import format as domain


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
    return run(master, title, work, allow=allow, confirm=confirm, test=test, node=node, needs=BASIC)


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
        backup=partial(around_change, reason=f"before adopting {vm}"),
        notes=case.todo.notes,
        closing=lambda: case.todo.notes,
    )


def case_of(job: Job, name: str, node: str, *, live: bool) -> adopt.Case:
    """Look at all nodes; return the adoption, or raise Refused with all that is in the way."""
    document, cluster = job.master.document(None), job.cluster
    if not cluster.storage.filesystems:
        raise KvmhaError(f"{name} needs a cluster filesystem", hint="see storage.filesystems")
    observed = job.ask_each([member.name for member in cluster.nodes], node_vm.observe, name)
    source = _host(name, node, observed)
    text = observed[source].xml or next(iter(observed[source].placed.values()), "")
    root = domain.parse(text, where=f"the domain {name} on {source}")
    paths = {part.path: part.path for part in adopt.list_parts(root)}
    here = _reach(job, [source], root, paths)[source].paths
    snippet = adopt.snippet(cluster, name, root, source, here)
    whole, known = adopt.with_vm(document, snippet)
    reasons = adopt.in_the_way(name, observed, source, live=live)
    if document.get("unmanaged") == "remove" and not known:
        reasons.append(
            "the VM is not in the pillar, which sets unmanaged: remove, so the next deployment "
            f"would remove it (hint: add it to vms first: {snippet})"
        )
    stable = {path: it.stable or path for path, it in here.items()}  # /dev/sdc differs by host
    if unreachable := adopt.check(cluster, root, _reach(job, list(observed), root, stable)):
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


def _reach(job: Job, nodes: list[str], root: Any, names: dict[str, str]) -> dict[str, adopt.Reach]:
    """Return the parts of the domain ``root`` on ``nodes``; ``names`` translates its paths."""
    bridges = [name for kind, name in adopt.networks(root) if kind == "bridge"]
    networks = [name for kind, name in adopt.networks(root) if kind == "network"]
    answers = job.ask_each(nodes, node_vm.list_reachable, [*names.values()], bridges, networks)
    missing = adopt.PathFacts()
    return {
        node: replace(it, paths={path: it.paths.get(name, missing) for path, name in names.items()})
        for node, it in answers.items()
    }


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
    """Return the undeployed changes, which must not come along unseen."""
    return [
        f"the cluster differs from the pillar: {change.text()} (hint: salt-run kvmha.deploy)"
        for change in job.ask(node, node_vm.other_changes, name).changes
    ]


def _undefine(job: Job, case: adopt.Case) -> None:
    job.ask(case.host, node_vm.undefine, case.vm.name)


def _manage(job: Job, case: adopt.Case) -> None:
    job.ask(case.host, node_vm.manage_resource, case.vm.name)


def _shut_down(job: Job, case: adopt.Case) -> None:
    job.ask(case.host, node_vm.shut_down, case.vm.name, timeout=case.vm.stop_timeout / 1000)


def _write_xml(job: Job, case: adopt.Case) -> None:
    job.ask(case.host, node_vm.write_xml, case.vm.name, item=case.snippet)


def _add_resource(job: Job, case: adopt.Case) -> None:
    """Let the CIB have the resource; for a running VM unmanaged, until the cluster has seen it."""
    job.ask(case.host, node_vm.add_resource, case.vm.name, item=case.snippet, live=case.live)
    if case.live:
        _until_it_runs(job, case)


# By the last word of a change's address: the progress line, and the action.
_STEPS: dict[str, tuple[str, Callable[[Job, adopt.Case], None]]] = {
    "shutdown": ("shutting down", _shut_down),
    "xml": ("writing its domain XML", _write_xml),
    "resource": ("adding its resource", _add_resource),
    "definition": ("undefining it in libvirt", _undefine),
    "managed": ("letting Pacemaker manage it", _manage),
}


def _until_it_runs(job: Job, case: adopt.Case) -> None:
    vm, host = case.vm.name, case.host

    def missing() -> str:
        hosts = job.ask(host, node_vm.observe, vm).hosts
        if case.live and hosts and hosts != (host,):
            return f"vm-{vm} is active on {', '.join(hosts)}, expected only on {host}"
        return "" if hosts else f"vm-{vm} is not reported as running (hint: see crm_mon -1r)"

    job.master.wait(missing, timeout=job.cluster.deadlines.resources / 1000, interval=3)
