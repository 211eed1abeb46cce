"""Handlers that connect a node to the SAN: multipath, iSCSI logins, and rescans of LUNs."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.disks import rescan
from kvmha.stack.handlers import Handler
from kvmha.stack.host import services
from kvmha.stack.host.services import Unit
from kvmha.stack.pillar.document import secrets_of
from kvmha.stack.storage.iscsi import iscsi
from kvmha.stack.storage.multipath import multipath


class Multipath(Handler):
    """Configures and starts multipath."""

    def plan(self) -> Plan:
        return multipath.plan(self.here.runner, self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        here, todo = self.here, self.plan()
        return todo.carry_out(expect, lambda: multipath.apply(here.runner, here.cluster, todo))


class Iscsi(Handler):
    """Logs in to the pillar's iSCSI targets."""

    def plan(self) -> Plan:
        here = self.here
        if not here.cluster.storage.iscsi.targets:
            return Plan()
        at_boot = Unit(here.minion.platform.iscsi_service)  # only enabled: ``apply`` logs in
        units = services.plan(here.runner, [Unit("iscsid", running=True), at_boot])
        sessions = iscsi.plan(here.cluster, here.node, secrets_of(here.minion.pillar))
        return Plan.joined([units, sessions])

    def apply(self, expect: str | None) -> Plan:
        here, todo = self.here, self.plan()
        todo.refuse_stale(expect)
        if todo:
            services.apply(here.runner, todo)
            iscsi.apply(here.runner, here.cluster, here.node, secrets_of(here.minion.pillar), todo)
        return todo


class Rescan(Handler):
    """Makes the kernel and multipath see the new size of enlarged LUNs."""

    def plan(self) -> Plan:
        return rescan.plan(self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        here = self.here
        return self.plan().carry_out(expect, lambda: rescan.apply(here.runner, here.cluster))
