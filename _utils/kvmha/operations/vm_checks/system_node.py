"""The node attribute that suspends a VM's checks. All members get it, so it outlasts a failover."""

from __future__ import annotations

import time
from typing import Any

from kvmha.agents.state import UNCHECKED
from kvmha.calls.system_node_calls import NodeContext, acts, looks
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.values import duration, utc
from kvmha.core.wait import eventually
from kvmha.jobs.system_vm_power import primitive
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.cib import document, history

_CHECKS = "instance_attributes/nvpair[@name='monitor_scripts']"


@looks
def plan(here: NodeContext, vms: tuple[str, ...], seconds: int) -> Plan:
    """Return the suspension of the checks of ``vms`` for ``seconds``, or its end if that is 0."""
    root, changes, notes = _cib(here), [], []
    suspended = history.suspended_checks(root, time.time())
    length = duration(seconds * 1000) if seconds % 60 else f"{seconds // 60}min"
    for vm in vms:
        if not seconds and f"vm-{vm}" not in suspended:
            notes.append(f"the checks of {vm} are not suspended")
        elif seconds and not primitive(root, vm).xpath(_CHECKS):
            notes.append(f"{vm} has no guest checks")
        else:
            text = f"suspend its checks for {length}" if seconds else "resume its checks"
            changes.append(Change(Action.RUN, f"vm:{vm}", None, text))
    return Plan(tuple(changes)).noted(*notes)


@acts
def apply(here: NodeContext, vms: tuple[str, ...], seconds: int) -> Plan:
    """Do that, and wait until the agents can see it."""
    todo, end = plan(here, vms, seconds), int(time.time()) + seconds
    due = [change.address.removeprefix("vm:") for change in todo.changes]
    for host in _cib(here).xpath("status/node_state[@join='member']/@uname"):
        for vm in due:
            verb = f"--update={end}" if seconds else "--delete"
            here.runner.run(["attrd_updater", f"--name={UNCHECKED}vm-{vm}", f"--node={host}", verb])

    def missing() -> str:
        ends = history.suspended_checks(_cib(here), 0)
        late = (vm for vm in due if ends.get(f"vm-{vm}") != (end if seconds else None))
        return "; ".join(f"Pacemaker has not recorded the change for {vm}" for vm in late)

    eventually(missing, timeout=60, interval=0.2)
    outcome = f"are suspended until {utc(end)}" if seconds else "count again"
    return todo.noted(*(f"the checks of {vm} {outcome}" for vm in due))


def _cib(here: NodeContext) -> Any:
    return document.parse(pacemaker.require_cib(here.runner))
