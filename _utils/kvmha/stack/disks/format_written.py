"""The file in a VM's directory that records which of its disks kvmha has initialized."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.immutable import immutable

RECORD = "disks.json"


@immutable
class Written:
    """The contents of ``disks.json``: kvmha's progress in initializing a VM's disks.

    ``disks`` has the write progress of each volume or device, and the format of each qcow2 file
    that was created, by its path. ``seed`` is the digest of the seed's files, ``install`` the state
    of the installer.
    """

    disks: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    seed: str = ""
    install: str = ""
