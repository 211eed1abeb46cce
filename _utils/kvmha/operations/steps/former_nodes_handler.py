"""Plans and applies the step that removes nodes from the cluster after they left the pillar."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.operations.steps.former_nodes import as_done, forget, plan_forget
from kvmha.stack.handlers import Handler


class FormerNodes(Handler):
    """Removes former nodes from Pacemaker and SBD, if they are known to be down."""

    def plan(self) -> Plan:
        return plan_forget(self.here.runner, self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        runner, cluster = self.here.runner, self.here.cluster
        return as_done(runner, self.plan().carry_out(expect, lambda: forget(runner, cluster)))
