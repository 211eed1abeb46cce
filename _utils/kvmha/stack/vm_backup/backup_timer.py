"""Setting up the timer that runs the scheduled backups and proofs on this node."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.plan import Plan
from kvmha.stack.host import timer
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup import desired
from kvmha.stack.vm_backup.desired import TIMER
from kvmha.stack.vm_backup.probe import fault, probe

_ROOT = Path("/")


def plan(here: NodeContext, document: Mapping[str, Any], root: Path = _ROOT) -> Plan:
    """Return what sets the timer up, or removes it. Without backups it starts no program."""
    wanted = _files(here, document)
    todo = TIMER.plan(wanted, {path: files.read(files.below(root, path)) for path in TIMER.paths})
    error = fault(here)
    advice = Plan(advice=(f"{here.node} cannot write backups: {error}",) if error else ())
    return Plan.joined([todo, timer.plan(here.runner, TIMER, wanted, root), advice])


def apply(here: NodeContext, document: Mapping[str, Any], todo: Plan, root: Path = _ROOT) -> None:
    """Do what ``plan`` has returned."""
    timer.apply(here.runner, TIMER, _files(here, document), todo, root)
    probe(here, root)  # the last result may be of another directory, and the timer gone


def _files(here: NodeContext, document: Mapping[str, Any]) -> dict[str, str]:
    """Without a schedule, the timer still cleans up after a backup that was killed."""
    if not here.cluster.vm_backups.directory:
        return {}
    return desired.files(document, here.node)
