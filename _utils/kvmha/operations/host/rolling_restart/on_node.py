"""A node's steps in a rolling restart of the cluster services."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.plan import Plan
from kvmha.stack import handlers
from kvmha.stack.handlers import StepContext
from kvmha.stack.node_calls import NodeContext, acts, looks


@looks
def plan_restart(here: NodeContext) -> Plan:
    """Return the settings that wait for a restart of this node's cluster services."""
    return handlers.restart.Restart(StepContext.of(here.minion)).plan()


@acts
def restart_services(here: NodeContext, expect: str) -> None:
    """Restart this node's cluster services; ``expect`` is the digest of ``plan_restart``."""
    handlers.restart.Restart(StepContext.of(here.minion)).apply_guarded(expect)


@acts
def update_corosync(here: NodeContext) -> None:
    """Apply the corosync settings that had to wait until the nodes' services were restarted.

    The change is refused if it would be disruptive.
    """
    handlers.corosync.Conf(StepContext.of(here.minion)).apply_guarded()


@looks
def plan_shorter_wait(here: NodeContext) -> Plan:
    """Plan the fencing settings that are safe once all nodes run with the pillar's watchdog."""
    return _shorter_wait(here).plan()


@acts
def shorten_wait(here: NodeContext, allow: Mapping[str, str]) -> None:
    """Shorten the CIB's wait for watchdog fencing, if ``allow`` permits the disruption."""
    _shorter_wait(here).commit(None, allow)


def _shorter_wait(here: NodeContext) -> handlers.cib.Cib:
    return handlers.cib.Cib(StepContext.of(here.minion), "fencing", shorten_wait=True)
