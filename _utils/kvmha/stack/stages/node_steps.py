"""Lists the deployment steps that each SLS file runs on the nodes.

``kvmha.operations.steps.stages`` puts the SLS files in order. Each step creates its handler in a
lambda, so that the handler's module is imported only when it is needed.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial

from kvmha.model import devices
from kvmha.model import volumes as model_volumes
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.model.volumes import pool_volumes
from kvmha.stack import handlers
from kvmha.stack.handlers import Handler, StepContext
from kvmha.stack.stages.steps import Cause, Kind, NodeStep

# IDs that other rows refer to.
SERVICES = "The cluster runs on this node"
HAS_KEY = "The corosync key is installed"
JOINED = "All nodes have joined the new cluster"  # only in a highstate
LABELLED = "The filesystems are labelled for libvirt"
VMS_RUN = "Pacemaker runs the virtual machines"

_once = partial(NodeStep, is_once=True)
_on_storage = partial(NodeStep, is_once=True, reads_storage=True)


def _cib(name: str, part: str, *needs: str) -> NodeStep:
    """Return the step that applies the CIB's part named ``part``, and all parts before it."""
    return _once(
        name,
        "pacemaker.configured",
        lambda here: handlers.cib.Cib(here, part),
        {"part": part},
        kind=Kind.CIB,
        needs=needs,
        is_partial=True,
    )


PACKAGES = NodeStep(
    "The cluster's packages are installed",
    "kvmha.packages_installed",
    lambda here: handlers.packages.Packages(here, available=True),
    affects_all=True,
)
METRICS = NodeStep(
    "Prometheus metrics are configured",
    "kvmha_metrics.managed",
    lambda here: handlers.units.Metrics(here),
)
BACKUPS = NodeStep(
    "VM backups are scheduled",
    "kvmha_vm_backups.scheduled",
    lambda here: handlers.units.Backups(here),
)
RUNNING = (
    NodeStep(
        SERVICES,
        "kvmha.services_running",
        lambda here: handlers.services.Services(here),
        kind=Kind.START,
        affects_all=True,
    ),
    NodeStep(
        "corosync has loaded its configuration",
        "corosync.reloaded",
        lambda here: handlers.corosync.Reload(here),
        needs=(SERVICES,),
        drift="running corosync",
    ),
)
# Each node plans it; the master's state applies it to one node at a time.
RESTART = NodeStep(
    "Every node runs with its settings",
    "kvmha.restarted",
    lambda here: handlers.restart.Restart(here),
    kind=Kind.RESTART,
    drift="in use",
)
MEMORY = NodeStep(
    "The memory for VMs is recorded",
    "kvmha_memory.recorded",
    lambda here: handlers.pacemaker_node.Memory(here),
)
FENCING = _cib("Pacemaker fences nodes that fail", "fencing")
VOLUMES = NodeStep(
    "Active volumes are refreshed",
    "clvm.sizes_current",
    lambda here: handlers.lvm.ActiveVolumes(here),
    kind=Kind.ACTIVE_VOLUMES,
    allow="none",
    reads_storage=True,
    due_with=(Kind.ACTIVE_VOLUMES, Kind.VOLUME),
)
RECORD = NodeStep(
    "The host's CPU models and machine types are recorded",
    "libvirt_domain.host_recorded",
    due_with=(Cause.STOPPED_VM,),
)
HARDWARE = (
    NodeStep(
        LABELLED,
        "kvmha_selinux.labelled",
        lambda here: handlers.libvirt_host.Labels(here),
        reads_storage=True,
    ),
    RECORD,
)
# Once more, when the public keys of all nodes are known.
TRUST = NodeStep(
    "Migration keys are authorized", "libvirt_migration.ready", due_with=(Kind.MIGRATION_KEYS,)
)
LEASES = NodeStep(
    "The host's disk leases are in the lockspace",
    "virtlockd.leases_moved",
    lambda here: handlers.leases.HostLeases(here),
    reads_storage=True,
)
# It runs on all nodes or none, since a VM may move between the plan and the step.
RUNNING_VMS = NodeStep(
    "Running VMs have the changes that need no restart",
    "libvirt_domain.running_updated",
    lambda here: handlers.domain.RunningVms(here),
    kind=Kind.LIVE,
    reads_storage=True,
    due_with=(Kind.LIVE, Cause.RUNNING_VM),
)


def with_drift(spec: ClusterSpec) -> list[NodeStep]:
    """Return the steps that the status checks for drift from the pillar, in deployment order."""
    return [step for step in (*configured(spec), *RUNNING, RESTART, *vms(spec)) if step.drift]


