"""Edits a node's lvm.conf, and checks that LVM's filter hides no needed disk. Runs no program."""

from __future__ import annotations

import os
import re
from collections import defaultdict
from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Plan
from kvmha.model import devices
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.storage.lvm import desired_conf, format_conf
from kvmha.stack.storage.lvm.desired_conf import CONFIG, FILTER, LOCAL_CONFIG, ObservedHost

_ROOT = Path("/")
_DEVICES_FILE = "/etc/lvm/devices/system.devices"
_LINKS = ("dev/disk/*/*", "dev/mapper/*", "dev/md/*")


def plan_config(spec: ClusterSpec, root: Path = _ROOT) -> Plan:
    """Return the changes to this node's lvm.conf; raise Refused for a harmful filter."""
    text = files.read(files.below(root, CONFIG))
    return desired_conf.plan_config(spec, text, _observe(spec, root))


def apply_config(spec: ClusterSpec, root: Path = _ROOT) -> Plan:
    """Edit lvm.conf, keeping its comments and other settings."""
    config = files.below(root, CONFIG)
    text, host = files.read(config), _observe(spec, root)
    plan = desired_conf.plan_config(spec, text, host)
    if plan:
        files.write(config, format_conf.edit(text or "", desired_conf.settings(spec, text, host)))
    return plan


def _observe(spec: ClusterSpec, root: Path) -> ObservedHost:
    def resolved(name: str) -> str:
        return f"/dev/{Path(os.path.realpath(files.below(root, name))).name}"

    links = defaultdict(list)
    for link in (link for pattern in _LINKS for link in root.glob(pattern)):
        name = f"/{link.relative_to(root)}"
        links[resolved(name)].append(name)
    in_use = _physical_volumes(root)
    named = [name for name in devices.paths(spec) if files.below(root, name).exists()]
    local = format_conf.parse(files.read(files.below(root, LOCAL_CONFIG)) or "")
    return ObservedHost(
        in_use=in_use,
        aliases={
            name: (name, resolved(name), *links[resolved(name)]) for name in (*in_use, *named)
        },
        has_local_filter=FILTER in local,
        has_devices_file=files.below(root, _DEVICES_FILE).exists(),
    )


def _physical_volumes(root: Path) -> dict[str, str]:
    """Return the volume group of each device below an active logical volume.

    The kernel is asked, because LVM does not report what its current filter hides.
    """
    volumes = {
        mapped.name: mapped
        for mapped in sorted(root.glob("sys/block/dm-*"))
        if (files.read(mapped / "dm/uuid") or "").startswith("LVM-")
    }
    return {
        f"/dev/{below.name}": _group(files.read(mapped / "dm/name") or "")
        for mapped in volumes.values()
        for below in sorted(mapped.glob("slaves/*"))
        if below.name not in volumes
    }


def _group(mapped_name: str) -> str:
    """Return the group in device-mapper's name of a volume: ``vg--a-root`` is in ``vg-a``."""
    return re.split(r"(?<!-)-(?!-)", mapped_name)[0].replace("--", "-")
