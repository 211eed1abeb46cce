"""Warnings about multipath in the pillar, and which of its disks are SBD's."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from kvmha.core.errors import Problem
from kvmha.core.values import whole_seconds
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec

RETRY, POLLING = "no_path_retry", "max_polling_interval"
_WATCHDOG = "fencing.sbd.watchdog_timeout"
FAILS = ("fail", "0")
_BY_ALIAS = re.compile(r"/dev/(?:mapper/|disk/by-id/dm-name-)(.+)")
_BY_WWID = re.compile(
    r"/dev/(?:mapper/|disk/by-id/(?:scsi-|dm-name-|dm-uuid-mpath-))([23][0-9a-f]{16,32})"
    r"|/dev/disk/by-id/wwn-0x([0-9a-f]{16,32})"
)


def wwid_of(spec: ClusterSpec, path: str) -> str:
    """Return the WWID of the whole disk ``path``; empty if neither its name nor an alias tells."""
    aliases = {disk.name: disk.wwid for disk in spec.storage.multipath.aliases}
    if (match := _BY_ALIAS.fullmatch(path)) and match[1] in aliases:
        return aliases[match[1]]
    match = _BY_WWID.fullmatch(path)
    return (match[1] or f"3{match[2]}") if match else ""


def aliased_sbd_disks(spec: ClusterSpec) -> set[str]:
    """Return the WWIDs of the SBD disks that the pillar itself puts on multipath."""
    aliased = {alias.wwid for alias in spec.storage.multipath.aliases}
    return aliased & {wwid_of(spec, path) for path in spec.fencing.disks}


def path_warnings(spec: ClusterSpec) -> Iterator[Problem]:
    """Warn of queueing where nothing ends it, and of paths that are slower than SBD's watchdog."""
    multipath, sbd_disks = spec.storage.multipath, aliased_sbd_disks(spec)
    for index, alias in enumerate(multipath.aliases):
        if alias.wwid in sbd_disks and str(alias.options.get(RETRY, "fail")) not in FAILS:
            place = f"storage.multipath.aliases[{index}].options.{RETRY}"
            message = "makes an SBD disk queue I/O without a path, which blocks the fence agent"
            yield Problem(place, message, "remove it", "SBD_DISK_QUEUES")
    if not spec.storage.failover.enabled and _queues_indefinitely(spec):
        message = "is off, so VMs stay and hang on a host that loses its paths"
        yield Problem("storage.failover.enabled", message, "remove it", "QUEUES_WITHOUT_FAILOVER")
    if sbd_disks:
        yield from outlasts(spec, POLLING, polling_of(multipath.defaults))
        yield from outlasts(spec, "a path failover", whole_seconds(timeouts.path_failover(spec)))


def outlasts(spec: ClusterSpec, what: str, seconds: int) -> Iterator[Problem]:
    """SUSE's guide to SBD wants a watchdog timeout that is longer than multipath's times.

    A path failover may take just as long: sbd feeds the watchdog until its last read is older than
    ``timeout_io`` and ``timeout_loop``, 4 s (``inquisitor_child`` in sbd-inquisitor.c).
    """
    watchdog = whole_seconds(timeouts.derive(spec).watchdog)
    if seconds > watchdog or (seconds == watchdog and what == POLLING):
        message = (
            f"{watchdog}s is not longer than {what}, {seconds}s: SBD may give up its disks while "
            "a path is left"
        )
        shorter = f"set {POLLING}: {max(watchdog * 2 // 3, 1)} in storage.multipath.defaults"
        if what != POLLING:
            shorter = "shorten fast_io_fail_tmo and the iSCSI timeouts"
        hint = f"set it to {seconds + 10}s, or {shorter}"
        yield Problem(_WATCHDOG, message, hint, "WATCHDOG_SHORT_FOR_PATHS")


def polling_of(defaults: Mapping[str, object]) -> int:
    """Return the longest time between two checks of a path; 0 if ``defaults`` do not set it."""
    for key, factor in ((POLLING, 1), ("polling_interval", 4)):
        if (text := str(defaults.get(key, ""))).isdecimal():
            return factor * int(text)
    return 0


def _queues_indefinitely(spec: ClusterSpec) -> bool:
    multipath, targets = spec.storage.multipath, spec.storage.iscsi.targets
    if not multipath.used:
        return any(len(it.portals) == 1 and it.replacement_timeout is None for it in targets)
    own = (alias.options.get(RETRY) for alias in multipath.aliases)
    return "queue" in (multipath.defaults.get(RETRY, "queue"), *own)
