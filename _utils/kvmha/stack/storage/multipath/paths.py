"""How this host reaches the cluster's disks: paths, maps, and the timeouts that are in force."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.model import devices
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.disks import identity
from kvmha.stack.storage.multipath.format import Conf
from kvmha.stack.storage.multipath.path_faults import (
    DiskMap,
    SinglePath,
    data_disks,
    data_notes,
    sbd_notes,
)
from kvmha.stack.storage.multipath.warnings import aliased_sbd_disks

_ROOT = Path("/")
_BLOCK = "sys/dev/block"


def facts(runner: Runner, spec: ClusterSpec, root: Path = _ROOT) -> dict[str, Any]:
    """Return sentences for the preflight check: ``path_problems`` and ``path_notes``."""
    maps = {path: found for path in spec.fencing.disks if (found := _map(runner, path, root))}
    data = {path: found for path in data_disks(spec) if (found := _map(runner, path, root))}
    notes = sbd_notes(spec, maps, _defaults(runner)) if maps or aliased_sbd_disks(spec) else ()
    return {
        "path_problems": [
            str(single)
            for single in single_paths(spec, root)
            if single.map_name or not spec.storage.multipath.used  # else the run starts multipath
        ],
        "path_notes": [*notes, *data_notes(spec, data)],
    }


def single_paths(spec: ClusterSpec, root: Path = _ROOT) -> list[SinglePath]:
    """Return the disks of ``spec`` whose name leads to one of several paths, and not to a map."""
    found = []
    for path in devices.paths(spec):
        disk = _disk(path, root)
        wwid = identity.wwid(_text(disk / "dev"), root) if disk and not _is_map(disk) else ""
        if not wwid:
            continue
        same = [link for link in root.glob(f"{_BLOCK}/*") if identity.wwid(link.name, root) == wwid]
        maps = [_text(link / "dm/name") for link in same if _is_map(link)]
        if len(same) > 1:
            found.append(SinglePath(path, wwid, len(same) - len(maps), next(iter(maps), "")))
    return found


def _disk(path: str, root: Path) -> Path | None:
    """Return the folder in sysfs of the disk that ``path`` is, or is a partition of."""
    number = identity.number(str(files.below(root, path)))
    if not number:
        return None
    folder = (root / _BLOCK / number).resolve()
    if _text(folder / "dm/uuid").startswith("part"):  # kpartx maps the partitions of a map
        return next((link.resolve() for link in folder.glob("slaves/*")), None)
    return folder.parent if (folder / "partition").exists() else folder


def _is_map(folder: Path) -> bool:
    return _text(folder / "dm/uuid").startswith("mpath-")


def _map(runner: Runner, path: str, root: Path) -> DiskMap | None:
    disk = _disk(path, root)
    if disk is None or not _is_map(disk):
        return None
    table = _output(runner, "dmsetup", "table", _text(disk / "dm/name"))
    return DiskMap(
        wwid=identity.wwid(_text(disk / "dev"), root),
        queues="queue_if_no_path" in table.split(),
        failover=max(
            (_failover(link.resolve(), root) for link in disk.glob("slaves/*")), default=0
        ),
    )


def _failover(path: Path, root: Path) -> int:
    """Return the seconds for which the transport of ``path`` holds I/O when its link dies."""
    classes = root / "sys/class"
    for name in path.parts:
        if name.startswith("session"):
            connection = (
                classes / "iscsi_connection" / f"connection{name.removeprefix('session')}:0"
            )
            pings = _seconds(connection / "recv_tmo") + _seconds(connection / "ping_tmo")
            return pings + _seconds(classes / "iscsi_session" / name / "recovery_tmo")
        if name.startswith("rport-"):
            port = classes / "fc_remote_ports" / name
            is_off = _text(port / "fast_io_fail_tmo") == "off"
            return _seconds(port / ("dev_loss_tmo" if is_off else "fast_io_fail_tmo"))
    return 0


def _defaults(runner: Runner) -> dict[str, str]:
    """Return the defaults that multipathd runs with, else those that it would start with."""
    running = Conf(_output(runner, "multipathd", "show", "config")).defaults()
    return running or Conf(_output(runner, "multipath", "-t")).defaults()


def _output(runner: Runner, *argv: str) -> str:
    try:
        return runner.run(argv, timeout=10).stdout
    except CommandFailed:  # not installed yet, or not running
        return ""


def _seconds(path: Path) -> int:
    text = _text(path)
    return int(text) if text.isdecimal() else 0


def _text(path: Path) -> str:
    try:
        return (files.read(path) or "").strip()
    except OSError:  # the kernel refuses to tell of a connection that is down
        return ""
