"""The handler that sets up a node's keys, certificates and routes for live migration."""

from __future__ import annotations

from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.serialize import to_dict
from kvmha.core.wait import eventually
from kvmha.stack.handlers import Handler, logged
from kvmha.stack.vms.libvirt import desired_migration, migration
from kvmha.stack.vms.libvirt.desired_migration import Identity
from kvmha.stack.vms.libvirt.migration_setup import Setup

_MINE = "kvmha_migration"
_MINE_FUNCTION = "libvirt_migration.identity"  # Salt runs it for each update of the mine


class Trust(Handler):
    """Creates this node's keys, and trusts the other nodes.

    Their public keys come from the pillar key ``kvmha_ssh``, or else from the Salt mine.
    """

    def plan(self) -> Plan:
        return self._keys_and_plan()[1]

    def apply(self, expect: str | None) -> Plan:
        return self.commit(expect)[0]

    def commit(self, expect: str | None) -> tuple[Plan, Plan]:
        """Apply the plan; return the changes made, and the changes that are still needed.

        Both are based on the same public keys of the other nodes, which are read only once.
        """
        keys, todo = self._keys_and_plan()
        todo.refuse_stale(expect)
        if todo:
            self._setup().apply(keys)
            if f"mine:{_MINE}" in {change.address for change in todo.changes}:
                self._send()
        return logged(todo), self._setup().plan(keys)

    def identity(self) -> dict[str, Any]:
        """Return this node's public keys and link speeds as plain data; empty without a key."""
        return dict(to_dict(self._setup().identity()) or {})

    def _keys_and_plan(self) -> tuple[dict[str, Identity], Plan]:
        cluster, minion = self.here.cluster, self.here.minion
        notes = migration.refuse_unknown_options(self.here.runner, cluster)
        node, known = self.here.node, minion.pillar.get("kvmha_ssh") or {}
        has_master = minion.opts["file_client"] != "local"
        uses_mine = not known and desired_migration.is_needed(cluster) and has_master
        keys = desired_migration.identities(self._read_mine() if uses_mine else known)
        setup = self._setup()
        plan = setup.plan(keys)
        if uses_mine:
            is_new = any(change.address == "tls:certificate" for change in plan.changes)
            own = None if is_new else setup.identity()
            missing = desired_migration.sent(f"mine:{_MINE}", keys.get(node), own)
            plan = Plan((*plan.changes, *missing), plan.base, plan.notes)
        return keys, plan.noted(*notes)

    def _send(self) -> None:
        """Send this node's public keys to the mine, and wait until the master has them."""
        self.here.minion.salt["mine.send"](_MINE, mine_function=_MINE_FUNCTION)
        node, own = self.here.node, self.identity()
        problem = (
            "the master has not received this node's public keys (hint: check that the salt-minion "
            "service is running)"
        )
        eventually(lambda: "" if self._read_mine().get(node) == own else problem, timeout=30)

    def _read_mine(self) -> dict[str, Any]:
        """Return each node's public keys from the Salt mine, where minions cannot forge them."""
        names = {node.minion_id: node.name for node in self.here.cluster.nodes}
        mine = self.here.minion.salt["mine.get"](",".join(names), _MINE, tgt_type="list") or {}
        return {names[minion]: sent for minion, sent in mine.items() if minion in names and sent}

    def _setup(self) -> Setup:
        return Setup(self.here.runner, self.here.cluster, self.here.node)
