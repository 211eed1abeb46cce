"""Parses the metadata of resource and fence agents, and validates resources against it.

Three dialects are read: OCF resource agents (RA API 1.0 and 1.1), fence agents (``-o metadata``),
and cluster-glue's plugins as Pacemaker prints them. Metadata is written by hand and often wrong, so
a parameter with an implausible type is treated as a string.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from kvmha.core import typed_values, values, xml_text
from kvmha.core.errors import KvmhaError, Problem
from kvmha.core.immutable import immutable
from kvmha.core.typed_values import Parameter
from kvmha.stack.pacemaker.options import FENCING_DEVICE, UNKNOWN

# The group of all parameters with unique="1": RA API 1.0 asks that their combination differs.
_UNIQUE = "unique"
# Read by Pacemaker's executor or by ocf-shellfuncs for every agent.
_EVERYWHERE = ("OCF_CHECK_LEVEL", "trace_ra", "trace_file", "trace_dir")
_FEW = 10  # as many names as a person reads in a hint
# Set by Pacemaker for the node that is to be fenced.
_SUPPLIED = ("action", "port", "plug", "nodename")


@immutable
class Action:
    """An action in an agent's metadata; times are unparsed strings, or None if not specified."""

    name: str
    timeout: str | None = None
    interval: str | None = None
    role: str | None = None
    depth: str | None = None


@immutable
class Metadata:
    """An agent's parsed metadata; ``fencing`` is True for a fence agent."""

    name: str
    version: str
    parameters: Mapping[str, Parameter]
    actions: tuple[Action, ...]
    fencing: bool = False


def parse(xml: str, *, fencing: bool = False) -> Metadata:
    """Parse an agent's XML metadata; ``fencing`` is True for agents of the class stonith.

    Text around the XML is ignored. Raises KvmhaError if there is no metadata, or for a cluster-glue
    plugin that cannot run here: Pacemaker then prints metadata without parameters.
    """
    root = _parse_xml(xml)
    if fencing and root.find("parameters") is None:
        raise KvmhaError(
            "the agent lists no parameters: it cannot run here, perhaps because a library is "
            "missing"
        )
    parameters: dict[str, Parameter] = {}
    for item in root.iterfind("parameters/parameter"):
        if item.get("name"):
            parameters.setdefault(item.get("name"), _parameter(item, fencing))
    actions = tuple(
        Action(
            item.get("name"),
            *(item.get(key) or None for key in ("timeout", "interval", "role", "depth")),
        )
        for item in root.iterfind("actions/action")
        if item.get("name")
    )
    version = root.get("version") or (root.findtext("version") or "").strip()
    return Metadata(root.get("name", ""), version, parameters, actions, fencing)


def problems(metadata: Metadata, params: Mapping[str, str], place: str) -> list[Problem]:
    """Return a problem for each invalid, unknown or missing parameter of a resource.

    ``params`` has the resource's parameters. ``place`` is the prefix of each problem's location.
    """
    problems = []
    for name, value in params.items():
        option = metadata.parameters.get(name)
        if option is None and metadata.fencing:
            option = FENCING_DEVICE.option(name)
        where = f"{place}.{name}"
        if option is not None:
            problem = typed_values.problem(option, value, where)
        else:
            problem = _unknown_parameter(metadata, name, where)
        if problem:
            problems.append(problem)
    return problems + _missing_parameters(metadata, params, place)


def unique_problems(
    metadata: Metadata, uses: Sequence[tuple[str, Mapping[str, str]]]
) -> list[Problem]:
    """Return a problem for each resource that shares the values of unique parameters with another.

    ``uses`` has the location and the parameters of each resource that uses this agent. Parameters
    that must be unique together are compared only if the resource sets at least one of them. Their
    defaults often contain the resource id, and so differ anyway. Fence devices are skipped: it is
    good practice to have several for one machine, with different targets.
    """
    if metadata.fencing:
        return []
    groups: dict[str, list[str]] = {}
    for name, parameter in metadata.parameters.items():
        if parameter.unique:
            groups.setdefault(parameter.unique, []).append(name)
    problems = []
    for names in groups.values():
        first: dict[tuple[str | None, ...], str] = {}
        for place, params in uses:
            values = tuple(_canonical(metadata, params, name) for name in names)
            if not any(values):
                continue
            other = first.setdefault(values, place)
            if other != place:
                shared = ", ".join(name for name in names if params.get(name))
                hint = f"{metadata.name} requires {', '.join(names)} to differ between resources"
                problems.append(
                    Problem(place, f"has the same {shared} as {other}", hint, "NOT_UNIQUE")
                )
    return problems


def short_timeouts(
    metadata: Metadata, ops: Sequence[tuple[str, Mapping[str, str]]], place: str
) -> list[str]:
    """Return notes on operations whose timeout is less than the agent advises.

    ``ops`` has a (name, attributes) pair for each operation. An operation without a timeout is
    skipped, since it uses the cluster's default.
    """
    notes = []
    for name, attributes in ops:
        advised = _advised_timeout(metadata, name, attributes)
        try:
            given = typed_values.parse_duration(attributes["timeout"])
            enough = advised is None or given >= typed_values.parse_duration(advised)
        except (KeyError, ValueError):
            continue
        if not enough:
            notes.append(
                f"{place}: the timeout of {name}, {attributes['timeout']}, is less than the"
                f" {advised} that {metadata.name} advises"
            )
    return notes


