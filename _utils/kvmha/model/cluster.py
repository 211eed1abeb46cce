"""The cluster as the pillar describes it: the pillar keys, their defaults and descriptions.

Durations are ``timedelta`` and sizes bytes here; the pillar writes their units out.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.model.cib import Cib
from kvmha.model.corosync import Corosync
from kvmha.model.corosync.quorum import Qdevice
from kvmha.model.drills import Drill
from kvmha.model.fencing import Fencing
from kvmha.model.monitoring import Monitoring
from kvmha.model.notifications import Notifications
from kvmha.model.part import agents, unmanaged
from kvmha.model.placement import Capacity, Placement
from kvmha.model.schema.fields import field, part, parts, permission, section
from kvmha.model.storage import Filesystem, Storage
from kvmha.model.tiers import Tier
from kvmha.model.vm_backups import VmBackups
from kvmha.model.vms import Libvirt, Vm, VmDefaults

# The parts of an adopted cluster that kvmha can leave alone, and the benefit of managing each.
AS_FOUND = {
    "packages": "install all packages that a KVM host needs",
    "hosts": "let the nodes find each other without DNS",
    "firewall": "open the cluster's ports for its nodes",
    "corosync": "depend neither on DNS nor on the defaults of a corosync release",
    "sbd": "keep a fenced node from rejoining before fencing has completed",
    "libvirt": "let only the cluster start and stop VMs",
    "services": "start the cluster at boot, keep a history, and disable conflicting services",
    "fencing": "derive fencing resources and timeouts from the fencing section",
}


@immutable
class Cluster:
    """``cluster``: the cluster's identity."""

    name: str = field("name", "Name of the cluster, at most 15 characters.", example="alpha")
    former_names: tuple[str, ...] = field(
        "name",
        "Earlier names of a renamed cluster, oldest first. Keep them: the VMs' UUIDs and MAC"
        " addresses are derived from the first.",
        many=True,
        default=(),
        example=["test"],
    )

    @property
    def first_name(self) -> str:
        """The name under which the cluster was built."""
        return (*self.former_names, self.name)[0]


@immutable
class Node:
    """``nodes[]``: one KVM host."""

    name: str = field("name", "Host name, as `uname -n` prints it.", example="ha-host1")
    id: int = field(
        "integer",
        "Node ID. Never reuse the ID of a removed node.",
        example=1,
        minimum=1,
        maximum=2**31 - 1,
    )
    links: tuple[str, ...] = field(
        "address",
        "IP addresses of the node, one for each network that the cluster uses.",
        example=["192.168.56.101"],
        many=True,
    )
    minion: str = field(
        "text",
        "ID of the node's Salt minion. Default: the host name.",
        default="",
        example="ha-host1",
    )
    capacity: Capacity | None = part(
        "Capacity that the node offers to VMs. Default: its memory less a reserve.", Capacity
    )

    @property
    def minion_id(self) -> str:
        """The id of the node's minion."""
        return self.minion or self.name


@immutable
class Time:
    """``time``: time synchronisation."""

    servers: tuple[str, ...] = field(
        "text",
        "NTP servers. If the list is empty, the time service is not managed.",
        many=True,
        default=(),
        example=["ntp1.example.com"],
    )
    max_skew: timedelta = field(
        "duration",
        "Largest allowed time difference between two nodes.",
        default=timedelta(seconds=2),
        example="2s",
    )

    @property
    def chrony_lines(self) -> list[str]:
        """The lines that name the servers in chrony's configuration."""
        return [f"server {server} iburst" for server in self.servers]


@immutable
class Consent:
    """``consent``: permission to overwrite or adopt disks with data. Remove it after use."""

    overwrite: tuple[str, ...] = field(
        "text",
        "Disks whose data may be destroyed. Copy each entry from the error message.",
        many=True,
        default=(),
        example=["/dev/disk/by-id/scsi-sbd 4f7a91c2d0e1 ext4 'old'"],
    )
    adopt: tuple[str, ...] = field(
        "text",
        "Disks to keep and use, although they are not marked as belonging to this cluster. Copy "
        "each entry from the error message.",
        many=True,
        default=(),
        example=["/dev/disk/by-id/scsi-store 4f7a91c2d0e1 ext4 'store'"],
    )


@immutable
class Validate:
    """``validate``: failover test for a new cluster."""

    failover: bool = field(
        "boolean",
        "Fence the host of a virtual machine and check that it starts elsewhere.",
        default=False,
        example=True,
    )
    vm: str = field(
        "name", "Virtual machine for this test. Default: the first one.", default="", example="db1"
    )


