"""Handlers that create and remove libvirt's networks, pools and volumes."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.stack.handlers import Handler
from kvmha.stack.vms.libvirt import desired_objects, objects
from kvmha.stack.vms.libvirt.client import Libvirt


@immutable
class Network(Handler):
    """Defines and starts the network ``name``."""

    name: str

    def plan(self) -> Plan:
        desired = desired_objects.network(self.here.cluster, self.name)
        return objects.plan(Libvirt(self.here.runner), desired)

    def apply(self, expect: str | None) -> Plan:
        cluster = self.here.cluster
        libvirt, wake = objects.connect(cluster, self.here.minion.grains)
        return objects.apply(libvirt, desired_objects.network(cluster, self.name), expect, wake)


@immutable
class Pool(Handler):
    """Defines and starts the pool ``name``."""

    name: str

    def plan(self) -> Plan:
        desired = desired_objects.pool(self.here.cluster, self.name)
        return objects.plan(Libvirt(self.here.runner), desired)

    def apply(self, expect: str | None) -> Plan:
        cluster = self.here.cluster
        libvirt, wake = objects.connect(cluster, self.here.minion.grains)
        return objects.apply(libvirt, desired_objects.pool(cluster, self.name), expect, wake)


@immutable
class Absent(Handler):
    """Stops and undefines ``name``, whose ``kind`` is ``network`` or ``pool``."""

    kind: str
    name: str

    def plan(self) -> Plan:
        _ = self.here.cluster  # the preview fails for an invalid pillar, as ``apply`` does
        return objects.plan_absent(Libvirt(self.here.runner), self.kind, self.name)

    def apply(self, expect: str | None) -> Plan:
        libvirt, wake = objects.connect(self.here.cluster, self.here.minion.grains)
        return objects.apply_absent(libvirt, self.kind, self.name, expect, wake)


@immutable
class Volume(Handler):
    """Creates the volume ``name`` (``POOL/NAME``) if it is missing."""

    name: str

    def plan(self) -> Plan:
        desired = desired_objects.volume(self.here.cluster, self.name)
        return objects.plan_volume(Libvirt(self.here.runner), *desired)

    def apply(self, expect: str | None) -> Plan:
        desired = desired_objects.volume(self.here.cluster, self.name)
        return objects.apply_volume(Libvirt(self.here.runner), *desired, expect)


@immutable
class AbsentVolume(Handler):
    """Deletes the volume ``name`` (``POOL/NAME``) and its data, with the pillar's consent."""

    name: str

    def plan(self) -> Plan:
        cluster = self.here.cluster
        desired = desired_objects.volume(cluster, self.name)
        return objects.plan_volume_absent(Libvirt(self.here.runner), cluster, *desired)

    def apply(self, expect: str | None) -> Plan:
        cluster = self.here.cluster
        desired = desired_objects.volume(cluster, self.name)
        return objects.apply_volume_absent(Libvirt(self.here.runner), cluster, *desired, expect)
