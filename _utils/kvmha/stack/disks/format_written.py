"""The file in a VM's folder that records which of its disks kvmha has filled."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.immutable import immutable

RECORD = "disks.json"


@immutable
class Written:
    """``disks.json``: how far each volume or device was written, by its place.

    ``disks`` also has the format of each qcow2 file that was made, by its path.
    ``seed`` is the digest of the seed's files, ``install`` the state of the installer.
    """

    disks: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    seed: str = ""
    install: str = ""
