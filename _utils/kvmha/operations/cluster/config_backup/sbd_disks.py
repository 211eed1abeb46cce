"""The SBD disks of a restored CIB: a message on a former disk would count, and reach nobody."""

from __future__ import annotations

from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import Refused
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.fencing import setup
from kvmha.stack.fencing.desired_disk_change import reaches
from kvmha.stack.pacemaker.cib import settings
from kvmha.stack.resources.fencing import DISK_PARAMS, SBD_ID


def with_present(spec: ClusterSpec, saved: str, current: Any) -> str:
    """Return the ``saved`` configuration with the disks in use, or the ``current`` CIB's bridge."""
    former, bridge = xml_text.parse(saved, "cib"), setup.bridge_in(current)
    present = {it.get("id"): setup.named_by(it) for it in setup.resources_in(current)}
    for resource in setup.resources_in(former):
        name, agent, named = resource.get("id"), resource.get("type"), setup.named_by(resource)
        disks = bridge or setup.watched() or spec.fencing.disks
        if not disks or named == present.get(name) or not (named or (bridge and name == SBD_ID)):
            continue
        old, new = setup.devices(named), setup.devices(disks)
        # An erased CIB has lost its bridge, so the backup's may still be needed.
        if old != new and (present or not reaches(old, new)):
            value = ("," if agent == "fence_sbd" else ";").join(disks)
            settings.put(resource, "instance_attributes", DISK_PARAMS[agent], value)
    return xml_text.text_of(former)


def refuse_unwatched(spec: ClusterSpec, restored: Any, current: Any) -> None:
    """Raise Refused if an SBD resource would return to a cluster that has no SBD disks."""
    has_disks = spec.fencing.disks or ("sbd" in spec.as_found and setup.watched())
    if not has_disks and setup.resources_in(restored) and not setup.resources_in(current):
        hint = "restore a later backup, or single objects: only=cib/ID"
        raise Refused("the backup fences through SBD disks, but the pillar has none", hint=hint)
