"""VMs whose change in Pacemaker has to wait, while that of all others is made."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from dataclasses import replace

from kvmha.core import files
from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.cib.document import DesiredCib, parse
from kvmha.spec.cluster import ClusterSpec
from kvmha.vms.domain import desired as domain
from kvmha.vms.domain.format import is_unfinished
from kvmha.vms.schema import Vm
from kvmha.vms.system_lock import is_blocked


def without_xml(runner: Runner, spec: ClusterSpec) -> tuple[str, ...]:
    """Return the new VMs whose disks or XML were refused, have failed, or are being restored."""

    def is_ready(vm: Vm) -> bool:
        text = files.read(domain.xml_path(spec, vm))
        return text is not None and not is_unfinished(text) and not is_blocked(spec.folder_of(vm))

    missing = [vm for vm in spec.vms if not is_ready(vm)]
    known = (pacemaker.query(runner) or "") if missing else ""
    return tuple(vm.name for vm in missing if f'id="vm-{vm.name}"' not in known)


def staying(runner: Runner, desired: DesiredCib, targets: Mapping[str, str] | None) -> DesiredCib:
    """Return ``desired`` with the present location rules of the VMs that must not move.

    ``targets`` has the node for each resource that the plan moves, empty for one that has to stay.
    Raises Refused if a VM would then move anywhere else.
    """
    if not targets:
        return desired
    tree, current = copy.deepcopy(desired.tree), parse(pacemaker.require_cib(runner))
    for resource in (resource for resource, node in targets.items() if not node):
        for rule in tree.xpath("constraints/rsc_location[@rsc=$id]", id=resource):
            rule.getparent().remove(rule)
        rules = current.xpath("configuration/constraints/rsc_location[@rsc=$id]", id=resource)
        tree.find("constraints").extend(map(copy.deepcopy, rules))
    held = replace(desired, tree=tree)
    for resource, (before, after) in pacemaker.plan(runner, held).placement.items():
        is_checked = resource in targets or resource.startswith("vm-")
        if is_checked and before and after and after != (targets.get(resource),):
            raise Refused(
                f"the other changes would move {resource} to {', '.join(after)}",
                hint="undo the change of the pillar that moves it, and deploy again",
            )
    return held
