"""Storage pools that libvirt has on every node, and their volumes: ``libvirt.pools``."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import Removable, field, parts, state

DIR, LOGICAL, ISCSI = "dir", "logical", "iscsi"


@immutable
class PoolVolume(Removable):
    """``libvirt.pools[].volumes[]``: a file or logical volume in the pool."""

    name: str = field("name", "Name of the volume.", example="seed.qcow2")
    size: int = field(
        "size", "Size of a new volume. Existing volumes are not resized.", example="10GiB"
    )
    format: str = field(
        "text",
        "Format of the volume, if it is a file.",
        default="raw",
        choices=("raw", "qcow2"),
        example="qcow2",
    )
    state: str = state(
        "`absent` deletes the volume. This requires consent; the error message shows the entry."
    )


@immutable
class Pool(Removable):
    """``libvirt.pools[]``: a storage pool on each node, separate from the cluster's storage."""

    name: str = field("name", "Name of the pool.", example="images")
    type: str = field(
        "text",
        "`dir`: a directory, created if missing. `logical`: an existing LVM volume group. "
        "`iscsi`: a target without CHAP, whose LUNs are the volumes.",
        choices=(DIR, LOGICAL, ISCSI),
        example="dir",
    )
    path: str = field(
        "path", "Directory of a `dir` pool.", default="", example="/var/lib/libvirt/images"
    )
    group: str = field("name", "Volume group of a `logical` pool.", default="", example="vg-local")
    iqn: str = field(
        "text",
        "Target name of an `iscsi` pool.",
        default="",
        example="iqn.2026-11.com.example:san2",
    )
    portal: str = field(
        "text",
        "Address of the target, with or without a port.",
        default="",
        example="192.168.56.1",
    )
    volumes: tuple[PoolVolume, ...] = parts(
        "Volumes of the pool. Unlisted volumes are kept.", PoolVolume
    )
    state: str = state("`absent` removes the pool if it is unused. Its data is kept.")

    @property
    def target(self) -> str:
        """The folder in which its volumes are."""
        return {DIR: self.path.rstrip("/"), LOGICAL: f"/dev/{self.group}"}.get(
            self.type, "/dev/disk/by-path"
        )

    def path_of(self, volume: PoolVolume) -> str:
        """Return the path of ``volume``, by which consent names it."""
        return f"{self.target}/{volume.name}"
