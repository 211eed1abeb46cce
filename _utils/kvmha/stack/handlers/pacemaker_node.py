"""The handlers of a node's own part in Pacemaker: its resource agents and its capacity."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.handlers import Handler
from kvmha.stack.resources import system_room
from kvmha.stack.resources.agents import system_install


class Agents(Handler):
    """Installs kvmha's resource agents."""

    def plan(self) -> Plan:
        return system_install.plan(self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        runner, node = self.here.runner, self.here.node
        return self.plan().carry_out(expect, lambda: system_install.apply(runner, node))


class Memory(Handler):
    """Records in the CIB how much memory this host has for VMs."""

    def plan(self) -> Plan:
        here = self.here
        return system_room.plan(here.runner, here.cluster, here.node, system_room.ordinary_memory())

    def apply(self, expect: str | None) -> Plan:
        here, memory = self.here, system_room.ordinary_memory()
        return system_room.apply(here.runner, here.cluster, here.node, memory, expect)
