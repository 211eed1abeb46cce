"""Describe an existing cluster as a pillar, exactly as its nodes have it."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

import yaml

from kvmha.core.errors import Problem, Refused
from kvmha.core.immutable import immutable
from kvmha.model.cluster import AS_FOUND

_SAME = {"corosync": "corosync.conf", "sbd": "SBD settings", "key": "authkey"}


@immutable
class Found:
    """A node's ``name`` and the parts of a pillar; of its ``key`` only a fingerprint.

    ``names`` are the nodes' by their ids, and ``addresses`` the links' by their names in
    corosync.conf. ``defaults`` apply where that file is silent. ``failed`` are the resources that
    have not recovered.
    """

    name: str
    names: dict[str, str]
    addresses: dict[str, str]
    corosync: dict[str, Any]
    defaults: dict[str, str]
    key: str
    sbd: dict[str, Any]
    cib: dict[str, Any]
    failed: tuple[str, ...] = ()


def document(found: Mapping[str, Found]) -> dict[str, Any]:
    """Return the pillar, with all parts ``as_found``, from each minion's report.

    Raises Refused, with all reasons, unless the minions are the nodes of one cluster.
    """
    first = next(iter(found.values()))
    minions = {own.name: minion for minion, own in found.items()}
    if reasons := list(_objections(found, first, minions)):
        raise Refused("\n".join(reasons))
    corosync = copy.deepcopy(first.corosync)
    listed, totem = corosync.pop("nodelist"), corosync["totem"]
    name = totem.pop("cluster_name")
    nodes = [_node(entry, first, minions) for entry in listed]
    if extras := [
        entry | {"name": node["name"]} for entry, node in zip(listed, nodes, strict=True) if entry
    ]:
        corosync["nodelist"] = extras
    if len(nodes) == 2 and "device" not in corosync.setdefault("quorum", {}):
        corosync["quorum"].setdefault("two_node", False)
    return {
        "as_found": list(AS_FOUND),
        "cluster": {"name": name},
        "nodes": nodes,
        "corosync": first.defaults | corosync,
        "fencing": {"sbd": first.sbd} if first.sbd else {},
        "agents": "report",
        "cib": first.cib,
    }


def _objections(
    found: Mapping[str, Found], first: Found, minions: Mapping[str, str]
) -> Iterator[str]:
    for key, title in _SAME.items():
        for own in found.values():
            if getattr(own, key) != getattr(first, key):
                yield f"{own.name} and {first.name} differ in {title} (hint: align them)"
    listed = first.corosync.get("nodelist", [])
    sections = [first.corosync.get(name, {}) for name in ("totem", "quorum")]
    if not isinstance(listed, list) or not all(isinstance(it, dict) for it in sections + listed):
        yield f"{first.name}: invalid response: its corosync.conf has a value in place of a section"
        return
    if not listed or not all(str(entry.get("nodeid")) in first.names for entry in listed):
        yield "corosync.conf needs a nodelist, with the nodeid of each node (hint: crm_node --list)"
    elif (names := {first.names[str(entry["nodeid"])] for entry in listed}) != set(minions):
        yield (
            f"the cluster's nodes are {', '.join(sorted(names))}, but these minions run on "
            f"{', '.join(sorted(minions))} (hint: list the minions of all nodes)"
        )
    if "cluster_name" not in first.corosync.get("totem", {}):
        yield "corosync.conf has no totem.cluster_name"


def _node(entry: dict[str, Any], first: Found, minions: Mapping[str, str]) -> dict[str, Any]:
    """Return the item of ``nodes``; other options stay in ``entry``."""
    number = entry.pop("nodeid", None)
    name = first.names[str(number)]
    entry.pop("name", None)
    rings = [str(entry.pop(key)) for key in sorted(map(str, entry)) if key.startswith("ring")]
    node = {"name": name, "id": number, "links": [first.addresses.get(ring) for ring in rings]}
    return node | ({"minion": minions[name]} if minions[name] != name else {})


def without_faults(pillar: dict[str, Any], problems: Iterable[Problem]) -> Iterator[str]:
    """Take out the properties and idle keys that no pillar may have; yield advice about each.

    They stay in the cluster as they are.
    """
    properties = pillar["cib"].get("properties", {})
    sets = (
        [item.get("values", {}) for item in properties]
        if isinstance(properties, list)
        else [properties]
    )
    for problem in problems:
        if problem.code == "TRANSPORT_UNFIT":
            *steps, key = re.findall(r"\w+", problem.place)
            owner: Any = pillar
            for step in steps:
                owner = owner[int(step) if step.isdigit() else step]
            del owner[key]
            yield f"{problem.place} {problem.message}: delete it in corosync.conf"
        name = problem.place.removeprefix("cib.properties.")
        for values in (values for values in sets if name in values):
            del values[name]
            yield f"{name}: {problem.message}: remove fencing from as_found"


def weaknesses(pillar: Mapping[str, Any]) -> Iterator[str]:
    """Yield the pillar's weaknesses, each with the edit that mends it."""
    corosync = pillar["corosync"]
    if corosync["crypto_cipher"] == "none":
        yield "corosync does not encrypt: remove corosync.crypto_cipher and crypto_hash"
    if len(pillar["nodes"][0]["links"]) == 1:
        yield "one network failure would split the cluster: give each node a second link"
    for key in sorted({"two_node", "expected_votes"} & corosync.get("quorum", {}).keys()):
        more = ", here and in corosync.conf" if key == "expected_votes" else ""  # else it is kept
        yield f"quorum would not adapt to more nodes: remove corosync.quorum.{key}{more}"


def text(pillar: Mapping[str, Any], advice: Sequence[str]) -> str:
    """Return the file, with ``advice`` as comments; its first line turns Jinja off."""
    head = ["The cluster as it was found. Recommended improvements:", *advice] if advice else []
    comments = "".join(f"# {line}\n" for line in head)
    body = yaml.safe_dump({"kvmha": dict(pillar)}, sort_keys=False, default_flow_style=False)
    return f"#!yaml\n{comments}{body}"
