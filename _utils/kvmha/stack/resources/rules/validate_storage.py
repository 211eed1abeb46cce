"""Rules for filesystems that are said as resources, beside or among the shorthand's."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.rules import objects_rule
from kvmha.model.storage import SHARED
from kvmha.stack.resources.rules.objects import Objects, Placed

_KINDS = ("/dev/", "UUID=", "LABEL=", "PARTUUID=", "PARTLABEL=", "-U", "-L")
_NEEDS = (
    *("cib.resources[].agent", "cib.resources[].template", "cib.resources[].params"),
    "cib.resources[].kind",
)


@objects_rule(*_NEEDS)
def resources_mount_apart(objects: Objects) -> Iterator[Problem]:
    """Refuse a mount point that a cloned filesystem already uses on every node.

    Source: ocf_heartbeat_Filesystem(7): the agent treats any filesystem at its mount point as
    its own. Resources that never run on the same node may share a mount point, so only conflicts
    with clones are refused.
    """
    first: dict[str, Placed] = {}
    mounts = sorted(_mounts(objects, "directory"), key=lambda mount: not _is_cloned(mount[0]))
    for placed, directory in mounts:
        other = first.setdefault(directory, placed)
        if other is placed or not _is_cloned(other) or _is_shorthand_pair(placed, other):
            continue
        duplicate, original = _later(placed, other)
        message = f"{directory} is already mounted by {original.resource.id}"
        place = f"{duplicate.place}.params.directory"
        yield Problem(place, message, "choose another mount point", "RESOURCE_MOUNT_DUPLICATE")


@objects_rule(*_NEEDS, "fencing.sbd.devices[]", "storage.filesystems[].device")
def resources_do_not_share_disks(objects: Objects) -> Iterator[Problem]:
    """Refuse two resources on the same disk, unless it has a cluster filesystem.

    Source: ocf_heartbeat_Filesystem(7): mounting on two nodes at once corrupts any filesystem
    other than OCFS2 and GFS2. Btrfs subvolumes, bind mounts and read-only mounts are allowed.
    """
    used = dict.fromkeys(objects.spec.fencing.disks, ("SBD", False))
    for placed, device in _mounts(objects, "device"):
        if not device.startswith(_KINDS) or _is_harmless(objects, placed):
            continue
        shared = objects.parameter(placed.resource, "fstype") in SHARED
        if device not in used:
            used[device] = (placed.resource.id, shared)
            continue
        other, may_share = used[device]
        if placed.place.startswith("cib.") and not (shared and may_share):
            message = f"{device} is already used by {other}"
            place = f"{placed.place}.params.device"
            hint = "mount the device in one resource, and colocate the others with that resource"
            yield Problem(place, message, hint, "RESOURCE_DEVICE_DUPLICATE")


def _mounts(objects: Objects, name: str) -> Iterator[tuple[Placed, str]]:
    for placed in objects.all:
        resource = placed.resource
        if resource.kind == "primitive" and objects.agent(resource).endswith(":Filesystem"):
            value = objects.parameter(resource, name)
            if value:
                yield placed, value.rstrip("/") or "/"


def _is_harmless(objects: Objects, placed: Placed) -> bool:
    kind = (objects.parameter(placed.resource, "fstype") or "").lower()
    options = (objects.parameter(placed.resource, "options") or "").split(",")
    return kind in ("btrfs", "none") or bool({"bind", "rbind", "ro"} & {*options})


def _is_cloned(placed: Placed) -> bool:
    holder = placed.holder
    while holder is not None:
        if holder.resource.kind in ("clone", "master"):
            return True
        holder = holder.holder
    return False


def _is_shorthand_pair(placed: Placed, other: Placed) -> bool:
    """Tell whether both are shorthands, whose mounts are compared by ``mounts_differ``."""
    return not placed.place.startswith("cib.") and not other.place.startswith("cib.")


def _later(placed: Placed, other: Placed) -> tuple[Placed, Placed]:
    """Return the one to blame, which is said in full words, and the other."""
    return (placed, other) if placed.place.startswith("cib.") else (other, placed)
