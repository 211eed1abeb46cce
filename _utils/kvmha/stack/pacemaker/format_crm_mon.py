"""The output of ``crm_mon --output-as=xml``, as typed plain data."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict
from typing import Any, TypedDict
from xml.sax.saxutils import unescape

from kvmha.core import xml_text
from kvmha.core.errors import output_of
from kvmha.core.values import timestamp
from kvmha.stack.agents.state import NO_STARTS, POWEROFF, SICK
from kvmha.stack.pacemaker.cib.history import FailedMigration
from kvmha.stack.pacemaker.cib.read import number
from kvmha.stack.pacemaker.format_tools import agent_of, resource_of


class Resource(TypedDict):
    """One instance of a resource."""

    id: str
    clone: str | None
    group: str | None
    agent: str | None
    role: str
    nodes: list[str]
    active: bool
    failed: bool
    managed: bool
    blocked: bool
    orphaned: bool


class ClusterState(TypedDict):
    """Pacemaker's view of its partition."""

    running: bool
    dc: str | None
    quorate: bool
    nodes: dict[str, dict[str, Any]]  # id, each of _NODE_FLAGS, and any of _ATTRIBUTES
    resources: list[Resource]
    transitions: dict[str, dict[str, Any]]  # see ``transitions``
    failures: list[dict[str, Any]]  # crm_mon's attributes, ``resource`` and ``recovered``
    failed_migrations: list[dict[str, Any]]  # those that pin a VM: see ``FailedMigration``
    given_up: dict[str, list[str]]  # resource -> the nodes where it is not tried again
    fencing_history: list[dict[str, str]]
    options: dict[str, str | bool]  # stonith_enabled, maintenance_mode, ...
    disabled: list[str]  # resources with the target role Stopped
    stopped: list[str]  # those, and the VMs that a restart keeps stopped
    leaving: list[str]  # nodes that shut down
    last_actions: dict[str, dict[str, str]]  # see ``_last_actions``
    oldest_action: str  # the time of the first that Pacemaker remembers, if any


NOT_RUNNING: ClusterState = {
    "running": False,
    "dc": None,
    "quorate": False,
    "nodes": {},
    "resources": [],
    "transitions": {},
    "failures": [],
    "failed_migrations": [],
    "given_up": {},
    "fencing_history": [],
    "options": {},
    "stopped": [],
    "disabled": [],
    "leaving": [],
    "last_actions": {},
    "oldest_action": "",
}

_ATTRIBUTES = (POWEROFF, SICK, NO_STARTS)
_NODE_FLAGS = ("online", "standby", "maintenance", "unclean", "pending")
_QUOTES = {"&apos;": "'", "&quot;": '"'}
RUNS = ("Started", "Promoted", "Unpromoted", "Master", "Slave")
_UNPROBED = "being checked after a failed migration"
_CHANGING = ("Starting", "Stopping", "Migrating")


@output_of("crm_mon")
def parse(xml: str) -> ClusterState:
    """Return the state of the cluster that ``xml`` tells.

    Pacemaker lists a failure until somebody clears it. It is ``recovered`` where the resource runs
    well by now, and can run where it failed: there it has not used up its tries. A fencing device
    need only run, since it fences from any node.
    """
    root = xml_text.parse(xml, "the output of crm_mon")
    dc = root.find("summary/current_dc")
    present = dc is not None and dc.get("present") == "true"
    options = root.find("summary/cluster_options")
    resources = [_resource(item) for item in root.iterfind("resources//resource")]
    given_up, failed = _given_up(root), list(_failed_migrations(root))
    # Until Pacemaker has probed such a VM again, it calls it stopped.
    inactive = {item["id"] for item in resources if not item["active"]}
    unprobed = {
        item["resource"]: {"state": _UNPROBED, "node": item["source"], "since": float(item["time"])}
        for item in failed
        if item["resource"] in inactive
    }
    return {
        "running": True,
        "dc": dc.get("name") if present else None,
        "quorate": present and dc.get("with_quorum") == "true",
        "nodes": {node.get("name"): _node(node) for node in root.iterfind("nodes/node")},
        "resources": resources,
        "transitions": unprobed | transitions(root),
        "failures": [
            _failure(item, resources, given_up) for item in root.iterfind("failures/failure")
        ],
        "failed_migrations": failed,
        "given_up": given_up,
        "fencing_history": [
            dict(item.attrib) for item in root.iterfind("fence_history/fence_event")
        ],
        "options": {
            key.replace("-", "_"): _value(value)
            for key, value in (options.items() if options is not None else ())
        },
        "stopped": _stopped(root),
        "disabled": _disabled(root),
        "leaving": [node.get("name") for node in root.iterfind("nodes/node[@shutdown='true']")],
        "last_actions": _last_actions(root),
        "oldest_action": _oldest_action(root),
    }


