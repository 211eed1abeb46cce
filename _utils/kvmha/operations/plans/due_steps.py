"""The steps that a deployment has to run, as its plan has selected them."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.stages.node_steps import vms
from kvmha.stack.stages.steps import Kind


@immutable
class Due:
    """The steps that a deployment runs, and those that it skips.

    ``steps`` maps SLS -> step ID -> the nodes that run the step. An SLS that is not listed runs in
    full. ``idle`` has an entry for each state on the master that has nothing to do; the value is
    the notes of that state's plan. A deployment ends by planning again, to check that no changes
    are left. ``settled`` holds the IDs of the steps that this final check skips.
    """

    steps: Mapping[str, Mapping[str, list[str]]]
    idle: dict[str, tuple[str, ...]]
    settled: frozenset[str] = frozenset()

    def changed_vms(self, spec: ClusterSpec) -> list[str]:
        """Return the VMs that this deployment may change: those whose step is not ``settled``."""
        domains = (step for step in vms(spec) if step.kind is Kind.DOMAIN)
        return [step.arguments["vm"] for step in domains if step.id not in self.settled]
