"""When backups and proofs are due or overdue, and which backups have expired.

Time is cut into intervals that begin at ``vm_backups.hour``, and each gets one run. So a late run
does not delay the next one, and a missed one is made up for at once.
"""

from __future__ import annotations

from datetime import datetime, timedelta

from kvmha.spec.cluster import ClusterSpec
from kvmha.vm_backup.format_records import BACKUP, PROOF, History
from kvmha.vm_backup.schema import VmBackups

_RETRY_SECONDS = 3600
_SUNDAY = datetime(1970, 1, 4)  # on which weeks begin


def intervals(spec: ClusterSpec, vm: str) -> dict[str, int]:
    """Return the milliseconds between two runs of each kind that is scheduled for ``vm``."""
    settings = spec.vm_backups
    if vm in settings.exclude or (settings.vms and vm not in settings.vms):
        return {}
    every = {BACKUP: settings.every, PROOF: settings.prove_every}
    return {kind: interval for kind, interval in every.items() if interval}


def is_same_interval(settings: VmBackups, interval: int, first: float, second: float) -> bool:
    """Return True if two times, in epoch seconds, lie in the same of the local intervals."""
    start, length = _SUNDAY + timedelta(hours=settings.hour), timedelta(milliseconds=interval)
    return len({(datetime.fromtimestamp(time) - start) // length for time in (first, second)}) == 1


def due(spec: ClusterSpec, vm: str, history: History, now: float) -> list[str]:
    """Return the kinds of runs that ``vm`` needs now.

    A failed backup is repeated after an hour. A failed proof is repeated with the next backup.
    """
    kinds = []
    for kind, interval in intervals(spec, vm).items():
        last = history.of(kind).last
        is_tried = is_same_interval(spec.vm_backups, interval, last.time, now)
        if kind == BACKUP:
            is_due = not is_tried or (last.error and now >= last.time + _RETRY_SECONDS)
        else:
            latest = history.backups.good.time
            is_due = latest and (not is_tried or (last.error and latest > last.time))
        if is_due:
            kinds.append(kind)
    return kinds


def overdue(spec: ClusterSpec, vm: str, history: History, now: float, since: float) -> list[str]:
    """Return the kinds of runs that have not succeeded for two intervals.

    Without any success, they count ``since`` the schedule was deployed; 0 is not yet.
    """
    return [
        kind
        for kind, interval in intervals(spec, vm).items()
        if since and now - (history.of(kind).good.time or since) > 2 * interval / 1000
    ]
