"""What only a VM's host can tell cheaply: the guest's addresses, and the space that it takes."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from kvmha.core.in_parallel import at_once
from kvmha.disks.sources import path_of
from kvmha.jobs.system_node_calls import NodeContext, looks
from kvmha.vms.libvirt import format_virsh
from kvmha.vms.libvirt.system_virsh import Virsh
from kvmha.vms.schema import Vm

_BATCHES = 8  # of questions to guest agents: one that hangs delays only its batch


@dataclass(frozen=True)
class Details:
    """``used`` is the bytes that the VM takes on the storage; None if that did not respond."""

    addresses: tuple[str, ...] = ()
    used: int | None = None


@looks
def details(here: NodeContext, hosts: Mapping[str, str] | None = None) -> Mapping[str, Details]:
    """Return the details of the VMs for which ``hosts`` (VM -> node) names this node."""
    vms = [here.vm(vm) for vm, node in (hosts or {}).items() if node == here.node]
    names = [vm.name for vm in vms]
    batches = filter(None, (names[first::_BATCHES] for first in range(_BATCHES)))
    results, _ = at_once(
        {"": lambda: {vm.name: _used(here, vm) for vm in vms}}
        | {batch[0]: partial(_addresses, here, batch) for batch in batches},
        2 * here.cluster.deadlines.check / 1000,
    )
    used = results.pop("", {})
    addresses = {vm: found for batch in results.values() for vm, found in batch.items()}
    return {vm: Details(addresses.get(vm, ()), used.get(vm)) for vm in names}


def _addresses(here: NodeContext, vms: Sequence[str]) -> dict[str, tuple[str, ...]]:
    """Ask the guest agents. virsh goes on after a failed command, and the last one cannot fail."""
    commands = (f"domifaddr {shlex.quote(vm)} --source agent; echo ==" for vm in vms)
    parts = Virsh(here.runner, here.uri).run("; ".join(commands)).split("==")
    return {vm: format_virsh.addresses(part) for vm, part in zip(vms, parts, strict=False)}


def _used(here: NodeContext, vm: Vm) -> int:
    """Count all files in the VM's folders, so its snapshots too, and its block devices in full."""
    paths = {Path(path_of(here.cluster, vm, disk)) for disk in vm.disks if not disk.is_block}
    for filesystem in (here.cluster.filesystem_of(vm), *here.cluster.filesystems_of_disks(vm)):
        paths.update(Path(filesystem.mount, vm.name).rglob("*") if filesystem else ())
    used = sum(disk.size for disk in vm.disks if disk.is_block)
    for path in paths:
        with suppress(FileNotFoundError):
            used += path.lstat().st_blocks * 512
    return used
