"""Rules for the schedule and the directory of the VMs' backups."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.model.rules import rule
from kvmha.model.storage import Filesystem


@rule("vm_backups.directory", "vms[].backup")
def scheduled_backups_have_a_directory(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a directory for scheduled backups and proofs.

    A proof is a test that boots a VM's latest backup; ``prove_every`` schedules it.
    """
    common, own = spec.vm_backups, [vm.backup for vm in spec.vms if vm.backup]
    has_own = any(it.every or it.prove_every for it in own)
    if (common.every or common.prove_every or has_own) and not common.directory:
        message, hint = "is missing, but there is a schedule", "name a directory on a mounted NAS"
        yield Problem("vm_backups.directory", message, hint, "BACKUP_DIRECTORY_MISSING")


@rule("vms[].name", "vm_backups.vms", "vm_backups.exclude")
def scheduled_backups_name_vms(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the schedule to name VMs of the pillar: a misspelt one would get no backup."""
    names = [vm.name for vm in spec.vms]
    for key, listed in (("vms", spec.vm_backups.vms), ("exclude", spec.vm_backups.exclude)):
        for index, name in enumerate(listed):
            if name not in names:
                place, message = f"vm_backups.{key}[{index}]", f"there is no VM {name!r}"
                yield Problem(place, message, known(name, names), "BACKUP_VM_UNKNOWN")


def filesystem_with_backups(spec: ClusterSpec) -> Filesystem | None:
    """Return the filesystem of the cluster that contains ``vm_backups.directory``, or None."""
    path = f"{spec.vm_backups.directory}/"
    return next((it for it in spec.storage.filesystems if path.startswith(f"{it.mount}/")), None)
