"""Following a cluster from the master: ``salt-run kvmha.watch``."""

from __future__ import annotations

from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.wait import pause
from kvmha.jobs import gather
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import LOCAL, Aspect
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import guests
from kvmha.operations.drills import store
from kvmha.operations.drills.record import DrillRecord
from kvmha.operations.watch import changes, watch

_SHOWN = (
    LOCAL | guests.NEEDS | {Aspect.SCHEDULE, Aspect.ADOPTION, Aspect.FILESYSTEMS, Aspect.SBD_DISKS}
)


def follow(
    master: Master,
    *,
    spec: dict[str, Any] | None = None,
    interval: float = 5.0,
    count: int = 0,
    silent: float = 0,
    light: bool = False,
) -> dict[str, Any]:
    """Poll the cluster every ``interval`` seconds and show changes; return the count as ``looks``.

    Ends after ``count`` polls, or with Ctrl-C. A node times out ``silent`` seconds after the
    others. ``light`` polls read no shared disk, and so show no serial heartbeat. See
    ``kvmha.operations.watch.watch``. Changes nothing.
    """
    pillar, cluster = master.cluster(spec)
    nodes = Nodes.of(master, pillar, cluster, silent or cluster.deadlines.check.total_seconds())
    aspects = LOCAL | {Aspect.CONFIGURATION} if light else _SHOWN

    def snapshot() -> Snapshot:
        master.run.absent.clear()  # a host that boots answers before it is a member
        return gather.observe_cluster(nodes, aspects)

    looks = watch.follow(
        snapshot,
        title=cluster.cluster.name,
        vips=changes.addresses(cluster),
        serial=guests.with_serial(cluster),
        drill=lambda: _newest_record(master),
        interval=float(interval),
        count=int(count),
        pause=pause,
    )
    return {"looks": looks}


def _newest_record(master: Master) -> DrillRecord | None:
    """Return the record of the newest drill; None when there is none that can be read."""
    try:
        return store.read(store.folder_of(master.opts["cachedir"]))
    except KvmhaError:
        return None
