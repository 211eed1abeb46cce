"""The cluster services of this node: their active settings, and their restart."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import corosync
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources import migration_time
from kvmha.stack.resources.system_standby import without_node
from kvmha.stack.services import desired_restarts
from kvmha.stack.services.cluster_services import refuse_reset, wait_online
from kvmha.stack.services.restarts import outstanding
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.migration_exceptions import on_this_host


def plan(runner: Runner, spec: ClusterSpec, name: str) -> Plan:
    """Return the settings that a restart of the cluster on this node, ``name``, would bring.

    One program, and one more where there is any. ``impact`` has the effect on the VMs here.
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
    """Stop Pacemaker, corosync and with it sbd; ``start`` them; wait until all is settled.

    Pacemaker moves the resources to other nodes before it stops. Raises KvmhaError, with nothing
    stopped, where the node could not join the others again, and TimedOut when it does not.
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
    pacemaker.settle(runner, (migration_time.to_empty(spec) + spec.deadlines.resources) / 1000)
    return Plan(todo.changes, todo.base, placement=moved.placement)


@looks
def plan_restart(here: NodeContext) -> Plan:
    """Return the settings that wait for a restart of this node's cluster services."""
    cluster = corosync.fitted(here.runner, here.cluster, here.minion.grains)
    return plan(here.runner, cluster, here.node)


@acts
def restart_services(here: NodeContext, expect: str) -> None:
    """Apply that plan, whose digest is ``expect``."""
    here.minion.salt["kvmha.restart_apply"](here.minion.document, expect)


@acts
def update_corosync(here: NodeContext) -> None:
    """Apply the corosync settings that had to wait for the restarts, unless they disrupt."""
    here.minion.salt["corosync.apply"](here.minion.document)


@looks
def plan_shorter_wait(here: NodeContext) -> Plan:
    """Plan the fencing settings that are safe once all nodes run with the pillar's watchdog."""
    planned = here.minion.salt["pacemaker.plan"](here.minion.document, "fencing", shorten_wait=True)
    return Plan.from_dict(planned)


@acts
def shorten_wait(here: NodeContext, allow: Mapping[str, str]) -> None:
    """Apply that plan, within ``allow``."""
    minion = here.minion
    minion.salt["pacemaker.apply"](minion.document, "fencing", allow=allow, shorten_wait=True)
