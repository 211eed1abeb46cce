"""Handlers that write libvirt's settings and set the SELinux labels that libvirt needs."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.handlers import Handler, logged, unless_as_found
from kvmha.stack.vms.libvirt import daemons, desired, selinux
from kvmha.stack.vms.libvirt.configuration import Host, apply_host, observe_host


class Settings(Handler):
    """Installs kvmha's SELinux policy module, then writes qemu.conf and related settings."""

    @unless_as_found("libvirt")
    def plan(self) -> Plan:
        runner, minion, cluster = self.here.runner, self.here.minion, self.here.for_libvirt
        service = daemons.service(runner, minion.grains)
        own = desired.plan(cluster, service, observe_host(runner, service), minion.opts["id"])
        return _after(selinux.plan_policy(runner, cluster), own)

    def apply(self, expect: str | None) -> Plan:
        runner, minion, cluster = self.here.runner, self.here.minion, self.here.for_libvirt
        service = daemons.service(runner, minion.grains)
        observed = observe_host(runner, service)
        own = desired.plan(cluster, service, observed, minion.opts["id"])
        policy = selinux.plan_policy(runner, cluster)
        todo = _after(policy, own)
        todo.refuse_stale(expect)
        if policy:
            selinux.apply_policy(runner, cluster)
        apply_host(runner, cluster, Host(service, minion.opts["id"]), observed, own)
        return logged(todo)


class Labels(Handler):
    """Labels the cluster's filesystems for libvirt, if SELinux is enabled."""

    def plan(self) -> Plan:
        if not selinux.is_enabled():
            return Plan()
        return selinux.plan_labels(self.here.runner, self.here.cluster)

    def apply(self, expect: str | None) -> Plan:
        runner, cluster = self.here.runner, self.here.cluster
        return self.plan().carry_out(expect, lambda: selinux.apply_labels(runner, cluster))


def _after(first: Plan, plan: Plan) -> Plan:
    return Plan.joined([first, plan]) if first else plan
