"""Summarizes the plan of a command for some VMs, as ``outline`` does for the whole cluster."""

from __future__ import annotations

import functools
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from kvmha.core import printable
from kvmha.core.address import CONSTRAINT, PRIMITIVE
from kvmha.core.plan import Action, Change, Disruption, Plan, summarized_by
from kvmha.operations.plans import outline, outline_services
from kvmha.operations.plans.cluster_plan import CLUSTER, Line

_Job = Callable[..., dict[str, Any]]
_OF_OBJECTS = (Action.CREATE, Action.DELETE)


def summarized(work: _Job, *, details: bool = False) -> _Job:
    """Return the job ``work`` with a summary in its texts, and in its result's key ``outline``."""

    @functools.wraps(work)
    def summarizing(*args: Any, **kwargs: Any) -> dict[str, Any]:
        with summarized_by(lines):
            answer = work(*args, **kwargs)
            return answer | {"outline": Plan.from_dict(answer).text()}

    return work if details else summarizing


def lines(plan: Plan) -> list[str]:
    """Return a line for each thing that ``plan`` changes; for kvmha's own files, only if alone."""
    changes = plan.changes
    shown = [it for it in changes if not _is_upkeep(it)] or changes
    comes_or_goes = any(
        it.at.kind == PRIMITIVE and not it.at.key and it.action in _OF_OBJECTS for it in changes
    )
    own = [_own_line(it, is_rule=not comes_or_goes) for it in shown]
    others = [Line((CLUSTER,), it) for it, text in zip(shown, own, strict=True) if not text]
    deleted = [vm for it in changes if it.disruption is Disruption.DATA_LOSS for vm in it.hits]
    usual = [text.removeprefix(f"{CLUSTER}: ") for text in outline.lines(others, (), {}, deleted)]
    first = own.index("") if others else 0
    ordered = (*own[:first], *usual, *own[first:])
    return list(dict.fromkeys(map(printable.line, filter(None, ordered))))


def _is_upkeep(change: Change) -> bool:
    return change.disruption <= Disruption.RELOAD and bool(outline_services.of_upkeep(change, ()))


def _own_line(change: Change, *, is_rule: bool) -> str:
    """Return the line for a change that ``outline`` would show as it is; otherwise ""."""
    kind, _, place = change.address.partition(":")
    cost = f"  [{change.disruption.pillar_name}]" if change.disruption else ""
    if kind == "pillar":
        vm, _, key = place.removeprefix("vms[").partition("].")
        return f"VM {vm} in the pillar: {replace(change, address=key).text()}"
    if kind == "master" and change.action is Action.DELETE:
        return f"{change.old}: entry deleted, {place}{cost}"
    if kind == "master":
        return f"{change.new}: entry saved in {place}"
    if kind == "file" and change.disruption is Disruption.DATA_LOSS and change.new is None:
        return f"VM {', '.join(change.hits)}: {place} deleted ({change.old}){cost}"
    if is_rule and change.at.kind == CONSTRAINT and change.disruption <= Disruption.RELOAD:
        return "placement rules updated"
    return ""
