"""Whether a silent member is dead, and whether the other hosts are ready to have it shut out."""

from __future__ import annotations

import math
import zlib
from collections.abc import Collection, Iterable, Sequence

from kvmha.unattended.network_wait.reports import View

# In seconds:
SILENCE = 2.0  # on the network and on the disks; corosync may lose its token after 3.25 s
_TOGETHER = 1.0  # between the end of pings and reports, since the fault of either one is no death
_RECENT = 60.0  # for which a host that is not ready may still register or release


def readiness_for(wwids: Iterable[str]) -> int:
    """Return what a host reports when it has its key on all paths of these LUNs; never 0."""
    return zlib.crc32(" ".join(wwids).encode()) | 1


def last_sign(views: Sequence[View], node: int) -> float:
    """Return when the report of ``node`` was last seen to change."""
    times = (view.sectors[node].before for view in views if node in view.sectors)
    return max(times, default=-math.inf)


def is_dead(views: Sequence[View], node: int, silent_since: float) -> bool:
    """Decide by the ``views`` of most SBD disks, for a member that answers no pings.

    The disks must have worked here throughout: otherwise the fault may be that of all hosts.
    """
    last = last_sign(views, node)
    if abs(last - silent_since) > _TOGETHER:
        return False
    end = max(last, silent_since) + SILENCE
    return all(view.steady_since < last and view.time >= end for view in views)


def living(views: Sequence[View], seconds: float = SILENCE) -> set[int]:
    """Return the hosts whose report has changed within ``seconds``."""
    return {
        node
        for view in views
        for node, sector in view.sectors.items()
        if sector.before > view.time - seconds
    }


def unready(
    views: Sequence[View], readiness: int, members: Collection[int], dead: Collection[int]
) -> set[int]:
    """Return the hosts that forbid a reservation. A ``dead`` host counts with its last report.

    A host with another ``readiness`` is not ready, or writes to other LUNs.
    """
    mute = set(members) - set(dead) - living(views)
    return mute | {
        node
        for node in {*members, *dead, *living(views, _RECENT)}
        for view in views
        if node not in view.sectors or view.sectors[node].readiness != readiness
    }
