"""Handlers that set up virtlockd's lockspace on the shared filesystem."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.handlers import Handler
from kvmha.stack.vms.actions.leases import leases
from kvmha.stack.vms.libvirt import daemons


class Lockspace(Handler):
    """Creates or moves the lockspace directory on the shared filesystem."""

    def plan(self) -> Plan:
        return leases.plan_lockspace(self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        runner, cluster = self.here.runner, self.here.cluster
        return self.plan().carry_out(expect, lambda: leases.apply_lockspace(runner, cluster))


class HostLeases(Handler):
    """Moves this host's leases to the lockspace."""

    def plan(self) -> Plan:
        return leases.plan_host(self.here.cluster, self.here.node)

    def apply(self, expect: str | None) -> Plan:
        return self.plan().carry_out(expect, self._move)

    def _move(self) -> None:
        here = self.here
        service = daemons.service(here.runner, here.minion.grains)
        leases.apply_host(here.runner, here.cluster, here.node, service)
