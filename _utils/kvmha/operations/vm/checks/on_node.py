"""The node's part of ``salt-run kvmha.suspend_checks``."""

from __future__ import annotations

import time
from typing import Any

from kvmha.core.names import vm_resource
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.values import utc
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document, history
from kvmha.stack.vm_power import primitive
from kvmha.stack.vms.actions import suspension

_CHECKS = "instance_attributes/nvpair[@name='monitor_scripts']"


@looks
def plan(here: NodeContext, vms: tuple[str, ...], seconds: int) -> Plan:
    """Plan to suspend the guest health checks of ``vms`` for ``seconds``; 0 resumes them."""
    root, changes, notes = _cib(here), [], []
    suspended = history.suspended_checks(root, time.time())
    length = f"{seconds}s" if seconds % 60 else f"{seconds // 60}min"
    for vm in vms:
        if not seconds and vm_resource(vm) not in suspended:
            notes.append(f"the checks of {vm} are not suspended")
        elif seconds and not primitive(root, vm).xpath(_CHECKS):
            notes.append(f"{vm} has no guest checks")
        else:
            text = f"suspend its checks for {length}" if seconds else "resume its checks"
            changes.append(Change(Action.RUN, f"vm:{vm}", None, text))
    return Plan(tuple(changes)).noted(*notes)


@acts
def apply(here: NodeContext, vms: tuple[str, ...], seconds: int) -> Plan:
    """Suspend or resume the guest health checks, and wait until the resource agents see that."""
    todo, end = plan(here, vms, seconds), int(time.time()) + seconds
    due = [change.address.removeprefix("vm:") for change in todo.changes]
    suspension.record(here.runner, due, end if seconds else None)
    outcome = f"are suspended until {utc(end)}" if seconds else "count again"
    return todo.noted(*(f"the checks of {vm} {outcome}" for vm in due))


def _cib(here: NodeContext) -> Any:
    return document.parse(pacemaker.require_cib(here.runner))
