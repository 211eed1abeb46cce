"""Handlers that install kvmha's systemd units: the cluster watcher, metrics and backup timers."""

from __future__ import annotations

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.stack.handlers import Handler
from kvmha.stack.monitoring import metrics_timer
from kvmha.stack.monitoring.desired import Here
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.notifications import notifications
from kvmha.stack.notifications.desired import Settings
from kvmha.stack.pillar import load, load_own
from kvmha.stack.pillar.document import secret_of
from kvmha.stack.vm_backup import backup_timer


class Notifications(Handler):
    """Sets up the watcher, which keeps the history and sends notifications."""

    def plan(self) -> Plan:
        if not notifications.is_wanted(self.here.cluster):
            return Plan()
        return notifications.plan(self.here.runner, self._settings())

    def apply(self, expect: str | None) -> Plan:
        runner, pillar, settings = self.here.runner, self.here.minion.pillar, self._settings()
        # Otherwise a caller could have any secret sent to a mail server of their own.
        if settings.secrets and settings.notifications != load_own(pillar).notifications:
            hint = "put notifications into the minion's pillar"
            raise Refused("a passed spec cannot choose where secrets are sent", hint=hint)
        return self.plan().carry_out(expect, lambda: notifications.apply(runner, settings))

    def _settings(self) -> Settings:
        cluster, pillar = self.here.cluster, self.here.minion.pillar
        secrets = {it: secret_of(pillar, it) for it in cluster.notifications.secrets.values()}
        return Settings(cluster.cluster.name, self.here.node, cluster.notifications, secrets)


class Metrics(Handler):
    """Sets up ha_cluster_exporter, and the timer that writes kvmha's Prometheus metrics."""

    def plan(self) -> Plan:
        return metrics_timer.plan(self.here.runner, self.inputs())

    def apply(self, expect: str | None) -> Plan:
        runner, inputs = self.here.runner, self.inputs()
        todo = metrics_timer.plan(runner, inputs)
        return todo.carry_out(expect, lambda: metrics_timer.apply(runner, inputs, todo))

    def inputs(self) -> Here:
        """Return the data from which this node's metrics units and settings file are generated."""
        document, minion = self.here.document, self.here.minion
        cluster = load(document)
        node, platform = cluster.name_of_minion(minion.opts["id"]), minion.platform
        has_exporter = metrics_timer.is_exporter_installed(platform)
        return Here(cluster, document, platform, node, has_exporter)


class Backups(Handler):
    """Sets up the timer for the scheduled backups of VMs."""

    def plan(self) -> Plan:
        return backup_timer.plan(self._node(), self.here.document)

    def apply(self, expect: str | None) -> Plan:
        node, document = self._node(), self.here.document
        todo = backup_timer.plan(node, document)
        return todo.carry_out(expect, lambda: backup_timer.apply(node, document, todo))

    def _node(self) -> NodeContext:
        cluster, own = load(self.here.document), self.here.minion.opts["id"]
        return NodeContext(self.here.runner, cluster, cluster.name_of_minion(own))