def configured(spec: ClusterSpec) -> Iterator[NodeStep]:
    """Yield the steps that configure a node before the cluster starts on it."""
    yield NodeStep(
        "The hosts file lists all nodes",
        "kvmha.names_managed",
        lambda here: handlers.host.Names(here),
        drift="hosts",
    )
    yield NodeStep(
        "Time servers are configured",
        "kvmha.time_managed",
        lambda here: handlers.host.TimeServers(here),
    )
    yield NodeStep(
        "The firewall allows cluster traffic",
        "kvmha.firewall_managed",
        lambda here: handlers.host.Firewall(here),
        drift="firewall",
    )
    yield from _san(spec)
    yield NodeStep(
        "corosync is configured",
        "corosync.managed",
        lambda here: handlers.corosync.Conf(here),
        drift="corosync",
    )
    yield NodeStep(HAS_KEY, "corosync.authkey_managed", lambda here: handlers.corosync.Key(here))
    yield _once(
        "SBD disks are initialized",
        "sbd.initialized",
        lambda here: handlers.sbd.Headers(here),
        allow="data_loss",
        disks=spec.fencing.disks,
        affects_all=True,
    )
    yield NodeStep(
        "SBD is ready to start with the cluster",
        "sbd.managed",
        lambda here: handlers.sbd.Settings(here),
        drift="sbd",
    )
    yield from (replace(step, affects_all=True) for step in _locks(spec))
    host = "libvirt is configured for the cluster"
    yield NodeStep(
        host,
        "libvirt_domain.host_managed",
        lambda here: handlers.libvirt_host.Settings(here),
        kind=Kind.LIBVIRT,
        drift="libvirt",
        is_slow=True,
    )
    yield from (replace(step, needs=(host,)) for step in libvirt_objects(spec))
    yield NodeStep(
        "Notifications are configured",
        "kvmha_notifications.managed",
        lambda here: handlers.units.Notifications(here),
    )
    yield NodeStep(
        "Resource agents are installed",
        "kvmha_agents.installed",
        lambda here: handlers.pacemaker_node.Agents(here),
    )
    if spec.storage.ocfs2_stack:  # after the agent that makes later mounts
        yield NodeStep(
            "OCFS2 keeps flushed writes",
            "ocfs2.remounted",
            lambda here: handlers.filesystems.Flushes(here),
            drift="OCFS2 mounts",
        )
    yield NodeStep(
        "Live migration is configured",
        "libvirt_migration.ready",
        lambda here: handlers.migration.Trust(here),
        kind=Kind.MIGRATION_KEYS,
    )
    yield METRICS
    yield BACKUPS


def _san(spec: ClusterSpec) -> Iterator[NodeStep]:
    multipath = partial(
        NodeStep, state="multipath.managed", handler=lambda here: handlers.san.Multipath(here)
    )
    if spec.storage.has_san:
        yield multipath("Multipath is configured", affects_all=True)
        yield NodeStep(
            "iSCSI sessions are established",
            "iscsi.logged_in",
            lambda here: handlers.san.Iscsi(here),
            affects_all=True,
        )
        yield NodeStep("SAN disks are present", "kvmha.disks_present")
        if spec.storage.iscsi.targets:  # some names reveal their WWID only after the login
            yield multipath("Multipath is configured for new disks", is_partial=True)
    elif devices.paths(spec):
        yield multipath("The host's multipath maps are configured")
    yield NodeStep(
        "Resized LUNs are rescanned",
        "libvirt_disk.rescanned",
        lambda here: handlers.san.Rescan(here),
        kind=Kind.RESCAN,
        reads_storage=True,
    )


def _locks(spec: ClusterSpec) -> Iterator[NodeStep]:
    has_luns = any(disk.device for vm in spec.vms for disk in vm.disks)
    if spec.storage.volume_groups or spec.storage.lvm.filter or has_luns:
        name = "LVM is configured for shared locking"
        yield NodeStep(name, "clvm.configured", lambda here: handlers.lvm.Conf(here), allow="none")
    if spec.storage.ocfs2_stack == "o2cb":
        name = "The O2CB cluster is configured"
        yield NodeStep(name, "o2cb.managed", lambda here: handlers.filesystems.O2cbFiles(here))
        yield NodeStep(
            "The O2CB cluster is online",
            "o2cb.online",
            lambda here: handlers.filesystems.O2cbOnline(here),
            needs=(name,),
        )
    elif spec.storage.ocfs2_stack:
        yield NodeStep(
            "OCFS2 uses the Pacemaker stack",
            "ocfs2.stack_ready",
            lambda here: handlers.filesystems.PacemakerStack(here),
        )


def libvirt_objects(spec: ClusterSpec) -> Iterator[NodeStep]:
    """Yield the steps of networks, pools and volumes; of each kind, removals come last."""
    for kind, items in (
        ("network", [(net.name, net.present) for net in spec.libvirt.networks]),
        ("pool", [(pool.name, pool.present) for pool in spec.libvirt.pools]),
        ("volume", [(f"{pool.name}/{it.name}", it.present) for pool, it in pool_volumes(spec)]),
    ):
        for name, is_wanted in sorted(items, key=lambda item: not item[1]):
            yield _libvirt_object(kind, name, is_wanted=is_wanted)


