"""The files of a former VM, as this node sees them."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.vms.actions import leftovers


@looks
def plan_deletion(here: NodeContext, vm: str) -> Plan:
    """Return the files of ``vm``; Refused while they are in use."""
    return leftovers.plan(here.runner, here.cluster, vm)


@acts
def delete_files(here: NodeContext, vm: str, expect: str | None) -> Plan:
    """Apply that plan, whose digest is ``expect``."""
    todo = plan_deletion(here, vm)
    return todo.carry_out(expect, lambda: leftovers.apply(here.cluster, vm, todo))