@immutable
class Deadlines:
    """``deadlines``: how long a deployment waits before it reports what is missing."""

    answer: timedelta = field(
        "duration",
        "Time for a Salt minion to respond.",
        default=timedelta(seconds=30),
        example="30s",
    )
    check: timedelta = field(
        "duration",
        "Time for a node's programs and disks to respond to a health check. Raise it if busy "
        "hosts report `cannot check`.",
        default=timedelta(seconds=5),
        example="5s",
    )
    queue: timedelta = field(
        "duration",
        "Time that a command waits for other commands or for a task, before it is refused.",
        default=timedelta(minutes=15),
        example="15min",
        minimum=timedelta(0),
    )
    membership: timedelta = field(
        "duration",
        "Time for all nodes to join the cluster.",
        default=timedelta(minutes=3),
        example="3min",
    )
    resources: timedelta = field(
        "duration",
        "Time for filesystems and VMs to start.",
        default=timedelta(minutes=10),
        example="10min",
    )
    heartbeat: timedelta = field(
        "duration",
        "Time for a guest's next heartbeat to arrive.",
        default=timedelta(minutes=1),
        example="1min",
    )
    packages: timedelta = field(
        "duration",
        "Time for a package installation or update.",
        default=timedelta(hours=1),
        example="1h",
    )
    reboot: timedelta = field(
        "duration",
        "Time for a host to respond again after a reboot.",
        default=timedelta(minutes=20),
        example="20min",
    )
    failover: timedelta = field(
        "duration",
        "Time for a VM to run again after its host has failed.",
        default=timedelta(minutes=10),
        example="10min",
    )


