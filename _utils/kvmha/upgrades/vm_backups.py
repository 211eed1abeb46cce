"""Handles the differences in VM backups that release 1.0 has taken.

It also names the folder that an interrupted restore of that release may have left behind.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

from lxml.builder import E

_STRAY = re.compile(r"firmware/(\w[\w.-]*_VARS\.[^/]*|tpm/\w[\w.-]*/tpm[^/]*)", re.ASCII)
FIRMWARE_DRAFT = ".firmware.restored"  # a folder in the VM's folder


def is_stray_file(name: str) -> bool:
    """Return True for an administrator's copy of UEFI or TPM state, which release 1.0 saved too."""
    return bool(_STRAY.fullmatch(name))


def add_missing_disks(root: Any, targets: Iterable[str]) -> None:
    """Add disk elements for ``targets``, such as ``vdb``, to a backup's domain XML that lacks them.

    Release 1.0 saved the stored XML, without the disks that only the running domain had.
    """
    has_scsi = root.xpath("devices/controller[@type='scsi']")
    buses = {"vd": "virtio", "hd": "ide", "sd": "scsi" if has_scsi else "sata"}
    for target in targets:
        if bus := buses.get(target[:2]):
            for devices in root.xpath("devices[1]"):
                devices.append(E.disk(E.target(dev=target, bus=bus)))
