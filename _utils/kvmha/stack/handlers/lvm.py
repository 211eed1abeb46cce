"""Handlers that configure LVM, and manage shared volume groups and their logical volumes."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.stack.handlers import Handler
from kvmha.stack.storage.lvm import conf, devices_file, lvm


class Conf(Handler):
    """Writes lvm.conf, and adds the groups' disks to LVM's devices file."""

    def plan(self) -> Plan:
        runner, cluster = self.here.runner, self.here.cluster
        return Plan.joined((conf.plan_config(cluster), devices_file.plan(runner, cluster)))

    def apply(self, expect: str | None) -> Plan:
        todo = self.plan()
        todo.refuse_stale(expect)
        conf.apply_config(self.here.cluster)
        devices_file.apply(self.here.runner, self.here.cluster)
        return todo


@immutable
class Group(Handler):
    """Creates the volume group ``name``, or adds disks to it."""

    name: str

    def plan(self) -> Plan:
        return lvm.plan_group(self.here.runner, self.here.cluster, self.name)

    def apply(self, expect: str | None) -> Plan:
        return lvm.apply_group(self.here.runner, self.here.cluster, self.name, expect)


@immutable
class Volume(Handler):
    """Creates or extends the logical volume ``name`` (``vg/lv``).

    If the pillar marks the volume as absent, the volume is removed instead.
    """

    name: str

    def plan(self) -> Plan:
        plan = lvm.plan_volume if self._is_wanted() else lvm.plan_removal
        return plan(self.here.runner, self.here.cluster, self.name)

    def apply(self, expect: str | None) -> Plan:
        apply = lvm.apply_volume if self._is_wanted() else lvm.apply_removal
        return apply(self.here.runner, self.here.cluster, self.name, expect)

    def _is_wanted(self) -> bool:
        return lvm.volume(self.here.cluster, self.name).present


class ActiveVolumes(Handler):
    """Updates the size of the volumes that are active on this node."""

    def plan(self) -> Plan:
        return lvm.plan_held(self.here.runner, self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        return lvm.apply_held(self.here.runner, self.here.cluster, expect)
