"""Suspends a VM's guest checks with a node attribute, set on all members to survive a failover.

The attribute is transient, so no configuration changes. Its end is a time of the clock, because
hosts share no uptime.
"""

from __future__ import annotations

from collections.abc import Sequence

from kvmha.core.names import vm_resource
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.agents.state import UNCHECKED
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document, history

LONGEST_SECONDS = 24 * 3600


def record(runner: Runner, vms: Sequence[str], end: int | None) -> None:
    """Suspend the guest checks of ``vms`` until the epoch ``end``, or resume them with None.

    Waits until the change is in the CIB, where the resource agents can see it.
    """
    root = document.parse(pacemaker.require_cib(runner))
    verb = f"--update={end}" if end else "--delete"
    for host in root.xpath("status/node_state[@join='member']/@uname"):
        for vm in vms:
            runner.run(
                ["attrd_updater", f"--name={UNCHECKED}{vm_resource(vm)}", f"--node={host}", verb]
            )

    def missing() -> str:
        ends = history.suspended_checks(document.parse(pacemaker.require_cib(runner)), 0)
        late = (vm for vm in vms if ends.get(vm_resource(vm)) != end)
        return "; ".join(f"Pacemaker has not recorded the change for {vm}" for vm in late)

    eventually(missing, timeout=60, interval=0.2)
