"""A gate as a state of the orchestration.

It is a state of our own, because ``salt.function`` and ``salt.runner`` ignore ``test=True``, and
count a runner that returns a failure as successful. It runs on the master, because most checks
depend on all nodes together, such as whether a VM runs exactly once.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kvmha.core.converge import checked
from kvmha.core.plan import Plan
from kvmha.jobs import incidents
from kvmha.jobs.health import check_gate, gate_facts, notes
from kvmha.jobs.salt_adapter.master import Master


def wait_for_gate(
    master: Master,
    say: Callable[[str], None],
    name: str,
    gate: str,
    spec: dict[str, Any] | None,
    *,
    writing: bool = False,
    comment: Callable[[], str] = str,
) -> dict[str, Any]:
    """Wait until ``gate`` is open, and ``say`` what keeps it closed; return the state ``name``.

    ``writing`` is as in ``check_gate``.
    """
    facts = master.call(gate_facts, name=gate, spec=spec)
    verdict: dict[str, Any] = {}

    def missing() -> list[str]:
        before = _first(verdict.get("problems", []))
        verdict.update(master.call(check_gate, name=gate, spec=spec, writing=writing))
        if (text := _first(verdict["problems"])) and text != before:
            say(text)
        return list(verdict["problems"])

    say(f"  waiting for {facts['waits_for']} (up to {facts['timeout']:.0f} s)")
    state = checked(
        name,
        missing=missing,
        test=master.opts["test"],
        timeout=facts["timeout"],
        interval=facts["interval"],
        is_final=lambda: bool(verdict["is_final"]),
        notes=lambda: master.call(notes, name=gate, spec=spec),
        comment=comment,
    )
    if state["result"] is False:
        state["plan"] = Plan(notes=tuple(incidents.sentences(master))).to_dict()
    return state


def _first(reasons: list[str]) -> str:
    more = f" (and {len(reasons) - 1} more)" if len(reasons) > 1 else ""
    return f"    {reasons[0]}{more}" if reasons else ""
