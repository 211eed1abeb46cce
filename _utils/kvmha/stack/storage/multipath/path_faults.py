"""What is wrong with the paths to the cluster's disks on one host."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from kvmha.core.immutable import immutable
from kvmha.core.values import whole_seconds
from kvmha.model import devices, timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.storage.multipath.desired import desired_conf
from kvmha.stack.storage.multipath.warnings import (
    FAILS,
    POLLING,
    RETRY,
    aliased_sbd_disks,
    outlasts,
    polling_of,
    wwid_of,
)

_DEFAULT_POLLING = 20  # multipath.conf(5): 4 times polling_interval, which is 5


@immutable
class SinglePath:
    """A name that leads to one of the ``count`` paths of a disk, which may also have a map."""

    path: str
    wwid: str
    count: int
    map_name: str

    def __str__(self) -> str:
        hint = (
            f"add the WWID {self.wwid} to storage.multipath.aliases, set find_multipaths: yes in "
            f"storage.multipath.defaults, and use /dev/mapper/ALIAS"
        )
        if self.map_name:
            hint = f"use its multipath map, /dev/disk/by-id/dm-uuid-mpath-{self.wwid}"
        paths = f"1 of {self.count} paths" if self.count > 1 else "a path"
        return f"{self.path} is {paths} to its disk, not a multipath map (hint: {hint})"


@immutable
class DiskMap:
    """The map of a disk on a host; ``failover`` is the seconds that a dead path holds I/O."""

    wwid: str
    queues: bool
    failover: int


def data_disks(spec: ClusterSpec) -> list[str]:
    """Return the disks of filesystems, volume groups and VMs."""
    return [path for path in devices.paths(spec) if path not in spec.fencing.disks]


def not_queueing(spec: ClusterSpec, path: str, wwid: str) -> tuple[str, str]:
    """Return message and hint for a data disk whose map fails I/O as soon as it has no path."""
    retry = "queue" if spec.storage.failover.enabled else 60
    message = f"{path} does not queue I/O without a path: a short outage of the array fails its VMs"
    entry = f'{{wwid: "{wwid}", options: {{{RETRY}: {retry}}}}}'
    return message, f"set {entry} in storage.multipath.aliases, and deploy"


def data_notes(spec: ClusterSpec, maps: Mapping[str, DiskMap]) -> Iterator[str]:
    """Yield the data disks among ``maps`` that do not queue, unless the run mends that."""
    managed = desired_conf(spec).disks
    for path, found in maps.items():
        if not found.queues and str(managed.get(found.wwid, {}).get(RETRY, "fail")) in FAILS:
            message, hint = not_queueing(spec, path, found.wwid)
            yield f"{message} (hint: {hint})"


def sbd_notes(
    spec: ClusterSpec, maps: Mapping[str, DiskMap], defaults: Mapping[str, str]
) -> Iterator[str]:
    """Yield what a host's values mean for SBD, unless the run mends them or the pillar warns.

    ``maps`` are those of SBD's disks by name, ``defaults`` the host's section of multipath.conf.
    """
    multipath, is_warned = spec.storage.multipath, bool(aliased_sbd_disks(spec))
    managed = desired_conf(spec).disks if multipath.used else {}
    for path, found in maps.items():
        if found.queues and not (wwid_of(spec, path) and RETRY in managed.get(found.wwid, {})):
            yield (
                f"the SBD disk {path} queues I/O without a path, which blocks the fence agent "
                f"(hint: give SBD a whole LUN, and set {RETRY} fail for {found.wwid} in "
                "multipath.conf)"
            )
    stated = polling_of(multipath.defaults)
    polling = 0 if stated and is_warned else stated or polling_of(defaults) or _DEFAULT_POLLING
    failover = max((found.failover for found in maps.values()), default=0)
    if is_warned and failover <= whole_seconds(timeouts.path_failover(spec)):
        failover = 0
    for what, seconds in ((POLLING, polling), ("a path failover", failover)):
        for problem in outlasts(spec, what, seconds):
            yield f"{problem.place} {problem.message} (hint: {problem.hint})"
