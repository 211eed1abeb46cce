"""What is wrong with the backups of virtual machines, and with their proofs."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.core.printable import short
from kvmha.core.values import age
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import VmBackups
from kvmha.observing.problems.status import Status
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF, History

_COMMANDS = {BACKUP: "backup_vm", PROOF: "prove_backup"}
_FAILED = {BACKUP: "BACKUP_FAILED", PROOF: "PROOF_FAILED"}
_OVERDUE = {BACKUP: "BACKUP_OVERDUE", PROOF: "PROOF_OVERDUE"}


def of_directory(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the nodes that cannot write to ``vm_backups.directory``."""
    for node, state in status.snapshot.each(VmBackups).items():
        if state.backups_error and spec.vm_backups.directory:
            text = f"cannot write backups: {short(state.backups_error, 300)}"
            hint = (
                "mount the NAS, and create that directory on it, writable for root; "
                "backups go on within five minutes"
            )
            yield Problem(node, text, hint, "BACKUP_DIRECTORY_UNUSABLE")


def of_vms(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the problems in the histories that the nodes have read."""
    since = max(
        (state.backups_since for state in status.snapshot.each(VmBackups).values()), default=0.0
    )
    for vm in spec.vms:
        if history := status.snapshot.backups_of(vm.name):
            yield from of_vm(spec, vm.name, history, status.snapshot.time, since)


def of_vm(
    spec: ClusterSpec, vm: str, history: History, now: float, since: float
) -> Iterator[Problem]:
    """Yield the failures of ``vm``, and the runs that are overdue without one."""
    overdue = schedule.overdue(spec, vm, history, now, since)
    for kind, command in _COMMANDS.items():
        attempts, again = history.of(kind), f"salt-run kvmha.{command} {vm}"
        if error := attempts.last.error:
            text = f"the last {kind} of {vm} failed: {short(error, 300)}"
            yield Problem("", text, f"fix the cause, then {again}", _FAILED[kind])
        elif kind in overdue:
            good = attempts.good.time
            last = f"the last one is {age(now - good)} old" if good else "there is none"
            hint = f"{again}; see journalctl -u kvmha-backups"
            yield Problem("", f"the {kind} of {vm} is overdue: {last}", hint, _OVERDUE[kind])
    if error := history.backups.good.freeze_error:
        text = f"the last backup of {vm} is not frozen: {short(error, 300)}"
        hint = (
            f"repair its guest agent, or turn vms[].freeze off; then salt-run kvmha.backup_vm {vm}"
        )
        yield Problem("", text, hint, "FREEZE_FAILED")
