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
    """Poll the cluster every ``interval`` seconds, and show its changes.

    Ends after ``count`` polls, or with Ctrl-C. Returns the number of polls under the key ``looks``.
    Once the other nodes have responded, a poll waits ``silent`` more seconds for a slow node.

    With ``light``, no shared disk is read. The heartbeats that guests write to their serial logs
    are then not shown. See ``kvmha.operations.watch.watch``. Changes nothing.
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
