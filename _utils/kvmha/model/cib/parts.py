"""What objects of the CIB are made of: sets of name-value pairs, rules, operations, sets.

The words are those of Pacemaker Explained and of its schema, with ``_`` for ``-``. Where an
``id`` is left out, one is derived, as crmsh derives it.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import RECURSIVE, Scalar, field, part, parts


def xml_attribute(
    doc: str, xml: str, example: Any = None, only: tuple[str, ...] = (), *, blank: bool = True
) -> Any:
    """Return a field for one XML attribute, absent by default; an empty text is a value."""
    return field("word", doc, xml=xml, example=example, only=only, default=None, blank=blank)


def identity(example: str) -> Any:
    """Return the field ``id`` of a part; absent, it is derived."""
    return xml_attribute("Element id. Default: derived automatically.", "@id", example)


def order() -> Any:
    """Return the field ``order``, which only an export needs."""
    return field(
        "word",
        "Order of the child XML elements, if it is not the usual one. Exports set this key to "
        "preserve the order.",
        many=True,
        default=(),
        example=["instance_attributes", "meta_attributes"],
    )


def more() -> Any:
    """Return the field ``more``: attributes that have no word of their own."""
    return field(
        "scalars",
        "XML attributes that have no pillar key.",
        xml="@*",
        default=dict,
        example={"x-owner": "me"},
    )


@immutable
class Pair:
    """``...pairs[]``: a name-value pair with an explicit id."""

    id: str | None = identity("web-params-ip")
    name: str | None = xml_attribute("Name.", "@name", "ip")
    value: str | None = xml_attribute(
        "Value. If omitted, no value is set.", "@value", "192.168.56.200"
    )
    id_ref: str | None = xml_attribute("Id of another pair to reuse.", "@id-ref", "ip")
    secret: str | None = field(
        "word", "Key in `kvmha_secrets` that holds the value.", default=None, example="ipmi1.passwd"
    )
    more: Mapping[str, Scalar] = more()


@immutable
class DateParts:
    """``...duration`` and ``...date_spec``: parts of a date (Pacemaker Explained, Rules)."""

    id: str | None = identity("office-hours")
    years: str | None = xml_attribute("Years.", "@years", "2026")
    months: str | None = xml_attribute("Months.", "@months", "1-6")
    monthdays: str | None = xml_attribute("Days of the month.", "@monthdays", "1-15")
    yeardays: str | None = xml_attribute("Days of the year.", "@yeardays", "1-100")
    weekdays: str | None = xml_attribute("Days of the week, 1 is Monday.", "@weekdays", "1-5")
    weekyears: str | None = xml_attribute("ISO week-numbering years.", "@weekyears", "2026")
    weeks: str | None = xml_attribute("Weeks of the year.", "@weeks", "1-26")
    days: str | None = xml_attribute("Days (durations only).", "@days", "3")
    hours: str | None = xml_attribute("Hours.", "@hours", "8-17")
    minutes: str | None = xml_attribute("Minutes.", "@minutes", "0-29")
    seconds: str | None = xml_attribute("Seconds.", "@seconds", "0-29")
    moon: str | None = xml_attribute("Phases of the moon, 0 is new.", "@moon", "4")
    more: Mapping[str, Scalar] = more()


_ATTRIBUTE, _DATE, _RSC, _OP, _RULE = ("attribute",), ("date",), ("resource",), ("op",), ("rule",)


@immutable
class Condition:
    """``...conditions[]``: a condition of a rule; ``kind`` selects its type."""

    TAGS: ClassVar[dict[str, str]] = {
        "attribute": "expression",
        "date": "date_expression",
        "resource": "rsc_expression",
        "op": "op_expression",
        "rule": "rule",
    }

    kind: str = field(
        "text",
        "Condition type: node attribute, date, resource agent, operation or nested rule.",
        default="attribute",
        choices=tuple(TAGS),
        example="attribute",
    )
    id: str | None = identity("only-ssd-expression")
    attribute: str | None = xml_attribute("Node attribute.", "@attribute", "disk", _ATTRIBUTE)
    operation: str | None = xml_attribute(
        "Comparison: lt, gt, lte, gte, eq, ne, defined, not_defined; for dates gt, lt, in_range "
        "or date_spec.",
        "@operation",
        "eq",
        (*_ATTRIBUTE, *_DATE),
    )
    value: str | None = xml_attribute("Value to compare with.", "@value", "ssd", _ATTRIBUTE)
    value_type: str | None = xml_attribute(
        "Comparison type: string, integer, number or version.", "@type", "string", _ATTRIBUTE
    )
    value_source: str | None = xml_attribute(
        "Source of the value: literal, param or meta.", "@value-source", "literal", _ATTRIBUTE
    )
    start: str | None = xml_attribute("Start date (ISO 8601).", "@start", "2026-01-01", _DATE)
    end: str | None = xml_attribute("End date (ISO 8601).", "@end", "2026-12-31", _DATE)
    duration: DateParts | None = part(
        "Length of the period from `start`.", DateParts, "duration", _DATE
    )
    date_spec: DateParts | None = part("Recurring date pattern.", DateParts, "date_spec", _DATE)
    agent_class: str | None = xml_attribute("Class of the agent.", "@class", "ocf", _RSC)
    provider: str | None = xml_attribute("Provider of the agent.", "@provider", "heartbeat", _RSC)
    agent_type: str | None = xml_attribute("Type of the agent.", "@type", "IPaddr2", _RSC)
    name: str | None = xml_attribute("Operation.", "@name", "monitor", _OP)
    interval: str | None = xml_attribute("Operation interval.", "@interval", "10s", _OP)
    id_ref: str | None = xml_attribute("Id of another rule to reuse.", "@id-ref", "r", _RULE)
    score: str | None = xml_attribute("Score if the rule matches.", "@score", "INFINITY", _RULE)
    score_attribute: str | None = xml_attribute(
        "Node attribute to use as the score.", "@score-attribute", "load", _RULE
    )
    boolean_op: str | None = xml_attribute(
        "Operator that combines the conditions: `and` or `or`.", "@boolean-op", "or", _RULE
    )
    role: str | None = xml_attribute("Role that the rule applies to.", "@role", "Promoted", _RULE)
    conditions: tuple[Condition, ...] = parts(
        "Conditions of the nested rule.", "Condition", "<kind>", _RULE
    )
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


RECURSIVE["Condition"] = Condition


@immutable
class Rule:
    """``...rule``: conditions under which a setting or constraint applies."""

    id: str | None = identity("only-ssd-rule")
    id_ref: str | None = xml_attribute("Id of another rule to reuse.", "@id-ref", "r")
    score: str | None = xml_attribute("Score if the rule matches.", "@score", "INFINITY")
    score_attribute: str | None = xml_attribute(
        "Node attribute to use as the score.", "@score-attribute", "load"
    )
    boolean_op: str | None = xml_attribute(
        "Operator that combines the conditions: `and` or `or`.", "@boolean-op", "or"
    )
    role: str | None = xml_attribute("Role that the rule applies to.", "@role", "Promoted")
    conditions: tuple[Condition, ...] = parts("Conditions of the rule.", Condition, "<kind>")
    more: Mapping[str, Scalar] = more()


@immutable
class NvSet:
    """A set of name-value pairs, for cases that a plain mapping cannot express.

    ``secrets`` refers to values under ``kvmha_secrets``, which are never shown. If the pillar
    does not provide a secret, the cluster keeps its current value.
    """

    id: str | None = identity("web-params")
    id_ref: str | None = xml_attribute("Id of another set to reuse.", "@id-ref", "common")
    score: str | None = xml_attribute(
        "Precedence: the applicable set with the highest score wins.", "@score", 2
    )
    rule: Rule | None = part("Rule that limits when the set applies.", Rule, "rule")
    values: Mapping[str, Scalar] = field(
        "scalars", "Names and values.", default=dict, example={"ip": "192.168.56.200"}, lines=True
    )
    pairs: tuple[Pair, ...] = parts("Pairs with explicit ids.", Pair, "nvpair")
    secrets: Mapping[str, Scalar] = field(
        "scalars",
        "Secret values: maps each name to a key in `kvmha_secrets`.",
        default=dict,
        example={"password": "ipmi"},
    )
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


def nvsets(doc: str, xml: str, example: Any = None, only: tuple[str, ...] = ()) -> Any:
    """Return a field that is a mapping of names to values, or a list of NvSet."""
    return field(
        "nvsets", doc, xml=xml, example=example, only=only, many=True, of=NvSet, default=()
    )


@immutable
class Op:
    """``...ops[]``: an operation of a resource."""

    id: str | None = identity("web-monitor-10s")
    name: str | None = xml_attribute("Operation: monitor, start, stop, ...", "@name", "monitor")
    interval: str | None = xml_attribute(
        "Interval between runs. 0 runs the operation once.", "@interval", "10s"
    )
    timeout: str | None = xml_attribute("Operation timeout.", "@timeout", "20s")
    role: str | None = xml_attribute("Role that the operation applies to.", "@role", "Promoted")
    on_fail: str | None = xml_attribute(
        "Action on failure: ignore, block, stop, restart, standby, fence or demote.",
        "@on-fail",
        "restart",
    )
    enabled: str | None = xml_attribute("Whether the operation is enabled.", "@enabled", True)
    record_pending: str | None = xml_attribute(
        "Record the operation while it is pending.", "@record-pending", True
    )
    start_delay: str | None = xml_attribute("Delay before the first run.", "@start-delay", "5s")
    interval_origin: str | None = xml_attribute(
        "Date from which intervals are calculated.", "@interval-origin", "2026-01-01"
    )
    requires: str | None = xml_attribute(
        "Prerequisite of the operation (legacy).", "@requires", "fencing"
    )
    description: str | None = xml_attribute("Free-form description.", "@description", "deep check")
    params: tuple[NvSet, ...] = nvsets(
        "Parameters for this operation.", "instance_attributes", {"OCF_CHECK_LEVEL": 10}
    )
    meta: tuple[NvSet, ...] = nvsets(
        "Meta attributes for this operation.", "meta_attributes", {"timeout": "30s"}
    )
    order: tuple[str, ...] = order()
    more: Mapping[str, Scalar] = more()


@immutable
class ResourceSet:
    """``...sets[]``: several resources that a constraint treats together."""

    id: str | None = identity("web-set")
    id_ref: str | None = xml_attribute("Id of another set to reuse.", "@id-ref", "s")
    resources: tuple[str, ...] = field(
        "word", "Resource ids.", many=True, xml="resource_ref@id", default=(), example=["db1"]
    )
    sequential: str | None = xml_attribute(
        "Whether the members depend on each other in order.", "@sequential", False
    )
    require_all: str | None = xml_attribute(
        "Whether all members must be active.", "@require-all", True
    )
    ordering: str | None = xml_attribute(
        "Direction (legacy): group or listed.", "@ordering", "group"
    )
    action: str | None = xml_attribute("Action that the ordering applies to.", "@action", "start")
    role: str | None = xml_attribute("Role that the set applies to.", "@role", "Promoted")
    score: str | None = xml_attribute("Score.", "@score", "INFINITY")
    kind: str | None = xml_attribute(
        "Kind of order: Optional, Mandatory, Serialize.", "@kind", "Mandatory"
    )
    more: Mapping[str, Scalar] = more()
