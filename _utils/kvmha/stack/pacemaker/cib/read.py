"""What a CIB says of one resource: options with where they come from, constraints one by one."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterator, Mapping
from itertools import pairwise, product
from typing import Any

from kvmha.core import typed_values
from kvmha.core.immutable import immutable
from kvmha.core.typed_values import INFINITY
from kvmha.core.values import canonical_name


@immutable
class Pair:
    """``rsc`` is placed with regard to ``other`` (colocation), or starts after it (order).

    ``score`` is that of a colocation; of an order INFINITY when it is mandatory, else 0. Of
    several orders with the same ``any_of`` one is enough.
    """

    id: str
    rsc: str
    other: str
    score: int
    any_of: str = ""


@immutable
class Wish:
    """A location constraint as it counts on a node; ``rule`` tells that a rule says so."""

    id: str
    score: int
    rule: bool = False


def number(text: str | None) -> int:
    """Return a score, 0 for what is none."""
    try:
        return typed_values.score(text or "0")
    except ValueError:
        return 0


def amount(text: str | None) -> int:
    """Return what is needed or had of something; Pacemaker counts in whole numbers."""
    digits = (text or "").strip()
    return int(digits) if digits.lstrip("-").isdigit() else 0


class Reading:
    """A CIB, looked at by the ids of its resources. ``root`` is its root element."""

    def __init__(self, root: Any) -> None:
        self.root = root
        self.configuration = root.find("configuration")
        self.status = root.find("status")

    def resource(self, name: str) -> Any:
        """Return the element of the resource ``name``, or None."""
        elements = self.configuration.xpath("resources//*[@id=$name]", name=name)
        kinds = ("primitive", "group", "clone", "master", "bundle")
        return next((element for element in elements if element.tag in kinds), None)

    def chain(self, name: str) -> list[Any]:
        """Return the resource and what it is in, such as its group and clone, inmost first."""
        element = self.resource(name)
        chain = []
        while element is not None and element.tag != "resources":
            chain.append(element)
            element = element.getparent()
        return chain

    def primitives(self, name: str) -> list[str]:
        """Return the ids of the primitives of a resource; its own for a primitive."""
        element = self.resource(name)
        primitives = () if element is None else element.iter("primitive")
        return [primitive.get("id") for primitive in primitives]

    def meta(self, name: str, option: str) -> tuple[str, str]:
        """Return a meta attribute and who says it: a resource's id, ``rsc_defaults`` or ""."""
        for element in self.chain(name):
            templates = self.configuration.xpath(
                "resources/template[@id=$id]", id=element.get("template") or ""
            )
            for holder in (element, *templates):
                value = _value_in_sets(holder, "meta_attributes", option)
                if value is not None:
                    return value, element.get("id")
        defaults = self.configuration.find("rsc_defaults")
        value = None if defaults is None else _value_in_sets(defaults, "meta_attributes", option)
        return ("", "") if value is None else (value, "rsc_defaults")

    def option(self, name: str, default: str = "") -> str:
        """Return a property of the cluster, by either of its names."""
        pairs = self.configuration.iterfind("crm_config/cluster_property_set/nvpair")
        key = canonical_name(name)
        values = (pair.get("value") for pair in pairs if canonical_name(pair.get("name")) == key)
        return next(values, None) or default

    def nodes(self) -> list[str]:
        """Return the nodes' names, in the CIB's order."""
        return [node.get("uname") for node in self.configuration.iterfind("nodes/node")]

    def remote_nodes(self) -> list[str]:
        """Return the nodes that are resources: guests, and hosts that Pacemaker reaches by TCP."""
        guests = "resources//nvpair[@name='remote-node']/@value"
        hosts = "resources//primitive[@provider='pacemaker'][@type='remote']/@id"
        return [*map(str, self.configuration.xpath(f"{guests} | {hosts}"))]

    def utilization(self, name: str) -> dict[str, int]:
        """Return what a resource needs, or a node has."""
        nodes = self.configuration.xpath("nodes/node[@uname=$name]", name=name)
        holder = nodes[0] if nodes else self.resource(name)
        pairs = [] if holder is None else holder.iterfind("utilization/nvpair")
        return {pair.get("name"): amount(pair.get("value")) for pair in pairs}

    def attributes(self, node: str) -> dict[str, str]:
        """Return the attributes of a node, lasting and passing."""
        lasting = self.configuration.xpath(
            "nodes/node[@uname=$node]/instance_attributes/nvpair", node=node
        )
        own = {"#uname": node, "#kind": "cluster"}
        return own | {
            pair.get("name"): pair.get("value") for pair in (*lasting, *self._transient_pairs(node))
        }

    def _transient_pairs(self, node: str) -> list[Any]:
        path = "node_state[@uname=$node]/transient_attributes/instance_attributes/nvpair"
        return list(self.root.xpath(f"status/{path}", node=node))

    def failcount(self, name: str, node: str) -> int:
        """Return how often a primitive has failed on a node since it was last cleaned up."""
        start = f"fail-count-{name}"
        counts = [
            number(pair.get("value"))
            for pair in self._transient_pairs(node)
            if pair.get("name") == start or pair.get("name").startswith(f"{start}#")
        ]
        return min(sum(counts), INFINITY)

    def failure(self, name: str, node: str) -> str:
        """Return the last failed operation of a primitive on a node in its own words, or ""."""
        operations = self.root.xpath(
            "status/node_state[@uname=$node]/lrm/lrm_resources/lrm_resource[@id=$name]/lrm_rsc_op",
            node=node, name=name,
        )  # fmt: skip
        failed = [
            op for op in operations
            if "last_failure" in op.get("id", "") and op.get("rc-code") not in ("0", "8")
        ]  # fmt: skip
        if not failed:
            return ""
        last = max(failed, key=lambda op: number(op.get("call-id")))
        reason = last.get("exit-reason") or f"exit code {last.get('rc-code')}"
        return f"{last.get('operation')}: {reason}"

    # -- constraints -----------------------------------------------------------------------------

    def wishes(self, name: str, node: str) -> Iterator[Wish]:
        """Yield the location constraints of a resource, and of what it is in, for a node."""
        ids = [element.get("id") for element in self.chain(name)]
        for constraint in self.configuration.iterfind("constraints/rsc_location"):
            if not any(_is_about(constraint, identity) for identity in ids):
                continue
            if constraint.get("node") == node:
                yield Wish(constraint.get("id"), number(constraint.get("score")))
            for rule in constraint.iterfind("rule"):
                if holds(_expanded(rule, name), self.attributes(node)):
                    yield Wish(constraint.get("id"), number(rule.get("score")), rule=True)

    def colocations(self) -> Iterator[Pair]:
        """Yield every colocation, those of sets one by one."""
        for constraint in self.configuration.iterfind("constraints/rsc_colocation"):
            score = number(constraint.get("score") or "INFINITY")
            if constraint.get("rsc"):
                yield Pair(
                    constraint.get("id"), constraint.get("rsc"), constraint.get("with-rsc"), score
                )
            sets = constraint.findall("resource_set")
            yield from _in_sequence(constraint, sets, score)
            for dependents, bases in pairwise(sets):
                for name, base in product(_members(dependents), _members(bases)):
                    yield Pair(constraint.get("id"), name, base, score)

    def orders(self) -> Iterator[Pair]:
        """Yield every order of starts, those of sets one by one."""
        for constraint in self.configuration.iterfind("constraints/rsc_order"):
            kind = constraint.get("kind") or (
                "Mandatory" if number(constraint.get("score", "1")) else "Optional"
            )
            score = INFINITY if kind == "Mandatory" else 0
            if constraint.get("first") and (constraint.get("first-action") or "start") == "start":
                yield Pair(
                    constraint.get("id"), constraint.get("then"), constraint.get("first"), score
                )
            sets = [resource_set for resource_set in constraint.iterfind("resource_set")
                    if (resource_set.get("action") or "start") == "start"]  # fmt: skip
            yield from _in_sequence(constraint, sets, score)
            for first, then in pairwise(sets):
                group = constraint.get("id") if first.get("require-all") == "false" else ""
                for name, base in product(_members(then), _members(first)):
                    yield Pair(constraint.get("id"), name, base, score, group)


