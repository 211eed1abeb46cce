"""Two versions of a CIB's configuration: what differs, and going back to the older one."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from typing import Any

from lxml import etree

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change
from kvmha.core.secrets import HIDDEN
from kvmha.stack.pacemaker.cib import room
from kvmha.stack.pacemaker.cib.about import dependents
from kvmha.stack.pacemaker.cib.address import address, shown_pair, summary
from kvmha.stack.pacemaker.cib.marks import TARGETS

# What Pacemaker writes by itself, and what belongs to the work of the day: never taken back.
_CURRENT = {
    *("dc-version", "have-watchdog", "cluster-infrastructure", "cluster-name", "last-lrm-refresh"),
    *("stop-all-resources", "maintenance-mode", "standby", "maintenance"),
}
_OPTIONS = "crm_config", "rsc_defaults", "op_defaults"


def diff(old: Any, new: Any) -> list[Change]:
    """Return what differs between two elements ``configuration``; secrets are hidden.

    A resource or constraint that comes or goes is one change.
    """
    was, now, changes = _objects(old), _objects(new), []
    for name in {**was, **now}:
        if name not in was or name not in now:
            sides = (summary(side[name], "") if name in side else None for side in (was, now))
            changes.append(Change.between(name, next(sides), next(sides)))
        else:
            changes += _values_differ(dict(_values(was[name])), dict(_values(now[name])))
    return changes


def _objects(configuration: Any) -> dict[str, Any]:
    """Return resources, constraints and their like, and single options, by their addresses."""
    return {
        address(element): element
        for section in configuration.iterfind("*")
        for element in section.iterfind("*/*" if section.tag in _OPTIONS else "*")
        if not element.get("id", "").startswith(TARGETS)
    }


_Values = dict[str, tuple[str | None, str | None]]


def _values(top: Any) -> Iterator[tuple[str, tuple[str | None, str | None]]]:
    """Yield the address of each value, with the value and what may be shown of it."""
    for element in top.iter("*"):
        where = address(element)
        if element.tag == "nvpair":
            value = element.get("value", "")
            yield where, (value, shown_pair(element, element.get("name", ""), value))
            continue
        attributes = {name: value for name, value in element.items() if name != "id"}
        if element.tag in ("group", "resource_set", "tag", "acl_target", "acl_group"):
            members = element.xpath("(primitive | resource_ref | obj_ref | role)/@id")
            attributes["members"] = " ".join(members)
        for name, value in attributes.items():
            yield f"{where}@{name}", (value, value)


def _values_differ(was: _Values, now: _Values) -> Iterator[Change]:
    for where in {**was, **now}:
        old, new = was.get(where, (None, None)), now.get(where, (None, None))
        if old[0] != new[0]:
            is_secret = HIDDEN in (old[1], new[1])
            shown = [side[1] and HIDDEN if is_secret else side[1] for side in (old, new)]
            yield Change.between(where, shown[0], shown[1])


def restore(configuration: Any, saved: Any, only: str = "") -> None:
    """Edit ``configuration`` so that it is ``saved``, or only the object with the id ``only`` is.

    A resource comes with the group or clone that it is in, and with the constraints that place it.
    Which nodes there are, and which are in standby, stays as it is.
    """
    saved = copy.deepcopy(saved)
    if only:
        _restore_object(configuration, saved, only)
        return
    former = {node.get("uname"): node for node in saved.iterfind("nodes/node")}
    nodes = copy.deepcopy(configuration.find("nodes"))
    for node in nodes.iterfind("node"):
        if (before := former.get(node.get("uname"))) is not None:
            _keep_current(node, before)
            room.keep_record(node, before)
            node[:] = list(before)
    saved.replace(saved.find("nodes"), nodes)
    _keep_current(configuration.find("crm_config"), saved.find("crm_config"))
    configuration[:] = list(saved)


def _keep_current(owner: Any, saved: Any) -> None:
    """Give ``saved`` those values of ``owner``, a node or ``crm_config``, that are not restored."""
    for pair in filter(is_current, saved.findall("*/nvpair")):
        pair.getparent().remove(pair)
    for pair in filter(is_current, owner.findall("*/nvpair")):
        values = pair.getparent()
        homes = saved.xpath("*[@id=$id]", id=values.get("id"))
        home = homes[0] if homes else etree.SubElement(saved, values.tag, id=values.get("id"))
        home.append(copy.deepcopy(pair))


def is_current(pair: Any) -> bool:
    """Tell whether a property or node attribute is Pacemaker's own, or part of today's work."""
    return pair.get("name") in _CURRENT or str(pair.get("name")).startswith("kvmha-")


def _restore_object(configuration: Any, saved: Any, identity: str) -> None:
    objects = saved.xpath(
        "resources/*[descendant-or-self::*[@id=$id]] | constraints/*[@id=$id]", id=identity
    )
    if not objects:
        names = ", ".join(saved.xpath("resources/*/@id")) or "none"
        raise KvmhaError(
            f"the backup has no resource or constraint {identity!r}", hint=f"its resources: {names}"
        )
    if objects[0].getparent().tag == "resources":
        ids = set(objects[0].xpath("descendant-or-self::*/@id"))
        objects += [item for item in saved.iterfind("constraints/*") if dependents(item) & ids]
    for element in objects:
        section = configuration.find(element.getparent().tag)
        if existing := section.xpath("*[@id=$id]", id=element.get("id")):
            section.replace(existing[0], element)
        else:
            section.append(element)
