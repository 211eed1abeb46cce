"""One value taken out of an exported CIB: which there are, and whether it is gone afterwards."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from typing import Any

from kvmha.core.values import canonical_name
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib.ids import derived_id
from kvmha.stack.pacemaker.cib.marks import is_operators
from kvmha.stack.pacemaker.cib.match import SETS, WRAPPERS, printed
from kvmha.stack.pacemaker.options import CLUSTERS_OWN
from tests.support import round_trip

Path = tuple[str | int, ...]
# Keys that say which object is meant, or only how it is written.
_IDENTITY = frozenset({"id", "kind", "style", "name", "order", "ops_id"})


def paths(data: Any, path: Path = ()) -> Iterator[Path]:
    """Yield the path of every value, object and list in an exported document but whole nodes.

    Nodes are the cluster's own.
    """
    items = data.items() if isinstance(data, dict) else enumerate(data)
    for key, value in items:
        if key not in _IDENTITY and key != "nodes" and path[-1:] != ("nodes",):
            yield (*path, key)
        if isinstance(value, dict | list) and key not in _IDENTITY:
            yield from paths(value, (*path, key))


def without(data: dict[str, Any], path: Path) -> dict[str, Any]:
    """Return the document without what is at ``path``."""
    data = copy.deepcopy(data)
    home: Any = data
    for key in path[:-1]:
        home = home[key]
    del home[path[-1]]
    return data


def shape(text: str) -> Any:
    """Return what the configuration in ``text`` means.

    Sets and wrappers without anything in them mean nothing, nor does the id of a part that has
    one only because the schema wants it. What the cluster and operators write is left out, and
    all values are as Pacemaker prints them.
    """
    configuration = cib.parse(text).find("configuration")
    for element in [*configuration.iter("nvpair", "rsc_location")]:
        name = element.get("name") or ""
        is_clusters = name in CLUSTERS_OWN and element.getparent().tag == "cluster_property_set"
        if is_operators(element) or is_clusters:
            element.getparent().remove(element)
        elif element.getparent().tag in ("cluster_property_set", "meta_attributes"):
            element.set("name", canonical_name(name))
    for element in [*configuration.iter("*")][::-1]:
        if not len(element) and element.tag in SETS | WRAPPERS and not element.get("id-ref"):
            element.getparent().remove(element)
    for element in configuration.iter("*"):
        for name, value in element.items():
            element.set(name, printed(value))
        if derived_id(element) is not None:
            del element.attrib["id"]
        if element.tag == "node":  # whose these are is the cluster's to say
            for name in ("uname", "type"):
                element.attrib.pop(name, None)
    for section in list(configuration):
        if section.find("*") is None:
            configuration.remove(section)
    return round_trip.tree(configuration)
