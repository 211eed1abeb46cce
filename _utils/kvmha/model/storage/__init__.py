"""Pillar keys of ``storage``: the shared disks and filesystems for the VMs."""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field, optional_field
from kvmha.model.storage.iscsi import Iscsi
from kvmha.model.storage.lvm import Lvm, VolumeGroup
from kvmha.model.storage.multipath import Multipath
from kvmha.model.storage.ocfs2 import Ocfs2

# Filesystems that several nodes may mount at once; of the others, one node at a time.
SHARED = ("ocfs2", "gfs2")


@immutable
class Filesystem:
    """``storage.filesystems[]``: a filesystem mounted on all nodes, or on one (xfs, ext4)."""

    name: str = field("name", "Name of the filesystem.", example="vmstore")
    type: str = field(
        "text",
        "Type of the filesystem.",
        default="ocfs2",
        choices=("ocfs2", "gfs2", "xfs", "ext4"),
        example="ocfs2",
    )
    device: str = field(
        "device",
        "Persistent device path of the shared disk.",
        example="/dev/disk/by-id/scsi-vmstore",
    )
    mount: str = field("path", "Mount point.", example="/srv/vmstore")
    options: str = field(
        "text",
        "Mount options. OCFS2 also gets sync and barrier=1, without which it loses flushed writes; "
        "async and barrier=0 turn them off.",
        default="noatime",
        example="noatime",
    )
    max_nodes: int = field(
        "integer",
        "Number of nodes that can mount the filesystem. It can be increased later, but not "
        "reduced.",
        default=8,
        minimum=2,
        maximum=32,
        example=8,
    )

    @property
    def shares_labels(self) -> bool:
        """True if other hosts see at once when one changes the SELinux label of a file."""
        return self.type == "gfs2" and ",context=" not in f",{self.options}"

    @property
    def is_shared(self) -> bool:
        """Whether this is a cluster filesystem, which all nodes mount at once."""
        return self.type in SHARED

    @property
    def resource(self) -> str:
        """The ID of the Pacemaker resource that mounts it; the clone for a cluster filesystem."""
        return f"fs-{self.name}-clone" if self.is_shared else f"fs-{self.name}"

    @property
    def maker(self) -> str:
        """The Salt module that formats the filesystem: ``ocfs2``, ``gfs2`` or ``filesystem``."""
        return self.type if self.is_shared else "filesystem"


@immutable
class StorageFailover:
    """``storage.failover``: what happens when one host cannot reach a disk that others can."""

    enabled: bool = field(
        "boolean",
        "Restart the affected VMs on other hosts, and fence the host if it cannot release them.",
        default=True,
        example=True,
    )
    timeout: timedelta | None = optional_field(
        "duration",
        "How long a disk may fail or hang on one host. Default: twice the time of a path "
        "failover, and at least 30s.",
        example="45s",
        minimum=timedelta(seconds=20),
    )


@immutable
class Storage:
    """``storage``: shared storage for the virtual machines."""

    filesystems: tuple[Filesystem, ...] = field(
        "object", "Filesystems on shared disks.", many=True, of=Filesystem, default=()
    )
    iscsi: Iscsi = field("object", "iSCSI initiator names and targets.", of=Iscsi, default=Iscsi)
    multipath: Multipath = field(
        "object",
        "Multipath settings for disks with several paths.",
        of=Multipath,
        default=Multipath,
    )
    volume_groups: tuple[VolumeGroup, ...] = field(
        "object", "LVM volume groups on shared disks.", many=True, of=VolumeGroup, default=()
    )
    lvm: Lvm = field("object", "LVM locking and device filter.", of=Lvm, default=Lvm)
    ocfs2: Ocfs2 = field("object", "OCFS2 cluster stack and its timeouts.", of=Ocfs2, default=Ocfs2)
    failover: StorageFailover = field(
        "object",
        "Failover of VMs from a host that loses its storage.",
        of=StorageFailover,
        default=StorageFailover,
    )
    dlm_protocol: str = field(
        "text",
        "Protocol of the lock manager (DLM); `sctp` uses all links. A change stops all VMs. "
        "`auto` keeps the protocol of an existing cluster, and selects `sctp` for a new cluster "
        "with several links. Several links over TCP need an explicit `tcp`.",
        default="auto",
        choices=("auto", "tcp", "sctp"),
        example="sctp",
    )

    @property
    def has_san(self) -> bool:
        """True if iSCSI targets or multipath are configured."""
        return bool(self.iscsi.targets) or self.multipath.used

    @property
    def uses_ocfs2(self) -> bool:
        """Whether any filesystem is OCFS2."""
        return any(filesystem.type == "ocfs2" for filesystem in self.filesystems)

    @property
    def ocfs2_stack(self) -> str:
        """The cluster stack that the nodes need for OCFS2; empty where none is used."""
        return self.ocfs2.stack if self.uses_ocfs2 else ""

    def needs_dlm(self, filesystem: Filesystem) -> bool:
        """Return True if ``filesystem`` uses the distributed lock manager that Pacemaker runs."""
        own = filesystem.type == "ocfs2" and self.ocfs2.stack == "o2cb"
        return filesystem.is_shared and not own

    def why_locks_are_local(self, filesystem: Filesystem) -> str:
        """Return why other nodes do not see POSIX locks on ``filesystem``; empty if they do.

        Only dlm_controld passes them on (gfs2(5), and ``ocfs2_stack_supports_plocks`` in Linux).
        """
        if not self.needs_dlm(filesystem):
            return "the o2cb stack" if filesystem.is_shared else f"type {filesystem.type}"
        local = {"localflocks", "lockproto=lock_nolock"}.intersection(filesystem.options.split(","))
        return f"the mount option {min(local)}" if local else ""

    @property
    def lease_filesystems(self) -> list[Filesystem]:
        """The filesystems whose locks are cluster-wide, so that they can hold disk leases."""
        return [fs for fs in self.filesystems if not self.why_locks_are_local(fs)]

    @property
    def uses_dlm(self) -> bool:
        """Whether a filesystem or a volume group takes its locks from Pacemaker's DLM."""
        return any(map(self.needs_dlm, self.filesystems)) or bool(self.volume_groups)
