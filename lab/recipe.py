"""What goes into the lab, as data: packages, versions, units, disks and sizes."""

from __future__ import annotations

import os
from dataclasses import dataclass, field, replace
from pathlib import Path

from lab.errors import LabError

SUITE = "bookworm"  # this machine's, and the nodes' unless a lab is asked for another release
KERNEL_SUITE = "forky"  # Debian 12's own kernel is too old, see lab/kernel.py
KERNELS = ("compiled", "packaged")  # the latter saves ten minutes, and filters no IP packets

REQUIREMENTS = Path(__file__).parent.parent / "requirements"
SALT_VERSIONS = {
    line: (REQUIREMENTS / f"salt-{line}.in").read_text().partition("salt==")[2].strip()
    for line in ("3006", "3008")
}
SALT_EXTRAS = ("lxml", "pyyaml")
MASTER_EXTRAS = (*SALT_EXTRAS, "rich", "drawsvg")  # for `kvmha.watch` and `kvmha.report`

BASE_PACKAGES = (
    "systemd", "systemd-sysv", "udev", "dbus", "openssh-server", "iproute2", "iptables",
    "kmod", "dmsetup", "python3", "python3-venv", "eatmydata", "netbase", "less", "procps",
    "apparmor",
)  # fmt: skip

# Libraries and small tools a server has before anyone thinks of a cluster. In the image because
# each would cost half a second of every node's installation; nothing of the cluster is in here.
HOST_PACKAGES = (
    "bc", "bzip2", "dmidecode", "gawk", "gettext-base", "iputils-ping", "libaio1", "libasound2",
    "libbrlapi0.8", "libbrotli1", "libcacard0", "libcapstone4", "libcurl3-gnutls", "libcurl4",
    "libdrm2", "libduktape207", "libdw1", "libepoxy0", "libfdt1", "libfuse3-3", "libgbm1",
    "libglib2.0-0", "libgstreamer-plugins-base1.0-0", "libgstreamer1.0-0", "libibverbs1",
    "libicu72", "libinih1", "libjpeg62-turbo", "libldap-2.5-0", "libltdl7", "liblzo2-2", "libmpfr6",
    "libncurses6", "libndctl6", "libnet1", "libnghttp2-14", "libnl-3-200", "libnl-route-3-200",
    "libnss3", "libnuma1", "libopus0", "liborc-0.4-0", "libpam-systemd", "libparted2", "libpcap0.8",
    "libpci3", "libpciaccess0", "libpcsclite1", "libpixman-1-0", "libpmem1", "libpng16-16",
    "libpopt0", "libpsl5", "librdmacm1", "librtmp1", "libsasl2-2", "libsensors5", "libslirp0",
    "libsndio7.0", "libsnmp40", "libssh-4", "libssh2-1", "libtimedate-perl", "libunwind8",
    "liburcu8", "liburing2", "libusb-1.0-0", "libusbredirparser1", "libvdeplug2",
    "libwayland-server0", "libxml2", "libxslt1.1", "libyajl2", "logrotate", "polkitd", "psmisc",
    "sgml-base", "tzdata", "xml-core", "xsltproc", "iso-codes",
)  # fmt: skip


