"""The steps of each SLS of the nodes; ``kvmha.operations.deployment.stages`` puts them in order."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import partial

from kvmha.model import devices
from kvmha.model import volumes as model_volumes
from kvmha.model.cluster import ClusterSpec
from kvmha.model.volumes import pool_volumes
from kvmha.stack.stages.steps import Step

# Functions that plan.
DOMAIN = "libvirt_domain.plan"
LIVE = "libvirt_domain.running_plan"
PACEMAKER = "pacemaker.plan"
# IDs that other rows refer to.
SERVICES = "The cluster runs on this node"
HAS_KEY = "The corosync key is installed"
JOINED = "All nodes have joined the new cluster"  # only in a highstate
LABELLED = "The filesystems are labelled for libvirt"
VMS_RUN = "Pacemaker runs the virtual machines"
# For ``due_with``: the state ``libvirt_domain.defined`` has changes for such a VM.
RUNNING_VM, STOPPED_VM = "a running VM", "a new or stopped VM"
IMPACT = "a change that moves or stops a resource"

_once = partial(Step, is_once=True)
_on_storage = partial(Step, is_once=True, reads_storage=True)


def _cib(name: str, part: str, *needs: str) -> Step:
    """Return the step that applies the CIB up to ``part``."""
    arguments = {"part": part}
    return _once(name, "pacemaker.configured", PACEMAKER, arguments, needs=needs, is_partial=True)


PACKAGES = Step(
    "The cluster's packages are installed",
    "kvmha.packages_installed",
    "kvmha.packages_plan",
    {"available": True},
    options={},
    affects_all=True,
)
RUNNING = (
    Step(SERVICES, "kvmha.services_running", "kvmha.services_plan", affects_all=True),
    Step(
        "corosync has loaded its configuration",
        "corosync.reloaded",
        "corosync.running_plan",
        needs=(SERVICES,),
        drift="running corosync",
    ),
)
MEMORY = Step("The memory for VMs is recorded", "kvmha_memory.recorded", "kvmha_memory.plan")
_FENCES = _cib("Pacemaker fences nodes that fail", "fencing")
FENCING = (
    _FENCES,
    _once(
        "Former nodes are removed from Pacemaker and SBD",
        "kvmha_maintenance.nodes_forgotten",
        "kvmha_maintenance.forget_plan",
        needs=(_FENCES.id,),
    ),
)
VOLUMES = Step(
    "Active volumes are refreshed",
    "clvm.sizes_current",
    "clvm.held_plan",
    allow="none",
    reads_storage=True,
    due_with=("clvm.sizes_current", "clvm.lv_present"),
)
RECORD = Step(
    "The host's CPU models and machine types are recorded",
    "libvirt_domain.host_recorded",
    due_with=(STOPPED_VM,),
)
HARDWARE = (
    Step(LABELLED, "kvmha_selinux.labelled", "kvmha_selinux.plan", reads_storage=True),
    RECORD,
)
# Once more, when the public keys of all nodes are known.
TRUST = Step(
    "Migration keys are authorized",
    "libvirt_migration.ready",
    due_with=("libvirt_migration.ready",),
)
# These two run on all nodes or none, since a VM may move between the plan and the step.
DISKS = Step(
    "Disks of running VMs are up to date",
    "libvirt_disk.current",
    "libvirt_disk.plan",
    reads_storage=True,
    due_with=("libvirt_disk.current", "libvirt_disk.rescanned", *VOLUMES.due_with, RUNNING_VM),
)
LEASES = Step(
    "The host's disk leases are in the lockspace",
    "virtlockd.leases_moved",
    "virtlockd.leases_plan",
    reads_storage=True,
)
RUNNING_VMS = Step(
    "Running VMs have the changes that need no restart",
    "libvirt_domain.running_updated",
    LIVE,
    reads_storage=True,
    due_with=("libvirt_domain.running_updated", RUNNING_VM),
)


def configured(spec: ClusterSpec) -> Iterator[Step]:
    """Yield all that a node needs before the cluster starts on it."""
    yield Step(
        "The hosts file lists all nodes", "kvmha.names_managed", "kvmha.names_plan", drift="hosts"
    )
    yield Step("Time servers are configured", "kvmha.time_managed", "kvmha.time_plan")
    yield Step(
        "The firewall allows cluster traffic",
        "kvmha.firewall_managed",
        "kvmha.firewall_plan",
        drift="firewall",
    )
    if spec.storage.has_san:
        san = partial(Step, affects_all=True)
        yield san("Multipath is configured", "multipath.managed", "multipath.plan")
        yield san("iSCSI sessions are established", "iscsi.logged_in", "iscsi.plan")
        yield Step("SAN disks are present", "kvmha.disks_present")
        if spec.storage.iscsi.targets:  # some names reveal their WWID only after the login
            yield Step(
                "Multipath is configured for new disks",
                "multipath.managed",
                "multipath.plan",
                is_partial=True,
            )
    elif devices.paths(spec):
        yield Step(
            "The host's multipath maps are configured", "multipath.managed", "multipath.plan"
        )
    yield Step(
        "Resized LUNs are rescanned",
        "libvirt_disk.rescanned",
        "libvirt_disk.rescan_plan",
        reads_storage=True,
    )
    yield Step("corosync is configured", "corosync.managed", "corosync.plan", drift="corosync")
    yield Step(HAS_KEY, "corosync.authkey_managed", "corosync.authkey_plan")
    yield _once(
        "SBD disks are initialized",
        "sbd.initialized",
        "sbd.device_plan",
        allow="data_loss",
        disks=spec.fencing.disks,
        affects_all=True,
    )
    yield Step("SBD is ready to start with the cluster", "sbd.managed", "sbd.plan", drift="sbd")
    yield from (replace(step, affects_all=True) for step in _locks(spec))
    host = "libvirt is configured for the cluster"
    yield Step(
        host,
        "libvirt_domain.host_managed",
        "libvirt_domain.host_plan",
        drift="libvirt",
        is_slow=True,
    )
    yield from (replace(step, needs=(host,)) for step in libvirt_objects(spec))
    yield Step(
        "Notifications are configured", "kvmha_notifications.managed", "kvmha_notifications.plan"
    )
    yield Step("Resource agents are installed", "kvmha_agents.installed", "kvmha_agents.plan")
    yield Step("Live migration is configured", "libvirt_migration.ready", "libvirt_migration.plan")
    yield Step("Prometheus metrics are configured", "kvmha_metrics.managed", "kvmha_metrics.plan")
    yield Step("VM backups are scheduled", "kvmha_vm_backups.scheduled", "kvmha_vm_backups.plan")


def needs_lvm_conf(spec: ClusterSpec) -> bool:
    """Return True if lvm.conf needs settings: for shared groups, a filter, or LUNs of guests."""
    has_luns = any(disk.device for vm in spec.vms for disk in vm.disks)
    return bool(spec.storage.volume_groups or spec.storage.lvm.filter or has_luns)


def _locks(spec: ClusterSpec) -> Iterator[Step]:
    if needs_lvm_conf(spec):
        name = "LVM is configured for shared locking"
        yield Step(name, "clvm.configured", "clvm.config_plan", allow="none")
    if spec.storage.ocfs2_stack == "o2cb":
        name = "The O2CB cluster is configured"
        yield Step(name, "o2cb.managed", "o2cb.plan")
        yield Step("The O2CB cluster is online", "o2cb.online", "o2cb.online_plan", needs=(name,))
    elif spec.storage.ocfs2_stack:
        yield Step("OCFS2 uses the Pacemaker stack", "ocfs2.stack_ready", "ocfs2.stack_plan")


def libvirt_objects(spec: ClusterSpec) -> Iterator[Step]:
    """Yield the steps of networks, pools and volumes; of each kind, removals come last."""

    def of_kind(kind: str, plan: str, items: Iterable[tuple[str, bool]]) -> Iterator[Step]:
        for name, is_wanted in sorted(items, key=lambda item: not item[1]):
            state = ("present" if kind == "volume" else "defined") if is_wanted else "absent"
            yield Step(
                f"libvirt's {kind} {name} is {state}",
                f"libvirt_domain.{kind}_{state}",
                f"{plan}plan" if is_wanted else f"{plan}absent_plan",
                {kind: name},
                allow="data_loss" if kind == "volume" and not is_wanted else "reload",
                reads_storage=kind != "network",
            )

    networks, pools = spec.libvirt.networks, spec.libvirt.pools
    volumes = ((f"{pool.name}/{item.name}", item.present) for pool, item in pool_volumes(spec))
    yield from of_kind("network", "libvirt_network.", ((net.name, net.present) for net in networks))
    yield from of_kind("pool", "libvirt_pool.", ((pool.name, pool.present) for pool in pools))
    yield from of_kind("volume", "libvirt_pool.volume_", volumes)


def storage(spec: ClusterSpec) -> Iterator[Step]:
    """Yield what creates volumes and filesystems, and has Pacemaker mount them."""
    made = [*_volumes(spec), *_filesystems(spec)]
    yield from made
    mounts = _cib("Pacemaker mounts the shared filesystems", "filesystems", *(s.id for s in made))
    yield replace(mounts, affects_all=True)


def _volumes(spec: ClusterSpec) -> Iterator[Step]:
    locks = _cib("Pacemaker locks the volume groups", "locking")
    if spec.storage.volume_groups:
        yield replace(locks, options={**locks.arguments, "settle": "5min"}, affects_all=True)
    for group in spec.storage.volume_groups:
        yield _on_storage(
            f"Volume group {group.name} is on its disks",
            "clvm.vg_created",
            "clvm.vg_plan",
            {"vg": group.name},
            allow="data_loss",
            needs=(locks.id,),
            affects_all=True,
        )
    for name in (volume.name for volume in model_volumes.volumes(spec) if volume.present):
        yield _on_storage(
            f"Volume {name} exists",
            "clvm.lv_present",
            "clvm.lv_plan",
            {"lv": name},
            allow="none",
            needs=(f"Volume group {name.partition('/')[0]} is on its disks",),
        )


def _filesystems(spec: ClusterSpec) -> Iterator[Step]:
    volumes = {f"/dev/{volume.name}" for volume in model_volumes.volumes(spec) if volume.present}
    for filesystem in spec.storage.filesystems:
        yield _once(
            f"Filesystem {filesystem.name} is on its disk",
            f"{filesystem.maker}.formatted",
            f"{filesystem.maker}.plan",
            {"filesystem": filesystem.name},
            allow="data_loss",
            disks=tuple({filesystem.device} - volumes),
            due_with=("clvm.lv_present",),  # it grows with its volume
            affects_all=True,
        )


def vms(spec: ClusterSpec) -> Iterator[Step]:
    """Yield what creates and removes VMs. Nothing needs a VM's step, so it holds up no other."""
    # Always listed: the master and the nodes need the same steps, and only nodes resolve ``auto``.
    leases = "The virtlockd lockspace exists"
    yield _on_storage(leases, "virtlockd.lockspace_made", "virtlockd.lockspace_plan")
    for vm in spec.vms:
        name = f"VM {vm.name} is on its shared filesystem"
        yield _on_storage(
            name,
            "libvirt_domain.defined",
            DOMAIN,
            {"vm": vm.name},
            drift=f"VM {vm.name}",
            is_slow=True,
        )
    cib = _cib(VMS_RUN, "vms", leases)
    yield replace(cib, is_partial=False, drift="CIB", due_with=(RUNNING_VM, STOPPED_VM))
    for vm in spec.former_vms:
        yield _on_storage(
            f"VM {vm.name} is out of the cluster",
            "pacemaker.vm_absent",
            "pacemaker.vm_absent_plan",
            {"vm": vm.name},
            needs=(VMS_RUN,),
        )
    for volume in (volume.name for volume in model_volumes.volumes(spec) if not volume.present):
        yield _on_storage(
            f"Volume {volume} is removed",
            "clvm.lv_absent",
            "clvm.lv_plan",
            {"lv": volume},
            allow="data_loss",
            needs=(VMS_RUN,),
        )
