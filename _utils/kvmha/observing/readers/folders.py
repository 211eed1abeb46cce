"""The readers of the shared filesystems. None runs a program for each VM."""

from __future__ import annotations

from functools import partial

from kvmha.host import system as host
from kvmha.observing.facts.aspects import Adoption, Failovers, Filesystems, Tasks, VmBackups
from kvmha.observing.facts.system_look import Look
from kvmha.resources.system_domains import adopted
from kvmha.storage import system_health as storage_health
from kvmha.storage import system_marks as marks
from kvmha.vms import system_backup_state as backups
from kvmha.vms.system_processes import guests


def filesystems(look: Look) -> Filesystems:
    """Write a test block on each mounted filesystem."""
    test = partial(storage_health.used, seconds=look.seconds)
    used, failing = look.parts(
        {it.mount: partial(test, it) for it in look.spec.storage.filesystems}
    )
    return Filesystems({at: share for at, share in used.items() if share is not None}, failing)


def adoption(_look: Look) -> Adoption:
    """Read the XML of the VMs that kvmha did not name."""
    return Adoption(adopted(host.cib()))


def tasks(look: Look) -> Tasks:
    """Read the VMs' locks."""
    return Tasks(backups.jobs(look.spec, look.here.node, guests()))


def failovers(look: Look) -> Failovers:
    """Read the results of the failover tests."""
    return Failovers(marks.read_proofs(look.spec))


def vm_backups(look: Look) -> VmBackups:
    """Read the histories in the VMs' folders; the backup directory is not touched."""
    histories = backups.histories(look.spec)
    return VmBackups(histories, backups.scheduled_since(), backups.directory_error())
