"""The file in which the watcher's state outlasts a reboot."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from kvmha.core import files, records
from kvmha.stack.notifications.outbox import FOLDER, ROOT, delays
from kvmha.stack.notifications.state import State

STATE = f"{FOLDER}/watcher.json"


def read_state(root: Path) -> State | None:
    """Return the saved state; None if there is none, or if it is damaged."""
    path = files.below(root, STATE)
    return records.parse_cache(State, files.read(path), path)


def for_status(root: Path = ROOT) -> dict[str, Any]:
    """Return the fields of the aspect ``Events`` that come from the watcher's files."""
    fencings = (read_state(root) or State()).fencings
    return {"past_fencings": tuple(fencings.values()), "undelivered": delays(root)}
