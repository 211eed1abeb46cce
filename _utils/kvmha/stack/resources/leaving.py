"""Stops the VMs with ``state: absent`` in parallel, each with its own stop timeout."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.typed_values import duration_of
from kvmha.core.values import SECOND, ZERO, duration, whole_seconds
from kvmha.model.cib import Cib
from kvmha.model.cib.resources import Resource
from kvmha.model.vms import Vm
from kvmha.stack.pacemaker.cib import settings
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.resources.agents.switch import OURS
from kvmha.stack.resources.agents.virtual_domain import AGENT
from kvmha.stack.resources.desired import of_words
from kvmha.stack.resources.parts import op, values
from kvmha.stack.resources.transition import services


def stop(root: Any, vms: Sequence[Vm]) -> None:
    """Set the ``target-role`` of ``vms`` to Stopped in the CIB ``root``."""
    for _, primitive in _primitives(root, vms):
        settings.mark_stopped(primitive)


def with_stop_timeouts(plan: Plan, root: Any, vms: Sequence[Vm]) -> tuple[Plan, DesiredCib | None]:
    """Apply the pillar's ``stop_timeout`` to the VMs that ``plan`` stops.

    Returns a copy of the plan whose outage descriptions name the new timeouts, and the CIB changes
    that set those timeouts (None if there are none). Only VMs whose timeout differs in the CIB
    ``root`` are covered. The extra time for powering a VM off after its shutdown stays the same.
    """
    known, impact, resources = services.of_cib(root), list(plan.impact), []
    for vm, primitive in _primitives(root, vms):
        old, seconds = known.get(primitive.get("id")), whole_seconds(vm.stop_timeout)
        if not old or seconds in (0, old.stop_timeout) or old.stops() not in impact:
            continue
        forced = _stop_limit(primitive) - old.stop_timeout * SECOND
        if primitive.get("provider") == OURS and forced > ZERO:  # else ``cib`` has set its own
            impact[impact.index(old.stops())] = replace(old, stop_timeout=seconds).stops()
            params = values({"shutdown_timeout": str(seconds)})
            ops = (op("stop", duration(seconds * SECOND + forced)),)
            resources.append(Resource(id=primitive.get("id"), agent=AGENT, params=params, ops=ops))
    timeouts = of_words(Cib(resources=tuple(resources)), unmanaged="keep") if resources else None
    return replace(plan, impact=tuple(impact)), timeouts


def _primitives(root: Any, vms: Sequence[Vm]) -> Iterator[tuple[Vm, Any]]:
    by_id = {vm.resource: vm for vm in vms}
    for primitive in root.iterfind("configuration/resources//primitive"):
        if primitive.get("id") in by_id:
            yield by_id[primitive.get("id")], primitive


def _stop_limit(primitive: Any) -> timedelta:
    timeouts = primitive.xpath("operations/op[@name='stop']/@timeout")
    return max((duration_of(str(timeout)) or ZERO for timeout in timeouts), default=ZERO)