@dataclass(frozen=True)
class Release:
    """A release of Debian, or of SLES, that nodes can have.

    ``suite`` is the Debian whose programs it has. ``sles`` is the version of a SLES, which has them
    in RPMs: see ``lab/suse.py``.
    ``renamed`` are its names of what HOST_PACKAGES and CLUSTER_PACKAGES list; ``split_off`` is in
    packages of its own there. ``test_packages`` are what the contract tests need there beyond those
    of scripts/setup.sh. ``nas_packages`` are in the repository for ``lab.nas``. With ``selinux``,
    the nodes enforce Debian's policy: see ``lab/image/selinux.sh``.
    """

    suite: str
    python: str  # wheels are built for it
    split_off: tuple[str, ...] = ()
    test_packages: tuple[str, ...] = ()
    nas_packages: tuple[str, ...] = ()
    renamed: dict[str, str] = field(default_factory=dict)
    sles: str = ""
    selinux: bool = False

    @property
    def host_packages(self) -> tuple[str, ...]:
        """Return HOST_PACKAGES as this release calls them."""
        manager = ("rpm", "zypper") if self.sles else ()
        policy = ("auditd", "selinux-policy-default") if self.selinux else ()
        return tuple(self.renamed.get(name, name) for name in HOST_PACKAGES) + manager + policy

    @property
    def cluster_packages(self) -> tuple[str, ...]:
        """Return CLUSTER_PACKAGES, and what this release has apart."""
        names = (self.renamed.get(name, name) for name in CLUSTER_PACKAGES)
        return (*names, *self.split_off)


_BOOKWORM = Release(suite="bookworm", python="3.11")
_TRIXIE = Release(
    suite="trixie",
    python="3.13",
    split_off=(
        "libvirt-daemon-driver-storage-iscsi", "libvirt-daemon-driver-storage-logical",
        "libvirt-daemon-plugin-lockd", "python3-pacemaker",
    ),
    # Libraries of agents that are written in Python; QEMU's screens with 3D acceleration.
    test_packages=(
        "python3-requests", "python3-zombie-telnetlib", "qemu-system-modules-opengl",
    ),
    nas_packages=("cifs-utils", "e2fsprogs", "nfs-common", "nfs-kernel-server", "samba"),
    renamed={
        "fence-agents": "fence-agents-ipmilan",  # all of them: 200 packages more
        "libcapstone4": "libcapstone5", "libcurl3-gnutls": "libcurl3t64-gnutls",
        "libfuse3-3": "libfuse3-4", "libicu72": "libicu76", "libldap-2.5-0": "libldap2",
    } | {
        name: f"{name}t64" for name in (
            "libaio1", "libasound2", "libcurl4", "libdw1", "libglib2.0-0", "liborc-0.4-0",
            "libparted2", "libpcap0.8", "libpng16-16", "libpsl5", "librdmacm1", "libsnmp40",
            "libssh2-1", "liburcu8", "libusbredirparser1", "libvdeplug2",
        )
    },
)  # fmt: skip
RELEASES = {
    "bookworm": _BOOKWORM,
    "trixie": _TRIXIE,
    "trixie-selinux": replace(_TRIXIE, selinux=True, nas_packages=()),
    "sles-15": replace(_BOOKWORM, sles="15.7"),
    "sles-16": replace(
        _TRIXIE, sles="16.0", split_off=(*_TRIXIE.split_off, "fence-agents-sbd"), nas_packages=()
    ),
}

# Where programs can run without nodes, see lab/chroot.py: Debian's unstable suite, too.
CHROOTS = {"bookworm": _BOOKWORM, "trixie": _TRIXIE, "sid": _TRIXIE}


def default_release() -> str:
    """Return what labs boot unless told otherwise: ``$KVMHA_LAB_RELEASE``, else this machine's."""
    return os.environ.get("KVMHA_LAB_RELEASE") or SUITE


def default_kernel() -> str:
    """Return the kernel of labs unless told otherwise: ``$KVMHA_LAB_KERNEL``, else the compiled."""
    return os.environ.get("KVMHA_LAB_KERNEL") or KERNELS[0]


def release(name: str) -> Release:
    """Return the release ``name``; LabError when the lab does not know it."""
    if name not in RELEASES:
        raise LabError(f"no release is called '{name}'", f"releases: {', '.join(RELEASES)}")
    return RELEASES[name]


CLUSTER_PACKAGES = (
    "corosync", "pacemaker", "pacemaker-cli-utils", "resource-agents", "sbd", "cluster-glue",
    "dlm-controld", "ocfs2-tools", "gfs2-utils", "lvm2", "lvm2-lockd", "xfsprogs",
    "libvirt-daemon-system", "libvirt-clients", "qemu-system-x86", "qemu-utils", "chrony",
    "open-iscsi", "multipath-tools", "sg3-utils", "fence-agents", "ipmitool", "xorriso",
    "corosync-qdevice", "corosync-qnetd",
)  # fmt: skip

