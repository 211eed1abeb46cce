"""A deployment's plan as plain data for programs, and as text for users."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict
from typing import Any

from kvmha.core import printable
from kvmha.core.allowance import Allowance, permission
from kvmha.core.errors import Problem, texts
from kvmha.core.names import vm_name_of
from kvmha.core.plan import at_next_start, change_to_dict
from kvmha.core.printable import counted
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.plans import failover_time, outline
from kvmha.operations.plans.cluster_plan import CLUSTER, ClusterPlan
from kvmha.operations.plans.failover_time import FailoverTime

_PROVEN = re.compile(r"\S+: proven: ")  # a note that is the same in every run


def of_plan(
    plan: ClusterPlan,
    nodes: Sequence[str],
    *,
    problems: Sequence[Problem] = (),
    later: Sequence[str] = (),
    notes: Sequence[str] = (),
    kept: Sequence[str] = (),
    pending: Sequence[str] = (),
    health: Sequence[Problem] = (),
    running: Sequence[str] = (),
    unsure: Collection[str] = (),
    cluster: ClusterSpec | None = None,
) -> dict[str, Any]:
    """Convert ``plan``, for the cluster of ``nodes``, to a dictionary with these keys.

    * ``result``: True if a deployment would begin.
    * ``changes``: the number of changes.
    * ``changed``: a line for each change, with its old value, new value and disruption.
    * ``plan``: each change as data: nodes, action, address, old, new, disruption, hits.
    * ``refused``: the lines of the changes that need permission.
    * ``permission``: how to give that permission.
    * ``impact``: a sentence for each host that is fenced and each VM that is interrupted.
    * ``starts``: {VM: host} for the VMs that will start. It omits those in the argument ``unsure``,
      whose disks or domain XML could not be planned.
    * ``pending``: the VMs that take a change when they next start.
    * ``later``: the parts that can be planned only after earlier steps have run.
    * ``problems``: the reasons why the deployment is refused.
    * ``health``: the cluster's current problems.
    * ``problem_codes``, ``health_codes``: the codes for those two lists, in the same order.
    * ``notes``: remarks for the user.
    * ``kept``: the objects that are not in the pillar, and stay in the cluster.
    * ``running``: the values in use that only a restart changes.
    * ``failover_time``: the fields of the ``FailoverTime`` of ``cluster``, or None.
    * ``outline``: internal data, which may change in any release.
    """
    hosts = {
        printable.line(vm): printable.line(", ".join(after))
        for name, (before, after) in plan.whole.placement.items()
        if (vm := vm_name_of(name)) != name and vm not in unsure and after and not before
    }
    failover = failover_time.expected(cluster) if cluster else None
    is_news = failover_time.is_affected(plan.whole.changes)
    refused = [printable.line(line.text(nodes)) for line in plan.refused]
    above = [line.change for line in plan.refused]
    return {
        "result": not (problems or refused),
        "changes": len(plan.lines),
        "changed": [printable.line(line.text(nodes)) for line in plan.lines],
        "plan": [{"nodes": list(line.who), **change_to_dict(line.change)} for line in plan.lines],
        "refused": refused,
        "permission": printable.line(permission(above)) if above else "",
        "impact": list(dict.fromkeys(map(printable.line, plan.whole.impact))),
        "starts": hosts,
        "failover_time": asdict(failover) if failover else None,
        "outline": {
            "changed": outline.lines(plan.lines, nodes, hosts),
            "starts": outline.other_starts(plan.lines, hosts),
            "refused": outline.lines(plan.refused, nodes, {}),
            "needs": Allowance.covering(above).to_dict(),
            "shows_failover_time": is_news,
        },
        "pending": list(dict.fromkeys(map(printable.line, [*pending, *plan.whole.pending]))),
        "running": list(map(printable.line, running)),
        "later": list(map(printable.line, later)),
        "problems": texts(problems),
        "problem_codes": [problem.code for problem in problems],
        "health": list(map(printable.line, texts(health))),
        "health_codes": [problem.code for problem in health],
        "notes": list(map(printable.line, notes)),
        "kept": list(map(printable.line, kept)),
    }


def effects(data: Mapping[str, Any]) -> list[str]:
    """Return a line for each change and each interruption in the data of ``of_plan``."""
    return [*data["changed"], *data["impact"]]


def for_report(data: Mapping[str, Any], cluster: ClusterSpec) -> dict[str, Any]:
    """Return the node names and cluster-level addresses that a run's report takes from the plan."""
    return {
        "nodes": {node.minion_id: node.name for node in cluster.nodes},
        "once": [item["address"] for item in data["plan"] if CLUSTER in item["nodes"]],
    }


def text(data: Mapping[str, Any], *, details: bool = False) -> str:
    """Format the result of ``of_plan`` for the user; changes that need permission come last.

    A plan with ``problems`` is incomplete, so only the ``refusal`` is shown. With ``details``,
    each change has a line of its own.
    """
    if data["problems"]:
        return refusal(data, details=details)
    lines = _changes(data, details=details) if data["changes"] else ["Nothing to change."]
    if data["failover_time"] and (details or data["outline"]["shows_failover_time"]):
        lines.append(FailoverTime(**data["failover_time"]).text())
    lines += [at_next_start(vm, is_written=not data["changes"]) for vm in data["pending"]]
    lines += [f"determined during deployment: {line}" for line in data["later"]]
    lines += remarks(data, details=details)
    lines += _section("Current problems:", data["health"])
    return "\n".join([*lines, *_permission(data, details=details)])


def refusal(data: Mapping[str, Any], *, details: bool = False) -> str:
    """Return why the plan in ``data`` is refused, and the command that permits it, if any."""
    problems = [f"  {printable.indented(problem, 2)}" for problem in data["problems"]]
    return "\n".join(
        ["Refused; nothing was changed.", *problems, *_permission(data, details=details)]
    )


def remarks(data: Mapping[str, Any], *, details: bool) -> list[str]:
    """Return the lines for the unmanaged objects (``kept``) and ``notes`` of a plan or report."""
    notes = [f"note: {note}" for note in data["notes"] if details or not _PROVEN.match(note)]
    return [*_section("Not in the pillar, but kept in the cluster:", data["kept"]), *notes]


def _changes(data: Mapping[str, Any], *, details: bool) -> list[str]:
    count, changed = data["changes"], (data if details else data["outline"])["changed"]
    lines = _section(f"{counted(count, 'change')} would be made:", changed)
    lines += ["  (kvmha.plan details=True lists each change)"] if len(changed) < count else []
    none = ["No host would be fenced, no virtual machine interrupted."]
    lines += _section("Hosts and virtual machines:", data["impact"]) or none
    return lines + (
        outline.other_starts((), data["starts"]) if details else data["outline"]["starts"]
    )


def _permission(data: Mapping[str, Any], *, details: bool) -> list[str]:
    lines = _section("This needs permission:", (data if details else data["outline"])["refused"])
    first = "Permission alone is not enough: first correct the problems above."
    return [*lines, first if data["problems"] else data["permission"]] if lines else []


def _section(title: str, lines: Sequence[str]) -> list[str]:
    return [title, *(f"  {line}" for line in lines)] if lines else []
