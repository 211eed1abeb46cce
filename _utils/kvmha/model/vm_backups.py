"""Pillar keys of ``vm_backups`` and ``vms[].backup``."""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field, optional_field

_SHORTEST = timedelta(minutes=15)


@immutable
class VmBackups:
    """``vm_backups``: backups of the virtual machines' data."""

    directory: str = field(
        "path",
        "Existing directory for the backups, on storage that all nodes mount, such as a NAS.",
        default="",
        example="/mnt/nas/kvmha",
    )
    every: timedelta | None = optional_field(
        "duration",
        "Interval of the scheduled backups. Default: no schedule.",
        example="1d",
        minimum=_SHORTEST,
    )
    hour: int = field(
        "hour",
        "Hour of the nodes' local time at which daily and longer intervals begin.",
        default=1,
        example=22,
        minimum=0,
        maximum=23,
    )
    full_every: timedelta = field(
        "duration",
        "Interval of the full backups. Those in between are incremental.",
        default=timedelta(days=7),
        example="30d",
        minimum=_SHORTEST,
    )
    prove_every: timedelta | None = optional_field(
        "duration",
        "Interval at which the latest backup is booted as a proof. Default: no schedule.",
        example="7d",
        minimum=_SHORTEST,
    )
    keep: int = field(
        "integer",
        "Number of latest backups to keep of each VM. Those that they build on are kept, too.",
        default=14,
        example=30,
        minimum=1,
    )
    keep_daily: int = field(
        "integer",
        "Number of days of which one backup each is kept, too.",
        default=0,
        example=14,
        minimum=0,
    )
    keep_weekly: int = field(
        "integer",
        "Number of weeks of which one backup each is kept, too.",
        default=0,
        example=8,
        minimum=0,
    )
    keep_monthly: int = field(
        "integer",
        "Number of months of which one backup each is kept, too.",
        default=0,
        example=12,
        minimum=0,
    )
    rate: int | None = optional_field(
        "rate", "Most data that one backup writes in a second. Default: no limit.", example="50MiB"
    )
    at_once: int = field(
        "integer",
        "Highest number of backups, and of scheduled proofs, that run at once in the cluster.",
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


@immutable
class VmBackup:
    """``vms[].backup``: settings that replace those of `vm_backups` for one virtual machine."""

    every: timedelta | None = optional_field(
        "duration",
        "Interval of its backups. For none, use `vm_backups.exclude`.",
        example="1d",
        minimum=_SHORTEST,
    )
    full_every: timedelta | None = optional_field(
        "duration", "Interval of its full backups.", example="28d", minimum=_SHORTEST
    )
    prove: bool = field(
        "boolean", "With false, it gets no scheduled proofs.", default=True, example=False
    )
    prove_every: timedelta | None = optional_field(
        "duration", "Interval of its proofs.", example="7d", minimum=_SHORTEST
    )
    keep: int | None = optional_field(
        "integer", "Number of its latest backups to keep.", example=30, minimum=1
    )
    keep_daily: int | None = optional_field(
        "integer", "Number of its daily backups to keep.", example=14, minimum=0
    )
    keep_weekly: int | None = optional_field(
        "integer", "Number of its weekly backups to keep.", example=8, minimum=0
    )
    keep_monthly: int | None = optional_field(
        "integer", "Number of its monthly backups to keep.", example=12, minimum=0
    )
    rate: int | None = optional_field(
        "rate", "Most data that its backup writes in a second.", example="50MiB"
    )