# In the nodes' repository, installed by the tests that want them. Salt's own Python has no
# binding for libvirt, so by default the nodes have none either, and kvmha calls virsh.
SHELF_PACKAGES = ("firewalld", "nftables", "ovmf", "python3-libvirt", "swtpm", "swtpm-tools")

# Services of the cluster packages that must not start at boot: to enable them is the product's job.
DISABLED_UNITS = (
    "corosync.service", "corosync-notifyd.service", "pacemaker.service", "sbd.service",
    "dlm.service", "lvmlockd.service", "lvmlocks.service", "lvm2-monitor.service",
    "lvm2-lvmpolld.socket", "o2cb.service", "ocfs2.service", "chrony.service",
    "libvirtd.service", "libvirtd.socket", "libvirtd-ro.socket", "libvirtd-admin.socket",
    "libvirt-guests.service", "virtlogd.socket", "virtlogd-admin.socket", "virtlogd.service",
    "virtlockd.socket", "virtlockd-admin.socket", "logd.service", "openhpid.service",
    "iscsid.service", "iscsid.socket", "open-iscsi.service", "multipathd.service",
    "multipathd.socket", "corosync-qdevice.service", "corosync-qnetd.service",
)  # fmt: skip

# On another release than this machine's, see lab/chroot.py: what builds its wheels, and libvirt
# with its drivers for the contract tests.
BUILD_PACKAGES = (
    "build-essential", "ca-certificates", "libvirt-daemon-system", "libvirt-dev", "pkg-config",
    "python3-dev", "python3-pip", "python3-venv",
)  # fmt: skip

IMAGES = ("bare", "prepared")
IMAGE_SIZE = "6G"  # sparse

# Name -> size in MiB (sparse); order is that of the nodes' devices ubdb, ubdc, ubdd, ...
SHARED_DISKS = {
    "sbd": 16, "vmstore": 1024, "lvm": 1024, "sbd2": 16, "sbd3": 16, "gfs": 1024, "raw": 64,
    "spare": 64,
}  # fmt: skip
# A node cannot read a disk's size again. So these files are longer, and nodes hide the rest
# until ``Lab.disk_grow``.
HIDDEN_MIB = {"vmstore": 1536, "gfs": 1536}
NAS_MIB = 4096

# Program -> Debian package that brings it.
NEEDED_PROGRAMS = {
    "apt-get": "apt",
    "dpkg-deb": "dpkg",
    "make": "build-essential",
    "flex": "flex",
    "bison": "bison",
    "bc": "bc",
    "mmdebstrap": "mmdebstrap",
    "apt-ftparchive": "apt-utils",
    "mke2fs": "e2fsprogs",
    "ssh": "openssh-client",
    "ssh-keygen": "openssh-client",
    "ip": "iproute2",
    "nft": "nftables",
    "unshare": "util-linux",
    "nsenter": "util-linux",
    "depmod": "kmod",
    "systemctl": "systemd",
    "gcc": "build-essential",
    "patchelf": "patchelf",
}
# The same for board controllers.
BMC_PROGRAMS = {"ipmi_sim": "openipmi"}
# What `lab up --iscsi` needs beyond that.
ISCSI_PROGRAMS = {"tgtd": "tgt", "tgtadm": "tgt"}

# What `--release sles-...` needs beyond that.
SUSE_PROGRAMS = {"rpmbuild": "rpm", "createrepo_c": "createrepo-c"}

# The builds that take long: what they are called, and their usual minutes on two cores.
SLOW_BUILDS = {
    "kernel": ("the kernel", 10),
    "wheels": ("Salt's wheels", 1),
    "roots": ("the nodes' root filesystem", 2),
}
