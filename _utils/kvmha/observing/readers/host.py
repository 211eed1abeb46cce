"""Collects facts about this host for the checks before a deployment, without running a program."""

from __future__ import annotations

import os
import time
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.model import devices, volumes
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync.node_key import key_in_use
from kvmha.stack.disks import blockdev, identity
from kvmha.stack.disks.openers import opener
from kvmha.stack.fencing import watchdog
from kvmha.stack.host import host, kernel
from kvmha.stack.storage.iscsi import iscsi
from kvmha.stack.storage.lockspaces import locks_over
from kvmha.stack.storage.multipath.paths import single_paths
from kvmha.stack.vms.libvirt import configuration
from kvmha.stack.vms.libvirt import processes as vm_processes
from kvmha.stack.vms.libvirt.desired import LOCKD_CONF, QEMU_CONF, accepts_leases, uses_virtlockd

_DOMAINS = "/run/libvirt/qemu"  # libvirt keeps a file NAME.xml of each domain while it runs


def facts(spec: ClusterSpec) -> dict[str, Any]:
    """Return this host's facts for the checks before a deployment: see ``deployment.preflight``."""
    sbd = spec.fencing.sbd
    over_links = spec.storage.uses_dlm and len(spec.nodes[0].links) > 1
    links = [address for node in spec.nodes for address in node.links]
    return {
        "hostname": os.uname().nodename,
        "time": time.time(),
        "time_zone": host.time_zone(),
        "kvm": Path("/dev/kvm").exists(),
        "memory": host.memory(),
        "huge_pages": host.memory("Hugetlb"),
        "in_use": in_use(),
        "was_node": host.was_node(),
        "key": key_in_use(spec),
        **_leases(spec),
        "domains": configuration.domains(),
        **_mount_points(spec),
        **disks(spec),
        "open_volumes": _open_volumes(spec),
        "addresses": [address for address in links if host.has_address(address)],
        **(watchdog.facts(sbd) if sbd else {}),
        **({"sctp": kernel.supports_sctp(), "locks_over": locks_over()} if over_links else {}),
    }


def _leases(spec: ClusterSpec) -> dict[str, bool]:
    try:
        qemu, lockd = files.read(QEMU_CONF) or "", files.read(LOCKD_CONF) or ""
        return {"leases": uses_virtlockd(qemu), "accepts_leases": accepts_leases(spec, qemu, lockd)}
    except (KvmhaError, OSError):  # libvirt's own plan reports why
        return {"leases": False, "accepts_leases": False}


def _open_volumes(spec: ClusterSpec) -> dict[str, str]:
    """Return the logical volumes that the pillar removes, but that are still in use on this host.

    The result maps each volume's device path to a description of its use.
    """
    paths = (volumes.path(it.name) for it in volumes.volumes(spec) if not it.present)
    return {path: use for path in paths if (use := opener(path) or blockdev.in_use(path))}


def _mount_points(spec: ClusterSpec) -> dict[str, dict[str, str]]:
    """Return the problems of the pillar's mount points on which nothing is mounted yet.

    The key ``linked`` maps each mount point whose path contains a symlink to its real path. The key
    ``hidden`` maps a mount point to one local file that the mount would hide. It covers only mount
    points that are not in this host's CIB yet.
    """
    linked, hidden = {}, {}
    for mount in {item.mount for item in spec.storage.filesystems} - set(host.mounts()):
        if (real := os.path.realpath(mount)) != mount:
            linked[mount] = real
        elif f'"{mount}"' not in (host.cib() or ""):
            paths = (f"{folder}/{names[0]}" for folder, _, names in os.walk(mount) if names)
            hidden[mount] = next(paths, "")
    return {"linked": linked, "hidden": {mount: path for mount, path in hidden.items() if path}}


def in_use() -> list[str]:
    """Return a sentence for each sign that this host is not new: Pacemaker has run, or VMs run."""
    signs = ["Pacemaker has run there before"] if host.was_node() else []
    signs += [f"{path.stem} runs there" for path in sorted(Path(_DOMAINS).glob("*.xml"))]
    return signs + [
        f"a virtual machine runs there, {guest}" for guest in vm_processes.without_libvirt()
    ]


def disks(spec: ClusterSpec) -> dict[str, Any]:
    """Return the state of the pillar's shared disks on this host.

    The key ``devices`` maps each disk's path to a description of the device there. ``pending``
    lists the iSCSI logins and multipath aliases that are still missing. ``initiator`` is this
    host's iSCSI initiator name, or None if the pillar has no iSCSI targets.
    """
    return {
        "devices": {path: identity.device(path) for path in devices.paths(spec)},
        "pending": [*iscsi.pending(spec), *_unnamed(spec)],
        "initiator": iscsi.initiator_name() if spec.storage.iscsi.targets else None,
    }


def disks_missing(spec: ClusterSpec) -> list[str]:
    """Return a reason for each disk of ``spec`` that cannot be used on this host yet."""
    kinds = {path: identity.device(path)["kind"] for path in devices.paths(spec)}
    absent = [f"{path}: {kind}" for path, kind in kinds.items() if kind != "block"]
    return [*absent, *map(str, single_paths(spec))]


def disks_awaited(spec: ClusterSpec) -> list[str]:
    """Return the paths of missing disks that may still appear on this host.

    The result is empty unless an iSCSI login or a multipath alias has yet to be set up.
    """
    if not (iscsi.pending(spec) or _unnamed(spec)):
        return []
    return [path for path in devices.paths(spec) if identity.device(path)["kind"] == "missing"]


def _unnamed(spec: ClusterSpec) -> list[str]:
    """Return the pillar's multipath aliases that do not exist below /dev/mapper yet."""
    names = (f"/dev/mapper/{alias.name}" for alias in spec.storage.multipath.aliases if alias.name)
    return [f"multipath:{name}" for name in names if identity.device(name)["kind"] == "missing"]
