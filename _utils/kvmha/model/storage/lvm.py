"""Volume groups that the cluster shares, and their logical volumes: the words of LVM."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import Removable, field, state

SHARED = "shared"
EXCLUSIVE = "exclusive"
LVMLOCKD = "lvmlockd"
CLVMD = "clvmd"


@immutable
class Volume(Removable):
    """``storage.volume_groups[].volumes[]``: one logical volume."""

    name: str = field("name", "Name of the volume.", example="db1")
    size: int = field(
        "size",
        "Size of the volume. It can be increased later, but not reduced.",
        example="20GiB",
    )
    access: str = field(
        "text",
        "Where the volume is active. Default: the group's `access`.",
        default="",
        choices=("", SHARED, EXCLUSIVE),
        example="shared",
    )
    state: str = state(
        "Whether the volume should exist. Removing a volume requires consent; the error message "
        "shows the line to add."
    )


@immutable
class VolumeGroup:
    """``storage.volume_groups[]``: an LVM volume group on shared disks."""

    name: str = field("name", "Name of the group.", example="vg-vms")
    devices: tuple[str, ...] = field(
        "device",
        "Shared disks of the group. Disks can be added later, not removed.",
        many=True,
        example=["/dev/disk/by-id/scsi-vms"],
    )
    access: str = field(
        "text",
        "Where the volumes are active: on all nodes (`shared`: for cluster filesystems "
        "and VMs that migrate live), or on one node at a time (`exclusive`).",
        default=EXCLUSIVE,
        choices=(SHARED, EXCLUSIVE),
        example="shared",
    )
    volumes: tuple[Volume, ...] = field(
        "object", "Logical volumes.", many=True, of=Volume, default=()
    )

    def access_of(self, volume: Volume) -> str:
        """Return where ``volume`` of this group is active: ``shared`` or ``exclusive``."""
        return volume.access or self.access


@immutable
class Lvm:
    """``storage.lvm``: LVM settings of the nodes."""

    backend: str = field(
        "text",
        "Locking daemon. Use `clvmd` only for SLES 12 and older.",
        default=LVMLOCKD,
        choices=(LVMLOCKD, CLVMD),
        example="lvmlockd",
    )
    filter: tuple[str, ...] = field(
        "text",
        "Devices that LVM scans, in the syntax of `global_filter` in lvm.conf: `a|REGEX|` "
        "accepts, `r|REGEX|` rejects, and the first match wins. It replaces the host's own "
        "filter. The LUNs of VMs are hidden without it.",
        many=True,
        default=(),
        example=["r|^/dev/drbd|"],
    )


@immutable
class LogicalVolume:
    """A volume with the group it is in; ``name`` is ``vg/lv``."""

    group: VolumeGroup
    volume: Volume

    @property
    def name(self) -> str:
        """The name LVM's programs take: ``vg/lv``."""
        return f"{self.group.name}/{self.volume.name}"

    @property
    def shared(self) -> bool:
        """Whether it is active on all nodes at once."""
        return self.group.access_of(self.volume) == SHARED

    @property
    def present(self) -> bool:
        """Whether the pillar wants it."""
        return self.volume.present
