"""What the plan of a cluster means for the VMs that run."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.plan import Action, Change, Plan
from kvmha.health.snapshot import Snapshot


def is_live(change: Change) -> bool:
    """Return True if ``change`` is made to a running VM, on whichever node it runs by then."""
    return bool(re.match(r"domain:[^:]+:live:", change.address))


def waiting(snapshot: Snapshot, plan: Plan) -> dict[str, list[str]]:
    """Return, for each running VM, the changes that still wait for its start after ``plan``."""
    planned = {change.text() for change in plan.changes if is_live(change)}
    left = {
        vm: [line for line in lines if line not in planned]
        for node in snapshot.nodes
        for vm, lines in node.pending.items()
    }
    return {vm: lines for vm, lines in left.items() if lines}


def disks_in_use(snapshot: Snapshot, plan: Plan) -> Iterator[Problem]:
    """Yield why ``plan`` would delete a volume, or plug a disk, that a guest has not released."""
    gained = Plan(tuple(change for change in plan.changes if change.action is Action.CREATE))
    named = {
        vm: re.split(r"[ ,()]", " ".join(lines)) for vm, lines in waiting(snapshot, gained).items()
    }
    for change in plan.changes:
        if change.action is Action.DELETE and change.address.startswith("lv:"):
            verb, path = "remove", f"/dev/{change.address.removeprefix('lv:')}"
        elif change.action is Action.CREATE and is_live(change) and ":disk[" in change.address:
            verb, path = "plug", str(change.new)
        else:
            continue
        for vm in (vm for vm, words in named.items() if path in words):
            hint = f"first deploy only its removal from {vm}, and restart {vm} if that is pending"
            yield Problem("", f"cannot {verb} {path}: {vm} still uses it", hint, "DISK_IN_USE")
