"""The effects of a cluster's plan on the running VMs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from kvmha.core.address import LIVE
from kvmha.core.errors import Problem
from kvmha.core.plan import Action, Change
from kvmha.observing.facts.aspects import Restarts
from kvmha.observing.facts.snapshot import Snapshot


def waiting(snapshot: Snapshot, planned: Iterable[Change]) -> list[tuple[str, Change]]:
    """Return (VM, change) for each change that still needs a VM restart after ``planned``."""
    live = {(change.action, change.address) for change in planned if change.at.kind == LIVE}
    return [
        (vm, change)
        for restarts in snapshot.each(Restarts).values()
        for vm, lines in restarts.pending.items()
        for change in map(Change.from_text, lines)
        if (change.action, change.address) not in live
    ]


def disks_in_use(snapshot: Snapshot, planned: Sequence[Change]) -> Iterator[Problem]:
    """Yield a problem for each volume to delete, or disk to hot-plug, that a guest still uses."""
    gained = (change for change in planned if change.action is Action.CREATE)
    used = dict.fromkeys(
        (vm, source)
        for vm, change in waiting(snapshot, gained)
        for value in (change.old, change.new)
        for source in str(value).split(", ")  # the attributes of a disk's source
    )
    for change in planned:
        at = change.at
        if change.action is Action.DELETE and at.kind == "lv":
            verb, path = "remove", f"/dev/{at.name}"
        elif change.action is Action.CREATE and (at.kind, at.element) == (LIVE, "disk"):
            verb, path = "plug", str(change.new)
        else:
            continue
        for vm in (vm for vm, source in used if source == path):
            hint = f"first deploy only its removal from {vm}, and restart {vm} if that is pending"
            yield Problem("", f"cannot {verb} {path}: {vm} still uses it", hint, "DISK_IN_USE")
