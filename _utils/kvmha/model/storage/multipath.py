"""Several paths to one disk: the words of ``storage.multipath``."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field, optional_field


@immutable
class MultipathAlias:
    """``storage.multipath.aliases[]``: the settings of one disk, and its ``/dev/mapper/NAME``."""

    wwid: str = field(
        "text",
        "WWID of the disk, as `multipath -ll` shows it in parentheses.",
        example="36001405abcdef0123456789abcdef012",
    )
    name: str | None = optional_field(
        "name", "Name of the disk in /dev/mapper. Without it, the disk keeps its name.", "vmstore"
    )
    options: dict[str, str | int | bool] = optional_field(
        "scalars",
        "Additional multipath.conf settings for this disk. `no_path_retry` is `queue` for data "
        "disks, and `fail` for SBD disks.",
        example={"path_selector": "round-robin 0"},
    )


@immutable
class MultipathBlacklist:
    """``storage.multipath.blacklist``: disks that multipath ignores."""

    devnodes: tuple[str, ...] = optional_field(
        "text",
        "Regular expressions that match kernel device names.",
        many=True,
        example=["^vd[a-z]"],
    )
    wwids: tuple[str, ...] = optional_field(
        "text",
        "WWIDs, or regular expressions that match them.",
        many=True,
        example=["3600508b1001c"],
    )

    def __bool__(self) -> bool:
        return bool(self.devnodes or self.wwids)


@immutable
class Multipath:
    """``storage.multipath``: disks with several paths. Setting any key enables multipath."""

    defaults: dict[str, str | int | bool] = optional_field(
        "scalars",
        "Section `defaults` of multipath.conf.",
        example={"find_multipaths": "yes"},
    )
    blacklist: MultipathBlacklist = field(
        "object",
        "Disks that multipath ignores.",
        of=MultipathBlacklist,
        default=MultipathBlacklist,
    )
    aliases: tuple[MultipathAlias, ...] = field(
        "object",
        "Fixed names and settings for multipath disks.",
        many=True,
        of=MultipathAlias,
        default=(),
    )

    @property
    def used(self) -> bool:
        """Tell whether the nodes are to run multipath."""
        return bool(self.defaults or self.blacklist or self.aliases)
