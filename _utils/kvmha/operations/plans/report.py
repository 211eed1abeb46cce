"""The report of an orchestration's run, for people and for programs."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from kvmha.core import printable
from kvmha.core.address import Address
from kvmha.core.allowance import Allowance
from kvmha.core.plan import Change, Disruption, Plan, at_next_start
from kvmha.core.printable import counted
from kvmha.core.serialize import from_dict
from kvmha.operations.plans import cluster_plan, outline, preview
from kvmha.operations.plans.cluster_plan import CLUSTER, Part
from kvmha.stack.history.failover_result import FailoverResult

# States whose ID would read as the opposite of their failure.
_PLANNING = ("kvmha.spec_valid", "kvmha.planned")
# Node states whose notes go into the report: they mention pauses or leftovers.
_NOTING = ("libvirt_disk.", "kvmha_maintenance.nodes_forgotten", "pacemaker.vm_absent")
_SKIPPED = ("One or more requisite failed", "State was not run because")


def function_of(tag: str) -> str:
    """Return the state function, such as ``kvmha.stage``, in the key ``tag`` of a Salt result."""
    parts = tag.split("_|-")
    return f"{parts[0]}.{parts[-1]}"


def is_skipped(state: Mapping[str, Any]) -> bool:
    """Return True if Salt skipped ``state`` because a requisite failed or had no changes.

    Salt 3006 shows a failed requisite only in the comment.
    """
    return str(state.get("comment", "")).startswith(_SKIPPED)


def of_preview(plan: Mapping[str, Any], *, seconds: float) -> dict[str, Any]:
    """Return a preview's ``plan``, which may have only ``problems``, in the form of a report."""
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
        **plan,
    }


def of_run(results: Any, *, seconds: float) -> dict[str, Any]:
    """Convert the state results of an orchestration to a report with these keys.

    * ``result``, ``seconds``: whether the run succeeded, and how long it took.
    * ``stages``: [{name, seconds}] in order. A stage with nothing to do also has ``is_idle``.
    * ``changes``: the number of changes.
    * ``changed``: a line for each change, with its old value, new value and impact, as in the plan.
      Equal changes on several nodes share one line.
    * ``pending``: the VMs that take a change when they next start.
    * ``notes``: lines about pauses and leftovers.
    * ``kept``: lines about the objects that are not in the pillar.
    * ``failover``: None, or the failover test's seconds, detection, fencing, start, fenced, host.
    * ``vms``: a sentence on the state of the VMs.
    * ``failures``: a line for each error.
    * ``outline``: internal data for the function ``text``, which may change in any release.

    All text from the nodes is sanitized by the module ``printable``. If ``results`` is a list, it
    holds Salt's own errors from compiling the states.
    """
    results, errors = printable.data(results), []
    if not (is_compiled := isinstance(results, Mapping)):
        results, errors = {}, list(map(str, results if isinstance(results, list) else [results]))
    ordered = sorted(results.items(), key=lambda item: int(item[1].get("__run_num__", 0)))
    planned: Mapping[str, Any] = next(
        (state["for_report"] for _, state in ordered if "for_report" in state), {}
    )
    nodes, once = planned.get("nodes", {}), frozenset(planned.get("once", ()))
    parts = (part for _, state in ordered for part in _parts(state, nodes, once))
    changed = cluster_plan.joined(parts, Allowance()).lines
    documents = [result.get("plan") for _, state in ordered for _, result in _results(state)]
    plans = [Plan.from_dict(plan) for plan in documents if plan]
    return {
        "result": is_compiled and all(state["result"] is not False for _, state in ordered),
        "seconds": round(seconds, 1),
        "stages": _stages(ordered),
        "changes": len(changed),
        "changed": [printable.line(line.text()) for line in changed],
        "outline": {
            "changed": outline.lines(changed, list(nodes.values()), {}),
            "refusal": _refusal(ordered),
        },
        "pending": _pending(plans),
        "notes": list(dict.fromkeys(note for _, state in ordered for note in _notes(state))),
        "kept": [printable.line(line) for _, state in ordered for line in state.get("kept", ())],
        "failover": _failover(ordered),
        "vms": _vms(ordered),
        "failures": errors + [line for _, state in ordered for line in failures(state)],
    }


def text(report: Mapping[str, Any], *, details: bool = False) -> str:
    """Return the report as a summary for a person; with ``details``, a line for each change."""
    if refusal := report["outline"]["refusal"]:
        return str(refusal)
    stages = [stage for stage in report["stages"] if not stage.get("is_idle")]
    failed = list(map(_failure, report["failures"]))
    if failed and [stage["name"] for stage in report["stages"]] in ([], ["plan"]):
        return "\n".join(failed)
    has_worked = any(stage["name"] != "plan" for stage in stages)
    times = [*stages, {"name": "total", "seconds": report["seconds"]}] if has_worked else []
    lines = [f"  {stage['name']:<14}{stage['seconds']:8.1f} s" for stage in times]
    lines.append(f"{counted(report['changes'], 'change')} made")
    lines += [f"  {line}" for line in (report if details else report["outline"])["changed"]]
    lines += [at_next_start(vm, is_written=True) for vm in report["pending"]]
    if report["failover"]:
        lines.append(f"failover: {from_dict(FailoverResult, report['failover']).text()}")
    elif report["vms"]:
        lines.append(report["vms"])
    lines += preview.remarks(report, details=details)
    return "\n".join([*lines, *failed, *(["The cluster is up."] if report["result"] else [])])


def _failure(failure: str) -> str:
    return printable.indented(f"FAILED  {failure}", 8)


