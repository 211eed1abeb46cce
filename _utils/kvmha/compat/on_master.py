"""The master's functions of release 6571236, on top of today's jobs."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import kvmha
from kvmha.core.converge import checked
from kvmha.core.errors import Refused, texts
from kvmha.core.plan import Plan
from kvmha.core.serialize import to_dict
from kvmha.jobs import gather, health
from kvmha.jobs.job import Job
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import LOCAL, USUAL, Aspect, Failovers
from kvmha.operations.deployment import preflight as deployment_preflight
from kvmha.operations.deployment import system_failover as failover
from kvmha.operations.deployment import system_plan, system_survey
from kvmha.operations.vm.adoption import on_master as adoption
from kvmha.stack.fencing import failover_result


def adoption_plan(master: Master, vm: str, node: str = "", live: bool = False) -> dict[str, Any]:
    """Return the steps that adopt ``vm``, and as ``snippet`` its item for the pillar."""
    job = Job.begin(master, f"the adoption of {vm}", test=True, node=node, needs=adoption.NEEDS)
    case = adoption.case_of(job, vm, node, live=live)
    return case.todo.to_dict() | {"snippet": case.snippet}


def adoption_apply(
    master: Master, confirm: str = "", expect: str | None = None, **which: Any
) -> dict[str, Any]:
    """Take the steps of ``adoption_plan``, and return that plan."""
    planned = adoption_plan(master, **which)
    Plan.from_dict(planned).refuse_stale(expect)
    adoption.apply(master, confirm=confirm, **which)
    return planned


def failover_plan(master: Master) -> dict[str, Any]:
    """Return the host to fence, unless a failover of the cluster in the pillar is proven."""
    job = Job.of(master)
    read = job.snapshot.each(Failovers).values()
    proofs = {vm: proof for it in read for vm, proof in it.proofs.items()}
    known = failover_result.readable(proofs)
    if known and not failover_result.doubts(job.cluster, proofs):
        return Plan().noted(*(f"{vm}: proven: {it.text()}" for vm, it in known.items())).to_dict()
    return failover.of_snapshot(master, job.cluster, job.snapshot, deploying=False).to_dict()


def failover_apply(master: Master, expect: str | None = None) -> dict[str, Any]:
    """Prove a failover. As for every plan that disrupts, its digest is the consent."""
    todo = Plan.from_dict(failover_plan(master))
    todo.refuse_stale(expect)
    if not todo:
        return todo.to_dict()
    if not expect:
        hint = f"repeat the command with expect={todo.digest}"
        raise Refused(f"not confirmed: {'; '.join(todo.impact)}", hint=hint)
    return failover.on_request(master, confirm=master.cluster(None)[1].cluster.name)


def gate(master: Master, name: str) -> list[str]:
    """Look once, and return the problems that keep the gate ``name`` closed."""
    return list(health.check_gate(master, name)["problems"])


def look(master: Master, silent: float = 0, **options: Any) -> dict[str, Any]:
    """Return a snapshot; ``options`` are those of ``kvmha_observe.node``."""
    nodes = Nodes.of(master, *master.cluster(None), silent)
    nodes = replace(nodes, deadline=float(options.get("seconds") or nodes.deadline))
    more = {"drift": Aspect.COMPARISON, "thorough": Aspect.EXAMINATION}
    needs = (LOCAL if options.get("light") else USUAL) | {
        more[it] for it in more if options.get(it)
    }
    snapshot = gather.observe_cluster(
        nodes, needs, settle=options.get("settle", 0), all_drift=options.get("drift") == "all"
    )
    return dict(to_dict(snapshot))


def places_text(master: Master, spec: dict[str, Any] | None = None) -> str:
    """Return where each VM runs, as a sentence."""
    places = health.latest(master, spec).places
    return "; ".join(f"{vm} runs on {', '.join(hosts)}" for vm, hosts in places.items())


def preflight(master: Master) -> dict[str, list[str]]:
    """Return the ``problems`` of the hosts that speak against a deployment, and ``notes``."""
    pillar, cluster = master.cluster(None)
    seen = system_survey.observe(master, cluster, pillar)
    seen = seen.without(seen.snapshot.out_of_service)
    problems = deployment_preflight.check(cluster, seen.answers, window=seen.window)
    notes = deployment_preflight.notes(cluster, seen.answers)
    return {"problems": texts([*seen.failures, *problems]), "notes": notes}


def progress(salt: Mapping[str, Any], text: str, jid: str = "") -> None:
    """Print a progress line, timed from the first one of this run."""
    Master.of_state(salt["__opts__"], {}, salt["__context__"]).progress(text, jid)


def former_states(salt: Mapping[str, Any]) -> dict[str, Any]:
    """Return the former states of ``kvmha``, whose globals are ``salt``."""

    def nodes_ready(name: str, spec: dict[str, Any]) -> dict[str, Any]:
        """Kept for SLS files that were written for an earlier release."""
        found: dict[str, list[str]] = {}

        def problems() -> list[str]:
            found.update(salt["__salt__"]["kvmha_master.preflight"](spec))
            return found["problems"]

        return checked(
            name, missing=problems, test=False, comment=lambda: "\n".join(found["notes"])
        )

    nodes_ready.__module__ = salt["__name__"]  # Salt leaves out what a module has imported
    return {"nodes_ready": nodes_ready}


def plan_with_places(
    master: Master, spec: dict[str, Any] | None = None, allow: Any = None
) -> dict[str, Any]:
    """Return the plan of a deployment, and as ``vms`` where those of a healthy cluster run."""
    plan = system_plan.plan(master, spec, allow)
    is_well = not (plan["problems"] or plan["health"])
    return plan | {"vms": places_text(master, spec) if is_well else ""}


def as_report(plan: Mapping[str, Any], seconds: float, salt_version: str) -> dict[str, Any]:
    """Return ``plan``, or the ``problems`` in its place, with the keys of a deployment's report."""
    return {
        "result": False,
        "test": True,
        "seconds": round(seconds, 1),
        "stages": [{"name": "plan", "seconds": round(seconds, 1)}],
        "changes": 0,
        "changed": [],
        "failover": None,
        "vms": "",
        "failures": [*plan["problems"], *plan.get("refused", ())],
        "versions": {"salt": salt_version, "kvmha": kvmha.__version__},
        **plan,
    }
