"""Which element of a CIB is the one that is wanted: by its id, else by what makes it that one."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from kvmha.stack.pacemaker.cib.document import KEPT, SECRET
from kvmha.stack.pacemaker.cib.ids import derived_id
from kvmha.stack.pacemaker.cib.spelling import name_key, same_attribute, same_option
from kvmha.stack.pacemaker.cib.types import Types

RESOURCES = frozenset({"primitive", "group", "clone", "master", "bundle", "template"})
HOLDERS = frozenset({"group", "clone", "master", "bundle"})
SETS = frozenset({"instance_attributes", "meta_attributes", "utilization", "cluster_property_set"})
# Elements that only hold others.
WRAPPERS = frozenset({"operations", "select", "storage", "lifetime"})
_ALIKE = {"master": "clone"}
_KEYS = {"recipient": "value", "attribute": "name"}


def match_elements(
    parent: Any, desired: list[Any], ids: Mapping[str, Any]
) -> list[tuple[Any, Any]]:
    """Return each of ``desired`` with the element that it describes, or with None.

    Looked for below ``parent``; resources anywhere, since they move. A node is known by its name:
    its id is the cluster's.
    """
    children = {child.get("id"): child for child in parent if child.get("id")}
    nodes = {node.get("uname"): node for node in parent.iterchildren("node")}
    claimed: set[int] = set()
    matches: dict[int, Any] = {}
    for element in desired:  # those that say which they are come first
        named = element.tag == "node" and element.get("uname")
        match = nodes.get(named) if named else _find_by_id(element, children, ids)
        if match is not None and id(match) not in claimed:
            claimed.add(id(match))
            matches[id(element)] = match
    unnamed = [
        element
        for element in desired
        if id(element) not in matches
        and element.tag != "node"  # no other node is like it
        and (element.tag == "nvpair" or not element.get("id"))
    ]
    if unnamed:
        unclaimed: dict[Any, list[Any]] = {}
        for child in parent.iterchildren("*"):
            if id(child) not in claimed:
                unclaimed.setdefault(_match_key(child), []).append(child)
        for element in unnamed:
            candidates = unclaimed.get(_match_key(element), [])
            match = _find_alike(element, candidates)
            if match is not None:
                candidates.remove(match)
                matches[id(element)] = match
    return [(element, matches.get(id(element))) for element in desired]


def _find_by_id(element: Any, children: Mapping[str, Any], ids: Mapping[str, Any]) -> Any:
    identity = element.get("id") or ""
    if not identity and element.tag not in SETS:  # sets are told by what they say
        identity = derived_id(element) or ""
    match = ids.get(identity) if element.tag in RESOURCES else children.get(identity)
    tag = _ALIKE.get(element.tag, element.tag)
    if match is not None and _ALIKE.get(match.tag, match.tag) == tag:
        return match
    return None


def _match_key(element: Any) -> tuple[Any, ...]:
    """Return the tag, and what tells an element from others of its tag where it has no id."""
    tag = element.tag
    if tag == "nvpair":
        return tag, name_key(element.getparent().tag, element.get("name") or "")
    if tag == "fencing-level":
        return tag, level_key(element)
    return tag, element.get(_KEYS[tag]) if tag in _KEYS else None


def _find_alike(element: Any, candidates: list[Any]) -> Any:
    """Return the candidate that ``element`` describes without naming its id."""
    if element.tag == "op":
        return _find_operation(element, candidates)
    if element.tag in _KEYS or element.tag in ("nvpair", "fencing-level"):
        return next(iter(candidates), None)
    return _find_most_alike(element, candidates)


def level_key(level: Any) -> tuple[str | None, ...]:
    """Return what tells a level of fencing from others: whose it is, and which."""
    names = ("target", "target-pattern", "target-attribute", "target-value", "index")
    return tuple(level.get(name) for name in names)


def _find_most_alike(element: Any, candidates: list[Any]) -> Any:
    """Return a candidate that applies when ``element`` does: if one can, of the same attributes."""
    ruled = element.find("rule") is not None
    fit = [
        candidate
        for candidate in candidates
        if candidate.get("id-ref") == element.get("id-ref")
        and (element.tag not in SETS or (candidate.find("rule") is not None) == ruled)
    ]
    attributes, derived = _attributes(element), derived_id(element)

    def difference(candidate: Any) -> tuple[bool, bool]:
        return _attributes(candidate) != attributes, candidate.get("id") != derived

    return min(fit, key=difference, default=None)


def _attributes(element: Any) -> dict[str, str]:
    return {name: value for name, value in element.items() if name != "id"}


def _find_operation(op: Any, candidates: list[Any]) -> Any:
    """Return the operation of this name and role: of the same interval, else the only one."""
    same = [
        candidate
        for candidate in candidates
        if candidate.get("name") == op.get("name")
        and same_attribute("role", candidate.get("role", "Started"), op.get("role", "Started"))
    ]
    interval = op.get("interval", "0")
    exact = [
        candidate
        for candidate in same
        if same_attribute("interval", candidate.get("interval", "0"), interval)
    ]
    return next(iter([*exact, *(same if len(same) == 1 else [])]), None)


def is_plain(nvset: Any) -> bool:
    """Tell whether a set always applies and has nothing that tells it apart."""
    names = {pair.get("name") for pair in nvset}
    usual = all(pair.keys() in _USUAL for pair in nvset)
    return not nvset.attrib and usual and len(names) == len(nvset)


_USUAL = (["name"], ["name", "value"], ["name", KEPT], ["name", "value", SECRET])


def is_conditional(nvset: Any) -> bool:
    """Tell whether a set applies only at times, or is a reference to another one."""
    return nvset.get("id-ref") is not None or nvset.find("rule") is not None


def plain_sets(owner: Any, tag: str, taken: Collection[Any]) -> list[Any]:
    """Return the sets of ``owner`` that always apply, the one that wins first."""
    sets = [
        nvset for nvset in owner.iterfind(tag) if not is_conditional(nvset) and nvset not in taken
    ]
    return sorted(sets, key=lambda nvset: nvset.get("id") != "cib-bootstrap-options")


def pair_key(pair: Any) -> tuple[str, str]:
    """Return the kind of set that a pair is in, and its name in one spelling."""
    tag = pair.getparent().tag
    return tag, name_key(tag, pair.get("name") or "")


def pairs_by_name(sets: Iterable[Any]) -> dict[tuple[str, str], list[Any]]:
    """Return every pair in ``sets`` by its ``pair_key``."""
    pairs: dict[tuple[str, str], list[Any]] = {}
    for nvset in sets:
        tag = nvset.tag
        for pair in nvset.iterchildren("nvpair"):
            key = (tag, name_key(tag, pair.get("name") or ""))
            pairs.setdefault(key, []).append(pair)
    return pairs


def printed(value: str) -> str:
    """Return a value as Pacemaker 2 prints it: its tools escape what XML would escape otherwise.

    Source: crm_xml_escape() in lib/common/xml.c.
    """
    return value.replace("\n", "\\n").replace("\r", "\\r").replace("\t", "    ")


def same_pair(pair: Any, old: str, new: str, types: Types) -> bool:
    """Tell whether two values of a pair mean the same where it stands."""
    if old == printed(new):
        return True
    nvset, name = pair.getparent(), pair.get("name") or ""
    owner = nvset.getparent()
    if nvset.tag == "instance_attributes" and owner.tag in ("primitive", "template"):
        return old == new or types.same(owner, name, old, new)
    return same_option(nvset.tag, name, old, new)


# What can be said in one of several forms: attributes, or kinds of elements below.
_FORMS: Mapping[str, tuple[tuple[tuple[str, ...], ...], ...]] = {
    "template": (),
    "primitive": ((("class", "provider", "type"), ("template",)),),
    "rsc_location": (
        (("rsc",), ("rsc-pattern",), ("resource_set",)),
        (("node", "score"), ("rule",)),
    ),
    "rsc_colocation": (
        (("rsc", "with-rsc"), ("resource_set",)),
        (("score",), ("score-attribute",)),
    ),
    "rsc_order": ((("first", "then", "first-action", "then-action"), ("resource_set",)),),
    "rsc_ticket": ((("rsc", "rsc-role"), ("resource_set",)),),
    "rule": ((("score",), ("score-attribute",)),),
    "nvpair": ((("value",), ("id-ref",)),),
    "fencing-level": ((("target",), ("target-pattern",), ("target-attribute", "target-value")),),
    "acl_permission": ((("xpath",), ("reference",), ("object-type", "attribute")),),
    "storage-mapping": ((("source-dir",), ("source-dir-root",)),),
    "port-mapping": ((("port", "internal-port"), ("range",)),),
}


def superseded(current: Any, desired: Any) -> Iterator[str]:
    """Yield the attributes and tags in ``current`` that cannot stand beside what ``desired`` says.

    A constraint of rules, for example, cannot name a node too. Source: Pacemaker's schemas.
    """
    if desired.tag not in _FORMS:
        return
    desired_names = _names(desired)
    other_names = _names(current) - desired_names
    for forms in _FORMS[desired.tag] if other_names else ():
        other_forms = [form for form in forms if desired_names.isdisjoint(form)]
        if len(other_forms) < len(forms):
            yield from (name for form in other_forms for name in form if name in other_names)
    if "provider" in other_names and "class" in desired_names:
        yield "provider"  # an agent is one value


def _names(element: Any) -> set[str]:
    """Return the names of an element's attributes and the tags below it."""
    return {*element.keys(), *(child.tag for child in element.iterchildren("*"))}
