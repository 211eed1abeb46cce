"""What ``lvm fullreport --reportformat json`` tells of volume groups and their volumes."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable
from typing import Any

from kvmha.core.errors import KvmhaError, output_of
from kvmha.core.immutable import immutable

NEW = "kvmha_new"  # the tag of a volume that still shows what its extents carried before
# One query for all; without locks, so that it answers where the locking daemon does not run.
COMMAND = (
    *("lvm", "fullreport", "--reportformat", "json", "--units", "b", "--nosuffix", "--nolocking"),
    *("--configreport", "vg", "-o"),
    "vg_name,vg_uuid,vg_lock_type,vg_clustered,vg_extent_size,vg_free,vg_missing_pv_count",
    *("--configreport", "pv", "-o", "pv_name,vg_name"),
    *("--configreport", "lv", "-o", "lv_name,lv_uuid,lv_size,lv_active,lv_device_open,lv_tags"),
    *("--configreport", "seg", "-o", "lv_name", "--configreport", "pvseg", "-o", "pv_name"),
)


@immutable
class Volume:
    """A logical volume: bytes, whether it is active here, and open by anybody here.

    ``is_new`` tells that we made it and have not yet emptied it.
    """

    name: str
    uuid: str
    size: int
    active: bool = False
    open: bool = False
    is_new: bool = False

    def stamp(self) -> str:
        """Return twelve digits that stand for this very volume in its size."""
        return hashlib.sha256(f"{self.uuid} {self.size}".encode()).hexdigest()[:12]


@immutable
class Group:
    """A volume group; ``lock`` is ``dlm``, ``clvmd``, another lock manager's name or empty.

    ``devices`` are the names that LVM gives its physical volumes, ``missing`` counts those that
    it does not find. Sizes are bytes.
    """

    name: str
    uuid: str
    lock: str
    extent: int
    free: int
    devices: tuple[str, ...]
    volumes: tuple[Volume, ...]
    missing: int = 0

    def volume(self, name: str) -> Volume | None:
        """Return the logical volume called ``name``, None when there is none."""
        return next((lv for lv in self.volumes if lv.name == name), None)


@immutable
class Report:
    """All volume groups that a node sees, and its physical volumes that are in none."""

    groups: tuple[Group, ...] = ()
    idle: tuple[str, ...] = ()

    def group(self, name: str) -> Group | None:
        """Return the group called ``name``; raise KvmhaError when there are two of them."""
        groups = [vg for vg in self.groups if vg.name == name]
        if len(groups) > 1:
            uuids = ", ".join(vg.uuid for vg in groups)
            raise KvmhaError(
                f"there are {len(groups)} volume groups called {name}: {uuids}",
                hint="rename one of them with vgrename UUID NEWNAME",
            )
        return groups[0] if groups else None

    def volume(self, name: str) -> Volume | None:
        """Return the volume ``group/volume``, None when there is none; raise as ``group`` does."""
        group_name, _, volume_name = name.partition("/")
        group = self.group(group_name)
        return group.volume(volume_name) if group else None


@output_of("lvm fullreport")
def parse(text: str) -> Report:
    """Return what the output of COMMAND tells; raise KvmhaError when it is none."""
    try:
        reports = json.loads(text)["report"]
    except (ValueError, KeyError, TypeError):
        raise KvmhaError(f"expected a JSON report from LVM, got {text[:200]!r}") from None
    groups = tuple(_group(report) for report in reports if report.get("vg"))
    idle = (
        pv["pv_name"] for report in reports if not report.get("vg") for pv in report.get("pv", ())
    )
    return Report(groups, tuple(idle))


def locks(text: str) -> dict[str, str]:
    """Return uuid of a volume -> ``ex`` or ``sh``, of what ``lvmlockctl --info`` tells.

    Those are the locks of one node; unlocked volumes are left out.
    """
    lines = (line.split() for line in text.splitlines())
    modes = {
        fields[3]: fields[2] for fields in lines if fields[:2] == ["LK", "LV"] and len(fields) > 3
    }
    return {uuid: mode for uuid, mode in modes.items() if mode != "un"}


def _group(report: dict[str, Any]) -> Group:
    vg = report["vg"][0]
    return Group(
        name=vg["vg_name"],
        uuid=vg["vg_uuid"],
        lock=vg["vg_lock_type"] or ("clvmd" if vg["vg_clustered"] else ""),
        extent=int(vg["vg_extent_size"]),
        free=int(vg["vg_free"]),
        devices=tuple(pv["pv_name"] for pv in report.get("pv", ())),
        volumes=tuple(_volumes(report.get("lv", ()))),
        missing=int(vg["vg_missing_pv_count"]),
    )


def _volumes(listed: Iterable[dict[str, Any]]) -> Iterable[Volume]:
    for lv in listed:
        yield Volume(
            name=lv["lv_name"],
            uuid=lv["lv_uuid"],
            size=int(lv["lv_size"]),
            active=lv["lv_active"] not in ("", "unknown"),
            open=lv["lv_device_open"] == "open",
            is_new=NEW in lv["lv_tags"].split(","),
        )
