"""A node's steps when a host leaves service or returns. ``expect`` is the digest of a plan."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from kvmha.core.plan import Plan
from kvmha.stack.fencing.start_delay import start_delay
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.resources import room, standby
from kvmha.stack.services import cluster_services

if TYPE_CHECKING:
    from kvmha.stack.handlers import Handler


@looks
def plan_standby(here: NodeContext, hosts: Sequence[str], reason: str) -> Plan:
    """Plan to put ``hosts`` in standby, or to end their standby if ``reason`` is empty."""
    return standby.plan(here.runner, standby.standby(hosts, reason))


@acts
def set_standby(here: NodeContext, hosts: Sequence[str], reason: str, expect: str | None) -> Plan:
    """Put ``hosts`` in standby, or end it if ``reason`` is empty; wait until resources have moved.

    It waits even if nothing changes, because an interrupted run may have begun the moves.
    """
    return standby.apply(here.runner, standby.standby(hosts, reason), expect, here.tell)


@looks
def plan_turns(here: NodeContext, hosts: Sequence[str]) -> dict[str, Plan]:
    """Return the moves for each of ``hosts`` if they leave service one after the other."""
    return standby.plan_turns(here.runner, hosts)


@acts
def stop_pacemaker(here: NodeContext) -> None:
    """Stop Pacemaker but not corosync; Refused while resources are active here."""
    cluster_services.stop_pacemaker(here.runner, here.node)


@acts
def hold(here: NodeContext) -> None:
    """Stop and mask the cluster services; Refused while resources are active here."""
    cluster_services.hold(here.runner, here.node)


@acts
def start(here: NodeContext, *, delay: bool) -> None:
    """Unmask and start the cluster services, and wait until this node is online.

    If ``delay`` is False, SBD's start delay is skipped. That is safe only if no other node is
    fencing this one.
    """
    with start_delay(here.runner, skip=not delay):
        cluster_services.release(here.runner)
        _services(here).apply_guarded()
    cluster_services.wait_online(here.runner, here.cluster, here.node)


@looks
def plan_services(here: NodeContext) -> Plan:
    """Plan the installation and start of the services that this node lacks."""
    return _services(here).plan()


@acts
def install_services(here: NodeContext, expect: str) -> Plan:
    """Install and start the missing services; ``expect`` is the digest of ``plan_services``."""
    return _services(here).apply_guarded(expect)


@looks
def plan_memory(here: NodeContext) -> Plan:
    """Plan the update of this node's memory capacity in the CIB."""
    return room.plan(here.runner, here.cluster, here.node, room.ordinary_memory())


def _services(here: NodeContext) -> Handler:
    from kvmha.stack.handlers import StepContext, services  # noqa: PLC0415 - ADR 80

    return services.Services(StepContext.of(here.minion))
