"""The handler that restarts the cluster services of this node, so that new settings apply."""

from __future__ import annotations

from collections.abc import Callable

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack import handlers
from kvmha.stack.corosync import corosync
from kvmha.stack.handlers import Handler
from kvmha.stack.host import services
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources import migration_time
from kvmha.stack.resources.standby import without_node
from kvmha.stack.services import desired_restarts
from kvmha.stack.services.cluster_services import refuse_reset, wait_online
from kvmha.stack.services.restarts import outstanding
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.migration_exceptions import on_this_host


class Restart(Handler):
    """Restarts Pacemaker, corosync and sbd if they run with outdated settings."""

    def plan(self) -> Plan:
        return plan(self.here.runner, self._cluster(), self.here.node)

    def apply(self, expect: str | None) -> Plan:
        here, cluster = self.here, self._cluster()
        todo = plan(here.runner, cluster, here.node)
        todo.refuse_stale(expect)
        return apply(here.runner, cluster, todo, self._start, here.minion.tell) if todo else todo

    def _start(self) -> None:
        services.apply(self.here.runner, handlers.services.plan_units(self.here))

    def _cluster(self) -> ClusterSpec:
        return corosync.fitted(self.here.runner, self.here.cluster, self.here.minion.grains)


def plan(runner: Runner, spec: ClusterSpec, name: str) -> Plan:
    """Plan the restart of the cluster services on this node, ``name``, if settings are pending.

    Runs one command, and a second if there are changes. The plan's ``impact`` describes the effect
    on the VMs here.
    """
    changes = outstanding(runner, spec)
    if not changes:
        return Plan()
    active = [domain.name for domain in Libvirt(runner).domains().values() if domain.active]
    return Plan(changes, name, impact=desired_restarts.impact(on_this_host(spec), name, active))


def apply(
    runner: Runner,
    spec: ClusterSpec,
    todo: Plan,
    start: Callable[[], None],
    tell: Callable[[str], None] = lambda _: None,
) -> Plan:
    """Stop Pacemaker, corosync and sbd, call ``start``, and wait until the cluster is idle.

    Pacemaker moves the resources to other nodes before it stops. Raises KvmhaError, with nothing
    stopped, if the node would be unable to rejoin, and TimedOut if it does not rejoin.
    """
    if any(map(desired_restarts.takes_all, todo.changes)):
        raise KvmhaError(
            f"{todo.base} would be unable to rejoin the cluster", hint=desired_restarts.ALL
        )
    refuse_reset(todo.base)

    seconds = (migration_time.shutdown_minutes(spec) + 12) * 60  # longer than systemd waits

    def restart() -> None:
        runner.run(["systemctl", "stop", "pacemaker", "corosync"], timeout=seconds)
        start()
        wait_online(runner, spec, todo.base)

    moved = Plan()
    if pacemaker.query(runner):
        moved = without_node(runner, todo.base, restart, tell)
    else:
        restart()
    pacemaker.settle(
        runner, (migration_time.to_empty(spec) + spec.deadlines.resources).total_seconds()
    )
    return Plan(todo.changes, todo.base, placement=moved.placement)