def _refusal(ordered: list[tuple[str, Any]]) -> str:
    """Return why the run did not begin: the plan's own refusal, or an error before it."""
    for tag, state in ordered:
        if function_of(tag) in _PLANNING and state["result"] is False:
            return str(state["comment"]) if "for_report" in state else _failure(state["comment"])
    return ""


def _pending(plans: list[Plan]) -> list[str]:
    """Return the VMs whose changes await a restart, except those that the cluster restarted."""
    restarted = {
        name
        for plan in plans
        for change in plan.changes
        if change.at.system == "cib" and change.disruption >= Disruption.RESOURCE_RESTART
        for name in change.hits
    }
    pending = dict.fromkeys(name for plan in plans for name in plan.pending)
    return [printable.line(name) for name in pending if name not in restarted]


def _notes(state: Mapping[str, Any]) -> Iterator[str]:
    """Yield the notes of an orchestration state, then the remarks of the node states it ran.

    A node state's advice is always included. Its notes are included only if ``_NOTING`` lists its
    state function.
    """
    yield from state.get("plan", {}).get("notes", ())
    changes = state.get("changes") or {}
    for results in changes["ret"].values() if changes.get("out") == "highstate" else ():
        for tag, result in results.items() if isinstance(results, Mapping) else ():
            plan = result.get("plan") or {}
            notes = plan.get("notes", ()) if function_of(tag).startswith(_NOTING) else ()
            yield from map(printable.line, [*notes, *plan.get("advice", ())])


def _stages(ordered: list[tuple[str, Any]]) -> list[dict[str, Any]]:
    """Return each stage's name and seconds: the sum of its states up to the next stage marker."""
    stages: list[dict[str, Any]] = []
    for tag, state in ordered:
        if is_skipped(state):
            continue
        if function_of(tag) == "kvmha.stage":
            idle = {"is_idle": True} if state.get("is_idle") else {}
            stages.append({"name": state["name"], "seconds": 0.0} | idle)
        elif stages:
            spent = float(state.get("duration") or 0) / 1000
            stages[-1]["seconds"] = round(stages[-1]["seconds"] + spent, 1)
    return stages


def _parts(
    state: Mapping[str, Any], nodes: Mapping[str, str], once: Collection[str]
) -> Iterator[Part]:
    """Yield each change in ``state`` as a ``Part``, owned by a node, the cluster or the master.

    ``nodes`` maps minion IDs to node names. ``once`` holds the addresses of the changes that were
    planned once for the whole cluster, instead of for each node.
    """
    for minion, change in _changes_by_minion(state):
        by_master = minion is None and change.at.system != "master"
        is_once = by_master or change.address in once or change.at.system == "cib"
        name = "master" if minion is None else nodes.get(minion, minion)
        yield Part({CLUSTER if is_once else name: Plan((change,))})


def _changes_by_minion(state: Mapping[str, Any]) -> Iterator[tuple[str | None, Change]]:
    """Yield (minion ID, change) for each change in ``state``; the ID is None for the master."""
    of_nodes = [
        (minion, change)
        for minion, plan in state.get("of_nodes", {}).items()
        for change in Plan.from_dict(plan).changes
    ]
    theirs = {change.address for _, change in of_nodes}
    for minion, result in _results(state):
        for change in _changes(result):
            if change.address not in theirs:
                yield None if result is state else minion, change
    yield from of_nodes


def _changes(result: Mapping[str, Any]) -> Iterator[Change]:
    """Yield the changes of one state: those of its plan, or else those in Salt's form."""
    if plan := result.get("plan"):
        yield from Plan.from_dict(plan).changes
        return
    for address, change in (result.get("changes") or {}).items():
        is_pair = isinstance(change, Mapping) and {"old", "new"} <= change.keys()
        old, new = (change["old"], change["new"]) if is_pair else (None, change)
        yield Change.between(str(address), old, new)


def _results(state: Mapping[str, Any]) -> Iterator[tuple[str, Mapping[str, Any]]]:
    """Yield (minion ID, result) for the node states nested in ``state``, else ("master", state)."""
    changes = state.get("changes") or {}
    if changes.get("out") != "highstate":
        yield "master", state
        return
    for node, results in changes["ret"].items():
        for result in results.values() if isinstance(results, Mapping) else ():
            yield node, result


def failures(state: Mapping[str, Any]) -> Iterator[str]:
    """Yield the errors of a failed orchestration state, by node if it ran states on nodes."""
    if state["result"] is not False or is_skipped(state):
        return
    nested = [
        f"{node}: {result['__id__']}: {result['comment']}"
        for node, result in _results(state)
        if result is not state and result["result"] is False and not is_skipped(result)
    ]
    comment = str(state["comment"])
    gap = "\n" if "\n" in comment else " "  # several lines begin below one another
    yield from nested or [f"{state['__id__']}:{gap}{comment}"]


def _failover(ordered: list[tuple[str, Any]]) -> Any:
    for _, state in ordered:
        for address, change in (state.get("changes") or {}).items():
            if Address.parse(address).kind == "failover" and isinstance(change.get("new"), Mapping):
                return change["new"]
    return None


def _vms(ordered: list[tuple[str, Any]]) -> str:
    if proof := _failover(ordered):
        return f"the failover left the virtual machine on {proof['host']}"
    for tag, state in ordered:
        has_run = state["result"] and not is_skipped(state) and not state.get("is_idle")
        if function_of(tag) == "kvmha.validated" and has_run:
            return str(state["comment"])
    return ""
