"""Builds the Pacemaker resource ``vm-<name>`` and the constraints of each VM."""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.names import VM_PREFIX
from kvmha.core.typed_values import duration_of
from kvmha.core.values import MILLISECOND, ZERO, duration, whole_seconds
from kvmha.model.cib import Constraint
from kvmha.model.cib.parts import Condition, Rule
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec, monitor_path
from kvmha.model.schema.xml_fields import scalar_text
from kvmha.model.storage import Filesystem
from kvmha.model.vms import Vm
from kvmha.stack.agents.state import NO_STARTS
from kvmha.stack.pacemaker.cib.document import AVOID_SICK, KEEP
from kvmha.stack.resources import fencing, lvm, migration_time, pinning, placement, storage_watch
from kvmha.stack.resources.agents.virtual_domain import AGENT
from kvmha.stack.resources.overlay import flatten
from kvmha.stack.resources.parts import after, op, values

TRANSPORTS = ("ssh", "tcp")
FAMILIES = ("order-volume-", "colocation-volume-", storage_watch.FAMILY, KEEP, AVOID_SICK)


def properties(spec: ClusterSpec) -> dict[str, str]:
    """Return the cluster property ``migration-limit``, if the pillar sets a migration limit."""
    limit = spec.libvirt.migration.limit
    return {} if limit is None else {"migration-limit": str(limit)}


def default_properties(spec: ClusterSpec) -> dict[str, str]:
    """Return kvmha's defaults for the cluster properties that the pillar does not set."""
    limits = {"migration-limit": str(migration_time.DEFAULT_LIMIT)} if spec.moves else {}
    if (minutes := migration_time.shutdown_minutes(spec)) > migration_time.SHUTDOWN_STEPS[0]:
        limits["shutdown-escalation"] = f"{minutes}min"
    limits["cluster-recheck-interval"] = fencing.RECHECK
    return {name: value for name, value in limits.items() if name in defaults(spec)}


def defaults(spec: ClusterSpec) -> dict[str, tuple[str, ...]]:
    """Return the possible default values of each cluster property for which kvmha has a default.

    Properties that the pillar sets are left out.
    """
    ours = {
        "migration-limit": (str(migration_time.DEFAULT_LIMIT),),
        "shutdown-escalation": tuple(
            f"{minutes}min" for minutes in migration_time.SHUTDOWN_STEPS[1:]
        ),
    }
    if "fencing" not in spec.as_found:
        ours["cluster-recheck-interval"] = (fencing.RECHECK,)
    named = {*properties(spec)}
    for nvset in spec.cib.properties:
        named |= {*nvset.values, *(pair.name or "" for pair in nvset.pairs)}
    return {name: given for name, given in ours.items() if name not in named}


def primitive(spec: ClusterSpec, vm: Vm, stickiness: str | None = None) -> Resource:
    """Return the VirtualDomain resource of ``vm``.

    The agent's automatic utilization is off: it would write to the CIB at every monitor. If the
    stop operation times out, the node is fenced. So its timeout covers both the guest's shutdown
    and a forced power-off after that.
    """
    stopping = vm.stop_timeout + vm.forced_stop_timeout
    forced = ZERO if _has_timeout_override(spec, vm, "stop", stopping) else vm.forced_stop_timeout
    leaving = migration_time.to_target(spec, vm)
    if vm.migrate_to_timeout and _has_timeout_override(spec, vm, "migrate_to", leaving):
        leaving = vm.migrate_to_timeout
    moves = (
        op("migrate_to", duration(leaving), on_fail="block"),
        op("migrate_from", duration(vm.migrate_from_timeout or vm.start_timeout)),
    )
    return Resource(
        id=vm.resource,
        agent=AGENT,
        params=values(
            {
                "config": f"{spec.folder_of(vm)}/{vm.name}.xml",
                "hypervisor": "qemu:///system",
                "storage": " ".join(storage_watch.needed_by(spec, vm)),
                **({"shutdown_timeout": str(whole_seconds(vm.stop_timeout))} if forced else {}),
                **(_migration(spec) if spec.has_migration_settings(vm) else {}),
                **(monitor_params(spec, vm) if vm.monitor else {}),
                "autoset_utilization_cpu": "false",
                "autoset_utilization_host_memory": "false",
                "autoset_utilization_hv_memory": "false",
                **{name: scalar_text(value) for name, value in vm.params.items()},
            }
        ),
        meta=values(
            {
                "allow-migrate": "true" if spec.migrates(vm) else "false",
                **({"target-role": "Stopped"} if vm.stopped else {}),
                **({} if vm.priority is None else {"priority": str(vm.priority)}),
                **({"resource-stickiness": stickiness} if stickiness else {}),
            }
        ),
        utilization=values(placement.utilization(spec, vm)),
        ops=(
            op("start", duration(vm.start_timeout)),
            op("stop", duration(vm.stop_timeout + forced), on_fail="fence"),
            op("monitor", duration(vm.monitor_timeout), interval=duration(vm.monitor_interval)),
            *(moves if spec.has_migration_settings(vm) else ()),
        ),
    )


