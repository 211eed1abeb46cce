"""State runs on several nodes as one result, as Salt's state ``salt.state`` has it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from kvmha.core import serialize
from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan

_SILENT = "its minion does not respond (hint: check that the host is up and salt-minion is running)"


@immutable
class _State:
    """The types of the keys that the master reads in a state's result."""

    result: bool | None = False
    changes: Mapping[str, Any] | None = None
    plan: Mapping[str, Any] | None = None


def joined(
    minions: Iterable[str], sls: str, answers: Mapping[str, Mapping[str, Any]]
) -> dict[str, Any]:
    """Return ``result``, ``changes`` and ``comment`` of a state that ran ``sls`` on ``minions``.

    ``answers`` is minion -> ``{"ret": results}``. The changes are the results of those minions
    where something failed or changed; an error in the place of results becomes one of them.
    """
    results = {
        minion: _results(sls, answers.get(minion, {}).get("ret", _SILENT)) for minion in minions
    }
    failed = [
        minion
        for minion, states in results.items()
        if any(state.get("result") is False for state in states.values())
    ]
    changed = [
        minion
        for minion, states in results.items()
        if any(state.get("changes") for state in states.values())
    ]
    relevant = {
        minion: states
        for minion, states in results.items()
        if minion in failed or minion in changed
    }
    return {
        "result": not failed,
        "changes": {"out": "highstate", "ret": relevant} if relevant else {},
        "comment": f"failed on {', '.join(failed)}" if failed else "States ran successfully.",
    }


def plans(joined: Mapping[str, Any]) -> dict[str, Plan]:
    """Return what each minion has changed, of what ``joined`` has returned."""
    return {
        minion: Plan.joined(
            Plan.from_dict(state["plan"]) for state in states.values() if state.get("plan")
        )
        for minion, states in joined["changes"].get("ret", {}).items()
    }


def _results(sls: str, answer: Any) -> Mapping[str, Mapping[str, Any]]:
    if answer and isinstance(answer, Mapping):
        try:
            return {str(tag): _result(sls, state) for tag, state in answer.items()}
        except (AttributeError, LookupError, TypeError, ValueError) as problem:
            answer = f"invalid response: {problem}"
    error = "; ".join(map(str, answer)) if isinstance(answer, list) else str(answer)
    # Salt prints a result only with a key of this form and a number.
    tag = f"state_|-{sls}_|-{sls}_|-sls"
    return {tag: _result(sls, {"comment": error, "__run_num__": 0})}


def _result(sls: str, state: Mapping[str, Any]) -> dict[str, Any]:
    """Return the result of one state with all that others read of it; raise where it is none."""
    if plan := serialize.from_dict(_State, state).plan:
        Plan.from_dict(plan)
    return {"__id__": sls, "result": False, "changes": {}, "comment": "", **state}
