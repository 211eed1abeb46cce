"""What is wrong with the paths to the cluster's disks on one host."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.immutable import immutable
from kvmha.core.values import whole_seconds
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.storage.multipath.warnings import POLLING, aliased_sbd_disks, outlasts, polling_of


@immutable
class SinglePath:
    """A name that leads to one of the ``count`` paths of a disk, which may also have a map."""

    path: str
    wwid: str
    count: int
    map_name: str

    def __str__(self) -> str:
        hint = f"add the WWID {self.wwid} to storage.multipath.aliases, and use /dev/mapper/ALIAS"
        if self.map_name:
            hint = f"use its multipath map, /dev/disk/by-id/dm-uuid-mpath-{self.wwid}"
        paths = f"1 of {self.count} paths" if self.count > 1 else "a path"
        return f"{self.path} is {paths} to its disk, not a multipath map (hint: {hint})"


def sbd_notes(spec: ClusterSpec, failover: int) -> Iterator[str]:
    """Yield the times of SBD's maps that outlast the watchdog, unless the pillar warns of them.

    ``failover`` is the most seconds for which a dead path of those maps holds I/O.
    """
    is_warned = bool(aliased_sbd_disks(spec))
    polling = 0 if is_warned else polling_of(spec.storage.multipath.defaults)
    if is_warned and failover <= whole_seconds(timeouts.path_failover(spec)):
        failover = 0
    for what, seconds in ((POLLING, polling), ("a path failover", failover)):
        for problem in outlasts(spec, what, seconds):
            yield f"{problem.place} {problem.message} (hint: {problem.hint})"
