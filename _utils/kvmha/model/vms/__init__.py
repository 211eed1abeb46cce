"""Pillar keys of ``vms``, ``vm_defaults`` and ``libvirt``."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from typing import ClassVar

from kvmha.core.immutable import immutable
from kvmha.core.names import vm_resource
from kvmha.core.values import MINUTE, span
from kvmha.model.domain import Domain
from kvmha.model.schema.fields import (
    Removable,
    allow,
    field,
    optional_field,
    part,
    parts,
    section,
    state,
)
from kvmha.model.vm_backups import VmBackup
from kvmha.model.vms.disks import Disk, Install, Seed
from kvmha.model.vms.migration import Migration
from kvmha.model.vms.monitor import Monitor, Watchdog
from kvmha.model.vms.networks import Network
from kvmha.model.vms.pools import Pool

SYSTEMS = ("linux", "windows")


@immutable
class Libvirt:
    """``libvirt``: settings of libvirt on the nodes."""

    qemu_conf: Mapping[str, str | int | bool] = field(
        "scalars",
        "Additional settings for /etc/libvirt/qemu.conf.",
        default=dict,
        example={"security_driver": "none"},
    )
    migration: Migration = section("Live migration settings.", Migration)
    locking: str = field(
        "text",
        "Disk locking, which prevents a VM from being started twice. `virtlockd` keeps its locks "
        "on a cluster filesystem. `auto` selects `virtlockd` as soon as there is a suitable "
        "filesystem and the pillar has all VMs, but keeps a lock manager that you configured.",
        default="auto",
        choices=("auto", "none", "virtlockd"),
        example="virtlockd",
    )
    lockspace: str = field(
        "name",
        "Cluster filesystem for the locks of virtlockd. Default: the first one whose locks are "
        "cluster-wide.",
        default="",
        example="vmstore",
    )
    networks: tuple[Network, ...] = parts("libvirt networks on all nodes.", Network)
    uplink_timeout: timedelta = field(
        "duration",
        "How long a host may lack the uplink of a VM's network before the VM moves to a host that "
        "has it. With `0s`, the loss is only reported.",
        default=timedelta(seconds=30),
        example="2min",
        minimum=timedelta(0),
    )
    pools: tuple[Pool, ...] = parts("libvirt storage pools on all nodes.", Pool)


@immutable
class Interface:
    """``vms[].interfaces[]``: one network interface, connected to a `bridge` or a `network`."""

    ONE_OF: ClassVar[tuple[str, ...]] = ("bridge", "network")

    bridge: str = field("name", "Host bridge to connect to.", default="", example="br0")
    network: str = field(
        "name", "Network to connect to, from `libvirt.networks`.", default="", example="lan"
    )
    mac: str = field(
        "text",
        "MAC address. Default: derived from the virtual machine's name, and then kept.",
        default="",
        example="52:54:00:12:34:56",
    )
    model: str = field("text", "Device model of the interface.", default="virtio", example="virtio")
    vlan: int | None = optional_field(
        "integer",
        "VLAN of the interface; the guest sees untagged frames. Needs Open vSwitch, or a Linux "
        "bridge with VLAN filtering and libvirt 11.0.",
        example=42,
        minimum=1,
        maximum=4094,
    )
    openvswitch: bool = field(
        "boolean", "The `bridge` is an Open vSwitch bridge.", default=False, example=True
    )


@immutable
class VmDefaults:
    """``vm_defaults``: settings for all virtual machines that do not have their own.

    `os`, `cpu` and `machine` apply when a virtual machine is created; existing ones keep theirs.
    The other keys also change existing ones.
    """

    # The keys that are read as if each VM had them.
    INHERITED: ClassVar[tuple[str, ...]] = (
        "memory", "vcpus", "filesystem", "disks", "interfaces",
        "type", "migrate", "start_timeout", "stop_timeout",
    )  # fmt: skip

    os: str = field(
        "text",
        "Operating system of new virtual machines. Default: `linux`.",
        default="",
        choices=SYSTEMS,
        example="windows",
    )
    cpu: str = field(
        "name",
        "CPU model of new virtual machines. Default: the best one that all hosts have.",
        default="",
        example="Skylake-Server-noTSX-IBRS",
    )
    machine: str = field(
        "name",
        "Machine type of new virtual machines. Default: the newest q35 that all hosts have.",
        default="",
        example="pc-q35-7.2",
    )
    memory: int | None = optional_field("size", "Default of `vms[].memory`.", example="2GiB")
    vcpus: int | None = optional_field("integer", "Default of `vms[].vcpus`.", example=2, minimum=1)
    filesystem: str = field("name", "Default of `vms[].filesystem`.", default="", example="vmstore")
    disks: tuple[Disk, ...] = parts("Default of `vms[].disks`.", Disk)
    interfaces: tuple[Interface, ...] = parts(
        "Default of `vms[].interfaces`. A virtual machine without any sets `interfaces: []`.",
        Interface,
    )
    type: str = field(
        "text", "Default of `vms[].type`.", default="", choices=("kvm", "qemu"), example="kvm"
    )
    migrate: bool | None = optional_field("boolean", "Default of `vms[].migrate`.", example=True)
    start_timeout: timedelta | None = optional_field(
        "duration", "Default of `vms[].start_timeout`.", example="2min"
    )
    stop_timeout: timedelta | None = optional_field(
        "duration", "Default of `vms[].stop_timeout`.", example="3min"
    )


@immutable
class Vm(Removable):
    """``vms[]``: one highly available virtual machine."""

    # With ``state: absent`` these default to 0, which means that the VM keeps its current value.
    OPTIONAL_IF_ABSENT: ClassVar[tuple[str, ...]] = ("memory", "stop_timeout")

    name: str = field("name", "Name of the virtual machine.", example="db1")
    former_names: tuple[str, ...] = field(
        "name",
        "Earlier names, oldest first, for `kvmha.rename_vm`. Keep them: backups and the identity "
        "for cloud-init follow the first.",
        many=True,
        default=(),
        example=["sql1"],
    )
    description: str = field(
        "text",
        "One line for people, which `kvmha.vms` shows. It does not affect the virtual machine.",
        default="",
        example="Orders database, ask Kim",
    )
    tags: tuple[str, ...] = field(
        "name",
        "Labels by which commands select virtual machines, as in `kvmha.backup_vm tag:prod`.",
        many=True,
        default=(),
        example=["prod"],
    )
    state: str = state(
        "`absent` shuts the virtual machine down and removes it from the cluster. Its disks are "
        "kept.",
        example="present",
    )
    stopped: bool = field(
        "boolean",
        "Keep the virtual machine in the cluster, but switched off. After you remove this key, "
        "`kvmha.start_vm` starts it.",
        default=False,
        example=True,
    )
    memory: int = field(
        "size",
        "Memory size. A number from 512 to 131072 without a unit is read as MiB, with a warning. "
        "Not needed with `state: absent`, or with `vm_defaults.memory`.",
        example="2GiB",
        bare_mib=range(512, 131_073),  # a smaller number may mean GiB, a larger one KiB
    )
    vcpus: int = field(
        "integer",
        "Number of virtual CPUs. `cores` is another name for this key.",
        default=1,
        minimum=1,
        example=2,
        alias="cores",
    )
    filesystem: str = field(
        "name",
        "Cluster filesystem for the virtual machine's files. Default: the first one.",
        default="",
        example="vmstore",
    )
    disks: tuple[Disk, ...] = parts("Disks of the virtual machine.", Disk)
    seed: Seed = section("cloud-init configuration for the guest.", Seed)
    install: Install = section("Installer that runs once on new disks.", Install)
    interfaces: tuple[Interface, ...] = parts(
        "Network interfaces of the virtual machine.", Interface
    )
    type: str = field(
        "text",
        "Hypervisor. `qemu` emulates the CPU and is slow.",
        default="kvm",
        choices=("kvm", "qemu"),
        example="kvm",
    )
    machine: str = field(
        "text",
        "Machine type. Default: the newest version of q35 that all hosts have when the virtual "
        "machine is created, or of `pc` if it has an IDE disk.",
        default="",
        example="q35",
    )
    os: str = field(
        "text",
        "Operating system that the hardware is chosen for. `windows` adds UEFI with Secure Boot "
        "and a TPM. Default: `linux` for a new virtual machine; others keep their hardware.",
        default="",
        choices=SYSTEMS,
        example="windows",
    )
    cdrom: str = field(
        "path",
        "ISO image in the CD drive, on the virtual machine's filesystem. It boots if the first "
        "disk does not. `kvmha.cdrom` overrides it until this key changes.",
        default="",
        example="/srv/vmstore/iso/leap.iso",
    )
    driver_disk: str = field(
        "path",
        "ISO image with drivers for the guest, on a cluster filesystem. It is attached as a CD.",
        default="",
        example="/srv/vmstore/iso/virtio-win.iso",
    )
    heartbeat: str = field(
        "text",
        "With `serial`, a deployment waits for output on the serial console. `cpu` is no check.",
        default="cpu",
        choices=("cpu", "serial"),
        example="cpu",
    )
    freeze: bool = field(
        "boolean",
        "Let the guest agent freeze the guest's filesystems for each backup and snapshot.",
        default=True,
        example=False,
    )
    domain: Domain | None = part(
        "Additional libvirt domain settings, merged over those from the other keys.", Domain
    )
    prefer: tuple[str, ...] = field(
        "name",
        "Preferred nodes, in order of preference.",
        many=True,
        default=(),
        example=["ha-host1"],
    )
    avoid: tuple[str, ...] = field(
        "name",
        "Nodes on which the virtual machine never runs.",
        many=True,
        default=(),
        example=["ha-host3"],
    )
    pinned_to: str = field(
        "name",
        "The only node on which the virtual machine runs, such as the one with its USB or PCI "
        "device. It then has no failover.",
        default="",
        example="ha-host1",
    )
    tier: str = field("name", "Tier that the virtual machine belongs to.", default="", example="db")
    priority: int | None = field(
        "integer",
        "If capacity is short, virtual machines with a higher priority run first. Default: 0.",
        default=None,
        minimum=0,
        maximum=1_000_000,
        example=10,
    )
    monitor: Monitor | None = part("Health checks of the guest.", Monitor)
    backup: VmBackup | None = part("Its own settings for backups.", VmBackup)
    watchdog: Watchdog | None = part("Watchdog device for the guest.", Watchdog)
    migrate: bool | None = optional_field(
        "boolean",
        "Migrate the virtual machine live instead of restarting it elsewhere. Default: true, "
        "unless its devices or its storage may prevent that.",
        example=True,
    )
    allow: str = allow("Highest impact that a change may have on this virtual machine.")
    params: Mapping[str, str | int | bool] = field(
        "scalars",
        "Additional parameters for the resource agent ocf:heartbeat:VirtualDomain.",
        default=dict,
        example={"migration_downtime": 500},
    )
    start_timeout: timedelta = field(
        "duration",
        "Timeout for starting the virtual machine.",
        default=timedelta(minutes=2),
        example="2min",
    )
    stop_timeout: timedelta = field(
        "duration",
        "Time for the guest to shut down. After that, it is powered off by force.",
        default=timedelta(minutes=3),
        example="3min",
    )
    migrate_to_timeout: timedelta | None = optional_field(
        "duration",
        "Time after which a live migration is aborted. Default: enough to send the memory three "
        "times while `libvirt.migration.limit` migrations share the link, and at least "
        "`stop_timeout`.",
        example="10min",
    )
    migrate_from_timeout: timedelta | None = optional_field(
        "duration",
        "Timeout for completing a live migration on the target node. Default: `start_timeout`.",
        example="2min",
    )
    monitor_interval: timedelta = field(
        "duration",
        "Interval of the monitor operation.",
        default=timedelta(seconds=20),
        example="20s",
    )
    monitor_timeout: timedelta = field(
        "duration", "Timeout of the monitor operation.", default=timedelta(minutes=1), example="60s"
    )

    @property
    def resource(self) -> str:
        """The id of the VM's resource in Pacemaker."""
        return vm_resource(self.name)

    @property
    def first_name(self) -> str:
        """The name under which the VM was created."""
        return (*self.former_names, self.name)[0]

    @property
    def forced_stop_timeout(self) -> timedelta:
        """Time for QEMU to end after ``stop_timeout``: freeing much memory is slow."""
        return span(1 + self.memory // (256 << 30), MINUTE)
