"""A node's part in stopping and starting the cluster."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.corosync.corosync import cancel_wait_for_all
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.resources import standby


@acts
def stop_waiting(here: NodeContext) -> Plan:
    """Do the same for the master."""
    cancel_wait_for_all(here.runner)
    return Plan()


@looks
def plan_stop_all(here: NodeContext, *, stopped: bool) -> Plan:
    """Plan the stop of all resources, or their start."""
    return standby.plan(here.runner, standby.stop_all(stopped))


@acts
def stop_all(here: NodeContext, expect: str | None, *, stopped: bool) -> Plan:
    """Apply that plan, whose digest is ``expect``, and wait until Pacemaker is idle."""
    return standby.apply(here.runner, standby.stop_all(stopped), expect, here.tell)
