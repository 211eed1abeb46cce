"""Names of packages, services and files on each distribution: the only home of such differences.

A platform is chosen from Salt's grains. ``docs/reference/platforms.md`` is generated from here.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field, replace
from typing import Any, NamedTuple

from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable


@immutable
class Platform:
    """What one distribution calls the things we need.

    ``fencing_agent`` is the type of the ``stonith`` primitive of SBD. ``time_config`` is the
    file that names chrony's servers: one of ours where chrony reads a folder, otherwise
    chrony's own, in which we keep one marked block. ``filesystems`` are the kinds that the
    distribution supports; ``gfs2_from`` is the first release that supports writing to GFS2, where
    this one only reads it. ``optional`` are the packages that only a choice of the pillar needs,
    see ``desired_packages``. ``iscsi_service`` logs in to the iSCSI targets at boot.
    ``cluster_exporter`` is the service of ha_cluster_exporter, empty where there is no package; it
    is in ``optional`` only where the cluster's repository has it. ``textfiles`` is the folder of
    node_exporter's textfiles. ``corosync`` is the major version of the package; an installed one is
    asked instead. ``sources`` say where the names are from.
    ``kvmha.init`` proposes the first of the ``filesystems``.
    """

    name: str
    family: str
    packages: tuple[str, ...]
    sbd_config: str
    fencing_agent: str
    libvirt_service: str
    time_package: str = "chrony"
    time_service: str = "chronyd"
    time_config: str = "/etc/chrony.d/kvmha.conf"
    filesystems: tuple[str, ...] = ("ocfs2", "gfs2", "xfs", "ext4")
    gfs2_from: str = ""
    optional: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    iscsi_service: str = "iscsi"
    split_agents: bool = False  # each fence agent is a package of its own
    agent_packages: Mapping[str, str] = field(default_factory=dict)  # named unlike on the others
    cluster_exporter: str = ""
    textfiles: str = "/var/lib/prometheus/node-exporter"
    corosync: int = 3
    sources: tuple[str, ...] = ()

    @property
    def o2cb_config(self) -> str:
        """The settings of OCFS2's own service, beside those of sbd."""
        return self.sbd_config.removesuffix("sbd") + "o2cb"

    @property
    def shared_files(self) -> tuple[str, ...]:
        """The files that must be the same on every node."""
        return ("/etc/corosync/corosync.conf", "/etc/corosync/authkey", self.sbd_config)


_CHOICES = {
    "dnsmasq": (),  # libvirt's package asks for it
    "ext4": ("e2fsprogs",),
    "fence-agents": ("fence-agents",),
    "gfs2": ("gfs2-utils",),
    "https": ("curl",),
    "ipmi": ("ipmitool",),
    "iscsi": ("open-iscsi",),
    "media": ("xorriso",),
    "multipath": ("multipath-tools",),
    "ping": ("iputils",),
    "qdevice": ("corosync-qdevice",),
    "tpm": ("swtpm", "swtpm-tools"),
    "xfs": ("xfsprogs",),
}
# What SUSE's spec file of libvirt requires for them; its swtpm includes swtpm_setup.
_SUSE_FIRMWARE = {"tpm": ("swtpm",), "uefi": ("qemu-ovmf-x86_64",)}
# Not every release of libvirt-daemon-qemu requires these; that of 15 SP6 lacks virtproxyd.
_SUSE_FILTERS = {"nwfilter": ("libvirt-daemon-driver-nwfilter",)}
_SUSE_PROXY = {"tcp": ("libvirt-daemon-proxy",)}
# Split off from libvirt-daemon with libvirt 9.2 (its spec file; Debian's control since 11).
_SPLIT_LOCKD = {"virtlockd": ("libvirt-daemon-plugin-lockd",)}
# The spec file of ClusterLabs' ha_cluster_exporter; its unit is called like the package.
_EXPORTER = "prometheus-ha_cluster_exporter"
_SUSE_VIRTUALISATION = ("libvirt-daemon-qemu", "libvirt-client", "qemu-x86", "qemu-tools")
# SUSE packs the kernel's modules for clusters apart, for kernel-default in packages of this name.
_SUSE_GFS2 = ("gfs2-utils", "gfs2-kmp-default")
_SUSE_15_STORAGE = ("dlm-kmp-default", "ocfs2-kmp-default", "ocfs2-tools", "lvm2-lockd")
_SUSE_16_STORAGE = ("dlm-kmp-default", "lvm2-lockd")
# Named beside the pattern of SLES, which need not require them all. openSUSE Leap has no pattern.
_SUSE_CLUSTER = ("corosync", "pacemaker", "pacemaker-cli", "resource-agents", "sbd", "libdlm")
_SUSE_15 = (*_SUSE_CLUSTER, "cluster-glue", *_SUSE_15_STORAGE, *_SUSE_VIRTUALISATION)
_SUSE_16 = (*_SUSE_CLUSTER, "fence-agents-sbd", *_SUSE_16_STORAGE, *_SUSE_VIRTUALISATION)

