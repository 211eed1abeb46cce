"""Pillar keys of ``vms[].disks``, ``vms[].seed`` and ``vms[].install``."""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.core.values import SECTOR
from kvmha.model.schema.fields import field


@immutable
class Disk:
    """``vms[].disks[]``: one disk: an image `file`, a logical `volume`, or a SAN `device`."""

    file: str = field(
        "text",
        "Image file: a name in the virtual machine's directory, or an absolute path. Changing "
        "its suffix from `.raw` to `.qcow2` converts it while the guest runs.",
        default="",
        example="disk0.qcow2",
    )
    filesystem: str = field(
        "name",
        "Cluster filesystem for the file. Changing it moves the file while the guest runs. "
        "Default: the virtual machine's filesystem.",
        default="",
        example="vmstore",
    )
    volume: str = field(
        "text",
        "Logical volume, as `group/volume`.",
        default="",
        example="vg-vms/db1",
    )
    device: str = field(
        "device",
        "Shared disk that only this virtual machine uses.",
        default="",
        example="/dev/disk/by-id/scsi-db1",
    )
    size: int = field(
        "size",
        "Size of the disk, rounded up to 512 bytes. It can grow, but not shrink.",
        example="20GiB",
        step=SECTOR,
    )
    format: str = field(
        "text",
        "Format of the file; volumes and devices are raw. Default: an existing file keeps its "
        "format. A new one is qcow2, unless it is shared or its name ends in `.raw` or `.img`.",
        default="",
        former_default="raw",
        choices=("raw", "qcow2"),
        example="raw",
    )
    source: str = field(
        "text",
        "Image to copy to a new disk: `salt://`, `http(s)://`, or a path on the node. Default: a "
        "blank disk.",
        default="",
        example="salt://images/leap.raw",
    )
    checksum: str = field(
        "text",
        "Checksum of the image: `sha256:` or `sha512:` followed by the digest. Default: not "
        "verified.",
        default="",
        example="sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
    )
    existing: bool = field(
        "boolean",
        "Use the volume or device with its existing data.",
        default=False,
        example=True,
    )
    bus: str = field(
        "text",
        "Type of disk controller that the virtual machine sees.",
        default="virtio",
        choices=("virtio", "scsi", "sata", "ide"),
        example="virtio",
    )
    target: str = field(
        "word",
        "Name of the disk in the domain XML. Default: the first free one, which the disk keeps.",
        default="",
        example="vdb",
    )

    @property
    def place(self) -> str:
        """The disk's ``file``, ``volume`` or ``device``, whichever is set."""
        return self.file or self.volume or self.device

    @property
    def is_block(self) -> bool:
        """Whether it is a block device: a volume or a device, not a file."""
        return not self.file


@immutable
class Seed:
    """``vms[].seed``: cloud-init configuration, on a small disk that the guest reads at boot.

    A value that begins with `salt://` is fetched from the master. For content with passwords,
    use `secret:NAME`, which refers to NAME in the pillar key `kvmha_secrets`.
    """

    user_data: str = field(
        "word",
        "Content of `user-data`: the text itself, `salt://...` or `secret:NAME`.",
        default="",
        example="salt://seeds/web1.yaml",
        lines=True,
    )
    meta_data: str = field(
        "word",
        "Content of `meta-data`. Default: the virtual machine's name.",
        default="",
        example="instance-id: web1-2",
        lines=True,
    )
    network_config: str = field(
        "word",
        "Content of `network-config`.",
        default="",
        example="secret:web1-net",
        lines=True,
    )


@immutable
class Install:
    """``vms[].install``: an installation that runs once, on new disks.

    Set either `iso`, or `kernel` and `initrd`. Each is a path on the nodes, `salt://` or
    `http(s)://`. An `iso` without `answers` or `cmdline` is a CD for an installation by hand. Any
    other installation runs unattended in the background, and ends when the installer first reboots
    or powers off.
    """

    iso: str = field(
        "text", "ISO image of the installation medium.", default="", example="salt://iso/leap.iso"
    )
    checksum: str = field(
        "text",
        "Checksum of the ISO image. Default: not verified.",
        default="",
        example="sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
    )
    kernel: str = field("text", "Kernel of the installer.", default="", example="salt://leap/linux")
    initrd: str = field(
        "text", "Initial RAM disk of the installer.", default="", example="salt://leap/initrd"
    )
    cmdline: str = field(
        "text", "Kernel command line.", default="", example="install=http://192.168.56.1/leap"
    )
    answers: str = field(
        "word",
        "Answer file for an unattended installation: its content, `salt://...` or `secret:NAME`.",
        default="",
        example="salt://leap/autoinst.xml",
        lines=True,
    )
    answers_file: str = field(
        "name",
        "Name of the answer file: autoinst.xml for AutoYaST, ks.cfg for Anaconda.",
        default="autoinst.xml",
        example="ks.cfg",
    )
    timeout: timedelta = field(
        "duration",
        "Timeout for an unattended installation.",
        default=timedelta(hours=2),
        minimum=timedelta(seconds=1),
        example="2h",
    )

    @property
    def is_wanted(self) -> bool:
        """Whether an installer is configured."""
        return bool(self.iso or self.kernel)

    @property
    def is_by_hand(self) -> bool:
        """Whether the installation is manual: the cluster just boots the VM from the CD."""
        return bool(self.iso) and not (self.answers or self.cmdline)

    @property
    def is_unattended(self) -> bool:
        """Whether the installer runs as a background task, before the cluster manages the VM."""
        return self.is_wanted and not self.is_by_hand