@immutable
class ClusterSpec:
    """The top-level keys under ``kvmha``.

    Validation changes two things. VMs with ``state: absent`` move from ``vms`` to ``former_vms``.
    For a VM with ``pinned_to``, the list ``avoid`` is filled with all other nodes.
    """

    cluster: Cluster = field("object", "The cluster's identity.", of=Cluster)
    nodes: tuple[Node, ...] = field("object", "The KVM hosts of the cluster.", many=True, of=Node)
    fencing: Fencing = field(
        "object",
        "Fencing: how a failed node is powered off before its VMs start elsewhere.",
        of=Fencing,
    )
    corosync: Corosync = section(
        "Cluster membership and all other corosync.conf options.", Corosync
    )
    qdevice: Qdevice = section(
        "Quorum device: manage its qnetd server, or remove the device.", Qdevice
    )
    storage: Storage = section("Shared storage for the virtual machines.", Storage)
    libvirt: Libvirt = section("Settings of libvirt on the nodes.", Libvirt)
    vms: tuple[Vm, ...] = parts("Virtual machines.", Vm)
    vm_defaults: VmDefaults = section("Defaults for all virtual machines.", VmDefaults)
    vm_commands: bool = field(
        "boolean",
        "Let `kvmha.create_vm`, `kvmha.set_vm` and `kvmha.delete_vm` change the virtual machines.",
        default=True,
        example=False,
    )
    vm_backups: VmBackups = section("Backups of the virtual machines' data.", VmBackups)
    tiers: tuple[Tier, ...] = parts("Applications that span several VMs.", Tier)
    placement: Placement = section(
        "Placement of VMs, relative to each other and according to host properties.", Placement
    )
    drills: tuple[Drill, ...] = parts("Custom failure drills.", Drill)
    time: Time = section("Time synchronisation.", Time)
    firewalld: bool = field(
        "boolean",
        "Open the cluster's ports on hosts that run firewalld.",
        default=True,
        example=True,
    )
    monitoring: Monitoring = section("Metrics for Prometheus.", Monitoring)
    notifications: Notifications = section("Mail and webhooks about failures.", Notifications)
    cib: Cib = section("Additional Pacemaker configuration that no other key covers.", Cib)
    unmanaged: str = unmanaged()
    agents: str = agents()
    consent: Consent = section("Permission to overwrite or adopt disks with data.", Consent)
    allow: str | Mapping[str, tuple[str, ...]] = permission(
        "Highest disruption level that a run may cause. With `none`, harmless changes are still "
        "applied. To allow a level only for certain VMs or nodes: `{resource_restart: [db1]}`."
    )
    validate: Validate = section("Failover test for a new cluster.", Validate)
    deadlines: Deadlines = section(
        "How long a deployment waits before it reports what is missing.", Deadlines
    )
    as_found: tuple[str, ...] = field(
        "text",
        "Parts of an adopted cluster to which kvmha does not add its own settings.",
        many=True,
        default=(),
        choices=tuple(AS_FOUND),
        example=["hosts"],
    )
    backups: int = field(
        "integer",
        "Number of configuration backups that the master keeps.",
        default=200,
        minimum=10,
        example=500,
    )
    former_vms: tuple[Vm, ...] = ()  # this field and those below are not pillar keys
    moving_vms: tuple[Vm, ...] = ()  # VMs that the pillar puts on another filesystem than the CIB
    migrate_by_default: frozenset[str] = frozenset()  # VMs that migrate with ``migrate`` unset
    tpm_vms: frozenset[str] = frozenset()  # those of them with a TPM: see ``tpm_migration``
    restarting_vms: frozenset[str] = frozenset()  # VMs whose TPM or SELinux prevents migration

    @property
    def allowed(self) -> dict[str, str]:
        """The allowed disruption level by VM or node name; the key ``all`` applies to any."""
        vms = (*self.vms, *self.former_vms)
        levels = {self.allow: ("all",)} if isinstance(self.allow, str) else self.allow
        by_name = {name: level for level, names in levels.items() for name in names}
        return {"all": "none"} | {vm.name: vm.allow for vm in vms if vm.allow != "none"} | by_name

    def node(self, name: str) -> Node | None:
        """Return the node that is called ``name``, or None."""
        return next((node for node in self.nodes if node.name == name), None)

    def name_of_minion(self, minion: str) -> str:
        """Return the name of the node with this minion ID; raise KvmhaError if there is none."""
        for node in self.nodes:
            if node.minion_id == minion:
                return node.name
        raise KvmhaError(
            f"minion {minion} is not a node of the cluster",
            hint="add it to nodes, or set nodes[].minion",
        )

    def members_of(self, tier: str) -> list[Vm]:
        """Return the VMs that are members of the tier called ``tier``."""
        return [vm for vm in self.vms if vm.tier == tier and vm.present]

    def first_name_of(self, vm: str) -> str:
        """Return the original name of ``vm``: the first of its ``former_names``, or else ``vm``."""
        return next((it.first_name for it in (*self.vms, *self.former_vms) if it.name == vm), vm)

    def migrates(self, vm: Vm) -> bool:
        """Return True if Pacemaker may migrate ``vm``: see ``migration_exceptions``."""
        return bool(vm.migrate) and vm.name not in self.restarting_vms

    def has_migration_settings(self, vm: Vm) -> bool:
        """Return True if the resource of ``vm`` gets the parameters and operations to migrate."""
        return self.migrates(vm) if vm.name in self.tpm_vms else bool(vm.migrate)

    def only_host(self, vm: Vm) -> str:
        """Return the only node that ``pinned_to`` or ``avoid`` leaves for ``vm``; else empty."""
        left = [node.name for node in self.nodes if node.name not in vm.avoid]
        return vm.pinned_to or (left[0] if vm.avoid and len(left) == 1 else "")

    @property
    def pins(self) -> dict[str, str]:
        """VM name -> node, for the VMs that can run on only one node."""
        return {vm.name: host for vm in self.vms if (host := self.only_host(vm))}

    @property
    def migrating_vms(self) -> list[str]:
        """The VMs that are known to migrate, and have another host to go to."""
        return [vm.name for vm in self.vms if self.migrates(vm) and not self.only_host(vm)]

    def filesystem_of(self, vm: Vm) -> Filesystem | None:
        """Return the filesystem that holds ``vm``, or None when there is none."""
        for filesystem in self.storage.filesystems:
            if not vm.filesystem or filesystem.name == vm.filesystem:
                return filesystem
        return None

    def filesystems_of_disks(self, vm: Vm) -> list[Filesystem]:
        """Return the filesystems that hold disks of ``vm``, except the one with the VM's folder."""
        names = {disk.filesystem for disk in vm.disks}
        own = self.filesystem_of(vm)
        return [fs for fs in self.storage.filesystems if fs.name in names and fs != own]

    @property
    def lockspace(self) -> Filesystem | None:
        """The filesystem that holds the leases of virtlockd, None if kvmha configures none.

        The result is also None while ``libvirt.locking`` is ``auto``. Once a deployment has enabled
        leases, ``load_own`` replaces ``auto`` by the actual setting when it loads the pillar.
        """
        return self.default_lockspace if self.libvirt.locking == "virtlockd" else None

    @property
    def default_lockspace(self) -> Filesystem | None:
        """The filesystem for virtlockd's leases, even if locking is off; None if none fits."""
        name, suitable = self.libvirt.lockspace, self.storage.lease_filesystems
        return next((fs for fs in suitable if not name or fs.name == name), None)

    @property
    def default_locking(self) -> str:
        """The value that ``libvirt.locking: auto`` resolves to, once the hosts support it."""
        return "virtlockd" if self.libvirt.lockspace or self.storage.lease_filesystems else "none"

    @property
    def moves(self) -> bool:
        """True if live migration is enabled for any VM."""
        return any(vm.migrate for vm in self.vms)

    def folder_of(self, vm: Vm) -> str:
        """Return the folder of ``vm`` on its filesystem: disks, domain XML, serial log."""
        filesystem = self.filesystem_of(vm)
        if filesystem is None:
            raise ValueError(f"vm {vm.name} has no filesystem")
        return f"{filesystem.mount}/{vm.name}"


def xml_path(spec: ClusterSpec, vm: Vm) -> str:
    """Return the path of the domain XML of ``vm``, outside libvirt's own folders.

    The file cannot be below /etc/libvirt/qemu. The resource agent undefines the domain before
    starting it, and libvirt would then delete the file (resource-agents, heartbeat/VirtualDomain).
    """
    return f"{spec.folder_of(vm)}/{vm.name}.xml"


def monitor_path(spec: ClusterSpec, vm: Vm) -> str:
    """Return the path of the health check script of ``vm``, on the shared filesystem."""
    return f"{spec.folder_of(vm)}/monitor"
