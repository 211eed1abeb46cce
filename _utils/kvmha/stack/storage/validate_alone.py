"""Rules for shared storage without Pacemaker: those that look at no more, and one of its own."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any

from kvmha.core.errors import Problem
from kvmha.model.rules import RULES

_SHARED_WITH_A_CLUSTER = (
    "node_ids_differ",
    "node_names_differ",
    "filesystem_names_differ",
    "filesystem_labels_fit",
    "mounts_differ",
    "mounts_spare_the_system",
    "slots_suffice",
    "o2cb_can_say_it",
    "keepalives_come_in_time",
)


def check_storage(part: Any, *, unread: Collection[str] = ()) -> tuple[Problem, ...]:
    """Return what the rules find in ``part``, a ``StoragePart``."""
    rules = (RULES[name] for name in _SHARED_WITH_A_CLUSTER)
    problems = [
        problem for rule in rules if not rule.is_blind(unread) for problem in rule.check(part)
    ]
    return (*problems, *_needs_no_pacemaker(part))


def _needs_no_pacemaker(part: Any) -> Iterator[Problem]:
    """Want the classic stack: DLM and exclusive mounts are Pacemaker's to run."""
    for i, filesystem in enumerate(part.storage.filesystems):
        if part.storage.needs_dlm(filesystem) or not filesystem.is_shared:
            message = (
                f"{filesystem.name} ({filesystem.type}) needs Pacemaker, but no fencing is "
                "configured"
            )
            hint = (
                "use OCFS2 with storage.ocfs2.stack: o2cb, or pass the complete pillar of a cluster"
            )
            place = f"storage.filesystems[{i}].type"
            yield Problem(place, message, hint, "NEEDS_PACEMAKER")
