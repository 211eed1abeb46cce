"""The inventory of this host, read without a pillar and without the cluster's packages."""

from __future__ import annotations

import json
import os
from dataclasses import replace
from functools import partial
from pathlib import Path

from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.operations.cluster.first_pillar.inventory import (
    BY_ID,
    SOFTDOG,
    Address,
    Disk,
    Host,
    stable_names,
)
from kvmha.stack.corosync import corosync
from kvmha.stack.disks import blockdev, identity, openers, stack
from kvmha.stack.host import host, kernel
from kvmha.stack.host.platforms import Platform
from kvmha.stack.node_calls import Minion, looks

_READ_SECONDS = 60


@looks
def inspect_host(minion: Minion) -> Host:
    """Return the inventory of a minion, which needs no pillar."""
    return observe(minion.runner, minion.platform)


def observe(runner: Runner, platform: Platform) -> Host:
    """Return this host's inventory. Changes nothing."""
    return Host(
        hostname=os.uname().nodename,
        platform=platform.name,
        corosync=corosync.version(runner) or platform.corosync,
        filesystems=platform.filesystems,
        has_kvm=Path("/dev/kvm").exists(),
        was_node=host.was_node(),
        addresses=_addresses(runner),
        bridges=tuple(sorted(path.parent.name for path in Path("/sys/class/net").glob("*/bridge"))),
        disks=_disks(runner),
        watchdogs=_watchdogs(),
        has_softdog=kernel.can_load(SOFTDOG),
    )


def _addresses(runner: Runner) -> tuple[Address, ...]:
    return tuple(
        Address(f"{address['local']}/{address['prefixlen']}", link["ifname"], "dynamic" in address)
        for link in json.loads(runner.run(["ip", "-json", "address", "show", "up"]).stdout)
        for address in link.get("addr_info", ())
        if address.get("scope") == "global" and "temporary" not in address
    )


def _watchdogs() -> dict[str, str]:
    """Return the watchdogs that belong to a device, which softdog does not."""
    devices = sorted(Path("/sys/class/watchdog").glob("*/device"))
    if not devices and Path("/sys/module/ipmi_watchdog").exists():  # it has no class device
        return {"watchdog": "ipmi_watchdog"}
    modules = {device.parent.name: device / "driver/module" for device in devices}
    return {name: link.resolve().name if link.exists() else "" for name, link in modules.items()}


def _disks(runner: Runner) -> tuple[Disk, ...]:
    """Return the disks that have a stable name. One that cannot be read does not count as blank."""
    names: dict[str, list[str]] = {}
    for name in stable_names(link.name for link in Path(BY_ID).glob("*")):
        if number := identity.number(f"{BY_ID}/{name}"):
            names.setdefault(number, []).append(name)
    disks = {f"{BY_ID}/{own[0]}": _disk(number, own) for number, own in names.items()}
    joined = {disk.wwid for disk in disks.values() if disk.is_multipath}
    probes = {
        path: partial(_content, runner, path)
        for path, disk in disks.items()
        if disk.size and (disk.is_multipath or disk.wwid not in joined)
    }
    contents, errors = at_once(probes, _READ_SECONDS)
    contents |= {path: f"unreadable: {error}" for path, error in errors.items()}
    return tuple(replace(disks[path], content=contents[path]) for path in probes)


def _disk(number: str, names: list[str]) -> Disk:
    device = identity.device(f"{BY_ID}/{names[0]}")
    is_multipath = names[0].startswith("dm-uuid-mpath-")
    paths = len(stack.other_paths(number)) + (0 if is_multipath else 1)
    return Disk(tuple(names), device["size"], device["wwid"], paths, is_multipath, content="")


def _content(runner: Runner, path: str) -> str:
    signatures = dict.fromkeys(signature.summary for signature in blockdev.probe(runner, path))
    return ", ".join(signatures) or blockdev.in_use(path) or openers.opener(path)
