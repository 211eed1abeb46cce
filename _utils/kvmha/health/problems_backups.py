"""What is wrong with the backups of virtual machines, and with their proofs."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kvmha.core.errors import Problem
from kvmha.core.printable import short
from kvmha.core.values import age
from kvmha.spec.cluster import ClusterSpec
from kvmha.vm_backup import schedule
from kvmha.vm_backup.format_records import BACKUP, PROOF, History

if TYPE_CHECKING:
    from kvmha.health.status import Status

_COMMANDS = {BACKUP: "backup_vm", PROOF: "prove_backup"}
_FAILED = {BACKUP: "BACKUP_FAILED", PROOF: "PROOF_FAILED"}
_OVERDUE = {BACKUP: "BACKUP_OVERDUE", PROOF: "PROOF_OVERDUE"}


def failed(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the VMs whose last backup or last proof has failed."""
    for vm, history in _histories(spec, status):
        for kind, command in _COMMANDS.items():
            if error := history.of(kind).last.error:
                text = f"the last {kind} of {vm} failed: {short(error, 300)}"
                hint = f"fix the cause, then salt-run kvmha.{command} {vm}"
                yield Problem("", text, hint, _FAILED[kind])


def overdue(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the VMs whose schedule has not been kept, unless a failure explains that."""
    now = status.snapshot.time
    since = max((node.backups_since for node in status.snapshot.nodes), default=0.0)
    for vm, history in _histories(spec, status):
        for kind in schedule.overdue(spec, vm, history, now, since):
            if not (attempts := history.of(kind)).last.error:
                good = attempts.good.time
                last = f"the last one is {age(now - good)} old" if good else "there is none"
                hint = f"salt-run kvmha.{_COMMANDS[kind]} {vm}; see journalctl -u kvmha-backups"
                yield Problem("", f"the {kind} of {vm} is overdue: {last}", hint, _OVERDUE[kind])


def _histories(spec: ClusterSpec, status: Status) -> Iterator[tuple[str, History]]:
    for vm in spec.vms:
        if history := status.snapshot.backups_of(vm.name):
            yield vm.name, history
