"""What is in a CIB beside what the pillar says: whole objects, and parts of ours, at any depth."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.values import canonical, canonical_name
from kvmha.stack.pacemaker.cib import room
from kvmha.stack.pacemaker.cib.document import KEPT
from kvmha.stack.pacemaker.cib.marks import is_operators
from kvmha.stack.pacemaker.cib.match import HOLDERS, RESOURCES, SETS, WRAPPERS, is_conditional
from kvmha.stack.pacemaker.options import CLUSTERS_OWN, PROPERTIES

_SECTIONS = frozenset({
    *("crm_config", "rsc_defaults", "op_defaults", "nodes", "resources", "constraints", "tags"),
    *("alerts", "acls", "fencing-topology"),
})  # fmt: skip
_AGENT = ("class", "provider", "type", "template")
# Without these an element is not valid, or is another one (Pacemaker's schemas): where the pillar
# does not say them, it describes a part of what is there.
_ESSENTIAL: Mapping[str, tuple[str, ...]] = {
    "node": ("uname", "type"),
    "primitive": _AGENT,
    "template": _AGENT,
    "op": ("name", "interval"),
    "nvpair": ("name", "id-ref"),
    "rule": ("score", "score-attribute", "id-ref"),
    "expression": ("attribute", "operation"),
    "date_expression": ("operation",),
    "op_expression": ("name",),
    "rsc_location": ("rsc", "rsc-pattern", "node", "score"),
    "rsc_colocation": ("rsc", "with-rsc"),
    "rsc_order": ("first", "then"),
    "rsc_ticket": ("rsc", "ticket"),
    "fencing-level": ("target", "target-pattern", "target-attribute", "target-value", "index",
                      "devices"),
    "acl_permission": ("kind", "xpath", "reference", "object-type"),
    **dict.fromkeys(("read", "write", "deny"), ("xpath", "ref", "tag")),
    "alert": ("path",),
    "recipient": ("value",),
    "attribute": ("name",),
    **dict.fromkeys(("docker", "podman", "rkt"), ("image",)),
    "storage-mapping": ("source-dir", "source-dir-root", "target-dir"),
    "port-mapping": ("port", "range"),
}  # fmt: skip


@immutable
class Extra:
    """An element that the pillar does not describe, or one attribute of an element that it does.

    ``removable`` is False for what stays even where all else is removed.
    """

    element: Any
    attribute: str = ""
    removable: bool = True


def extras(configuration: Any, claims: Mapping[Any, Any]) -> Iterator[Extra]:
    """Yield what no claim covers, outermost first and not what is inside of one of them.

    ``claims`` is that of ``cib_edits.Edits``. What the cluster writes itself, and what operators
    did on purpose, is left out. Nodes are the cluster's own, and agents keep their notes in the
    attributes of nodes: those are removable only where the pillar says attributes of that node.
    """
    for section in configuration.iterchildren(*_SECTIONS):
        if section.tag != "nodes":
            yield from _extras_below(section, claims)
            continue
        for node in section.iterchildren("node"):
            desired = claims.get(node)
            kinds = set() if desired is None else {child.tag for child in desired}
            if desired is not None:
                yield from _extra_attributes(node, desired)
            for extra in _extras_below(node, claims):
                tag = extra.element.getparent().tag
                yield Extra(extra.element, extra.attribute, removable=tag in kinds)


def orphans(configuration: Any, claims: Mapping[Any, Any]) -> list[Any]:
    """Return what operators have said of resources that are there no longer."""
    there = set(configuration.xpath("resources//@id"))
    constraints = configuration.iterfind("constraints/*[@rsc]")
    return [
        constraint
        for constraint in constraints
        if constraint not in claims
        and is_operators(constraint)
        and constraint.get("rsc") not in there
    ]


def _extras_below(parent: Any, claims: Mapping[Any, Any]) -> Iterator[Extra]:
    for child in parent.iterchildren("*"):
        if child in claims:
            yield from _extra_attributes(child, claims[child])
            if len(child):
                yield from _extras_below(child, claims)
        elif child.tag in WRAPPERS or (child.tag in SETS and not is_conditional(child)):
            if child.get("id-ref") is not None:  # the operations of another resource
                yield Extra(child, "id-ref")
            yield from _extras_below(child, claims)  # a set or a wrapper says nothing by itself
        elif not is_operators(child) and not _is_written_by_cluster(child, claims):
            yield Extra(child, removable=not _is_written_by_agent(child, claims))


def _is_written_by_cluster(element: Any, claims: Mapping[Any, Any]) -> bool:
    """Tell whether an element cannot go: it is the cluster's, or holds something of ours."""
    if element.tag in HOLDERS:
        return any(resource in claims for resource in element.iter(*RESOURCES))
    if element.tag != "nvpair":
        return False
    nvset = element.getparent()
    name = element.get("name") or ""
    if nvset.tag == "cluster_property_set":
        return name in CLUSTERS_OWN
    if room.is_record(element):
        return True
    owner = claims.get(nvset.getparent())  # what a master is, a clone says in a meta attribute
    is_master = owner is not None and owner.tag == "master" and nvset.tag == "meta_attributes"
    return is_master and canonical_name(name) == "promotable"


def _is_written_by_agent(element: Any, claims: Mapping[Any, Any]) -> bool:
    """Tell whether an agent keeps this value here, and would write it again.

    Agents of SAP HANA keep the state of its replication among the cluster's properties, where
    Pacemaker knows no such name. VirtualDomain writes utilization with each monitor.
    """
    nvset, name = element.getparent(), element.get("name") or ""
    if nvset.tag == "cluster_property_set":
        is_named = nvset in claims and claims[nvset].get("id")
        return PROPERTIES.option(name) is None and not is_named
    if nvset.tag != "utilization" or name not in ("cpu", "hv_memory", "host_memory"):
        return False
    owner = nvset.getparent()
    switch = owner.find(f"instance_attributes/nvpair[@name='autoset_utilization_{name}']")
    is_off = switch is not None and canonical(switch.get("value") or "") == "false"
    return owner.get("type") == "VirtualDomain" and not is_off


def _extra_attributes(current: Any, desired: Any) -> Iterator[Extra]:
    """Yield the attributes of an element of ours that the pillar does not say."""
    if current is desired:
        return
    desired_names = desired.keys()
    for name in current.keys():  # noqa: SIM118 - an element is no mapping
        if name == "id" or name in desired_names or (name == "value" and KEPT in desired_names):
            continue
        if current.tag == "node" and name in ("uname", "type"):
            continue
        if current.tag in RESOURCES and name in ("class", "provider"):
            continue  # parts of the agent, which goes by its type
        yield Extra(current, name, removable=name not in _ESSENTIAL.get(current.tag, ()))
