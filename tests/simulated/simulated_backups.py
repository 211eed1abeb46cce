"""How a simulated node collects and restores its part of a backup."""

from __future__ import annotations

from dataclasses import replace

from kvmha.core import xml_text
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.operations.config_backup import objects as backup_objects
from kvmha.operations.config_backup import restore
from kvmha.operations.config_backup.reading import NodeConfig
from tests.simulated.simulated_node import Node


class NodeWithBackups(Node):
    """A node that backs up the CIB and its corosync.conf."""

    @property
    def _here(self) -> NodeConfig:
        return NodeConfig(self.spec, self.host.name, "")

    def config_backup__sealed_objects(self) -> str:
        objects = {
            "cib": xml_text.indented(self._here.configuration(self.cluster.cib)),
            f"corosync.conf/{self.host.name}": self._written.text,
        }
        content = {"objects": objects, "errors": {}, "live": self.host.pacemaker}
        return self.keys.seal(content)

    def config_backup__sealed_key(self) -> str:
        return self.keys.seal(self._written.key.decode(errors="surrogateescape"))

    def config_backup__plan_restore(self, sealed: str) -> Plan:
        order = self.keys.unseal_order(sealed)
        objects, name = order["objects"], f"corosync.conf/{self.host.name}"
        text = objects.pop(name, self._written.text)
        conf = Plan(tuple(backup_objects.of_object(name, self._written.text, text)))
        return Plan.joined([conf, restore.plan(Runner(), self._here, **order)])

    def config_backup__restore(self, sealed: str, expect: str) -> Plan:
        todo = self.config_backup__plan_restore(sealed)
        todo.refuse_stale(expect)
        order, name = self.keys.unseal_order(sealed), f"corosync.conf/{self.host.name}"
        self._write(replace(self._written, text=order["objects"].pop(name, self._written.text)))
        done = restore.apply(Runner(), self._here, **order)
        return replace(done, changes=todo.changes)
