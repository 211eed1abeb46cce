"""The adapters of the module ``kvmha_adopt``: see ``adapters``."""

from __future__ import annotations

import copy
import logging
from pathlib import Path
from typing import Any

from kvmha.compat.adapters import Answer, Salt, Spec, context, disrupts, minion_of
from kvmha.core.names import vm_resource
from kvmha.core.plan import Plan
from kvmha.core.serialize import to_dict
from kvmha.operations.cluster.adoption import differences as adoption_differences
from kvmha.operations.cluster.adoption import on_node
from kvmha.operations.vm.adoption import local_domain, steps
from kvmha.operations.vm.adoption import on_node as node_vm
from kvmha.stack.vms.domain.pillar_entry import PathFacts
from kvmha.stack.vms.libvirt.client import Libvirt

log = logging.getLogger(__name__)


def cluster(salt: Salt) -> Answer:
    """Changes nothing. Example: ``cluster``."""
    return dict(to_dict(on_node.read(minion_of(salt))))


def differences(salt: Salt, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``differences``."""
    minion = minion_of(salt, spec)
    return adoption_differences.differences(minion, minion.document)


def observe(salt: Salt, vm: str, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``observe web9``."""
    seen = to_dict(node_vm.observe(context(salt, spec), vm))
    keys = seen if seen["state"] else ("resource", "hosts", "placed")
    return {key: seen[key] for key in keys if key != "resource" or seen[key]}


def list_reachable(salt: Salt, paths: list[str], bridges: list[str], networks: list[str]) -> Answer:
    """Changes nothing. Example: ``list_reachable '[/srv/vmstore/web9/disk.raw]' '[br0]' '[]'``."""
    here = context(salt)
    reach = node_vm.list_reachable(here, paths)
    active = Libvirt(here.runner).active("network") if networks else set()
    existing = {folder.parent.name for folder in Path("/sys/class/net").glob("*/bridge")}
    return {
        **to_dict(reach),
        "paths": {path: _keys(it) for path, it in reach.paths.items()},
        "bridges": [name for name in bridges if name in existing],
        "networks": [name for name in networks if name in active],
    }


def other_changes(salt: Salt, vm: str, spec: Spec = None) -> Answer:
    """Changes nothing. Example: ``other_changes web9``."""
    minion = context(salt, spec).minion
    document: Any = copy.copy(minion.document)
    document["vms"] = [item for item in document.get("vms") or () if item.get("name") != vm]
    return Plan.from_dict(minion.salt["pacemaker.plan"](spec=document, part="vms")).to_dict()


@disrupts("adds a cluster resource for {vm}", hits="vm")
def add_resource(
    salt: Salt, vm: str, item: dict[str, Any], live: bool = False, spec: Spec = None
) -> Answer:
    """Example: ``add_resource web9 '{name: web9, ...}' confirm=web9``."""
    done, left = steps.add_resource(context(salt, spec), vm, item, live=live)
    return done.to_dict() | {"left": left.to_dict()}


@disrupts("writes the XML of {vm} to its shared filesystem", hits="vm")
def write_xml(salt: Salt, vm: str, item: dict[str, Any], spec: Spec = None) -> Answer:
    """Example: ``write_xml web9 '{name: web9, ...}' confirm=web9``."""
    return {"written": steps.write_xml(context(salt, spec), vm, item)}


@disrupts("shuts {vm} down", hits="vm")
def shut_down(salt: Salt, vm: str, timeout: float) -> Answer:
    """Example: ``shut_down web9 180 confirm=web9``."""
    local_domain.shut_down(minion_of(salt).runner, vm, timeout=timeout, on_progress=log.info)
    return {"off": vm}


@disrupts("undefines {vm} in libvirt on this node", hits="vm")
def undefine(salt: Salt, vm: str) -> Answer:
    """Example: ``undefine web9 confirm=web9``."""
    here = context(salt)
    local_domain.release(here.runner, here.cluster, vm)
    return {"released": vm}


@disrupts("hands {vm} over to the cluster, which may stop or move it", hits="vm")
def manage_resource(salt: Salt, vm: str) -> Answer:
    """Example: ``manage_resource web9 confirm=web9``."""
    local_domain.manage(minion_of(salt).runner, vm_resource(vm))
    return {"managed": vm}


def _keys(path: PathFacts) -> Answer:
    own = ("serial", "stable") if path.block else ("length", "refers")
    keys = ("there", "block", "size", *own) if path.there else ("there",)
    return {key: getattr(path, key) for key in keys}
