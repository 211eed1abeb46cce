"""How a simulated node checks a filesystem. One with a file named ``damage`` is damaged."""

from __future__ import annotations

from typing import Any

from kvmha.operations.storage.filesystem_check.fsck import Outcome
from kvmha.stack.storage.storage import filesystem
from tests.simulated.cluster_model import Violation
from tests.simulated.simulated_node import Node


class NodeWithFsck(Node):
    """A node on which only Pacemaker uses the filesystems."""

    def filesystem_check__obstacles(self, **_: Any) -> list[str]:
        return []

    def filesystem_check__use(self, name: str) -> str:
        return "mounted" if f"fs-{name}" in self.cluster.active_on(self.host.name) else ""

    def filesystem_check__run_fsck(self, name: str, repair: bool) -> Outcome:
        cluster, damage = self.cluster, f"{filesystem(self.spec, name).mount}/damage"
        cluster.settle()
        if any(f"fs-{name}" in cluster.active_on(host) for host in cluster.hosts):
            raise Violation(f"fsck runs while {name} is mounted")
        if damage not in cluster.files:
            return Outcome(0, (), is_clean=True)
        if repair:
            cluster.files.remove(damage)
        return Outcome(0, ("pass2: Bad magic number in inode",), is_clean=False)