def _parse_xml(xml: str) -> Any:
    """Parse the <resource-agent> element in ``xml``, and ignore the text around it.

    The XML declaration is dropped too: it may name an encoding, but the text is already decoded.
    """
    begin = xml.find("<resource-agent")
    if begin < 0:
        raise KvmhaError("not agent metadata: <resource-agent> is missing")
    tail = "</resource-agent>"
    end = xml.rfind(tail)
    text = xml[begin : end + len(tail)] if end > 0 else xml[begin:]
    return xml_text.parse(text, "the metadata", remove_comments=True)


def _parameter(item: Any, fencing: bool) -> Parameter:
    content = item.find("content")
    default = None if content is None else content.get("default")
    kind = typed_values.type_of(None if content is None else content.get("type"))
    options = () if content is None else content.iterfind("option")
    choices = tuple(option.get("value") for option in options if option.get("value") is not None)
    if kind == "select" and not choices:
        kind = "string"
    if kind == "boolean" and _more_than_boolean(item.findtext("longdesc") or ""):
        kind = "string"
    unique = item.get("unique-group") or (_UNIQUE if _is_true(item.get("unique")) else None)
    return Parameter(
        type=_plausible_type(kind, default),
        required=_is_true(item.get("required")),
        unique=None if fencing else unique,
        reloadable=_is_true(item.get("reloadable")),
        default=default or None,
        choices=choices if kind == "select" else (),
        deprecated=_is_true(item.get("deprecated")) or item.find("deprecated") is not None,
        obsoletes=item.get("obsoletes"),
    )


def _plausible_type(kind: str, default: str | None) -> str:
    """Return a parameter's declared type ``kind``, or another type if ``default`` contradicts it.

    For example, an "integer" with the default ``5s`` is treated as a duration.
    """
    if kind == "select" or not default:
        return kind
    guesses = (kind, "duration", "score") if kind == "integer" else (kind,)
    return next(
        (guess for guess in guesses if typed_values.fits(Parameter(guess), default)), "string"
    )


def _more_than_boolean(description: str) -> bool:
    """Return True if ``description`` quotes "true", "false" and a non-boolean, such as "safe"."""
    quoted = set(re.findall(r'"(\w+)"', description))
    strange = {value for value in quoted if not typed_values.fits(Parameter("boolean"), value)}
    return {"true", "false"} <= quoted and bool(strange)


def _is_true(text: str | None) -> bool:
    return (text or "").strip().lower() in ("1", "true", "yes")


def _unknown_parameter(metadata: Metadata, name: str, where: str) -> Problem | None:
    if name in _EVERYWHERE or name.startswith("CRM_meta_"):
        return None
    known = [other for other, parameter in metadata.parameters.items() if not parameter.deprecated]
    known += FENCING_DEVICE.options if metadata.fencing else ()
    hint = values.nearest(name, known)
    if not hint and len(known) < _FEW:
        hint = f"known parameters: {', '.join(known)}" if known else "the agent has no parameters"
    hint = hint or "list its parameters with crm_resource --show-metadata"
    return Problem(where, f"is not a parameter of {metadata.name}", hint, UNKNOWN)


def _missing_parameters(metadata: Metadata, params: Mapping[str, str], place: str) -> list[Problem]:
    """Return a problem for each missing required parameter; its obsolete name also counts."""
    problems = []
    given = {name for name, value in params.items() if value.strip()}
    if metadata.fencing:
        given.update((*_SUPPLIED, params.get("pcmk_host_argument", "")))
    newer = {
        parameter.obsoletes: name
        for name, parameter in metadata.parameters.items()
        if parameter.obsoletes
    }
    for name, parameter in metadata.parameters.items():
        if not parameter.required or parameter.default or name in newer:
            continue
        if not given & {name, parameter.obsoletes}:
            message = f"the parameter {name!r}, which {metadata.name} requires, is missing"
            problems.append(Problem(place, message, f"add {name}", "MISSING"))
    return problems


def _canonical(metadata: Metadata, params: Mapping[str, str], name: str) -> str | None:
    value = params.get(name)
    return typed_values.canonical(metadata.parameters[name], value) if value else None


def _advised_timeout(metadata: Metadata, name: str, attributes: Mapping[str, str]) -> str | None:
    """Return the agent's timeout for the action ``name``, preferring the same role and depth."""
    offered = [action for action in metadata.actions if action.name == name and action.timeout]
    role = typed_values.canonical("enumeration", attributes.get("role", ""))
    depth = attributes.get("OCF_CHECK_LEVEL", "0")

    def likeness(action: Action) -> tuple[bool, bool]:
        same_role = typed_values.canonical("enumeration", action.role or "") == role
        return same_role, (action.depth or "0") == depth

    return max(offered, key=likeness).timeout if offered else None
