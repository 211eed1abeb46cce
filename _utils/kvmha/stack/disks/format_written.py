"""Defines ``disks.json``, which records in a VM's directory which disks kvmha has initialized."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.immutable import immutable

RECORD = "disks.json"


@immutable
class Written:
    """The contents of ``disks.json``: kvmha's progress in initializing a VM's disks.

    ``disks`` is keyed by path. For a volume or device, it records how far writing has progressed.
    For a qcow2 file that was created, it records the format. ``seed`` is the digest of the files in
    the VM's cloud-init seed. ``install`` is the state of the guest's installation.
    """

    disks: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    seed: str = ""
    install: str = ""
