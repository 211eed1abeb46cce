"""Location constraints with which a job stops a resource, or takes it to a node.

They expire, so the cluster recovers by itself when the job or its node dies half-way.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from lxml.builder import E

from kvmha.core.plan import Placement
from kvmha.core.values import utc
from kvmha.pacemaker import services
from kvmha.pacemaker.cib.marks import TARGET

# Longer than any migration, since Pacemaker also plans again when a constraint expires.
_TARGET_SECONDS = 24 * 3600


def nowhere(resource: str, until: float) -> Any:
    """Return the constraint that keeps ``resource`` off all nodes ``until`` an epoch time."""
    return _location(f"kvmha-stop-{resource}", resource, "-INFINITY", until, operation="defined")


def on_node(resource: str, node: str, until: float) -> Any:
    """Return the constraint that draws ``resource`` to ``node`` ``until`` an epoch time."""
    name = f"kvmha-start-{resource}"
    return _location(name, resource, "INFINITY", until, operation="eq", value=node)


def leftovers(root: Any, *resources: str) -> list[Any]:
    """Return such constraints of ``resources`` in the CIB ``root``."""
    ours = {f"kvmha-{verb}-{name}" for verb in ("stop", "start") for name in resources}
    return [item for item in root.iter("rsc_location") if item.get("id") in ours]


def replace(root: Any, resources: Iterable[str], constraints: Iterable[Any] = ()) -> None:
    """Put ``constraints`` in the place of the ``leftovers`` of ``resources``."""
    for constraint in leftovers(root, *resources):
        constraint.getparent().remove(constraint)
    root.find("configuration/constraints").extend(constraints)


def keep_targets(root: Any, placement: Mapping[str, Placement], now: float) -> None:
    """Have Pacemaker stay with the ``placement`` that it has chosen itself, if a service moves.

    It plans again after any event, and a VM in the middle of a live migration has no stickiness:
    where it gets another node, it is restarted. The score only decides between equal nodes.
    """
    known = services.of_cib(root)
    targets = {
        resource: after[0]
        for resource, (_, after) in placement.items()
        if resource in known and len(after) == 1
    }
    if not any(placement[resource][0] for resource in targets):
        return
    constraints, until = root.find("configuration/constraints"), now + _TARGET_SECONDS
    for resource, node in targets.items():
        name = f"{TARGET}{resource}"
        for earlier in constraints.xpath("rsc_location[@id=$id]", id=name):
            constraints.remove(earlier)
        constraints.append(_location(name, resource, "1", until, operation="eq", value=node))


def forget_targets(root: Any) -> None:
    """Delete what ``keep_targets`` has written, also in an earlier run; for a cluster at rest."""
    for constraint in root.xpath("//rsc_location[starts-with(@id, $id)]", id=TARGET):
        constraint.getparent().remove(constraint)


def _location(name: str, resource: str, score: str, until: float, **node: str) -> Any:
    rule = E.rule(
        E.expression(id=f"{name}.node", attribute="#uname", **node),
        E.date_expression(id=f"{name}.end", operation="lt", end=utc(until, "%Y-%m-%d %H:%M:%SZ")),
        id=f"{name}.rule",
        score=score,
    )
    return E.rsc_location(rule, id=name, rsc=resource)
