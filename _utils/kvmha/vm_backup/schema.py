"""Pillar keys of ``vm_backups``."""

from __future__ import annotations

from kvmha.schema.classes import vocabulary
from kvmha.schema.fields import field


@vocabulary(frozen=True)
class VmBackups:
    """``vm_backups``: backups of the virtual machines' data."""

    directory: str = field(
        "path",
        "Existing directory for the backups, on storage that all nodes mount, such as a NAS.",
        default="",
        example="/mnt/nas/kvmha",
    )
