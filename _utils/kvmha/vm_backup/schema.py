"""Pillar keys of ``vm_backups``."""

from __future__ import annotations

from kvmha.schema.classes import vocabulary
from kvmha.schema.fields import field, optional_field

_SHORTEST = 900_000


@vocabulary(frozen=True)
class VmBackups:
    """``vm_backups``: backups of the virtual machines' data."""

    directory: str = field(
        "path",
        "Existing directory for the backups, on storage that all nodes mount, such as a NAS.",
        default="",
        example="/mnt/nas/kvmha",
    )
    every: int | None = optional_field(
        "duration",
        "Interval of the scheduled backups. Default: no schedule.",
        example="1d",
        minimum=_SHORTEST,
    )
    hour: int = field(
        "integer",
        "Hour of the nodes' local time at which daily and longer intervals begin.",
        default=1,
        example=22,
        minimum=0,
        maximum=23,
    )
    full_every: int = field(
        "duration",
        "Interval of the full backups. Those in between are incremental.",
        default=7 * 86_400_000,
        example="30d",
        minimum=_SHORTEST,
    )
    prove_every: int | None = optional_field(
        "duration",
        "Interval at which the latest backup is booted as a proof. Default: no schedule.",
        example="7d",
        minimum=_SHORTEST,
    )
    keep: int = field(
        "integer",
        "Number of backups to keep of each VM. Those that they build on are kept, too.",
        default=14,
        example=30,
        minimum=1,
    )
    at_once: int = field(
        "integer",
        "Highest number of backups that run at the same time in the cluster.",
        default=1,
        example=2,
        minimum=1,
        maximum=32,
    )
    vms: tuple[str, ...] = field(
        "name",
        "Virtual machines on the schedule. Default: all.",
        many=True,
        default=(),
        example=["ap1"],
    )
    exclude: tuple[str, ...] = field(
        "name",
        "Virtual machines that are not on the schedule.",
        many=True,
        default=(),
        example=["ap1"],
    )
