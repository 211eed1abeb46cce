"""Pacemaker's view of the cluster, from crm_mon."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.observing.facts.aspects import Crm
from kvmha.stack.agents.state import SICK
from kvmha.stack.pacemaker import transitions
from kvmha.stack.pacemaker.cib import marks as cib_marks
from kvmha.stack.pacemaker.cib.marks import REASONS
from kvmha.stack.pacemaker.format_crm_mon import offline
from kvmha.stack.resources import retries

_FLAGS = ("standby", "maintenance", "pending", "unclean")


def of_crm_mon(status: Mapping[str, Any]) -> Crm:
    """Return Pacemaker's view from the result of ``crm_mon.parse``."""
    resources: dict[str, set[str]] = {}
    troubles: dict[str, set[str]] = {}
    for resource in status["resources"]:
        name = resource["id"].partition(":")[0]
        resources.setdefault(name, set()).update(resource["nodes"] if resource["active"] else ())
        states = {state for state in ("failed", "blocked", "orphaned") if resource[state]}
        states |= set() if resource["managed"] else {"unmanaged"}
        if states:
            troubles.setdefault(name, set()).update(states)
    flags = {
        node: tuple(flag for flag in _FLAGS if attributes[flag])
        for node, attributes in status["nodes"].items()
    }
    return Crm(
        running=status["running"],
        dc=status["dc"] or "",
        online=tuple(node for node, attributes in status["nodes"].items() if attributes["online"]),
        flags={node: names for node, names in flags.items() if names},
        resources={name: tuple(sorted(nodes)) for name, nodes in resources.items()},
        transitions=transitions.of_status(status),
        troubles={name: tuple(sorted(states)) for name, states in troubles.items()},
        failures=tuple(map(_failure_text, status["failures"])),
        failed={_failure_text(action): action["resource"] for action in status["failures"]},
        outlook={
            _failure_text(action): retries.outlook(status, action) for action in status["failures"]
        },
        retried=tuple(status.get("retried", ())),
        fencing_history=tuple(status["fencing_history"]),
        options=status["options"],
        offline=offline(status),
        stopped=tuple(status["disabled"]),
        sick_hosts={node: it[SICK] for node, it in status["nodes"].items() if SICK in it},
    )


def reasons_in(cib: Any) -> dict[str, str]:
    """Return why kvmha has taken each node out of service; crm_mon omits that of offline nodes."""
    reasons = {code: reason for reason, code in REASONS.items()}
    return {it.about: reasons[it.code] for it in cib_marks.marks(cib) if it.code in reasons}


def _failure_text(action: Mapping[str, str]) -> str:
    reason = action.get("exitreason") or ""
    when = action.get("last-rc-change") or ""
    text = f"{action.get('op_key')} on {action.get('node')}: {action.get('exitstatus')}"
    return text + (f" ({reason})" if reason else "") + (f", {when}" if when else "")
