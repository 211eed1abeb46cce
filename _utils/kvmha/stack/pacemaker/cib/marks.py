"""What operators did to a cluster on purpose, told apart from drift by what it looks like.

Such a mark is made by ``crm_resource``, ``crm_standby``, crmsh or pcs while somebody works on
the cluster, and is forgotten there more often than it is wanted. It is never undone unless
the pillar says another value for the same thing.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import field
from typing import Any

from kvmha.core import typed_values
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.core.values import age, boolean, canonical_name, timestamp, utc
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.pacemaker.cib.address import address
from kvmha.stack.pacemaker.cib.match import RESOURCES
from kvmha.stack.pacemaker.cib.spelling import same_attribute

STOPPED = "STOPPED"
HOLD = "kvmha-switch-hold-"  # ids of what keeps resources unmanaged, see ``agents.switch``
CHECK = "kvmha-check-"  # ids of the constraints that keep a filesystem unmounted for its check
TARGETS = "kvmha-target-", "kvmha-start-"  # ids of ``steering``'s targets: no mark, and no drift
# Why kvmha took a node out of service (its attribute kvmha-REASON), and the code of that mark.
REASONS = {"maintenance": "OUT_OF_SERVICE", "patch": "PATCHING", "acceptance": "UNDER_TEST"}
# The codes of marks, with the verbs for people.
_VERBS = {
    STOPPED: "stopped on purpose",
    "STARTED": "started on purpose",
    "DEMOTED": "demoted on purpose",
    "PROMOTED": "promoted on purpose",
    "UNMANAGED": "set unmanaged",
    "MAINTENANCE": "put into maintenance",
    "STANDBY": "put into standby",
    "OUT_OF_SERVICE": "taken out of service by kvmha.maintenance",
    "PATCHING": "taken out of service by kvmha.patch",
    "UNDER_TEST": "taken out of service by kvmha.acceptance_test",
    "FENCING_REQUESTED": "marked for fencing",
    "CLUSTER_MAINTENANCE": "the cluster was put into maintenance",
    "ALL_STOPPED": "all resources were stopped on purpose",
    "ALL_UNMANAGED": "all resources were set unmanaged",
    "BANNED": "banned from",
    "MOVED": "moved to",
    "MOVED_AWAY": "moved away from",
    "RESTARTING": "stopped by kvmha.restart_vm",
    "CHECKING": "held by kvmha.check_filesystem",
    "PLACED": "given a temporary location constraint",
}
# What a role, or the truth of a value, means of the resource that has it.
_ROLES = {
    "stopped": STOPPED,
    "started": "STARTED",
    **dict.fromkeys(("unpromoted", "slave"), "DEMOTED"),
    **dict.fromkeys(("promoted", "master"), "PROMOTED"),
}
_META = {"is-managed": (False, "UNMANAGED"), "maintenance": (True, "MAINTENANCE")}
_NODE = {
    "standby": (True, "STANDBY"),
    "maintenance": (True, "MAINTENANCE"),
    "terminate": (True, "FENCING_REQUESTED"),
    **{f"kvmha-{reason}": (True, code) for reason, code in REASONS.items()},
}
_PROPERTIES = {
    "maintenance-mode": (True, "CLUSTER_MAINTENANCE"),
    "stop-all-resources": (True, "ALL_STOPPED"),
    "is-managed-default": (False, "ALL_UNMANAGED"),  # until Pacemaker 2.1
}
_NAMES = {"target-role", *_META, *_NODE, *_PROPERTIES}
# How crm_resource (--ban, --move) and crmsh (migrate) call the constraints that they make.
_CONSTRAINTS = {"cli-ban-": "BANNED", "cli-prefer-": "MOVED", "cli-standby-": "MOVED_AWAY"}
_CONSTRAINTS |= {"kvmha-stop-": "RESTARTING", CHECK: "CHECKING"}
_LIMITS = ("lt", "gt", "in_range")  # of a date, other than a schedule that recurs


@immutable
class Mark:
    """One thing that an operator did.

    ``code`` tells what it was (``STOPPED``), ``event`` is a sentence's beginning, ``detail`` the
    words of the CIB; ``about`` is the resource or node, empty for the whole cluster. ``tag``,
    ``id``, ``name`` and ``value`` find it in another version of the CIB; ``lasting`` is False for
    what is only in the status.
    """

    address: str = field(compare=False)  # it names sets apart where there are several
    code: str
    event: str
    about: str
    detail: str
    tag: str
    id: str
    name: str = ""
    value: str = ""
    lasting: bool = True

    def is_in(self, attributes: dict[str, str]) -> bool:
        """Tell whether the element of its id, with these attributes, means the same."""
        value = attributes.get("value", "")
        if self.tag == "rsc_location":  # a second move keeps the id of the first
            return attributes.get("node", "") == self.value
        if self.name == "target-role":
            return same_attribute(self.name, value, self.value)
        return not self.name or typed_values.same("boolean", value, self.value)


@immutable
class Since:
    """When a mark was made, as far as it is known; ``time`` is in seconds since 1970.

    ``how``: ``set`` (then), ``there`` (it was there already), ``stopped`` (what it is about
    stopped then) or ``unknown``. ``origin`` and ``client`` are the node and the program.
    """

    how: str = "unknown"
    time: float = 0.0
    origin: str = ""
    client: str = ""


def is_operators(element: Any) -> bool:
    """Tell whether an operator put this here on purpose, whatever its value is now."""
    if element.tag == "nvpair":
        return element.get("name") in _NAMES
    if element.tag != "rsc_location":
        return False
    named = (element.get("id") or "").startswith(tuple(_CONSTRAINTS))
    return named or next(_limiting_dates(element), None) is not None


def marks(root: Any, desired: Any = None, now: float = 0.0) -> tuple[Mark, ...]:
    """Return the marks in a CIB but those that ``desired``, a configuration, says itself.

    ``now`` tells whether a date has passed.
    """
    configuration = root.find("configuration")
    desired_pairs = {} if desired is None else {_key(pair): pair for pair in _pairs(desired)}
    operator_marks = []
    for pair in _pairs(configuration):
        mark = _pair_mark(pair)
        desired_pair = desired_pairs.get(_key(pair))
        if mark and not (desired_pair is not None and mark.is_in(desired_pair.attrib)):
            operator_marks.append(mark)
    locations = [] if desired is None else desired.iterfind("constraints/rsc_location")
    named = {location.get("id") for location in locations}
    for location in configuration.iterfind("constraints/rsc_location"):
        identity = location.get("id", "")
        if identity not in named and not identity.startswith(TARGETS) and is_operators(location):
            operator_marks.append(_location_mark(location, now))
    return (
        *operator_marks,
        *_hold_marks(configuration, now),
        *_transient_marks(root),
        *_pins(root),
        *_suspensions(root, now),
    )


def stopped(root: Any, mark: Mark) -> float | None:
    """Return when what ``mark`` stopped has stopped last, by the status in the CIB, or None."""
    if mark.name != "target-role" or mark.value.lower() != "stopped":
        return None
    primitives = root.xpath("configuration/resources//*[@id=$i]/descendant-or-self::primitive/@id",
                      i=mark.about)  # fmt: skip
    times = [
        float(op.get("last-rc-change", "0"))
        for resource in root.iterfind("status//lrm_resource")
        if resource.get("id", "").partition(":")[0] in primitives
        for op in resource.iterfind("lrm_rsc_op[@operation='stop']")
    ]
    return max(times, default=None)


def text(mark: Mark, since: Since | None, now: float, fate: str = "") -> str:
    """Return one line about ``mark`` and its fate; ``since`` is None where nobody can know."""
    known = since or Since()
    before = age(now - known.time)
    when = {"set": f" {before} ago", "there": f" at least {before} ago"}.get(known.how, "")
    author = [f"set on {known.origin} by {known.client}"] if known.client else []
    stop = [f"last stopped {before} ago"] if known.how == "stopped" else []
    unknown = ["age unknown"] if since and mark.tag and known.how in ("unknown", "stopped") else []
    details = ", ".join([mark.detail, *author, *unknown, *stop])
    return f"{mark.event}{when} ({details})" + (f": {fate}" if fate else "")


# --- name-value pairs --------------------------------------------------------------------------


def _pairs(configuration: Any) -> Iterator[Any]:
    """Yield the pairs that always count and may be marks, of options, nodes and resources."""
    owners = [*configuration.iterfind("nodes/node"), *configuration.iter(*RESOURCES)]
    sets = [
        *configuration.iterfind("crm_config/cluster_property_set"),
        *configuration.iterfind("rsc_defaults/meta_attributes"),
    ]
    for owner in owners:
        kind = "instance_attributes" if owner.tag == "node" else "meta_attributes"
        sets += owner.iterfind(kind)
    for nvset in sets:
        if nvset.find("rule") is None:
            yield from (pair for pair in nvset.iterchildren("nvpair") if pair.get("name") in _NAMES)


def _key(pair: Any) -> tuple[str, str, str]:
    nvset = pair.getparent()
    owner = nvset.getparent()
    kind = "resource" if owner.tag in RESOURCES else owner.tag
    return kind, owner.get("uname") or owner.get("id") or "", canonical_name(pair.get("name"))


def _pair_mark(pair: Any) -> Mark | None:
    """Return the mark that a pair is, or None."""
    owner = pair.getparent().getparent()
    about = owner.get("uname") or owner.get("id") or ""
    table = _NODE if owner.tag == "node" else _META
    subject = f"{about} was "
    if owner.tag == "crm_config":
        table, subject = _PROPERTIES, ""
    elif owner.tag == "rsc_defaults":
        subject = "every resource was, by default, "
    code = _code(pair, table, roles=owner.tag in (*RESOURCES, "rsc_defaults"))
    return _mark(pair, address(pair), code, subject, about) if code else None


def _code(pair: Any, table: dict[str, tuple[bool, str]], *, roles: bool) -> str:
    name, value = pair.get("name"), pair.get("value") or ""
    if roles and name == "target-role":
        return _ROLES.get(value.lower(), "")
    truth, code = table.get(name, (True, ""))
    try:
        return code if code and boolean(value) is truth else ""
    except ValueError:
        return ""


def _mark(
    pair: Any, where: str, code: str, subject: str, about: str, *, lasting: bool = True
) -> Mark:
    name, value = pair.get("name"), pair.get("value")
    event = f"{subject}{_VERBS[code]}"
    detail = f"{name}={value}" + ("" if lasting else " until the node restarts")
    identity = pair.get("id") or ""
    return Mark(where, code, event, about, detail, "nvpair", identity, name, value, lasting)


def _hold_marks(configuration: Any, now: float) -> Iterator[Mark]:
    """Yield one mark for all that a switch of agents holds, or has left behind."""
    for hold in configuration.xpath("(.//meta_attributes[starts-with(@id, $id)])[1]", id=HOLD):
        dates = ", ".join(_describe_dates(_limiting_dates(hold), now))
        event = f"{_VERBS['ALL_UNMANAGED']} by a deployment"
        detail = f"{dates}; if it was interrupted, run salt-run kvmha.deploy"
        yield Mark(address(hold), "ALL_UNMANAGED", event, "", detail, hold.tag, hold.get("id"))


def _transient_marks(root: Any) -> Iterator[Mark]:
    """Yield the marks on nodes that end with the node: attributes in the status."""
    for state in root.iterfind("status/node_state"):
        node = state.get("uname") or state.get("id")
        for pair in state.iterfind("transient_attributes/instance_attributes/nvpair"):
            code = _code(pair, _NODE, roles=False)
            if code:
                where = f"cib:status/{node}/attribute/{pair.get('name')}"
                yield _mark(pair, where, code, f"{node} was ", node, lasting=False)


def _pins(root: Any) -> Iterator[Mark]:
    """Yield a mark for each VM that the agent keeps on its host after a failed migration."""
    for item in sorted(history.failed_migrations(root), key=lambda item: item.resource):
        where = f"cib:status/{item.source}/pin/{item.resource}"
        again = f"salt-run kvmha.move_vm {vm_name_of(item.resource)} to={item.target}"
        detail = f"at {utc(item.time)}; it stays there until it stops, or until: {again}"
        yield Mark(
            where, "MIGRATION_FAILED", item.text(), item.resource, detail, "", "", lasting=False
        )


def _suspensions(root: Any, now: float) -> Iterator[Mark]:
    for resource, end in history.suspended_checks(root, now).items():
        if not root.xpath("configuration/resources//primitive[@id=$id]", id=resource):
            continue  # the attribute outlasts a removed VM
        vm, where = vm_name_of(resource), f"cib:status/unchecked/{resource}"
        detail = f"until {utc(end)}, or until: salt-run kvmha.suspend_checks {vm} duration=0"
        event = f"the guest checks of {vm} are suspended"
        yield Mark(where, "CHECKS_SUSPENDED", event, "", detail, "", "", lasting=False)


# --- constraints -------------------------------------------------------------------------------


def _location_mark(element: Any, now: float) -> Mark:
    identity = element.get("id")
    rsc = element.get("rsc") or element.get("rsc-pattern") or identity
    expression = element.find(".//expression[@attribute='#uname']")
    node = element.get("node") or ("" if expression is None else expression.get("value"))
    codes = (code for start, code in _CONSTRAINTS.items() if identity.startswith(start))
    code = next(codes, "PLACED")
    place = "" if code in ("PLACED", "CHECKING") else f" {node}"
    detail = ", ".join([identity, *_describe_dates(_limiting_dates(element), now)])
    event = f"{rsc} was {_VERBS[code]}{place}".rstrip()
    host = element.get("node", "")
    return Mark(address(element), code, event, rsc, detail, "rsc_location", identity, value=host)


def _limiting_dates(element: Any) -> Iterator[Any]:
    for date in element.iter("date_expression"):
        if date.get("operation", "") in _LIMITS:
            yield date


def _describe_dates(dates: Iterable[Any], now: float) -> Iterator[str]:
    """Yield words about a rule's dates: what has passed has no effect any more."""
    for date in dates:
        start, end = timestamp(date.get("start")), timestamp(date.get("end"))
        if end and end <= now:
            yield f"expired {age(now - end)} ago"
        elif end:
            yield f"until {utc(end)}"
        if start and start > now:
            yield f"not before {utc(start)}"
