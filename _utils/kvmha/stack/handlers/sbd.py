"""Handlers that configure SBD on a node and initialize the SBD disks."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.fencing import guard, sbd
from kvmha.stack.handlers import Handler, unless_as_found


class Settings(Handler):
    """Configures SBD and its watchdog. Only a deployment may change the list of disks."""

    @unless_as_found("sbd")
    def plan(self) -> Plan:
        here = self.here
        return sbd.plan_node(here.runner, here.cluster, here.minion.platform.sbd_config)

    def apply(self, expect: str | None) -> Plan:
        cluster, config = self.here.cluster, self.here.minion.platform.sbd_config
        if not self.here.deployment:
            guard.refuse_other_disks(cluster, config)
        return sbd.apply_node(self.here.runner, cluster, config, expect)


class Headers(Handler):
    """Writes a header to each SBD disk that needs one."""

    @unless_as_found("sbd")
    def plan(self) -> Plan:
        return sbd.plan_devices(self.here.runner, self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        return sbd.apply_devices(self.here.runner, self.here.cluster, expect)