def _in_sequence(constraint: Any, sets: list[Any], score: int) -> Iterator[Pair]:
    for resource_set in sets:
        if resource_set.get("sequential") != "false":
            for before, name in pairwise(_members(resource_set)):
                yield Pair(constraint.get("id"), name, before, score)


def _expanded(rule: Any, name: str) -> Any:
    """Return ``rule`` with ``%0`` replaced by the match of its constraint's pattern in ``name``."""
    pattern = rule.getparent().get("rsc-pattern")
    if pattern and (match := re.search(pattern, name)):
        rule = copy.deepcopy(rule)
        for expression in rule.iterfind(".//expression[@attribute]"):
            expression.set("attribute", expression.get("attribute").replace("%0", match[0]))
    return rule


def holds(rule: Any, attributes: Mapping[str, str]) -> bool:
    """Tell whether a rule holds for a node with ``attributes``; what has a date is taken to."""
    truths = [
        holds(condition, attributes)
        if condition.tag == "rule"
        else _expression_holds(condition, attributes)
        for condition in rule
        if condition.tag in ("rule", "expression", "date_expression")
    ]
    return any(truths) if rule.get("boolean-op") == "or" else all(truths)


def _expression_holds(expression: Any, attributes: Mapping[str, str]) -> bool:
    if expression.tag == "date_expression":
        return True
    actual = attributes.get(expression.get("attribute") or "")
    operation, value = expression.get("operation"), expression.get("value")
    if operation in ("defined", "not_defined"):
        return (actual is not None) is (operation == "defined")
    if operation in ("eq", "ne"):
        return (actual == value) is (operation == "eq")
    if actual is None:
        return False
    left, right = number(actual), number(value)
    return {"lt": left < right, "lte": left <= right, "gt": left > right, "gte": left >= right}.get(
        operation, False
    )


def _value_in_sets(holder: Any, tag: str, name: str) -> str | None:
    for nvset in holder.iterfind(tag):
        for pair in nvset.iterfind("nvpair"):
            if nvset.find("rule") is None and pair.get("name") == name:
                return str(pair.get("value"))
    return None


def _is_about(constraint: Any, identity: str) -> bool:
    pattern = constraint.get("rsc-pattern")
    if pattern and re.search(pattern, identity):
        return True
    named = constraint.xpath("resource_set/resource_ref/@id")
    return identity in (constraint.get("rsc"), *named)


def _members(resource_set: Any) -> list[str]:
    return [reference.get("id") for reference in resource_set.iterfind("resource_ref")]