SLES_15_SP4 = Platform(
    name="SLES 15",
    family="Suse",
    packages=("patterns-ha-ha_sles", *_SUSE_15),
    sbd_config="/etc/sysconfig/sbd",
    fencing_agent="external/sbd",
    libvirt_service="libvirtd",
    filesystems=("ocfs2", "xfs", "ext4"),
    gfs2_from="SLES 15 SP7",
    corosync=2,  # 2.4 in all service packs: the module's package list
    optional={
        **_CHOICES,
        **_SUSE_FILTERS,
        **_SUSE_FIRMWARE,
        "gfs2": _SUSE_GFS2,
        "o2cb": ("ocfs2-tools-o2cb",),
    },
    cluster_exporter=_EXPORTER,
    sources=(
        "the repository SLE-Product-HA15-SP7-Pool, as listed in crmsh/report/constants.py of crmsh",
        "SUSE's Administration Guide for High Availability 15 SP7, chapters OCFS2 and GFS2",
        "its chapter GFS2 for 15 SP4 to SP6 (GFS2 is supported read-only)",
        "https://github.com/SUSE/doc-sleha/pull/435 (SP7 fully supports GFS2, deprecates OCFS2)",
        "SUSE's spec file of libvirt 10 (modular daemons)",
    ),
)
# The exporter came to the High Availability extension with SP5; that of SLES 16.0 lacks it.
SLES_15 = replace(SLES_15_SP4, optional={**SLES_15_SP4.optional, "exporter": (_EXPORTER,)})
# Since SP6 libvirt is a set of daemons, one for each driver.
SLES_15_SP6 = replace(
    SLES_15,
    libvirt_service="virtqemud",
    optional={**SLES_15.optional, **_SPLIT_LOCKD, **_SUSE_PROXY},
)
SLES_15_SP7 = replace(SLES_15_SP6, filesystems=("gfs2", "ocfs2", "xfs", "ext4"), gfs2_from="")
LEAP_15 = replace(
    SLES_15,
    name="openSUSE Leap 15",
    filesystems=Platform.filesystems,
    gfs2_from="",
    packages=_SUSE_15,
    sources=("the package names of SLES 15, on which Leap 15 is based",),
)
LEAP_15_6 = replace(
    LEAP_15, libvirt_service=SLES_15_SP6.libvirt_service, optional=SLES_15_SP6.optional
)
SLES_16 = replace(
    SLES_15_SP7,
    name="SLES 16",
    packages=("patterns-ha-ha_sles", *_SUSE_16),
    fencing_agent="fence_sbd",
    libvirt_service="virtqemud",
    corosync=3,
    filesystems=("gfs2", "xfs", "ext4"),
    optional={
        **_CHOICES,
        **_SPLIT_LOCKD,
        **_SUSE_FILTERS,
        **_SUSE_FIRMWARE,
        **_SUSE_PROXY,
        "fence-agents": (),
        "gfs2": _SUSE_GFS2,
    },
    split_agents=True,
    sources=(
        "the repository SLE-Product-HA-16.0, as listed in crmsh/report/constants.py of crmsh",
        "SUSE's release notes for High Availability 16.0 (GFS2 replaces OCFS2)",
        "SUSE's kernel updates for SLES 16.0 (dlm-kmp-default, gfs2-kmp-default)",
        "https://github.com/ClusterLabs/crmsh/pull/1462 (fence_sbd in place of external/sbd)",
    ),
)
LEAP_16 = replace(
    SLES_16,
    name="openSUSE Leap 16",
    packages=_SUSE_16,
    sources=("the package names of SLES 16, on which Leap 16 is based",),
)
DEBIAN = Platform(
    name="Debian",
    family="Debian",
    packages=(
        "corosync",
        "pacemaker",
        "pacemaker-cli-utils",
        "resource-agents",
        "sbd",
        "cluster-glue",
        "dlm-controld",
        "ocfs2-tools",
        "lvm2",
        "libvirt-daemon-system",
        "libvirt-clients",
        "qemu-system-x86",
        "qemu-utils",
    ),
    sbd_config="/etc/default/sbd",
    fencing_agent="external/sbd",
    libvirt_service="libvirtd",
    time_service="chrony",
    time_config="/etc/chrony/sources.d/kvmha.sources",
    optional={
        "lvm": ("lvm2-lockd",),
        **_CHOICES,
        "dnsmasq": ("dnsmasq-base",),
        "ping": ("iputils-ping",),
        "uefi": ("ovmf",),
    },
    iscsi_service="open-iscsi",
    sources=("Debian's package index; the test lab installs these packages",),
)
# With Pacemaker 3 what runs external/sbd (fence_legacy) imports a package that is only recommended.
DEBIAN_13 = replace(
    DEBIAN,
    packages=(*DEBIAN.packages, "python3-pacemaker"),
    optional={
        **DEBIAN.optional,
        **_SPLIT_LOCKD,
        "fence-agents": (),
        "iscsi-pool": ("libvirt-daemon-driver-storage-iscsi",),
        "logical-pool": ("libvirt-daemon-driver-storage-logical",),
    },
    split_agents=True,
    agent_packages={"fence_lindypdu": "fence-agents-lindy-pdu"},
)
RHEL_9 = Platform(
    name="RHEL 9",
    family="RedHat",
    packages=(
        "corosync",
        "pacemaker",
        "pacemaker-cli",
        "resource-agents",
        "sbd",
        "fence-agents-sbd",
        "dlm",
        "lvm2-lockd",
        "libvirt-daemon-kvm",
        "libvirt-client",
        "qemu-kvm",
        "qemu-img",
    ),
    sbd_config="/etc/sysconfig/sbd",
    fencing_agent="fence_sbd",
    libvirt_service="virtqemud",
    time_config="/etc/chrony.conf",
    filesystems=("gfs2", "xfs", "ext4"),
    optional={
        **_CHOICES,
        **_SPLIT_LOCKD,
        "fence-agents": ("fence-agents-all",),
        "iscsi": ("iscsi-initiator-utils",),
        "multipath": ("device-mapper-multipath",),
        "uefi": ("edk2-ovmf",),
    },
    sources=("the repositories HighAvailability and ResilientStorage",),
)


