"""The summary lines for kvmha's own files and units on the hosts, without hashes and paths."""

from __future__ import annotations

import re
from collections.abc import Sequence

from kvmha.core import printable
from kvmha.core.address import BACKUPS
from kvmha.core.plan import Action, Change
from kvmha.stack.host.desired_runtime import COMMAND, FOLDER
from kvmha.stack.monitoring.desired import METRICS
from kvmha.stack.notifications import desired as notifications
from kvmha.stack.vm_backup.desired import TIMER

_MOST_VMS = 6
_TIMERS = {"the backup timer": TIMER, "the metrics for Prometheus": METRICS}
_VERBS = {Action.CREATE: "set up", Action.DELETE: "removed"}
_DROP_IN = re.compile(r"file:/etc/systemd/system/([\w-]+)\.service\.d/kvmha[\w-]*\.conf")
_CODE = re.compile(rf"file:({FOLDER}/.*|{COMMAND})|service:kvmha-[\w-]+\.service\.check")


def of_schedule(change: Change, changes: Sequence[Change]) -> str:
    """Return the line that all VMs share whose backups change as in ``change``."""
    same = (it for it in changes if (it.old, it.new) == (change.old, change.new))
    vms = dict.fromkeys(it.at.name for it in same if it.at.kind == BACKUPS)
    new = f"backups {change.new}" if change.new else "no more backups"
    was = f" (was {change.old})" if change.old else ""
    return f"{printable.some([*vms], _MOST_VMS)}: {new}{was}"


def of_upkeep(change: Change, changes: Sequence[Change]) -> str:
    """Return the line for a harmless change of a service's files, without its hosts; else "".

    ``changes`` are all that the plan has for the same hosts.
    """
    for name, timer in _TIMERS.items():
        paths = [f"file:{path}" for path in timer.paths]
        if change.address in paths or change.address.startswith(f"service:{timer.unit}."):
            units = (it.action for it in changes if it.address in paths[1:])
            action = next(units, change.action)
            if change.address == paths[0] and action is Action.UPDATE:
                return "kvmha's copy of the pillar updated"
            return f"{name} {_VERBS.get(action, 'updated')}"
    if change.address == f"file:{notifications.SETTINGS}" and change.new:
        return f"the watcher's settings updated: {change.new}"
    if change.address == f"file:{notifications.SERVICE}" or _CODE.fullmatch(change.address):
        return "kvmha's own services updated"
    drop_in = _DROP_IN.fullmatch(change.address)
    return f"systemd's settings for {drop_in[1]} updated" if drop_in else ""
