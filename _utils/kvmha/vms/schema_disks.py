"""Where a virtual machine's disks are and what is on them: the words of ``vms[].disks``."""

from __future__ import annotations

from kvmha.schema.classes import vocabulary
from kvmha.schema.fields import field


@vocabulary(frozen=True)
class Disk:
    """``vms[].disks[]``: one disk: a `file`, a logical `volume`, or a `device` of the SAN."""

    file: str = field(
        "text",
        "Image file, in the virtual machine's own folder or with its full path.",
        default="",
        example="disk0.raw",
    )
    filesystem: str = field(
        "name",
        "Cluster filesystem for the file. Default: the virtual machine's. After a change, the file"
        " moves while the guest runs.",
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
    size: int = field("size", "Size of the disk. It can grow, but not shrink.", example="20GiB")
    format: str = field(
        "text",
        "Format of the file; volumes and devices are raw.",
        default="raw",
        choices=("raw", "qcow2"),
        example="raw",
    )
    source: str = field(
        "text",
        "Image that a new disk is filled with: `salt://`, `http(s)://`, or a path on "
        "the node. Empty: a blank disk.",
        default="",
        example="salt://images/leap.raw",
    )
    checksum: str = field(
        "text",
        "Checksum of the image: `sha256:` or `sha512:` and its digits. Empty: not checked.",
        default="",
        example="sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
    )
    existing: bool = field(
        "boolean",
        "Use the volume or device with the data on it.",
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

    @property
    def place(self) -> str:
        """What the pillar calls it: the file, volume or device."""
        return self.file or self.volume or self.device

    @property
    def is_block(self) -> bool:
        """Whether it is a block device: a volume or a device, not a file."""
        return not self.file


@vocabulary(frozen=True)
class Seed:
    """``vms[].seed``: settings for cloud-init, on a small disk that the guest reads when it starts.

    A text that begins with `salt://` is fetched. `secret:NAME` is the value NAME of the pillar
    key `kvmha_secrets`: the way for texts with passwords.
    """

    user_data: str = field(
        "word",
        "Content of `user-data`, or where it is.",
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


@vocabulary(frozen=True)
class Install:
    """``vms[].install``: installation from a medium, once, before the cluster starts the VM.

    Either an `iso` to boot from, or `kernel` and `initrd`; paths on the nodes, `salt://` or
    `http(s)://`. The installer's first restart or power-off is its end.
    """

    iso: str = field(
        "text", "ISO image of the installation medium.", default="", example="salt://iso/leap.iso"
    )
    checksum: str = field(
        "text",
        "Checksum of the medium. Empty: not checked.",
        default="",
        example="sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
    )
    kernel: str = field("text", "Kernel of the installer.", default="", example="salt://leap/linux")
    initrd: str = field(
        "text", "Initial RAM disk of the installer.", default="", example="salt://leap/initrd"
    )
    cmdline: str = field(
        "text", "The kernel's command line.", default="", example="install=http://192.168.56.1/leap"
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
    timeout: int = field(
        "duration",
        "How long the installation may take.",
        default=7_200_000,
        minimum=1000,
        example="2h",
    )

    @property
    def is_wanted(self) -> bool:
        """Whether there is an installer at all."""
        return bool(self.iso or self.kernel)
