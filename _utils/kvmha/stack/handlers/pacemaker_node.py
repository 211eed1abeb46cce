"""The handlers that install a node's resource agents and record its memory capacity."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.handlers import Handler
from kvmha.stack.resources import agent_install, room


class Agents(Handler):
    """Installs kvmha's resource agents."""

    def plan(self) -> Plan:
        return agent_install.plan(self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        runner, spec, node = self.here.runner, self.here.cluster, self.here.node
        return self.plan().carry_out(expect, lambda: agent_install.apply(runner, spec, node))


class Memory(Handler):
    """Records in the CIB how much memory this host has for VMs."""

    def plan(self) -> Plan:
        here = self.here
        return room.plan(here.runner, here.cluster, here.node, room.ordinary_memory())

    def apply(self, expect: str | None) -> Plan:
        here, memory = self.here, room.ordinary_memory()
        return room.apply(here.runner, here.cluster, here.node, memory, expect)
