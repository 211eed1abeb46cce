"""Rules for shared disks and what is mounted from them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from ipaddress import ip_address

from kvmha.core.errors import Problem
from kvmha.core.values import duration
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import is_unstable, repeated, repeated_in, sbd_devices, stored_on
from kvmha.model.rules import rule
from kvmha.model.volumes import path, pool_volumes, volumes
from kvmha.stack.disks.disk_sources import key, sources

# The longest label: ocfs2_fs.h, mkfs.gfs2(8) -t, mkfs.xfs(8) -L, mke2fs(8) -L.
_LABEL = {"ocfs2": 63, "gfs2": 30, "xfs": 12, "ext4": 16}
_GFS2_NAME = re.compile(r"[A-Za-z0-9_-]+\Z")
_STRAY_IN_OPTIONS = re.compile(r'[^\w,=:./@+"-]', re.ASCII)  # SELinux contexts may need quotes
_O2CB_NUMBERS = 254
_SYSTEM = {
    *("/", "/bin", "/boot", "/dev", "/etc", "/home", "/lib", "/lib64", "/opt", "/proc", "/root"),
    *("/run", "/sbin", "/sys", "/tmp", "/usr", "/var", "/var/lib", "/var/log"),
    *("/boot/efi", "/etc/corosync", "/var/lib/corosync", "/var/lib/pacemaker"),
}


@rule()
def device_names_are_stable(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse device names that depend on the order in which the kernel detects disks.

    Source: sbd(8) and SUSE's guide. /dev/sdb may be a different disk on another node or after a
    reboot, and kvmha formats disks.
    """
    disks = ((source.place, source.path) for source in sources(spec) if not source.simple)
    for place, device in [*sbd_devices(spec), *stored_on(spec), *disks]:
        if is_unstable(device):
            message = f"{device} may be a different disk on another node or after a reboot"
            yield Problem(place, message, "use its /dev/disk/by-id/ name", "DEVICE_UNSTABLE")


@rule()
def filesystem_names_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require unique filesystem names: they are used as resource ids and labels."""
    place, filesystems = "storage.filesystems", spec.storage.filesystems
    hint = "give every filesystem its own name"
    yield from repeated_in(place, filesystems, hint=hint, code="FILESYSTEM_NAME_DUPLICATE")


@rule()
def devices_have_one_use(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a disk that is used twice: formatting it would destroy the other data.

    VMs may share a disk if both declare it as shared.
    """
    shared = {source.place for source in sources(spec) if source.shared}
    fencing = [(key(spec, device), f"SBD ({place})") for place, device in sbd_devices(spec)]
    used = dict(reversed(fencing))
    for place, device in stored_on(spec):
        disk = key(spec, device)
        if disk in used and not {place, used[disk]} <= shared:
            message = f"{device} is already used by {used[disk]}"
            yield Problem(place, message, "specify another disk", "DEVICE_DUPLICATE")
        used.setdefault(disk, place)


@rule()
def mounts_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a separate mount point for each filesystem."""
    mounts = (
        (f"storage.filesystems[{i}].mount", filesystem.name, filesystem.mount)
        for i, filesystem in enumerate(spec.storage.filesystems)
    )
    yield from repeated(mounts, hint="choose another mount point", code="MOUNT_DUPLICATE")


@rule()
def mounts_are_apart(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse nested mount points: filesystems are mounted in no particular order."""
    for i, filesystem in enumerate(spec.storage.filesystems):
        for other in spec.storage.filesystems:
            if filesystem.mount.startswith(f"{other.mount}/"):
                message = f"{filesystem.mount} is inside the mount point of '{other.name}'"
                place = f"storage.filesystems[{i}].mount"
                yield Problem(
                    place, message, "choose a directory outside that filesystem", "MOUNT_NESTED"
                )


