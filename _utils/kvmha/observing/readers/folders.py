"""The readers of the shared filesystems. None runs a program for each VM."""

from __future__ import annotations

from functools import partial

from kvmha.observing.facts.aspects import Adoption, Failovers, Filesystems, Tasks, VmBackups
from kvmha.observing.readers.look import Look
from kvmha.stack.host import host
from kvmha.stack.resources.domain_names import adopted
from kvmha.stack.storage import health as storage_health
from kvmha.stack.storage import marks
from kvmha.stack.vm_backup import backup_state
from kvmha.stack.vms.libvirt.processes import guests


def filesystems(look: Look) -> Filesystems:
    """Read a test block on each mounted filesystem."""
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
    return Tasks(backup_state.jobs(look.spec, look.here.node, guests()))


def failovers(look: Look) -> Failovers:
    """Read the results of the failover tests."""
    return Failovers(marks.read_proofs(look.spec))


def vm_backups(look: Look) -> VmBackups:
    """Read the histories in the VMs' folders; the backup directory is not touched."""
    histories = backup_state.histories(look.spec)
    return VmBackups(histories, backup_state.scheduled_since(), backup_state.directory_error())
