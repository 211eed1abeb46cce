"""Upgrades the CIB in configuration backups that earlier releases have taken.

Such a CIB may predate kvmha's resource agents, its retries of failed VMs, or live migration by
default. Each function copies the missing objects from the ``current`` configuration to the
``saved`` one. The IDs and attribute names here are stored in clusters, and therefore never change.
"""

from __future__ import annotations

import copy
from typing import Any

from kvmha.core.names import VM_PREFIX

_WRAPPED = (
    "resources//primitive"
    "[@type='VirtualDomain' or @type='Filesystem' or @type='controld' or @type='lvmlockd']"
)
_VM_PARAMETERS = (
    "instance_attributes/nvpair"
    "[@name='shutdown_timeout' or @name='reboot_timeout' or @name='storage']"
)
_THRESHOLD = "meta_attributes/nvpair[@name='migration-threshold']"
_DEFAULT_THRESHOLD = f"{_THRESHOLD}[@id=concat(../../@id, '-default-threshold')][@value='3']"
_ANY_THRESHOLD = f"(ancestor-or-self::* | ancestor::configuration/rsc_defaults)/{_THRESHOLD}"
_RULE = "constraints/rsc_location[starts-with(@id, 'location-keep-vms')]"
_LIMITS = "crm_config/*/nvpair[@name='migration-limit' or @name='shutdown-escalation']"
_RECHECK = "crm_config/*/nvpair[@name='cluster-recheck-interval']"
_TRANSPORT = "instance_attributes/nvpair[@name='migration_transport']"
_OPERATIONS = "operations/op[starts-with(@name, 'migrate_')]"
_SETTINGS = "instance_attributes/nvpair[starts-with(@name, 'migrat')]"
_ALLOWED = "meta_attributes/nvpair[@name='allow-migrate']"


def upgrade(saved: Any, current: Any) -> None:
    """Add kvmha's newer resources and settings to a ``saved`` configuration that lacks them."""
    _add_intervals(saved, current)
    _add_agents(saved, current)
    _add_watches(saved, current)
    _add_migration(saved, current)
    _add_retries(saved, current)


def _add_intervals(saved: Any, current: Any) -> None:
    """Add the intervals for retrying a failed fencing, and for monitoring DLM."""
    if not saved.xpath(_RECHECK):
        _copy_over(saved, current, f"{_RECHECK}[@value='2min']")
    dlm = "resources//primitive[@type='controld'][@provider=$provider]"
    for old in saved.xpath(dlm, provider="pacemaker"):
        for model in current.xpath(dlm, provider="kvmha"):
            _copy_over(old, model, "operations/op[@name='monitor']")


def _add_agents(saved: Any, current: Any) -> None:
    """Replace the distribution's resource agents by kvmha's, where the cluster uses those."""
    ours = {it.get("id"): it for it in current.xpath(f"{_WRAPPED}[@provider='kvmha']")}
    for primitive in saved.xpath(f"{_WRAPPED}[@provider='heartbeat' or @provider='pacemaker']"):
        if (model := ours.get(primitive.get("id"))) is not None:
            primitive.set("provider", "kvmha")
            if primitive.get("type") == "VirtualDomain":
                _add_vm_parameters(primitive, model)


def _add_vm_parameters(primitive: Any, model: Any) -> None:
    primitive.find("instance_attributes").extend(map(copy.deepcopy, model.xpath(_VM_PARAMETERS)))
    for timeout in model.xpath("operations/op[@name='stop']/@timeout"):
        for stop in primitive.iterfind("operations/op[@name='stop']"):
            stop.set("timeout", timeout)


def _add_watches(saved: Any, current: Any) -> None:
    """Add the StorageWatch and UplinkWatch clones, and the rules that keep VMs off faulty hosts."""
    rules = "constraints/rsc_location[rule//expression[starts-with(@attribute, 'kvmha-lost-')]]"
    rules += " | constraints/rsc_location[starts-with(@id, 'location-avoid-sick-hosts')]"
    watch = "resources/clone[primitive/@type=$kind]"
    if not saved.xpath(watch, kind="UplinkWatch"):
        rules += " | constraints/rsc_location[starts-with(@id, 'location-uplink-')]"
    for kind in ("StorageWatch", "UplinkWatch"):
        if not saved.xpath(watch, kind=kind):
            saved.find("resources").extend(map(copy.deepcopy, current.xpath(watch, kind=kind)))
    known = set(saved.xpath(".//@id"))
    for location in current.xpath(rules):
        if location.get("id") not in known and known.issuperset(location.xpath("@rsc")):
            saved.find("constraints").append(copy.deepcopy(location))


def _add_retries(saved: Any, current: Any) -> None:
    """If ``saved`` lacks the Retry clone, add it and each VM's default ``migration-threshold``."""
    clone = "resources/clone[primitive[@provider='kvmha']/@type='Retry']"
    if saved.xpath(clone):
        return
    saved.find("resources").extend(map(copy.deepcopy, current.xpath(clone)))
    ours = {
        vm.get("id"): vm.xpath(_DEFAULT_THRESHOLD)
        for vm in current.iterfind("resources//primitive")
    }
    for vm in saved.findall("resources//primitive"):
        if (pairs := ours.get(vm.get("id"))) and not vm.xpath(_ANY_THRESHOLD):
            for home in vm.xpath("meta_attributes[@id][not(rule)]")[:1]:
                home.extend(map(copy.deepcopy, pairs))


def _add_migration(saved: Any, current: Any) -> None:
    """Add the live migration settings to ``saved``, so that restoring it restarts no VM."""
    if saved.xpath(_RULE) or not current.xpath(_RULE):
        return
    known = {None, *saved.xpath("resources//primitive/@id")}
    rules = (rule for rule in current.xpath(_RULE) if rule.get("rsc") in known)
    saved.find("constraints").extend(map(copy.deepcopy, rules))
    _copy_over(saved, current, _LIMITS)
    today = {vm.get("id"): vm for vm in current.xpath(f"resources//primitive[{_TRANSPORT}]")}
    for vm in saved.xpath(f"resources//primitive[starts-with(@id, '{VM_PREFIX}')]"):
        if (model := today.get(vm.get("id"))) is not None:
            _copy_over(vm, model, _OPERATIONS)
            if not vm.xpath(_TRANSPORT):
                _copy_over(vm, model, f"{_SETTINGS} | {_ALLOWED}")


def _copy_over(saved: Any, current: Any, path: str) -> None:
    """Copy the elements at ``path`` into ``saved``, replacing any with the same name."""
    old = {element.get("name"): element for element in saved.xpath(path)}
    for element in current.xpath(path):
        if (former := old.pop(element.get("name"), None)) is not None:
            former.getparent().replace(former, copy.deepcopy(element))
            continue
        tag = element.getparent().tag
        for home in saved.xpath(f"{tag} | crm_config/{tag}")[:1]:
            home.append(copy.deepcopy(element))