def _libvirt_object(kind: str, name: str, *, is_wanted: bool) -> NodeStep:
    def handler(here: StepContext) -> Handler:
        objects = handlers.libvirt_objects
        if kind == "volume":
            return objects.Volume(here, name) if is_wanted else objects.AbsentVolume(here, name)
        if not is_wanted:
            return objects.Absent(here, kind, name)
        return objects.Network(here, name) if kind == "network" else objects.Pool(here, name)

    state = ("present" if kind == "volume" else "defined") if is_wanted else "absent"
    return NodeStep(
        f"libvirt's {kind} {name} is {state}",
        f"libvirt_domain.{kind}_{state}",
        handler,
        {kind: name},
        allow="data_loss" if kind == "volume" and not is_wanted else "reload",
        reads_storage=kind != "network",
    )


def storage(spec: ClusterSpec) -> Iterator[NodeStep]:
    """Yield the steps that create volumes and filesystems, and have Pacemaker mount them."""
    volumes = [volume.name for volume in model_volumes.volumes(spec) if volume.present]
    locks = _cib("Pacemaker locks the volume groups", "locking")
    locks = replace(locks, arguments={**locks.arguments, "settle": "5min"}, affects_all=True)
    made = [
        *([locks] if spec.storage.volume_groups else []),
        *(_volume_group(group.name, locks) for group in spec.storage.volume_groups),
        *map(_volume, volumes),
        *(_filesystem(filesystem, volumes) for filesystem in spec.storage.filesystems),
    ]
    yield from made
    mounts = _cib("Pacemaker mounts the shared filesystems", "filesystems", *(s.id for s in made))
    yield replace(mounts, affects_all=True)


def _volume_group(name: str, locks: NodeStep) -> NodeStep:
    return _on_storage(
        f"Volume group {name} is on its disks",
        "clvm.vg_created",
        lambda here: handlers.lvm.Group(here, name),
        {"vg": name},
        allow="data_loss",
        needs=(locks.id,),
        affects_all=True,
    )


def _volume(name: str) -> NodeStep:
    return _on_storage(
        f"Volume {name} exists",
        "clvm.lv_present",
        lambda here: handlers.lvm.Volume(here, name),
        {"lv": name},
        kind=Kind.VOLUME,
        allow="none",
        needs=(f"Volume group {name.partition('/')[0]} is on its disks",),
    )


def _filesystem(filesystem: Filesystem, volumes: list[str]) -> NodeStep:
    return _once(
        f"Filesystem {filesystem.name} is on its disk",
        f"{filesystem.maker}.formatted",
        lambda here: handlers.filesystems.formatter(here, filesystem.maker, filesystem.name),
        {"filesystem": filesystem.name},
        kind=Kind.FILESYSTEM,
        allow="data_loss",
        disks=tuple({filesystem.device} - {f"/dev/{volume}" for volume in volumes}),
        due_with=(Kind.VOLUME,),  # it grows with its volume
        affects_all=True,
    )


def vms(spec: ClusterSpec) -> Iterator[NodeStep]:
    """Yield the steps that create and remove VMs. No other step depends on a single VM's step."""
    # Always listed: the master and the nodes need the same steps, and only nodes resolve ``auto``.
    leases = "The virtlockd lockspace exists"
    yield _on_storage(
        leases, "virtlockd.lockspace_made", lambda here: handlers.leases.Lockspace(here)
    )
    yield from (domain(vm.name) for vm in spec.vms)
    cib = _cib(VMS_RUN, "vms", leases)
    yield replace(cib, is_partial=False, drift="CIB", due_with=(Cause.RUNNING_VM, Cause.STOPPED_VM))
    yield from (absent_vm(vm.name) for vm in spec.former_vms)
    yield from (_absent_volume(it.name) for it in model_volumes.volumes(spec) if not it.present)


def domain(vm: str) -> NodeStep:
    """Return the step that writes the directory, disks and domain XML of ``vm``."""
    return _on_storage(
        f"VM {vm} is on its shared filesystem",
        "libvirt_domain.defined",
        lambda here: handlers.domain.Domain(here, vm),
        {"vm": vm},
        kind=Kind.DOMAIN,
        drift=f"VM {vm}",
        is_slow=True,
    )


def absent_vm(vm: str) -> NodeStep:
    """Return the step that shuts ``vm`` down, and removes it from the cluster."""
    return _on_storage(
        f"VM {vm} is out of the cluster",
        "pacemaker.vm_absent",
        lambda here: handlers.cib.AbsentVm(here, vm),
        {"vm": vm},
        needs=(VMS_RUN,),
    )


def _absent_volume(name: str) -> NodeStep:
    return _on_storage(
        f"Volume {name} is removed",
        "clvm.lv_absent",
        lambda here: handlers.lvm.Volume(here, name),
        {"lv": name},
        allow="data_loss",
        needs=(VMS_RUN,),
    )
