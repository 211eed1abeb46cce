"""Reads the attributes of devices, any of which may go away meanwhile."""

from __future__ import annotations

import errno
from pathlib import Path

from kvmha.core import files

_NO_VALUE = (
    errno.ENODEV,  # the device was removed after the file was opened
    errno.ENXIO,  # a SCSI device without a WWID, such as a management board's virtual CD drive
    errno.EINVAL,  # the same, if it has only other names
    errno.ENOTCONN,  # an iSCSI connection that is down
)


def attribute(path: str | Path) -> str:
    """Return the value of an attribute; empty if the device is gone or has no such value."""
    try:
        return (files.read(path) or "").strip()
    except OSError as error:
        if error.errno not in _NO_VALUE:
            raise
        return ""
