"""The cluster services of this node: what they run with, and their restart."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.corosync import desired as corosync_desired
from kvmha.corosync import format_conf as corosync_conf
from kvmha.corosync import system as corosync
from kvmha.corosync import system_started_with as started_with
from kvmha.deployment import restarts
from kvmha.fencing import system_watchdog as watchdog
from kvmha.fencing.desired_sbd import WATCHDOG
from kvmha.operations.maintenance.system_services import refuse_reset
from kvmha.operations.maintenance.system_standby import without_node
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.resources import migration_time
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms import stop_time
from kvmha.vms.libvirt.system_client import Libvirt


def plan(runner: Runner, spec: ClusterSpec, name: str) -> Plan:
    """Return the settings that a restart of the cluster on this node, ``name``, would bring.

    One program, and one more where there is any. ``impact`` tells what that means for the VMs here.
    """
    changes = outstanding(runner, spec)
    if not changes:
        return Plan()
    active = [domain.name for domain in Libvirt(runner).domains().values() if domain.active]
    return Plan(changes, name, impact=restarts.impact(spec, name, active))


def outstanding(runner: Runner, spec: ClusterSpec, root: Path = Path("/")) -> tuple[Change, ...]:
    """Return what the cluster services on this node would read at their next start."""
    environment = started_with.variables(root / "proc")
    device = watchdog.device(spec.fencing.sbd, root) if spec.fencing.sbd else ""
    if watchdog.is_same(device, fed := environment.get(WATCHDOG, ""), root):
        device = fed
    timeout = int(watchdog.attribute(device, "timeout", root) or 0)
    text = files.read(root / corosync.CONF.relative_to("/"))
    desired = corosync_desired.build(spec, corosync_conf.parse(text) if text is not None else None)
    return (
        *restarts.of_sbd(spec, environment, timeout, device),
        *restarts.of_corosync(corosync.running(runner), desired),
    )


def apply(
    runner: Runner,
    spec: ClusterSpec,
    todo: Plan,
    start: Callable[[], None],
    tell: Callable[[str], None] = lambda _: None,
) -> Plan:
    """Stop Pacemaker, corosync and with it sbd; ``start`` them; wait until all is settled.

    Pacemaker moves what runs here to other nodes before it stops. Raises KvmhaError, with nothing
    stopped, where the node could not join the others again, and TimedOut when it does not.
    """
    if any(map(restarts.takes_all, todo.changes)):
        raise KvmhaError(f"{todo.base} would be unable to rejoin the cluster", hint=restarts.ALL)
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
    pacemaker.settle(runner, (stop_time.of_cluster(spec) + spec.deadlines.resources) / 1000)
    return Plan(todo.changes, todo.base, placement=moved.placement)


def wait_online(runner: Runner, spec: ClusterSpec, name: str) -> None:
    """Wait until this node, ``name``, has joined; TimedOut after ``deadlines.membership``."""

    def missing() -> str:
        node = pacemaker.status(runner)["nodes"].get(name, {})
        is_there = node.get("online") and not node.get("pending")
        return "" if is_there else f"{name} is not online in Pacemaker"

    eventually(missing, timeout=spec.deadlines.membership / 1000)
