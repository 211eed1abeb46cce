"""The handler that starts the cluster services and libvirt."""

from __future__ import annotations

from kvmha.core.plan import Plan
from kvmha.stack.fencing.start_delay import start_delay
from kvmha.stack.handlers import Handler, StepContext
from kvmha.stack.host import boot, host, services
from kvmha.stack.host.services import Unit
from kvmha.stack.services import network_wait
from kvmha.stack.storage import dlm
from kvmha.stack.vms.libvirt import daemons, outside_guests


class Services(Handler):
    """Enables and starts the services of a node. It never stops the cluster."""

    def plan(self) -> Plan:
        return Plan.joined(self._parts())

    def apply(self, expect: str | None) -> Plan:
        runner, parts = self.here.runner, self._parts()
        todo, (links, at_boot, wait, units) = Plan.joined(parts), parts
        todo.refuse_stale(expect)
        dlm.apply(links)
        if at_boot:
            boot.install(runner)
        if wait:
            network_wait.apply(runner, self.here.cluster, self.here.node)
        boot.require_startable()
        is_new = bool(units and self.here.deployment.get("new")) and not host.was_node()
        with start_delay(runner, skip=is_new):  # a cluster that has never run fences nobody
            services.apply(runner, units)
        return todo

    def _parts(self) -> tuple[Plan, Plan, Plan, Plan]:
        """Return the four plans that make up this step.

        The first creates the symlink through which ``dlm_stonith`` finds Pacemaker's library. The
        second sets up how the cluster starts at boot. The third installs the service that waits
        out a lost network. The fourth enables, starts or disables systemd units.
        """
        cluster = self.here.cluster
        links = dlm.plan() if cluster.storage.uses_dlm else Plan()
        at_boot = Plan() if "services" in cluster.as_found else boot.plan()
        wait = network_wait.plan(self.here.runner, cluster, self.here.node)
        return links, at_boot, wait, plan_units(self.here)


def plan_units(here: StepContext) -> Plan:
    """Return the systemd units to enable, start or disable."""
    return services.plan(here.runner, _units(here))


def _units(here: StepContext) -> list[Unit]:
    cluster = here.cluster
    qdevice = ["corosync-qdevice"] if cluster.corosync.quorum.device.model else []
    if "services" in cluster.as_found:
        return [Unit(name, enabled=None, running=True) for name in (*qdevice, "pacemaker")]
    lvm_units = ("lvmlockd", "lvmlocks") if cluster.storage.volume_groups else ()
    sockets = daemons.sockets(here.runner, cluster, here.minion.grains)
    return [
        # sbd refuses to be started by hand: corosync brings it up (sbd.service, RequiredBy).
        *([Unit("sbd")] if cluster.fencing.sbd else []),
        Unit("corosync"),
        *(Unit(name, running=True) for name in (*qdevice, "pacemaker", *sockets)),
        *(Unit(name, enabled=False) for name in ("dlm", *lvm_units)),
        outside_guests.unit(cluster),
    ]
