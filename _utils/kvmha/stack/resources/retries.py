"""Whether Pacemaker tries again what has failed, and where else it may run.

After a failed start, or as many failures as ``migration-threshold``, a node is closed to a resource
until the agent Retry or somebody clears that, or ``failure-timeout`` has passed.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any

from kvmha.core.typed_values import INFINITY
from kvmha.stack.pacemaker.cib.read import Reading
from kvmha.stack.pacemaker.format_crm_mon import RUNS
from kvmha.stack.resources.agents.retry import RETRIED

# What comes of a failure, as codes: Pacemaker is still at it; no node is left to try; the
# resource runs elsewhere, and may not return; it runs well again where it failed.
ACTION_FAILED = "ACTION_FAILED"
GIVEN_UP = "GIVEN_UP"
KEPT_OFF = "KEPT_OFF"
FAILED_BEFORE = "FAILED_BEFORE"

_CHANGES = ("Starting", "Stopping", "Migrating", "Promoting", "Demoting")
_COMING_BACK = ("unclean", "pending")
_PARKED = ("standby", "maintenance")


def limits(cib: Any, resources: Iterable[str]) -> dict[str, dict[str, Any]]:
    """Return for each of ``resources`` the ``nodes`` that constraints allow, and ``expires``.

    That tells whether its failures are forgotten after a time. A rule may hold now and not later:
    it forbids no node here, and a time that it sets counts.
    """
    reading = Reading(cib)
    return {
        name: {
            "nodes": [node for node in _nodes(reading, name) if _is_allowed(reading, name, node)],
            "expires": _expires(reading, name),
        }
        for name in resources
    }


def retried(cib: Any) -> set[str]:
    """Return the resources whose failures the agent Retry clears."""
    has_agent = cib.xpath("configuration/resources//primitive[@provider='kvmha'][@type='Retry']")
    return set(map(str, cib.xpath(f"{RETRIED}/@id"))) if has_agent else set()


def outlook(status: Mapping[str, Any], failure: Mapping[str, Any]) -> str:
    """Return the code for what comes of ``failure``, one of those in ``status``."""
    if failure.get("recovered"):
        return FAILED_BEFORE
    if _can_move(status, failure):
        return KEPT_OFF
    return GIVEN_UP if _is_over(status, failure) else ACTION_FAILED


def _is_over(status: Mapping[str, Any], failure: Mapping[str, Any]) -> bool:
    """Tell whether nothing changes about ``failure`` until it is cleared.

    That is when its resource was given up on that node, and no other is left where it could start.
    While the cluster still starts or stops something, that is not known.
    """
    name = failure.get("resource", "")
    if any(resource.get("role") in _CHANGES for resource in status.get("resources", ())):
        return False
    tried = status.get("given_up", {}).get(name, ())
    now, later = _free_nodes(status, name)
    return failure["node"] in tried and not now and not later


def _can_move(status: Mapping[str, Any], failure: Mapping[str, Any]) -> bool:
    """Tell whether the resource of ``failure`` runs well, and has a node left to move to."""
    name = failure.get("resource", "")
    resources = instances(status, name)
    runs = all(item.get("role") in RUNS and not item.get("failed") for item in resources)
    return bool(resources) and runs and bool(_free_nodes(status, name)[0])


def instances(status: Mapping[str, Any], name: str) -> list[Mapping[str, Any]]:
    """Return the resource ``name``: a clone has several, those that do not run among them."""
    resources = status.get("resources", ())
    return [item for item in resources if item["id"].partition(":")[0] == name]


def hosts(status: Mapping[str, Any], name: str) -> list[str]:
    """Return the nodes on which the resource ``name`` runs."""
    return [
        node
        for item in instances(status, name)
        if item.get("role") in RUNS and not item.get("failed")
        for node in item.get("nodes", ())
    ]


def _free_nodes(status: Mapping[str, Any], name: str) -> tuple[list[str], list[str]]:
    """Return other nodes than its own where a resource may start now, and where it may later.

    A node that comes back has forgotten its failures; one in standby waits for somebody. So does a
    resource that is blocked, as after a failed stop without fencing: on all nodes.
    """
    nodes = status.get("nodes", {})
    tried = status.get("given_up", {}).get(name, ())
    limit = status.get("limits", {}).get(name, {"nodes": nodes, "expires": True})
    now: list[str] = []
    later: list[str] = []
    if not limit["expires"] and any(item.get("blocked") for item in instances(status, name)):
        return now, later
    for node in set(limit["nodes"]) - set(hosts(status, name)):
        flags = nodes.get(node, {})
        if not flags.get("online") or any(flags.get(flag) for flag in _COMING_BACK):
            later.append(node)
        elif any(flags.get(flag) for flag in _PARKED):
            continue
        elif node not in tried:
            now.append(node)
        elif limit["expires"]:
            later.append(node)
    return now, later


def _expires(reading: Reading, name: str) -> bool:
    by_rule = "meta_attributes[rule]/nvpair[@name='failure-timeout']"
    if reading.configuration.xpath(f".//{by_rule}"):
        return True
    return bool(re.search("[1-9]", reading.meta(name, "failure-timeout")[0]))


def _nodes(reading: Reading, name: str) -> list[str]:
    """Return the nodes where Pacemaker can try a resource.

    What fences, or is a node itself, runs on members of the cluster alone.
    """
    remote = reading.remote_nodes()
    resource = reading.resource(name)
    is_fencer = resource is not None and resource.get("class") == "stonith"
    if is_fencer or name in remote or reading.meta(name, "remote-node")[0]:
        remote = []
    return [*dict.fromkeys((*reading.nodes(), *remote))]


def _is_allowed(reading: Reading, name: str, node: str) -> bool:
    wishes = list(reading.wishes(name, node))
    is_opt_in = reading.option("symmetric-cluster") == "false"
    if is_opt_in and not any(wish.score >= 0 for wish in wishes):
        return False
    return not any(wish.score <= -INFINITY and not wish.rule for wish in wishes)