def offline(status: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the nodes that are fenced or have left cleanly; without quorum, none is known to."""
    return tuple(
        node
        for node, it in status["nodes"].items()
        if status["quorate"] and not (it["online"] or it["unclean"] or it["pending"])
    )


def _stopped(root: Any) -> list[str]:
    """A job that restarts a VM keeps it stopped by a ban: see ``steering.keep_stopped``."""
    banned = root.xpath("bans/ban[starts-with(@id, 'kvmha-stop-')]/@resource")
    return sorted({*_disabled(root), *map(str, banned)})


def _disabled(root: Any) -> list[str]:
    roles = root.iterfind("resources//resource[@target_role]")
    return sorted({it.get("id") for it in roles if it.get("target_role").lower() == "stopped"})


def _last_actions(root: Any) -> dict[str, dict[str, str]]:
    """Return resource -> node -> the last action that has ended there, except recurring monitors.

    A refresh deletes them until the next ``probe``. crm_mon omits a probe that has found nothing.
    """
    actions: dict[str, dict[str, str]] = {}
    path = "node_history/node/*/operation_history[@call >= 0][@task != 'monitor']"
    for action in sorted(root.xpath(path), key=lambda it: number(it.get("call"))):
        history = action.getparent()
        nodes = actions.setdefault(history.get("id"), {})
        nodes[history.getparent().get("name")] = action.get("task")
    return actions


def _oldest_action(root: Any) -> str:
    texts = set(map(str, root.xpath("node_history//operation_history/@last-rc-change")))
    times = {time: text for text in texts if (time := timestamp(text))}
    return times[min(times)] if times else ""


def transitions(root: Any) -> dict[str, dict[str, Any]]:
    """Return the resources that are starting, stopping or migrating, without those in clones.

    Each has ``state``, ``node`` and ``since`` (epoch seconds, or 0 if unknown). ``root`` is
    crm_mon's XML, or the ``cluster_status`` of a simulation, which has no times.
    """
    pending = {  # an operation gets its call number when it ends
        operation.getparent().get("id"): {
            "node": operation.getparent().getparent().get("name"),
            "since": timestamp(operation.get("last-rc-change")) or 0.0,
        }
        for operation in root.xpath("node_history//operation_history[@call='-1'][@task!='monitor']")
    }
    return {
        item["id"]: {"state": item["role"].lower(), "node": ", ".join(item["nodes"]), "since": 0.0}
        | pending.get(item["id"], {})
        for item in map(_resource, root.iterfind("resources//resource"))
        if item["role"] in _CHANGING and not item["clone"]
    }


def _failed_migrations(root: Any) -> Iterator[dict[str, Any]]:
    for item in root.iterfind("node_attributes/node/attribute"):
        node, name = item.getparent().get("name"), item.get("name")
        if failure := FailedMigration.of_attribute(node, name, item.get("value", "")):
            yield asdict(failure)


def _given_up(root: Any) -> dict[str, list[str]]:
    given_up: dict[str, list[str]] = {}
    for node in root.iterfind("node_history/node"):
        for history in node.iterfind("resource_history[@fail-count]"):
            threshold = number(history.get("migration-threshold"))  # with 0 it is always tried
            if threshold and number(history.get("fail-count")) >= threshold:
                name = history.get("id").partition(":")[0]
                given_up.setdefault(name, []).append(node.get("name"))
    return given_up


def _failure(
    item: Any, resources: Sequence[Resource], given_up: Mapping[str, Sequence[str]]
) -> dict[str, Any]:
    name, node = resource_of(item.get("op_key") or ""), item.get("node")
    recovered = _runs_well(name, node, resources, is_given_up=node in given_up.get(name, ()))
    reason = unescape(item.get("exitreason", ""), _QUOTES)  # crm_mon 2.1.5 escapes it twice
    return {**item.attrib, "exitreason": reason, "resource": name, "recovered": recovered}


def _runs_well(name: str, node: str, resources: Sequence[Resource], *, is_given_up: bool) -> bool:
    for resource in resources:
        if (
            resource["id"].partition(":")[0] != name
            or resource["role"] not in RUNS
            or resource["failed"]
        ):
            continue
        is_fencer = (resource["agent"] or "").startswith("stonith:")
        if node in resource["nodes"] or is_fencer or not (resource["clone"] or is_given_up):
            return True
    return False


def _node(node: Any) -> dict[str, Any]:
    path = "string(../../node_attributes/node[@name=$node]/attribute[@name=$name]/@value)"
    values = {it: str(node.xpath(path, node=node.get("name", ""), name=it)) for it in _ATTRIBUTES}
    found = {"id": node.get("id"), **{it: node.get(it) == "true" for it in _NODE_FLAGS}}
    return found | {name: value for name, value in values.items() if value}


def _resource(item: Any) -> Resource:
    around = {parent.tag: parent.get("id") for parent in item.iterancestors()}
    return {
        "id": item.get("id"),
        "clone": around.get("clone"),
        "group": around.get("group"),
        "agent": agent_of(item) or None,
        "role": item.get("role"),
        "nodes": [node.get("name") for node in item.iterfind("node")],
        "active": item.get("active") == "true",
        "failed": item.get("failed") == "true",
        "managed": item.get("managed") == "true",
        "blocked": item.get("blocked") == "true",
        "orphaned": item.get("orphaned") == "true",
    }


def _value(text: str) -> str | bool:
    return text == "true" if text in ("true", "false") else text