class Release(NamedTuple):
    """The releases of ``host`` from ``first`` on, up to the next one in RELEASES."""

    name: str
    system: str
    first: tuple[int, ...]
    platform: Platform


# What is supported: the rows of docs/reference/platforms.md. Tests name them in marks ``tries``.
RELEASES = (
    Release("SLES 15 SP4", "SLES", (15, 4), SLES_15_SP4),
    Release("SLES 15 SP5", "SLES", (15, 5), SLES_15),
    Release("SLES 15 SP6", "SLES", (15, 6), SLES_15_SP6),
    Release("SLES 15 SP7", "SLES", (15, 7), SLES_15_SP7),
    Release("Leap 15.5", "Leap", (15, 5), LEAP_15),
    Release("Leap 15.6", "Leap", (15, 6), LEAP_15_6),
    Release("SLES 16", "SLES", (16,), SLES_16),
    Release("Leap 16", "Leap", (16,), LEAP_16),
    Release("Debian 12", "Debian", (12,), DEBIAN),
    Release("Debian 13", "Debian", (13,), DEBIAN_13),
    Release("Ubuntu 22.04, 24.04", "Ubuntu", (22,), DEBIAN),
    Release("Ubuntu 26.04", "Ubuntu", (25,), DEBIAN_13),
    Release("RHEL 9", "RHEL", (9,), RHEL_9),
)
# All packages of ours, whatever the platform: their versions tell much of a host.
PACKAGES = frozenset(
    name
    for release in RELEASES
    for names in (release.platform.packages, *release.platform.optional.values())
    for name in names
)


def for_grains(grains: Mapping[str, Any]) -> Platform:
    """Return the platform of a minion with these ``grains``.

    Reads ``os_family``, ``os``, ``osfullname``, ``osmajorrelease`` and ``osrelease``. A later
    Debian or Ubuntu is taken for the last one in RELEASES. Raises KvmhaError for anything else,
    naming what is supported.
    """
    system = _system(grains)
    major = _number(grains.get("osmajorrelease"))
    minor = _number(str(grains.get("osrelease")).partition(".")[2])
    known = [row for row in RELEASES if row.system == system and row.first <= (major, minor)]
    if known and (known[-1].first[0] == major or system in ("Debian", "Ubuntu")):
        return _with_spare_python(known[-1].platform, str(grains.get("pythonexecutable")))
    name = f"{grains.get('osfullname') or grains.get('os', '?')} {grains.get('osrelease', '?')}"
    family = grains.get("os_family") or "?"
    hint = "; ".join(release.name for release in RELEASES)
    raise KvmhaError(f"{name} ({family}) is not a supported platform", hint=hint)


def confines_vms(os_release: Mapping[str, str]) -> bool:
    """Return libvirt's built-in ``security_default_confined`` on the system with ``os_release``.

    SUSE patches it to 0 (its qemu.conf) before 16.1 (the release notes of SLES 16.1, PED-14593).
    """
    version = tuple(map(_number, os_release.get("VERSION_ID", "").split(".")))
    return "suse" not in os_release.get("ID_LIKE", "").split() or version >= (16, 1)


def _with_spare_python(platform: Platform, python: str) -> Platform:
    """Salt's own packages lose lxml with a new Python; our services then use the distribution's."""
    if platform.family != "Debian" or not python.startswith("/opt/saltstack/"):
        return platform
    return replace(platform, packages=(*platform.packages, "python3-lxml", "python3-yaml"))


def _system(grains: Mapping[str, Any]) -> str:
    """Return what RELEASES calls a minion's system; SLES and RHEL stand for their kin, too."""
    # Salt calls both SUSE; the full name is "openSUSE Leap" where lsb-release is installed.
    if "Leap" in f"{grains.get('os')} {grains.get('osfullname')}":
        return "Leap"
    if grains.get("os") == "Ubuntu":
        return "Ubuntu"
    families = {"Suse": "SLES", "Debian": "Debian", "RedHat": "RHEL"}
    return families.get(str(grains.get("os_family")), "")


def _number(text: object) -> int:
    digits = str(text).partition(".")[0]
    return int(digits) if digits.isdigit() else 0
