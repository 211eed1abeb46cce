"""How a simulated node collects and restores its part of a backup."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kvmha.config_backup import objects as backup_objects
from kvmha.config_backup import system_restore
from kvmha.config_backup.system import Here
from kvmha.core import xml_text
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from tests.simulated.simulated_node import Answer, Node


class NodeWithBackups(Node):
    """A node that backs up the CIB and its corosync.conf."""

    @property
    def _here(self) -> Here:
        return Here(self.spec, self.host.name, "")

    def kvmha_backup__collect(self, **_: Any) -> Answer:
        objects = {
            "cib": xml_text.indented(self._here.configuration(self.cluster.cib)),
            f"corosync.conf/{self.host.name}": self._written.text,
        }
        content = {"objects": objects, "errors": {}, "live": self.host.pacemaker}
        return {"sealed": self.keys.seal(content)}

    def kvmha_backup__restore_plan(self, sealed: str, **_: Any) -> Answer:
        order = self.keys.unseal_order(sealed)
        objects, name = order["objects"], f"corosync.conf/{self.host.name}"
        text = objects.pop(name, self._written.text)
        conf = Plan(tuple(backup_objects.of_object(name, self._written.text, text)))
        return Plan.joined([conf, system_restore.plan(Runner(), self._here, **order)]).to_dict()

    def kvmha_backup__restore_apply(self, sealed: str, expect: str, **_: Any) -> Answer:
        todo = Plan.from_dict(self.kvmha_backup__restore_plan(sealed))
        todo.refuse_stale(expect)
        order, name = self.keys.unseal_order(sealed), f"corosync.conf/{self.host.name}"
        self._write(replace(self._written, text=order["objects"].pop(name, self._written.text)))
        done = system_restore.apply(Runner(), self._here, **order)
        return replace(done, changes=todo.changes).to_dict()
