"""What is written about backups: the manifest of each, and the history of each VM."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field, replace

from kvmha.core.immutable import immutable

VERSION = 1
BACKUP, PROOF = "backup", "proof"
# In the folder of a VM: its history, and the folder that exists until a backup has cleaned up.
HISTORY, SCRATCH = ".backups.json", ".backup"


@immutable
class SavedDisk:
    """The disk ``target`` (``vda``) is the file TARGET.qcow2, with ``size`` bytes for the guest.

    ``format`` is that of the VM's own disk. If the disk ``is_incremental``, its backing file is
    ``../PARENT/TARGET.qcow2``. ``tracked_file`` is the VM's image that has the manifest's
    ``bitmap``, if any. If the VM's own disk ``is_encrypted``, the file has its decrypted data.
    """

    target: str
    size: int
    format: str
    is_incremental: bool = False
    tracked_file: str = ""
    is_encrypted: bool = False


@immutable
class Manifest:
    """``manifest.json`` of a backup, whose ``name`` is its UTC time: ``20261227T020000Z``.

    ``parent`` is the backup that an incremental one builds on. ``checksums`` has the SHA-256 of all
    other files by relative path: the disks, ``domain.xml``, and the UEFI and TPM state below
    ``firmware/``, laid out as in the VM's folder. A backup ``is_quiesced`` if the guest had frozen
    its filesystems, or was off. ``bitmap`` marks at least all writes since this backup.
    ``identity`` is the VM's random ID, and ``size`` the bytes in all files with a checksum; the
    first release wrote neither.
    """

    cluster: str
    vm: str
    name: str
    time: float
    disks: tuple[SavedDisk, ...]
    checksums: Mapping[str, str]
    parent: str = ""
    is_quiesced: bool = False
    version: int = VERSION
    bitmap: str = ""
    identity: str = ""
    size: int = 0
    freeze_error: str = ""

    def tracks(self, target: str, path: str) -> bool:
        """Return True if the disk ``target`` was the image ``path``, and had ``bitmap``."""
        return bool(path) and any(
            (it.target, it.tracked_file) == (target, path) for it in self.disks
        )


@immutable
class Identity:
    """Tells a VM from its namesakes: an earlier VM, or one in another cluster of the same name.

    It gets a random ``id`` at its first backup. Backups without an ID are its own up to the one
    that its history named then, ``last_without``.
    """

    id: str = ""
    last_without: str = ""

    def owns(self, manifest: Manifest) -> bool:
        """Return True if ``manifest`` describes a backup of this VM."""
        if manifest.identity:
            return manifest.identity == self.id
        return "" < manifest.name <= self.last_without


@immutable
class Attempt:
    """A backup or a proof of ``backup`` at ``time``, in epoch seconds; 0 if there was none."""

    time: float = 0.0
    backup: str = ""
    error: str = ""
    freeze_error: str = ""


@immutable
class Attempts:
    """The ``last`` attempt, and the last one that has succeeded.

    The last ``failures`` attempts have failed, the first of them at ``failing_since``. A timer
    first saw them on the schedule at the time ``scheduled``.
    """

    last: Attempt = field(default_factory=Attempt)
    good: Attempt = field(default_factory=Attempt)
    failures: int = 0
    failing_since: float = 0.0
    scheduled: float = 0.0

    def after(self, attempt: Attempt) -> Attempts:
        """Return these with ``attempt`` as the last one."""
        if not attempt.error:
            return Attempts(attempt, attempt, scheduled=self.scheduled)
        since = self.failing_since or attempt.time
        return replace(self, last=attempt, failures=self.failures + 1, failing_since=since)


@immutable
class History:
    """The backups and proofs of a VM. It lies in the VM's folder, so no status waits for a NAS.

    ``bitmaps`` are those that its disks may have. ``damaged`` is the newest backup in whose chain
    a proof has found damage.
    """

    backups: Attempts = field(default_factory=Attempts)
    proofs: Attempts = field(default_factory=Attempts)
    version: int = VERSION
    bitmaps: tuple[str, ...] = ()
    identity: Identity | None = None
    damaged: str = ""

    def of(self, kind: str) -> Attempts:
        """Return the attempts of the ``kind`` BACKUP or PROOF."""
        return self.backups if kind == BACKUP else self.proofs

    def after(self, kind: str, attempt: Attempt) -> History:
        """Return this history with ``attempt`` as the last one of its ``kind``."""
        return self.having(kind, self.of(kind).after(attempt))

    def having(self, kind: str, attempts: Attempts) -> History:
        """Return this history with other ``attempts`` of ``kind``."""
        return replace(self, backups=attempts) if kind == BACKUP else replace(self, proofs=attempts)