def constraints(spec: ClusterSpec, vm: Vm) -> list[Constraint]:
    """Return the order, colocation and location constraints of ``vm``."""
    resource = vm.resource
    constraints = on_filesystems(spec, vm)
    for disk in vm.disks:
        base = lvm.base(spec, disk.volume) if disk.volume else None
        if base:
            constraints += after(resource, base, f"volume-{lvm.joined(disk.volume)}")
    constraints += storage_watch.constraints(spec, vm)
    scores = [str(max(100 - 10 * rank, 10)) for rank in range(len(vm.prefer))]
    wishes = [("prefer", node, score) for node, score in zip(vm.prefer, scores, strict=True)]
    wishes += [("avoid", node, "-INFINITY") for node in pinning.banned(spec, vm)]
    for wish, node, score in wishes:
        identity = f"location-{resource}-{wish}-{node}"
        constraints.append(
            Constraint(kind="location", id=identity, rsc=resource, node=node, score=score)
        )
    return constraints + pinning.constraints(spec, vm)


def keep_in_place() -> Constraint:
    """Return the rule that keeps a VM on the host where its agent recorded a failed migration."""
    failed = Condition(attribute="kvmha-keep-%0", operation="defined")
    return Constraint(
        kind="location",
        id=KEEP,
        rsc_pattern=f"^{VM_PREFIX}.*",
        rules=(Rule(score="INFINITY", conditions=(failed,)),),
    )


def avoid_sick_hosts() -> Constraint:
    """Return the constraint that keeps VMs from starting on a host marked as unhealthy.

    Running VMs stay there because of their stickiness.
    """
    rule = Rule(score="-1", conditions=(Condition(attribute=NO_STARTS, operation="defined"),))
    return Constraint(kind="location", id=AVOID_SICK, rsc_pattern=f"^{VM_PREFIX}.*", rules=(rule,))


def on_filesystems(spec: ClusterSpec, vm: Vm) -> list[Constraint]:
    """Return the constraints on the filesystems with the directory, leases and disks of ``vm``."""
    home, leases = spec.filesystem_of(vm), spec.lockspace
    assert home is not None  # _vm has asked for the folder on it
    constraints = after(vm.resource, home.resource, "storage")
    if leases is not None and leases != home:
        constraints += on_lockspace(vm, leases)
    for other in spec.filesystems_of_disks(vm):
        constraints += on_filesystem(vm, other)
    return constraints


def on_lockspace(vm: Vm, filesystem: Filesystem) -> list[Constraint]:
    """Return the constraints for a VM whose virtlockd leases are on another ``filesystem``."""
    return after(vm.resource, filesystem.resource, "lockspace")


def on_filesystem(vm: Vm, filesystem: Filesystem) -> list[Constraint]:
    """Return the constraints for a VM disk on another ``filesystem`` than the VM's directory."""
    return after(vm.resource, filesystem.resource, f"disk-{filesystem.name}")


def _has_timeout_override(spec: ClusterSpec, vm: Vm, action: str, ours: timedelta) -> bool:
    """Return True if the pillar's ``cib`` gives ``action`` another timeout than ``ours``.

    With an overridden stop timeout, the resource agent itself divides the time between the guest's
    shutdown and the forced power-off.
    """
    overrides = (item for item in flatten(spec.cib.resources) if item.id == vm.resource)
    timeouts = (each.timeout for item in overrides for each in item.ops if each.name == action)
    return any(duration_of(str(timeout)) != ours for timeout in timeouts if timeout)


def _migration(spec: ClusterSpec) -> dict[str, str]:
    """Return the agent's migration parameters; speed is in MiB/s, downtime in milliseconds."""
    migration = spec.libvirt.migration
    params = {
        "migration_transport": migration.transport,
        "migration_user": migration.user,
        "migration_speed": migration.bandwidth,
        "migration_downtime": (migration.downtime or ZERO) // MILLISECOND,
        "migrate_options": migration.options,
    }
    return {name: str(value) for name, value in params.items() if value}


def monitor_params(spec: ClusterSpec, vm: Vm) -> dict[str, str]:
    """Return the VirtualDomain parameters that enable the health check of the guest.

    The agent takes script paths without arguments, so each VM has its own script. A start and the
    end of a migration wait until it succeeds (resource-agents, heartbeat/VirtualDomain).
    """
    values = {"monitor_scripts": monitor_path(spec, vm)}
    if vm.monitor and vm.monitor.reboot_timeout is not None:
        values["reboot_timeout"] = str(whole_seconds(vm.monitor.reboot_timeout))
    return values
