"""The files of a former VM, as this node sees them. For ``named``, see ``leftovers.listing``."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.vms.actions import leftovers


@looks
def list_files(here: NodeContext, vm: str, named: tuple[str, ...], is_leaving: bool) -> Plan:
    """Return the files of ``vm``, which may run. If it ``is_leaving``, no other may use them."""
    todo = leftovers.listing(here.cluster, vm, named)
    if is_leaving:
        leftovers.refuse_others(here.runner, here.cluster, vm, todo)
    return todo


@looks
def plan_deletion(here: NodeContext, vm: str, named: tuple[str, ...] = ()) -> Plan:
    """Return the files of ``vm``; Refused while they are in use."""
    return leftovers.plan(here.runner, here.cluster, vm, named)


@acts
def delete_files(
    here: NodeContext, vm: str, expect: str | None, named: tuple[str, ...] = ()
) -> Plan:
    """Apply that plan, whose digest is ``expect``."""
    todo = plan_deletion(here, vm, named)
    return todo.carry_out(expect, lambda: leftovers.apply(here.cluster, vm, todo))
