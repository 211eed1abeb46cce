"""A node's aspects as one flat mapping: the released form of answers and of drills' records.

An unknown aspect has empty values there, and its reason in ``errors``.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core import serialize
from kvmha.core.unknown import Unknown
from kvmha.observing.facts.aspects import NO_RESPONSE, NOT_ASKED, Aspect, known
from kvmha.stack.pacemaker.transitions import SCHEDULED

Aspects = Mapping[Aspect, Any]
EVERYTHING = "look"  # the key of ``errors`` where nothing at all could be seen
_RUNNING = {Aspect.MEMBERSHIP: "corosync", Aspect.CRM: "pacemaker"}
# Fields that are stored in ``errors``, with the prefix of their keys.
_PREFIXES = {"failing": "storage at ", "unreadable": "slots of ", "uncompared": "drift of "}
_EXAMINED = ("files", "test files", "crm_verify", "fencing devices")


def common_failure(aspects: Aspects) -> str:
    """Return the reason if all aspects are unknown for the same one."""
    first = aspects[Aspect.MINION]
    is_common = isinstance(first, Unknown) and all(it == first for it in aspects.values())
    return first.reason if is_common and first not in (NOT_ASKED, NO_RESPONSE) else ""


def errors(aspects: Aspects) -> dict[str, str]:
    """Return label -> reason for each aspect, or part of one, that could not be read."""
    if reason := common_failure(aspects):
        return {EVERYTHING: reason}
    found = {}
    for aspect, facts in aspects.items():
        if isinstance(facts, Unknown) and facts not in (NOT_ASKED, NO_RESPONSE):
            found[aspect.labels[0]] = facts.reason
        for name, prefix in {**_PREFIXES, "unexamined": ""}.items():
            found |= {prefix + part: why for part, why in getattr(facts, name, {}).items()}
    minion = known(aspects[Aspect.MINION])
    return found | ({"pillar": minion.pillar_error} if minion and minion.pillar_error else {})


def flatten(aspects: Aspects) -> dict[str, Any]:
    """Return the fields of all ``aspects`` side by side."""
    flat: dict[str, Any] = {}
    for aspect, facts in aspects.items():
        flat |= vars(known(facts) or aspect.facts())
        if aspect in _RUNNING:
            flat[_RUNNING[aspect]] = flat.pop("running")
    for name in (*_PREFIXES, "unexamined", "pillar_error"):
        del flat[name]
    if not flat["usage"]:  # only the list of VMs asks for it
        del flat["usage"]
    flat["transitions"] = {**flat.pop("scheduled"), **flat["transitions"]}
    return flat | {
        "heartbeats": {**flat["cpu_times"], **flat["heartbeats"]},
        "busy": flat["busy"] if known(aspects[Aspect.MINION]) else None,
        "errors": errors(aspects),
        "not_asked": [aspect.value for aspect, facts in aspects.items() if facts == NOT_ASKED],
    }


def parse(data: Mapping[str, Any]) -> Aspects:
    """Return the aspects in plain ``data``; raise TypeError for a value of another type."""
    reasons = serialize.load(Mapping[str, str], data.get("errors", {}))
    if EVERYTHING in reasons:
        return dict.fromkeys(Aspect, Unknown(reasons[EVERYTHING]))
    if not data.get("answered"):
        return dict.fromkeys(Aspect, NO_RESPONSE)
    not_asked = serialize.load(tuple[str, ...], data.get("not_asked", ()))
    if data.get("busy", ()) is None and "pillar" not in reasons:  # an earlier release's form
        not_asked += (Aspect.MINION.value,)
    fields = {**data, **_derived(data, reasons)}

    def read(aspect: Aspect) -> Any:
        if failed := [label for label in aspect.labels if label in reasons]:
            return Unknown(reasons[failed[0]])
        if aspect.value in not_asked:
            return NOT_ASKED
        running = data.get(_RUNNING.get(aspect, ""), False)
        return serialize.from_dict(aspect.facts, fields | {"running": running})

    return {aspect: read(aspect) for aspect in Aspect}


def _derived(data: Mapping[str, Any], reasons: Mapping[str, str]) -> dict[str, Any]:
    """Return the fields that have no key of their own."""
    transitions = serialize.load(Mapping[str, Mapping[str, Any]], data.get("transitions", {}))
    beats = serialize.load(Mapping[str, int], data.get("heartbeats", {}))
    cpu_times = data.get("cpu_times", beats if "heartbeats" in reasons else {})
    scheduled = {
        name: it for name, it in transitions.items() if it.get("state") in SCHEDULED.values()
    }
    return {
        name: {key[len(prefix) :]: why for key, why in reasons.items() if key.startswith(prefix)}
        for name, prefix in _PREFIXES.items()
    } | {
        "unexamined": {key: why for key, why in reasons.items() if key in _EXAMINED},
        "pillar_error": reasons.get("pillar", ""),
        "busy": data.get("busy") or (),
        "scheduled": scheduled,
        "transitions": {name: it for name, it in transitions.items() if name not in scheduled},
        "cpu_times": cpu_times,
        "heartbeats": {vm: beat for vm, beat in beats.items() if vm not in cpu_times},
    }
