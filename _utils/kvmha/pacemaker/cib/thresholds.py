"""The default ``migration-threshold`` of VMs, which gives way to any other value in the CIB."""

from __future__ import annotations

import copy
from typing import Any

from kvmha.core.typed_values import INFINITY
from kvmha.pacemaker.cib import xml as cib_xml
from kvmha.pacemaker.cib.address import address
from kvmha.pacemaker.cib.edits import Edits
from kvmha.pacemaker.cib.read import Reading

THRESHOLD = 3
_NAME = "migration-threshold"
_SUFFIX = "-default-threshold"  # tells ours from an administrator's equal value
_PAIRS = f"meta_attributes/nvpair[@name='{_NAME}']"
_HOME = "meta_attributes[@id][not(rule)]"


def claim(edits: Edits) -> set[Any]:
    """Mark the defaults in the CIB as ours, and return those that the pillar does not repeat."""
    vms = (edits.ids[name] for name in edits.desired.leavers if name in edits.ids)
    pairs = {pair for vm in vms for pair in _ours(vm) if pair not in edits.claims}
    edits.claims |= {pair: pair for pair in pairs}
    return pairs


def apply(edits: Edits, ours: set[Any]) -> None:
    """Add the default where no value applies, and delete it where it would hide one."""
    for name, leaves in edits.desired.leavers.items():
        if (vm := edits.ids.get(name)) is None:
            continue
        pairs = _applicable(vm)
        if not leaves or len(pairs) > 1:
            for pair in ours.intersection(pairs):
                edits.delete(pair)
        elif not pairs and not _would_leave(edits.root, name):
            for home in vm.xpath(_HOME)[:1]:
                pair = vm.makeelement("nvpair", id=name + _SUFFIX, name=_NAME, value=str(THRESHOLD))
                cib_xml.insert(home, pair)
                edits.created(address(pair), str(THRESHOLD))


def upgrade(saved: Any, current: Any) -> None:
    """Add the clone for retries, and the thresholds, to a backup that predates them."""
    clone = "resources/clone[primitive[@provider='kvmha']/@type='Retry']"
    if saved.xpath(clone):
        return
    saved.find("resources").extend(map(copy.deepcopy, current.xpath(clone)))
    ours = {vm.get("id"): _ours(vm) for vm in current.iterfind("resources//primitive")}
    for vm in saved.findall("resources//primitive"):
        if (pairs := ours.get(vm.get("id"))) and not _applicable(vm):
            for home in vm.xpath(_HOME)[:1]:
                home.extend(map(copy.deepcopy, pairs))


def _ours(vm: Any) -> list[Any]:
    default = (vm.get("id") + _SUFFIX, str(THRESHOLD))
    return [pair for pair in vm.iterfind(_PAIRS) if (pair.get("id"), pair.get("value")) == default]


def _applicable(vm: Any) -> list[Any]:
    """Return the thresholds of ``vm``, of the resources that hold it, and of ``rsc_defaults``."""
    holders = [vm, *vm.iterancestors()]
    holders += next(vm.iterancestors("configuration")).iterfind("rsc_defaults")
    return [pair for holder in holders for pair in holder.iterfind(_PAIRS)]


def _would_leave(root: Any, name: str) -> bool:
    """Tell whether old failures would drive a VM off a host; Retry clears them in time."""
    reading = Reading(root)
    return any(THRESHOLD <= reading.failcount(name, node) < INFINITY for node in reading.nodes())
