"""Setting up the timer that runs the scheduled backups and proofs on this node."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.model.reader import normalized, read_cluster
from kvmha.model.schema.form_yaml import merge
from kvmha.stack.host import timer
from kvmha.stack.host.desired_timer import Settings
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup import desired, desired_schedule
from kvmha.stack.vm_backup.desired import TIMER
from kvmha.stack.vm_backup.probe import fault, probe

_ROOT = Path("/")


def plan(here: NodeContext, document: Mapping[str, Any], root: Path = _ROOT) -> Plan:
    """Return what sets the timer up, or removes it. Without backups it starts no program."""
    wanted = _files(here, document)
    existing = {path: files.read(files.below(root, path)) for path in TIMER.paths}
    todo = TIMER.plan(wanted, existing)
    if (saved := existing[TIMER.config]) != wanted.get(TIMER.config):
        schedules = desired_schedule.changes(_deployed(saved), here.cluster)
        todo = replace(todo, changes=(*schedules, *todo.changes))
    error = fault(here)
    advice = Plan(advice=(f"{here.node} cannot write backups: {error}",) if error else ())
    return Plan.joined([todo, timer.plan(here.runner, TIMER, wanted, root), advice])


def apply(here: NodeContext, document: Mapping[str, Any], todo: Plan, root: Path = _ROOT) -> None:
    """Do what ``plan`` has returned."""
    timer.apply(here.runner, TIMER, _files(here, document), todo, root)
    probe(here, root)  # the last result may be of another directory, and the timer gone


def _deployed(text: str | None) -> ClusterSpec | None:
    """Return the cluster in the ``text`` of the timer's settings; None if it cannot be read."""
    with suppress(KvmhaError):  # the deployment replaces the file
        if settings := records.parse(Settings, text, TIMER.config):
            spec, reader = read_cluster(merge(settings.spec))
            return None if reader.all_problems() else normalized(spec)
    return None


def _files(here: NodeContext, document: Mapping[str, Any]) -> dict[str, str]:
    """Without a schedule, the timer still cleans up after a backup that was killed."""
    if not here.cluster.vm_backups.directory:
        return {}
    return desired.files(document, here.node)
