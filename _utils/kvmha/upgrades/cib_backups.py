"""A backup of the CIB that predates kvmha's agents, retries, or live migration by default."""

from __future__ import annotations

import copy
from typing import Any

from kvmha.core.names import VM_PREFIX
from kvmha.stack.pacemaker.cib import thresholds
from kvmha.stack.pacemaker.cib.document import KEEP
from kvmha.stack.resources import fencing
from kvmha.stack.resources.agents import switch

_RULE = f"constraints/rsc_location[starts-with(@id, '{KEEP}')]"
_LIMITS = "crm_config/*/nvpair[@name='migration-limit' or @name='shutdown-escalation']"
_RECHECK = "crm_config/*/nvpair[@name='cluster-recheck-interval']"
_TRANSPORT = "instance_attributes/nvpair[@name='migration_transport']"
_OPERATIONS = "operations/op[starts-with(@name, 'migrate_')]"
_SETTINGS = "instance_attributes/nvpair[starts-with(@name, 'migrat')]"
_ALLOWED = "meta_attributes/nvpair[@name='allow-migrate']"


def upgrade(saved: Any, current: Any) -> None:
    """Add them to the ``saved`` configuration, as the ``current`` one has them."""
    _add_intervals(saved, current)
    switch.upgrade(saved, current)
    _add_migration(saved, current)
    _add_retries(saved, current)


def _add_intervals(saved: Any, current: Any) -> None:
    """Add the intervals at which a failed fencing and a stateful merge are taken up."""
    if not saved.xpath(_RECHECK):
        _take(saved, current, f"{_RECHECK}[@value='{fencing.RECHECK}']")
    dlm = "resources//primitive[@type='controld'][@provider=$provider]"
    for old in saved.xpath(dlm, provider="pacemaker"):
        for model in current.xpath(dlm, provider=switch.OURS):
            _take(old, model, "operations/op[@name='monitor']")


def _add_retries(saved: Any, current: Any) -> None:
    """Add the clone for retries, and the thresholds, to a backup that predates them."""
    clone = "resources/clone[primitive[@provider='kvmha']/@type='Retry']"
    if saved.xpath(clone):
        return
    saved.find("resources").extend(map(copy.deepcopy, current.xpath(clone)))
    ours = {
        vm.get("id"): thresholds.defaults_of(vm) for vm in current.iterfind("resources//primitive")
    }
    for vm in saved.findall("resources//primitive"):
        if (pairs := ours.get(vm.get("id"))) and not thresholds.applicable(vm):
            for home in vm.xpath(thresholds.HOME)[:1]:
                home.extend(map(copy.deepcopy, pairs))


def _add_migration(saved: Any, current: Any) -> None:
    """Add today's migration settings to such a configuration: without them, VMs would restart."""
    if saved.xpath(_RULE) or not current.xpath(_RULE):
        return
    known = {None, *saved.xpath("resources//primitive/@id")}
    rules = (rule for rule in current.xpath(_RULE) if rule.get("rsc") in known)
    saved.find("constraints").extend(map(copy.deepcopy, rules))
    _take(saved, current, _LIMITS)
    today = {vm.get("id"): vm for vm in current.xpath(f"resources//primitive[{_TRANSPORT}]")}
    for vm in saved.xpath(f"resources//primitive[starts-with(@id, '{VM_PREFIX}')]"):
        if (model := today.get(vm.get("id"))) is not None:
            _take(vm, model, _OPERATIONS)
            if not vm.xpath(_TRANSPORT):
                _take(vm, model, f"{_SETTINGS} | {_ALLOWED}")


def _take(saved: Any, current: Any, path: str) -> None:
    """Copy the elements at ``path``, in place of those with the same name."""
    old = {element.get("name"): element for element in saved.xpath(path)}
    for element in current.xpath(path):
        if (former := old.pop(element.get("name"), None)) is not None:
            former.getparent().replace(former, copy.deepcopy(element))
            continue
        tag = element.getparent().tag
        for home in saved.xpath(f"{tag} | crm_config/{tag}")[:1]:
            home.append(copy.deepcopy(element))
