"""Restores the disk leases of running guests after virtlockd has restarted.

virtlockd frees a lease when QEMU's connection closes. A restarted virtlockd has no such connection,
so this module also releases the leases of a guest that has stopped.
"""

from __future__ import annotations

import logging
from pathlib import Path

from kvmha.core.wait import pause
from kvmha.stack.vms.libvirt import format_conf, virtlockd
from kvmha.stack.vms.libvirt.virtlockd import ACQUIRE, CREATE, RELEASE, Guest

log = logging.getLogger(__name__)

_SECONDS = 10  # for a request
_SAVED = 1.0  # seconds from libvirt's release of a lease until the status file shows the pause
_LOCKSPACES = ("file_lockspace_dir", "lvm_lockspace_dir", "scsi_lockspace_dir")


def restore(lockd_conf: str, guests: list[Guest]) -> list[str]:
    """Register the lockspaces and acquire missing leases; return the guests that still lack one."""
    settings = format_conf.parse(lockd_conf)
    folder, *by_id = (str(settings.get(key, "")) for key in _LOCKSPACES)
    for lockspace in filter(None, (folder, *by_id)):
        virtlockd.register_lockspace(lockspace, _SECONDS)
    if any(by_id) or not settings.get("auto_disk_leases", 1):
        return []  # only libvirt knows the names of these leases
    taken = []
    for guest, lease, flags in _missing(guests, folder):
        if virtlockd.request(guest.owner, ACQUIRE, lease, flags, _SECONDS):
            log.warning("%s has its lease %s again", guest.name, lease)
            taken.append((guest.owner, lease))
    if taken:
        pause(_SAVED)
    current = list(virtlockd.guests())
    running = {guest.owner for guest in current if guest.state == "running"}
    for owner, lease in taken:
        if owner not in running:  # else it could not resume, here or after its migration
            virtlockd.request(owner, RELEASE, lease, 0, _SECONDS)
    return sorted({guest.name for guest, _, _ in _missing(current, folder)})


def release_all(owner: bytes, sources: list[str]) -> None:
    """Release the leases of a guest that has ended. virtlockd refuses those of other owners."""
    guests = virtlockd.guests()
    running = (guest for guest in guests if guest.state == "running")
    exclusive = {key for guest in running for key, flags in guest.disks.items() if not flags}
    leases = [lease for lease in virtlockd.held() if lease.name not in exclusive]
    open_files = virtlockd.open_files()
    leases += [Path(path) for path in sources if _is_open(path, open_files)]
    for lease in leases:
        if virtlockd.request(owner, RELEASE, lease, 0, _SECONDS):
            log.info("released the lease %s of a guest that has ended", lease)


def _missing(guests: list[Guest], folder: str) -> list[tuple[Guest, Path, int]]:
    """Return guest, lease path and virtlockd flags for each lease that a running guest lacks.

    Paused guests are skipped, because they hold no leases. The flag CREATE makes virtlockd delete
    the lease file on release. That flag is therefore never set if the lease file is the disk
    itself.
    """
    open_files = virtlockd.open_files()
    keys, missing = {path.name for path in open_files}, []
    for guest in (guest for guest in guests if guest.state == "running"):
        for path, flags in guest.sources.items():
            if folder and virtlockd.key_of(path) not in keys:
                missing.append((guest, Path(folder, virtlockd.key_of(path)), flags | CREATE))
            elif not folder and not _is_open(path, open_files):
                missing.append((guest, Path(path), flags))
    return missing


def _is_open(path: str, open_files: list[Path]) -> bool:
    """Return True if ``path`` is one of ``open_files``.

    Symlinks are resolved only for devices, because a shared filesystem may hang.
    """
    return (Path(path).resolve() if path.startswith("/dev/") else Path(path)) in open_files
