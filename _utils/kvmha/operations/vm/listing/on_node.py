"""Details that a VM's host reads cheaply: the guest's addresses, and its disk usage."""

from __future__ import annotations

import shlex
import uuid
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

from kvmha.core.immutable import immutable
from kvmha.core.in_parallel import at_once
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import BASIC, Aspect, Crm
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.readers import on_node as readers
from kvmha.stack.disks.disk_sources import path_of
from kvmha.stack.node_calls import NodeContext, looks
from kvmha.stack.vms.libvirt import format_virsh
from kvmha.stack.vms.libvirt.client import Libvirt

_BATCHES = 8  # of guest agent queries: one that hangs delays only its batch
_NEEDS = BASIC - {Aspect.MINION} | {Aspect.VM_BACKUPS}


@immutable
class Details:
    """A VM's IP addresses and ``used`` bytes of storage; ``unknown`` explains missing values."""

    has_single_lines = True

    addresses: tuple[str, ...] = ()
    used: int | None = None
    unknown: tuple[str, ...] = ()


@immutable
class Overview:
    """A ``node``'s facts, and the ``details`` of the VMs that run there or nowhere."""

    node: ObservedNode
    details: Mapping[str, Details]


@looks
def overview(here: NodeContext, vms: tuple[str, ...] = ()) -> Overview:
    """Return this node's data for the VM list: for ``vms``, or for all VMs if that is empty."""
    named = [vm for vm in here.cluster.vms if not vms or vm.name in vms]
    node = readers.observe(here, _NEEDS, vms=vms or None, usage=True)
    if node.is_dc and not is_at_rest(node.require(Crm), named):
        more = readers.observe(here, frozenset({Aspect.SCHEDULE, Aspect.ADOPTION}))
        node = replace(node, schedule=more.schedule, adoption=more.adoption)
    seen = Snapshot(0, (node,))
    running = [vm.name for vm in named if seen.hosts(vm.name)]
    idle = (vm for vm in named if not seen.active_on(vm.resource) and vm.name not in running)
    stored = [
        vm for vm in idle if (it := here.cluster.filesystem_of(vm)) and node.has_mounted(it.mount)
    ]
    return Overview(
        node, _details(here, [vm for vm in named if vm.name in running] + stored, running)
    )


def is_at_rest(view: Crm, vms: Sequence[Vm]) -> bool:
    """Return True if each of ``vms`` runs or is stopped on purpose, and no action is pending."""
    names = (vm.resource for vm in vms)
    is_due = any(bool(view.resources.get(name)) == (name in view.stopped) for name in names)
    return not (is_due or view.transitions)


def _details(here: NodeContext, vms: Sequence[Vm], running: Sequence[str]) -> dict[str, Details]:
    batches = [batch for first in range(_BATCHES) if (batch := running[first::_BATCHES])]
    results, errors = at_once(
        {"": lambda: {vm.name: _used(here, vm) for vm in vms}}
        | {batch[0]: partial(_addresses, here, batch) for batch in batches},
        here.cluster.deadlines.check.total_seconds(),
    )
    used = results.pop("", {})
    addresses = {vm: found for batch in results.values() for vm, found in batch.items()}
    late = {vm: errors.get(batch[0]) for batch in batches for vm in batch}

    def details(vm: str) -> Details:
        reasons = {"disk use": errors.get(""), "addresses": late.get(vm)}
        unknown = (f"{here.node}: cannot check {it}: {why}" for it, why in reasons.items() if why)
        return Details(addresses.get(vm, ()), used.get(vm), tuple(unknown))

    return {vm.name: details(vm.name) for vm in vms}


def _addresses(here: NodeContext, vms: Sequence[str]) -> dict[str, tuple[str, ...]]:
    """Query the guest agents of ``vms`` for their IP addresses, in one virsh call.

    An agent that fails does not make the call fail: virsh continues after a failed command, and
    exits with the status of the last one, which is an ``echo``.
    """
    mark = uuid.uuid4().hex  # random, so that a guest cannot use it as an interface name
    commands = (f"domifaddr {shlex.quote(vm)} --source agent; echo {mark}" for vm in vms)
    parts = Libvirt(here.runner, here.uri).run("; ".join(commands)).split(mark)
    return {vm: format_virsh.addresses(part) for vm, part in zip(vms, parts, strict=False)}


def _used(here: NodeContext, vm: Vm) -> int:
    """Return the bytes that ``vm`` uses: its files, with snapshots, and its whole block devices."""
    paths = {Path(path_of(here.cluster, vm, disk)) for disk in vm.disks if not disk.is_block}
    for filesystem in (here.cluster.filesystem_of(vm), *here.cluster.filesystems_of_disks(vm)):
        paths.update(Path(filesystem.mount, vm.name).rglob("*") if filesystem else ())
    used = sum(disk.size for disk in vm.disks if disk.is_block)
    for path in paths:
        with suppress(FileNotFoundError):
            used += path.lstat().st_blocks * 512
    return used
