"""Filesystems that a platform does not support: refused when new, noted when they exist."""

from __future__ import annotations

from contextlib import suppress

from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.host import host
from kvmha.stack.host.platforms import Platform
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.storage.gfs2 import desired as gfs2_desired
from kvmha.stack.storage.gfs2 import gfs2


def tolerated(platform: Platform, spec: ClusterSpec) -> list[str]:
    """Return the names of existing GFS2 filesystems, if ``platform`` supports only reading them.

    Refusing these would stop all deployments of a running cluster, and make nothing safer.
    """
    if not platform.gfs2_from:
        return []
    return [
        filesystem.name
        for filesystem in spec.storage.filesystems
        if filesystem.type == "gfs2" and _exists(spec, filesystem)
    ]


def notes(platform: Platform, spec: ClusterSpec) -> list[str]:
    """Return a note for each tolerated filesystem."""
    return [
        f"filesystem {name}: SUSE supports writing to GFS2 only from {platform.gfs2_from} (hint: "
        "upgrade the hosts)"
        for name in tolerated(platform, spec)
    ]


def _exists(spec: ClusterSpec, filesystem: Filesystem) -> bool:
    """Return True if Pacemaker mounts it. A host that is yet to join asks the disk."""
    mounts = "//instance_attributes[nvpair[@name='fstype'][@value='gfs2']]"
    path = f"{mounts}/nvpair[@name='device'][@value=$device]"
    if cib.parse(host.cib() or cib.EMPTY).xpath(path, device=filesystem.device):
        return True
    with suppress(KvmhaError, OSError):
        found = gfs2.inspect(filesystem.device)
        return found is not None and found.table == gfs2_desired.table(spec, filesystem)
    return False