@rule("storage.filesystems[].mount")
def mounts_spare_the_system(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a system directory as a mount point."""
    for i, filesystem in enumerate(spec.storage.filesystems):
        if filesystem.mount in _SYSTEM:
            message = f"{filesystem.mount} is a system directory"
            place = f"storage.filesystems[{i}].mount"
            yield Problem(place, message, "use a directory such as /srv/vmstore", "MOUNT_ON_SYSTEM")


@rule("storage.filesystems[].options")
def mount_options_are_plain(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse spaces and stray characters in mount options: the mount would fail."""
    for i, filesystem in enumerate(spec.storage.filesystems):
        if stray := _STRAY_IN_OPTIONS.search(filesystem.options):
            message = f"{filesystem.options!r} contains {stray[0]!r}"
            hint = "separate the options with commas only, as in noatime,acl"
            yield Problem(f"storage.filesystems[{i}].options", message, hint, "MOUNT_OPTIONS")


@rule("nodes", "storage.filesystems[].max_nodes")
def slots_suffice(spec: ClusterSpec) -> Iterator[Problem]:
    """Require an OCFS2 slot or GFS2 journal for every node (mkfs.ocfs2(8), mkfs.gfs2(8))."""
    count = len(spec.nodes)
    for i, filesystem in enumerate(spec.storage.filesystems):
        if filesystem.is_shared and filesystem.max_nodes < count:
            message = f"{filesystem.max_nodes} slots are too few for {count} nodes"
            hint = f"set at least {count}, or more to leave room for new nodes"
            place = f"storage.filesystems[{i}].max_nodes"
            yield Problem(place, message, hint, "SLOTS_TOO_FEW")


@rule(
    "fencing.sbd.devices[]",
    "storage.filesystems[].device",
    "storage.volume_groups[]",
    "vms[].disks",
    "libvirt.pools",
    "consent",
)
def consent_names_our_devices(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse consent for a device that is not in the pillar, so that typos are noticed."""
    disks = [*sbd_devices(spec), *stored_on(spec)]
    ours = {device for _, device in disks} | {path(lv.name) for lv in volumes(spec)}
    ours |= {pool.path_of(volume) for pool, volume in pool_volumes(spec)}
    for kind, entries in vars(spec.consent).items():
        for index, entry in enumerate(entries):
            device = entry.partition(" ")[0]
            if device not in ours:
                message = "does not name a device of this cluster"
                hint = f"devices in the pillar: {', '.join(sorted(ours)) or 'none'}"
                yield Problem(f"consent.{kind}[{index}]", message, hint, "CONSENT_UNKNOWN")


@rule("storage.filesystems[].name", "storage.filesystems[].type")
def filesystem_labels_fit(spec: ClusterSpec) -> Iterator[Problem]:
    """Require filesystem names that are valid labels: kvmha identifies filesystems by label."""
    for i, filesystem in enumerate(spec.storage.filesystems):
        place, most = f"storage.filesystems[{i}].name", _LABEL.get(filesystem.type, 63)
        if len(filesystem.name) > most:
            message = f"{filesystem.name!r} is too long: {len(filesystem.name)} characters"
            yield Problem(
                place, message, f"{filesystem.type} labels allow at most {most}", "LABEL_LONG"
            )
        elif filesystem.type == "gfs2" and not _GFS2_NAME.match(filesystem.name):
            message = f"{filesystem.name!r} is not valid in a GFS2 lock table name"
            yield Problem(
                place, message, "use only letters, digits, '-' and '_'", "LABEL_CHARACTERS"
            )


@rule("cluster.name", "storage.filesystems[].type")
def lock_tables_hold_the_name(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a cluster name that is valid in a GFS2 lock table name (mkfs.gfs2(8), ``-t``)."""
    used = any(filesystem.type == "gfs2" for filesystem in spec.storage.filesystems)
    if used and not _GFS2_NAME.match(spec.cluster.name):
        message = f"{spec.cluster.name!r} is not valid in a GFS2 lock table name"
        yield Problem(
            "cluster.name", message, "use only letters, digits, '-' and '_'", "LOCK_TABLE_NAME"
        )


@rule("cluster.name", "nodes[].id", "nodes[].links[]", "storage")
def o2cb_can_say_it(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a cluster name, node ids and addresses that o2cb accepts (ocfs2.cluster.conf(5))."""
    if spec.storage.ocfs2_stack != "o2cb":
        return
    if not spec.cluster.name.isalnum() or not spec.cluster.name.isascii():
        message = f"{spec.cluster.name!r} is not a valid o2cb cluster name"
        yield Problem("cluster.name", message, "use only letters and digits", "O2CB_NAME")
    for i, node in enumerate(spec.nodes):
        if node.id > _O2CB_NUMBERS:
            hint = f"use an id of at most {_O2CB_NUMBERS}"
            yield Problem(
                f"nodes[{i}].id",
                f"{node.id} is too high for an o2cb node number",
                hint,
                "O2CB_NUMBER",
            )
        if node.links and ip_address(node.links[0]).version != 4:
            message = f"o2cb does not support the IPv6 address {node.links[0]}"
            yield Problem(f"nodes[{i}].links[0]", message, "use an IPv4 address", "O2CB_ADDRESS")


@rule("storage.ocfs2.idle_timeout", "storage.ocfs2.keepalive_delay")
def keepalives_come_in_time(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a ``keepalive_delay`` shorter than ``idle_timeout``, as the kernel does.

    Source: fs/ocfs2/cluster/nodemanager.c, ``o2nm_cluster_keepalive_delay_ms_store``.
    """
    ocfs2 = spec.storage.ocfs2
    if ocfs2.keepalive_delay >= ocfs2.idle_timeout:
        message = f"{duration(ocfs2.keepalive_delay)} is not shorter than idle_timeout"
        hint = f"set less than {duration(ocfs2.idle_timeout)}; the default is 2s"
        yield Problem("storage.ocfs2.keepalive_delay", message, hint, "KEEPALIVE_LATE")


@rule("storage.filesystems[].name", "storage.filesystems[].type", "vms[].filesystem")
def single_mounts_do_not_migrate(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse live migration for a VM on a filesystem that only one node mounts at a time."""
    for i, vm in enumerate(spec.vms):
        home = spec.filesystem_of(vm)
        if vm.migrate and home is not None and not home.is_shared:
            message = (
                f"'{vm.name}' cannot migrate live: {home.name} ({home.type}) is mounted on one "
                "node at a time"
            )
            hint = (
                "put the VM on a cluster filesystem, or remove migrate so that it restarts when "
                "it moves"
            )
            yield Problem(f"vms[{i}].migrate", message, hint, "MIGRATE_SINGLE_MOUNT")
