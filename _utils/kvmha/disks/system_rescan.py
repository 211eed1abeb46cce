"""Letting this node see that a LUN has grown: the kernel and multipath keep the size they read."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files, values
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.disks import system_identity as identity
from kvmha.disks import system_io as disk_io
from kvmha.disks.sources import device_sizes
from kvmha.spec.cluster import ClusterSpec


def plan(spec: ClusterSpec) -> Plan:
    """Return the SCSI disks of VMs that are smaller here than the pillar says."""
    return Plan(
        tuple(
            Change(
                Action.RUN,
                f"disk:{path}",
                None,
                f"rescan to detect the new size of {values.size(size)}",
            )
            for path, size in _too_small(spec).items()
        )
    )


def apply(runner: Runner, spec: ClusterSpec) -> None:
    """Read their sizes again; raise KvmhaError for one that has not grown."""
    for path, wanted in _too_small(spec).items():
        for trigger in _triggers(path):
            files.set_value(trigger, "1")
        if (files.read(_folder(path) / "dm/uuid") or "").startswith("mpath-"):
            name = (files.read(_folder(path) / "dm/name") or "").strip()
            runner.run(
                ["multipathd", "resize", "map", name],
                hint="check that all paths are up: multipath -ll",
            )
        if (size := disk_io.size(path)) < wanted:
            text = f"{path} is {values.size(size)}, expected {values.size(wanted)}"
            raise KvmhaError(
                text, hint="enlarge the LUN on the SAN first, and check that it is the right LUN"
            )


def _too_small(spec: ClusterSpec) -> dict[str, int]:
    return {
        path: size
        for path, size in device_sizes(spec).items()
        if identity.number(path) and _triggers(path) and disk_io.size(path) < size
    }


def _triggers(path: str) -> list[Path]:
    devices = [_folder(path), *_folder(path).glob("slaves/*")]
    return [device / "device/rescan" for device in devices if (device / "device/rescan").exists()]


def _folder(path: str) -> Path:
    return Path("/sys/dev/block", identity.number(path))
