"""Handlers that configure a host's /etc/hosts, time servers and firewall."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import corosync
from kvmha.stack.handlers import Handler, unless_as_found
from kvmha.stack.host import firewall, host, services
from kvmha.stack.host.services import Unit

_SERVERS = "chrony:servers"


class Names(Handler):
    """Lists all nodes in /etc/hosts."""

    @unless_as_found("hosts")
    def plan(self) -> Plan:
        return host.plan_names(self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        cluster = self.here.cluster
        return host.plan_names(cluster).carry_out(expect, lambda: host.apply_names(cluster))


class TimeServers(Handler):
    """Configures and starts chrony, if the pillar has time servers."""

    def plan(self) -> Plan:
        time, platform = self.here.cluster.time, self.here.minion.platform
        block = host.plan_block(platform.time_config, time.chrony_lines, name=_SERVERS)
        if not time.servers:
            return block
        units = [Unit(platform.time_service, running=True)]
        return Plan.joined([block, services.plan(self.here.runner, units)])

    def apply(self, expect: str | None) -> Plan:
        runner, platform, todo = self.here.runner, self.here.minion.platform, self.plan()
        todo.refuse_stale(expect)
        if any(change.address == _SERVERS for change in todo.changes):
            host.write_block(platform.time_config, self.here.cluster.time.chrony_lines)
            runner.run(["systemctl", "try-restart", platform.time_service])
        services.apply(runner, todo)
        return todo


class Firewall(Handler):
    """Allows cluster traffic in firewalld."""

    @unless_as_found("firewall")
    def plan(self) -> Plan:
        return firewall.plan(self.here.runner, self._cluster())

    def apply(self, expect: str | None) -> Plan:
        runner, cluster = self.here.runner, self._cluster()
        todo = firewall.plan(runner, cluster)
        return todo.carry_out(expect, lambda: firewall.apply(runner, cluster))

    def _cluster(self) -> ClusterSpec:
        """Return the cluster adapted to the installed corosync version, which decides the ports."""
        return corosync.fitted(self.here.runner, self.here.cluster, self.here.minion.grains)
