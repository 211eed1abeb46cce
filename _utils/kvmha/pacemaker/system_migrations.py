"""The progress of live migrations, and their cancellation; both work from any node."""

from __future__ import annotations

import re

from kvmha.core.runner import Runner
from kvmha.pacemaker.agents.migration import CANCEL, PROGRESS
from kvmha.pacemaker.cib.history import Activity

_STEP = 5  # percent


def describe(runner: Runner, activity: Activity) -> str:
    """Return ``activity`` as text; for a migration, with the share of memory that has arrived."""
    if activity.state != "migrating":
        return activity.text()
    answer = runner.run([*_attribute(PROGRESS, activity), "--query"], ok=None).stdout
    if not (percent := re.search(r' value="(\d+)"', answer)):
        return activity.text()
    cancel = f"salt-run kvmha.cancel {activity.resource.removeprefix('vm-')}"
    return f"{activity.text()}: {int(percent[1]) // _STEP * _STEP} % (to cancel: {cancel})"


def cancel(runner: Runner, migration: Activity) -> None:
    """Ask the agent on the source to abort ``migration``."""
    runner.run([*_attribute(CANCEL, migration), "--private", "--update=yes"])


def _attribute(prefix: str, migration: Activity) -> list[str]:
    return ["attrd_updater", f"--name={prefix}{migration.resource}", f"--node={migration.node}"]
