"""Drift: how the cluster differs from the pillar, since when, and by whom."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import KvmhaError
from kvmha.core.printable import counted
from kvmha.core.read_only import Upkeep, upkeep
from kvmha.core.unknown import Unknown
from kvmha.core.values import utc
from kvmha.jobs import lock
from kvmha.jobs.deployed import FILE, Deployed
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.config_backup.on_node import history
from kvmha.operations.deployment import planner

_SEEN = "drift.json"
_LATEST = 1e11  # epoch seconds: a node may send a number that is no date
_ISO = "%Y-%m-%dT%H:%M:%SZ"


def check(master: Master) -> dict[str, Any]:
    """Compare the cluster with the pillar; return the differences under the key ``drift``.

    The key ``problems`` lists errors that may hide further differences. Sends a Salt event if
    either list has changed since the last check.

    Each item of ``drift`` has three keys: ``text`` describes the change that would undo the
    difference, ``since`` is the time when the difference appeared, and ``by`` is its author.
    """
    pillar, cluster = master.cluster(None)
    name = cluster.cluster.name
    if job := lock.holder(master, cluster):
        raise KvmhaError(
            f"cluster {name} is busy with {job}", hint="try again when that has finished"
        )
    plan, now = planner.plan(master), utc(master.world.now(), _ISO)
    before = master.cached(cluster, _SEEN, dict[str, str]) or {}
    deployed = master.cached(cluster, FILE, Deployed) or Deployed(pillar, "")
    is_edited = deployed.pillar != pillar
    items = []
    for text, since, author in _differences(master, plan):
        if since > deployed.time:
            items.append({"text": text, "since": since, "by": author})
        else:
            by = "probably an edit of the pillar" if is_edited else "unknown"
            items.append({"text": text, "since": before.get(text, now), "by": by})
    result = {"cluster": name, "drift": items, "problems": plan["problems"]}
    seen = {item["text"]: item["since"] for item in items} | dict.fromkeys(plan["problems"], "")
    if seen.keys() != before.keys():
        master.send_event(f"kvmha/drift/{name}", dict(result))
        upkeep(Upkeep.RECORD, lambda: master.keep(cluster, _SEEN, seen))
    return result


def _differences(master: Master, plan: Mapping[str, Any]) -> Iterator[tuple[str, str, str]]:
    """Yield (text, time, author) for each difference; the last two are empty if unknown."""
    pillar, cluster = master.cluster(None)
    addresses = [item["address"] for item in plan["plan"]]
    names = master.in_service(cluster) if addresses else []
    answers = Nodes.of(master, pillar, cluster).try_each(names, history, addresses)
    for text, item in zip(plan["changed"], plan["plan"], strict=True):
        witnesses = [node for node in item["nodes"] if node in answers] or list(answers)
        known = [_entry(answers[node], item["address"]) for node in witnesses]
        yield text, *min(filter(all, known), default=("", ""))
    yield from ((text, "", "") for text in plan["running"])


def _entry(answer: Mapping[str, tuple[float, str]] | Unknown, address: str) -> tuple[str, str]:
    if isinstance(answer, Unknown) or address not in answer:
        return "", ""
    moment, author = answer[address]
    return (utc(moment, _ISO), printable.line(author)) if 0 <= moment < _LATEST else ("", "")


def text(result: Mapping[str, Any]) -> str:
    """Format the result of ``check`` for the terminal."""
    count = len(result["drift"])
    lines = [f"{counted(count, 'difference')} from the pillar (found -> desired):"]
    for item in result["drift"]:
        lines += [f"  {item['text']}", f"      since {item['since']}; changed by: {item['by']}"]
    lines.append("Nothing was changed. To fix the drift, start with: salt-run kvmha.plan")
    lines.append("A difference in a running VM lasts until that VM restarts.")
    gaps = ["Not everything could be compared:", *(f"  {line}" for line in result["problems"])]
    return "\n".join(lines * bool(count) + gaps * bool(result["problems"])) or "No drift."
