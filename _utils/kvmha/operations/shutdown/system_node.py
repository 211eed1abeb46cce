"""A node's part in starting the cluster without one of its hosts."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.jobs.system_node_calls import NodeContext, acts


def cancel_wait_for_all(runner: Runner) -> None:
    """Let corosync grant quorum, until it restarts. Pacemaker then fences the absent nodes."""
    runner.run(["corosync-cmapctl", "-s", "quorum.cancel_wait_for_all", "u8", "1"])


@acts
def stop_waiting(here: NodeContext) -> Plan:
    """Do the same for the master."""
    cancel_wait_for_all(here.runner)
    return Plan()
