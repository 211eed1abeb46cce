"""VM backups that release 1.0 has taken, and the remains of its interrupted restores."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from lxml.builder import E

# A pattern for an administrator's own copies of UEFI and TPM state, which those backups include.
STRAY_FIRMWARE = r"\w[\w.-]*_VARS\.[^/]*|tpm/\w[\w.-]*/tpm[^/]*"
FIRMWARE_DRAFT = ".firmware.restored"  # a folder in the VM's folder


def add_missing_disks(root: Any, targets: Iterable[str]) -> None:
    """Add the saved disks ``targets``, such as ``vdb``, to a domain XML that lacks them.

    Release 1.0 saved the stored XML, without the disks that only the running domain had.
    """
    has_scsi = root.xpath("devices/controller[@type='scsi']")
    buses = {"vd": "virtio", "hd": "ide", "sd": "scsi" if has_scsi else "sata"}
    for target in targets:
        is_missing = not root.xpath("devices/disk[target[1]/@dev=$target]", target=target)
        if is_missing and (bus := buses.get(target[:2])):
            for devices in root.xpath("devices[1]"):
                devices.append(E.disk(E.target(dev=target, bus=bus)))
