"""Memory in the CIB, in MiB."""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterable, Mapping
from dataclasses import field
from typing import Any

from lxml.builder import E

from kvmha.core.immutable import immutable
from kvmha.core.values import rounded_size
from kvmha.stack.pacemaker.cib import xml
from kvmha.stack.pacemaker.cib.document import ByMemory
from kvmha.stack.pacemaker.cib.match import is_plain

_ID = "kvmha-memory-"  # and the node's id: the pair in which a host records its capacity
_RECORD = f"utilization/nvpair[starts-with(@id, '{_ID}')]"
_MEMORY = "utilization/nvpair[@name='memory']"
_STRATEGY = "string(crm_config/*/nvpair[@name='placement-strategy']/@value)"


@immutable
class Room:
    """The ``capacities`` of nodes and the ``needs`` of resources, if Pacemaker counts them.

    ``avoided`` has the nodes from which a resource is always banned.
    """

    capacities: Mapping[str, int] = field(default_factory=dict)
    needs: Mapping[str, int] = field(default_factory=dict)
    avoided: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    def used(self, host: str, places: Mapping[str, Collection[str]]) -> int:
        """Return the needs of the resources whose ``places`` include ``host``."""
        return sum(need for name, need in self.needs.items() if host in places.get(name, ()))

    def shortage(
        self, resource: str, places: Mapping[str, Collection[str]], hosts: Iterable[str]
    ) -> str:
        """Return why ``resource`` fits on none of ``hosts``; empty if it runs, or would fit."""
        free = {
            host: self.capacities.get(host, 0) - self.used(host, places)
            for host in hosts
            if host not in self.avoided.get(resource, ())
        }
        need = self.needs.get(resource)
        if not need or places.get(resource) or not free or need <= max(free.values()):
            return ""
        best = max(free, key=free.__getitem__)
        needed, left = rounded_size(need << 20), rounded_size(max(free[best], 0) << 20)
        return f"it needs {needed}, but the host with the most room, {best}, has {left} left"


def read(configuration: Any) -> Room:
    """Return the memory that Pacemaker counts."""
    if not counts(configuration):
        return Room()
    nodes = {it.get("uname"): amount(it) for it in configuration.iterfind("nodes/node")}
    needs = {it.get("id"): amount(it) for it in configuration.iterfind("resources//primitive")}
    avoided: dict[str, tuple[str, ...]] = {}
    for ban in configuration.iterfind("constraints/rsc_location[@rsc][@node][@score='-INFINITY']"):
        avoided[ban.get("rsc")] = (*avoided.get(ban.get("rsc"), ()), ban.get("node"))
    return Room(
        {name: mib for name, mib in nodes.items() if mib is not None},
        {name: mib for name, mib in needs.items() if mib},
        avoided,
    )


def counts(configuration: Any) -> bool:
    """Tell whether the cluster's strategy uses capacity."""
    return configuration.xpath(_STRATEGY) not in ("", "default")


def is_measured(configuration: Any) -> bool:
    """Tell whether a host has recorded its capacity: then all hosts do."""
    return bool(configuration.xpath(f"nodes/node/{_RECORD}"))


def is_record(pair: Any) -> bool:
    """Tell whether a host has written ``pair``."""
    return str(pair.get("id")).startswith(_ID)


def amount(owner: Any) -> int | None:
    """Return the memory of a node or resource; None if it has no valid one."""
    value = owner.xpath(f"string({_MEMORY}/@value)")
    return int(value) if value.isdecimal() else None


def record(node: Any, mib: int) -> None:
    """Set the capacity of ``node``."""
    identity = f"{_ID}{node.get('id')}"
    for pair in node.findall(_MEMORY):
        xml.remove(pair)
    if not node.xpath(path := "utilization[@id][not(rule)]"):
        xml.insert(node, E.utilization(id=f"{identity}-set"))
    xml.insert(node.xpath(path)[0], E.nvpair(id=identity, name="memory", value=str(mib)))


def keep_record(node: Any, saved: Any) -> None:
    """Give a node from a backup today's measurement, unless the backup declares a capacity."""
    is_declared = amount(saved) is not None and not saved.xpath(_RECORD)
    if node.xpath(_RECORD) and not is_declared and amount(saved) != amount(node):
        saved.set("id", node.get("id"))
        record(saved, amount(node) or 0)


def completed(tree: Any, wanted: ByMemory | None, configuration: Any) -> Any:
    """Return a copy of the desired ``tree``, with ``wanted`` if the cluster places by memory."""
    tree = copy.deepcopy(tree)
    if wanted is None or not (wanted.is_chosen or is_measured(configuration)):
        return tree
    strategy = str(configuration.xpath(_STRATEGY)) or "utilization"
    _set_default(tree.find("crm_config"), "cluster_property_set", "placement-strategy", strategy)
    for vm in tree.findall("resources//primitive"):
        if need := wanted.needs.get(vm.get("id")):
            _set_default(vm, "utilization", "memory", str(need))
        if stickiness := wanted.stickiness.get(vm.get("id")):
            _set_default(vm, "meta_attributes", "resource-stickiness", stickiness)
    return tree


def _set_default(owner: Any, tag: str, name: str, value: str) -> None:
    if owner.xpath(f"{tag}/nvpair[@name=$name]", name=name):
        return
    home = next(filter(is_plain, owner.iterfind(tag)), None)
    if home is None:
        owner.append(home := E(tag))
    home.append(E.nvpair(name=name, value=value))
