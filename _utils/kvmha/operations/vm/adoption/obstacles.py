"""The reasons why a libvirt domain cannot be adopted, each with its next step."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.operations.vm.adoption import desired_firmware
from kvmha.operations.vm.adoption.desired import Observed, Reach
from kvmha.stack.disks import disk_sources
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.domain.identity import identified
from kvmha.stack.vms.domain.pillar_entry import Part, PathFacts, list_parts, may_be_at

_SOURCE = "source/@file | source/@dev | source/@volume | source/@name"
_DISKS = "devices/disk[not(@device='cdrom' or @device='floppy')]"
# Devices that can be plugged while a guest runs.
_PLUGGED = {
    "interface": "a network card",
    "hostdev": "a passed-through device",
    "filesystem": "a shared folder",
    "memory": "a memory module",
}


def of_domain(
    name: str, observations: Mapping[str, Observed], host: str, *, live: bool
) -> Iterator[str]:
    """Yield the obstacles in the state of the domain, on any node, to taking it from ``host``."""
    here = observations[host]
    for node, other in observations.items():
        if node != host and (other.persistent or (other.runs and node not in other.hosts)):
            yield (
                f"{name} {'runs' if other.runs else 'is defined'} on {node} too (hint: on that "
                f"node, shut it down and run virsh undefine --keep-nvram {name})"
            )
    if here.saved:
        yield (
            f"{name} has a saved memory image on {host} (hint: virsh start {name}, or"
            f" virsh managedsave-remove {name})"
        )
    if here.snapshots:
        yield (
            f"{name} has libvirt snapshots on {host}: {', '.join(here.snapshots)} (hint: virsh "
            f"snapshot-delete {name} NAME; add --metadata if it cannot delete an external one)"
        )
    if live and here.persistent and not here.runs:
        yield f"{name} is not running on {host} (hint: omit live=True)"
    if here.copies and not here.persistent:
        yield (
            f"{name} has no definition that outlasts a failed copy (hint: on {host}, run virsh "
            f"dumpxml --migratable --security-info {name} | virsh define /dev/stdin)"
        )
    if here.running and here.persistent:
        yield from differences(domain.parse(here.running), domain.parse(here.xml))
    if here.xml:
        yield from _namesakes(name, host, here)
    yield from here.obstacles


def differences(running: Element, defined: Element) -> Iterator[str]:
    """Yield the disks and devices that a failover would replace or lose."""
    name, now, later = defined.findtext("name"), _disks(running), _disks(defined)
    for target in sorted(now.keys() | later.keys()):
        if now.get(target) != later.get(target):
            yield (
                f"disk {target} is {now.get(target, 'missing')} in the running VM, but "
                f"{later.get(target, 'missing')} at its next start (hint: give the definition the "
                f"running disks: virsh edit {name})"
            )
    for tag, device in _PLUGGED.items():
        if len(running.findall(f"devices/{tag}")) > len(defined.findall(f"devices/{tag}")):
            yield (
                f"the running VM has {device} that its next start would lack (hint: detach it, or "
                f"copy it from virsh dumpxml {name} into virsh edit {name})"
            )


def of_parts(spec: ClusterSpec, root: Element, reach: Mapping[str, Reach]) -> Iterator[str]:
    """Yield the files and devices of the domain ``root`` that not every node has."""
    yield from desired_firmware.problems(spec, root, {node: it.lacks for node, it in reach.items()})
    for target in root.xpath("devices/disk[@device='disk']/target[@bus='usb']/@dev"):
        hint = f"virsh detach-disk {root.findtext('name')} {target} --persistent, or change its bus"
        yield f"disk {target} is on USB (hint: {hint})"
    for part in list_parts(root):
        is_moved = part.role == "nvram" and desired_firmware.store_moves(spec, root)
        if not is_moved and (cause := _unreachable(spec, part, reach)):
            yield f"{part.role}: {part.path} {cause} (hint: {_remedy(spec, root, part)})"


def of_entry(
    spec: ClusterSpec, vm: Vm, root: Element, paths: Mapping[str, PathFacts]
) -> Iterator[str]:
    """Yield the disks that the pillar's ``vm`` would add to the domain ``root``, or replace."""
    own = _disks(root)
    for target, path in _disks(domain_desired.build(spec, identified(spec, vm, root))).items():
        old = own.get(target, "")
        names = (overlays.base_of(old), paths.get(old, PathFacts()).stable)
        if disk_sources.key(spec, path) not in {disk_sources.key(spec, name) for name in names}:
            yield (
                f"disk {target} is {path} in the pillar, but {old or 'missing'} in the adopted VM "
                "(hint: give it the disks of the preview's entry)"
            )


def _disks(root: Element) -> dict[str, str]:
    return {overlays.target_of(it): "".join(it.xpath(_SOURCE)) for it in root.xpath(_DISKS)}


def _namesakes(name: str, host: str, here: Observed) -> Iterator[str]:
    """A definition that comes back after an adoption names the stale originals."""
    uuids = {domain.parse(text).findtext("uuid") for text in (here.xml, *here.placed.values())}
    is_managed_elsewhere = here.persistent and here.hosts and host not in here.hosts
    if len(uuids) > 1 or is_managed_elsewhere or (here.copies and here.placed):
        yield (
            f"the cluster has a VM {name} already, or its files (hint: shut this one down, and on "
            f"{host} run virsh domrename {name} NEW)"
        )


def _unreachable(spec: ClusterSpec, part: Part, reach: Mapping[str, Reach]) -> str:
    views = {node: answer.paths.get(part.path, PathFacts()) for node, answer in reach.items()}
    single = tuple(f"{it.mount}/" for it in spec.storage.filesystems if not it.is_shared)
    if part.path.startswith(single):  # one node mounts it at a time
        views = {node: view for node, view in views.items() if view.there} or views
    is_file = any(it.there and not it.block for it in views.values())
    is_shared = part.path.startswith(tuple(f"{it.mount}/" for it in spec.storage.filesystems))
    if not part.path.startswith("/"):
        return "is neither a file nor a block device"
    if not may_be_at(spec, part.path) or (part.shared and is_file and not is_shared):
        return "is not on shared storage"
    if lacking := [node for node, view in views.items() if not view.there]:
        return f"is missing on {', '.join(lacking)}"
    if part.format != "raw" and any(view.refers for view in views.values()):
        return "refers to another file"
    marks = {(it.size, it.serial) for it in views.values()}
    if part.shared and not is_file and (len(marks) > 1 or not next(iter(views.values())).stable):
        return "lacks the same /dev/disk/by-id name, size and serial number on all nodes"
    return ""


def _remedy(spec: ClusterSpec, root: Element, part: Part) -> str:
    name, (kind, _, target) = root.findtext("name"), part.role.partition(" ")
    if kind in ("cdrom", "floppy"):
        return f"virsh change-media {name} {target} --eject --config; add --live if it runs"
    if part.path.startswith("/dev/"):
        return "map the LUN to all nodes, or see docs/how-to/existing-vms.md#other-disks"
    if target:
        return "see docs/how-to/existing-vms.md#other-disks"
    mounts = " or ".join(f"{it.mount}/" for it in spec.storage.filesystems)
    return f"shut the VM down, move it to {mounts}, then update the path with virsh edit"
