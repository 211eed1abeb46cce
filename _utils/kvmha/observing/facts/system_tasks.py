"""The readers of the work on the VMs' disks."""

from __future__ import annotations

from kvmha.observing.facts.aspects import Catalogues, Tasks
from kvmha.observing.facts.system_look import Look
from kvmha.vms import system_backup_state as backups
from kvmha.vms import system_move as moves
from kvmha.vms.snapshots import system_catalogue
from kvmha.vms.system_processes import guests


def tasks(look: Look) -> Tasks:
    """Read the VMs' locks, and the records of disk moves."""
    jobs = backups.jobs(look.spec, look.here.node, guests())
    return Tasks(jobs, tuple(vm.name for vm in look.spec.vms if moves.begun(look.spec, vm)))


def catalogues(look: Look) -> Catalogues:
    """Read the catalogues of snapshots."""
    return Catalogues(system_catalogue.usages(look.spec))
