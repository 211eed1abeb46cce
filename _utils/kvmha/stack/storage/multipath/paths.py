"""How this host reaches the cluster's disks: paths, maps, and the timeouts that are in force."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.model import devices
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.disks import identity, stacking, sysfs
from kvmha.stack.resources.storage_watch import data_disks
from kvmha.stack.storage.multipath.path_faults import SinglePath, sbd_notes

_ROOT = Path("/")
_BLOCK = "sys/dev/block"


def facts(spec: ClusterSpec, root: Path = _ROOT) -> dict[str, Any]:
    """Return sentences for the preflight check: ``path_problems`` and ``path_notes``."""
    below = (disk for path in spec.fencing.disks for disk in stacking.disks_below(path, root))
    links = [link for disk in below if _is_map(disk) for link in disk.glob("slaves/*")]
    failovers = [_failover(link.resolve(), root) for link in links]
    return {
        "path_problems": [
            str(single)
            for single in single_paths(spec, root)
            if single.map_name or not spec.storage.multipath.used  # else the run starts multipath
        ],
        "path_notes": [
            *(sbd_notes(spec, max(failovers)) if failovers else ()),
            *_data_notes(spec, root),
        ],
    }


def _data_notes(spec: ClusterSpec, root: Path) -> Iterator[str]:
    """Yield the data disks that kvmha cannot let queue, or only together with an SBD disk."""
    of_sbd = {it: path for path in spec.fencing.disks for it in stacking.map_wwids(path, root)}
    targets = {target.iqn for target in spec.storage.iscsi.targets}
    for path in data_disks(spec):
        for disk in stacking.disks_below(path, root):
            if sbd := of_sbd.get(stacking.map_wwid(disk)):
                yield (
                    f"the SBD disk {sbd} is on the LUN of {path}, which queues I/O without a path "
                    "and then blocks the fence agent (hint: give SBD a LUN of its own)"
                )
            elif (seconds := _failover(disk, root)) and _target(disk, root) not in targets:
                yield (
                    f"{path} fails I/O after {seconds}s without its array (hint: put it on "
                    "multipath, or add its target to storage.iscsi)"
                )


def _target(disk: Path, root: Path) -> str:
    session = next((name for name in disk.parts if name.startswith("session")), "")
    return (
        sysfs.attribute(root / "sys/class/iscsi_session" / session / "targetname")
        if session
        else ""
    )


def single_paths(spec: ClusterSpec, root: Path = _ROOT) -> list[SinglePath]:
    """Return the disks of ``spec`` whose name leads to one of several paths, and not to a map."""
    found = []
    for path in devices.paths(spec):
        disk = _disk(path, root)
        wwid = (
            identity.wwid(sysfs.attribute(disk / "dev"), root) if disk and not _is_map(disk) else ""
        )
        if not wwid:
            continue
        same = [link for link in root.glob(f"{_BLOCK}/*") if identity.wwid(link.name, root) == wwid]
        maps = [sysfs.attribute(link / "dm/name") for link in same if _is_map(link)]
        if len(same) > 1:
            found.append(SinglePath(path, wwid, len(same) - len(maps), next(iter(maps), "")))
    return found


def _disk(path: str, root: Path) -> Path | None:
    """Return the folder in sysfs of the disk that ``path`` is, or is a partition of."""
    number = identity.number(str(files.below(root, path)))
    if not number:
        return None
    folder = (root / _BLOCK / number).resolve()
    if sysfs.attribute(folder / "dm/uuid").startswith(
        "part"
    ):  # kpartx maps the partitions of a map
        return next((link.resolve() for link in folder.glob("slaves/*")), None)
    return folder.parent if (folder / "partition").exists() else folder


def _is_map(folder: Path) -> bool:
    return bool(stacking.map_wwid(folder))


def _failover(path: Path, root: Path) -> int:
    """Return the seconds for which the transport of ``path`` holds I/O; 0 if unlimited."""
    classes = root / "sys/class"
    for name in path.parts:
        if name.startswith("session"):
            connection = (
                classes / "iscsi_connection" / f"connection{name.removeprefix('session')}:0"
            )
            pings = _seconds(connection / "recv_tmo") + _seconds(connection / "ping_tmo")
            recovery = classes / "iscsi_session" / name / "recovery_tmo"
            return 0 if sysfs.attribute(recovery) == "off" else pings + _seconds(recovery)
        if name.startswith("rport-"):
            port = classes / "fc_remote_ports" / name
            is_off = sysfs.attribute(port / "fast_io_fail_tmo") == "off"
            return _seconds(port / ("dev_loss_tmo" if is_off else "fast_io_fail_tmo"))
    return 0


def _seconds(path: Path) -> int:
    text = sysfs.attribute(path)
    return int(text) if text.isdecimal() else 0
