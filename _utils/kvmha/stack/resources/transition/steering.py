"""Adds and removes the temporary location constraints with which kvmha stops or moves resources.

The constraints expire, so the cluster recovers by itself if the job that set them, or its node,
dies half-way. A constraint that moves a VM to a node is also removed at the next CIB change after
the VM has arrived, or when the VM starts elsewhere.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

from lxml.builder import E

from kvmha.core.typed_values import duration_of
from kvmha.core.values import MINUTE, ZERO, utc
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.pacemaker.cib.marks import TARGETS

_STOP, _STAY = "kvmha-stop-", "kvmha-stay-"
_TARGET, _START = TARGETS
_TIME = "%Y-%m-%d %H:%M:%SZ"
_STRONG = "100000"  # below INFINITY, so that the pin of a failed migration wins


def keep_stopped(root: Any, resource: str, until: float) -> None:
    """Ban ``resource`` from all nodes in the CIB ``root``, up to the Unix time ``until``."""
    _put(root, _STOP, resource, "-INFINITY", until, operation="defined")


def is_stopped(root: Any, resource: str, now: float) -> bool:
    """Return True if ``resource`` has a ban from ``keep_stopped`` that has not expired."""
    end = root.xpath("string(//rsc_location[@id=$id]//@end)", id=_STOP + resource)
    return bool(end > utc(now, _TIME))


def let_start(root: Any, resource: str) -> None:
    """Remove the ban that ``keep_stopped`` has put on ``resource``."""
    _remove(root, {_STOP + resource})


def keep_on(root: Any, resources: Collection[str], node: str, until: float) -> None:
    """Pin ``resources`` to ``node``, overriding other jobs, up to the Unix time ``until``."""
    for resource in resources:
        _put(root, _STAY, resource, "INFINITY", until, operation="eq", value=node)


def let_move(root: Any, resources: Collection[str]) -> None:
    """Remove the constraints with which ``keep_on`` has pinned ``resources``."""
    _remove(root, {_STAY + resource for resource in resources})


def send(root: Any, targets: Mapping[str, str], until: float, score: str = _STRONG) -> None:
    """Make each resource prefer its node in ``targets``, up to the Unix time ``until``.

    A failed migration pins a VM to its host; this function clears such pins. If the preferred node
    fails, the resource stays where it is.
    """
    history.unpin(root, targets)
    hold(root, targets, until, score)


def hold(root: Any, targets: Mapping[str, str], until: float, score: str = _STRONG) -> None:
    """Make each resource prefer its node in ``targets``, up to the Unix time ``until``.

    Unlike with ``send``, a VM that is pinned to its host after a failed migration stays pinned.
    """
    for resource, node in targets.items():
        _put(root, _START, resource, score, until, operation="eq", value=node)


def keep_targets(root: Any, targets: Mapping[str, str], until: float) -> None:
    """Add weak location constraints, so that Pacemaker keeps its chosen nodes if it replans.

    The score only decides between equal nodes.
    """
    for resource, node in targets.items():
        _put(root, _TARGET, resource, "1", until, operation="eq", value=node)


def leftovers(root: Any, resource: str) -> list[Any]:
    """Return the constraints from ``keep_stopped`` and ``send`` for ``resource``."""
    ours = {_STOP + resource, _START + resource}
    return [item for item in root.iter("rsc_location") if item.get("id") in ours]


def forget(root: Any, moving: Collection[str] = ()) -> None:
    """Delete the constraints that make resources prefer a node, whichever job has added them.

    The resources listed in ``moving`` keep theirs. A resource that has a ban from ``keep_stopped``
    keeps its constraint from ``send`` or ``hold``.
    """
    ids = {item.get("id") for item in root.iter("rsc_location")}
    needed = {_START + name.removeprefix(_STOP) for name in ids if name.startswith(_STOP)}
    needed |= {prefix + resource for prefix in TARGETS for resource in moving}
    _remove(root, {name for name in ids if name.startswith(TARGETS)} - needed)


def drop_reached(root: Any, base: Any, places: Mapping[str, tuple[str, ...]]) -> bool:
    """Delete the move constraints of resources that have arrived; return True if there were any.

    Only constraints that are unchanged since the CIB ``base`` count. ``places`` has the nodes on
    which each resource runs.
    """
    rules = "//rsc_location[starts-with(@id, $id)]"
    earlier = {tuple(item.xpath(".//@*")) for item in base.xpath(rules, id=_START)}
    stopping = {item.get("rsc") for item in root.xpath(rules, id=_STOP)}
    reached = {
        item.get("id")
        for item in root.xpath(rules, id=_START)
        if tuple(item.xpath(".//@*")) in earlier and item.get("rsc") not in stopping
        if places.get(item.get("rsc")) == tuple(item.xpath("rule/expression/@value"))
    }
    _remove(root, reached)
    return bool(reached)


def seconds(root: Any, resources: Collection[str]) -> float:
    """Return the seconds that moving ``resources`` may take.

    This is the sum of all their operation timeouts, and at least 60.
    """
    primitives = root.iterfind("configuration/resources//primitive")
    chosen = (item for item in primitives if item.get("id") in resources)
    timeouts = (text for item in chosen for text in item.xpath("operations/op/@timeout"))
    total = sum((duration_of(str(text)) or ZERO for text in timeouts), ZERO)
    return max(total, MINUTE).total_seconds()


def _put(root: Any, prefix: str, resource: str, score: str, until: float, **node: str) -> None:
    name = prefix + resource
    rule = E.rule(
        E.expression(id=f"{name}.node", attribute="#uname", **node),
        E.date_expression(id=f"{name}.end", operation="lt", end=utc(until, _TIME)),
        id=f"{name}.rule",
        score=score,
    )
    _remove(root, {name})
    root.find("configuration/constraints").append(E.rsc_location(rule, id=name, rsc=resource))


def _remove(root: Any, ids: Collection[str]) -> None:
    for constraint in [item for item in root.iter("rsc_location") if item.get("id") in ids]:
        constraint.getparent().remove(constraint)
