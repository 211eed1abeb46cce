"""The progress of live migrations, and their cancellation; both work from any node."""

from __future__ import annotations

import re

from kvmha.core.runner import Runner
from kvmha.pacemaker.agents.migration import CANCEL, PROGRESS
from kvmha.pacemaker.cib.history import Activity

_STEP = 5  # percent


def progress(runner: Runner, migration: Activity) -> int | None:
    """Return the percent of ``migration`` that are done; None unless the agent is at it."""
    answer = runner.run([*_attribute(PROGRESS, migration), "--query"], ok=None).stdout
    return int(found[1]) if (found := re.search(r' value="(\d+)"', answer)) else None


def describe(runner: Runner, activity: Activity) -> str:
    """Return ``activity`` as text; for a migration, with the share of memory that has arrived."""
    if activity.state != "migrating" or (percent := progress(runner, activity)) is None:
        return activity.text()
    cancel = f"salt-run kvmha.cancel {activity.resource.removeprefix('vm-')}"
    return f"{activity.text()}: {percent // _STEP * _STEP} % (to cancel: {cancel})"


def cancel(runner: Runner, migration: Activity) -> None:
    """Ask the agent on the source to abort ``migration``."""
    runner.run([*_attribute(CANCEL, migration), "--private", "--update=yes"])


def _attribute(prefix: str, migration: Activity) -> list[str]:
    return ["attrd_updater", f"--name={prefix}{migration.resource}", f"--node={migration.node}"]
