"""The default ``migration-threshold`` of resources, which gives way to any other value."""

from __future__ import annotations

from typing import Any

from kvmha.core.typed_values import INFINITY
from kvmha.stack.pacemaker.cib import xml
from kvmha.stack.pacemaker.cib.address import address
from kvmha.stack.pacemaker.cib.edits import Edits
from kvmha.stack.pacemaker.cib.read import Reading

THRESHOLD = 3
_NAME = "migration-threshold"
_SUFFIX = "-default-threshold"  # tells ours from an administrator's equal value
_PAIRS = f"meta_attributes/nvpair[@name='{_NAME}']"
HOME = "meta_attributes[@id][not(rule)]"


def claim(edits: Edits) -> set[Any]:
    """Mark the defaults in the CIB as ours, and return those that the pillar does not repeat."""
    resources = (edits.ids[name] for name in edits.desired.leavers if name in edits.ids)
    pairs = {
        pair for resource in resources for pair in defaults_of(resource) if pair not in edits.claims
    }
    edits.claims |= {pair: pair for pair in pairs}
    return pairs


def apply(edits: Edits, ours: set[Any]) -> None:
    """Add the default where no value applies, and delete it where it would hide one."""
    for name, leaves in edits.desired.leavers.items():
        if (resource := edits.ids.get(name)) is None:
            continue
        pairs = applicable(resource)
        if not leaves or len(pairs) > 1:
            for pair in ours.intersection(pairs):
                edits.delete(pair)
        elif not pairs and not _would_leave(edits.root, name):
            for home in resource.xpath(HOME)[:1]:
                pair = resource.makeelement(
                    "nvpair", id=name + _SUFFIX, name=_NAME, value=str(THRESHOLD)
                )
                xml.insert(home, pair)
                edits.created(address(pair), str(THRESHOLD))


def defaults_of(resource: Any) -> list[Any]:
    """Return the thresholds that kvmha has given ``resource``."""
    default = (resource.get("id") + _SUFFIX, str(THRESHOLD))
    return [
        pair for pair in resource.iterfind(_PAIRS) if (pair.get("id"), pair.get("value")) == default
    ]


def applicable(resource: Any) -> list[Any]:
    """Return the thresholds of ``resource``, of its group or clone, and of ``rsc_defaults``."""
    holders = [resource, *resource.iterancestors()]
    holders += next(resource.iterancestors("configuration")).iterfind("rsc_defaults")
    return [pair for holder in holders for pair in holder.iterfind(_PAIRS)]


def _would_leave(root: Any, name: str) -> bool:
    """Tell whether old failures would drive a resource off a host; Retry clears them in time."""
    reading = Reading(root)
    return any(THRESHOLD <= reading.failcount(name, node) < INFINITY for node in reading.nodes())
