"""A node's steps in the adoption of a VM. ``item`` is the VM's entry for the pillar's ``vms``."""

from __future__ import annotations

import copy
import logging
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from kvmha.calls.system_node_calls import Minion, NodeContext, acts, looks
from kvmha.core import files, secrets
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.host import system as host
from kvmha.pillar import load, load_own
from kvmha.pillar.document import files_beside, with_passwords
from kvmha.resources import retries
from kvmha.resources.domains import PAGE
from kvmha.resources.system_domains import adopted
from kvmha.resources.system_retries import status_and_limits
from kvmha.vms.adopt import desired as adopt
from kvmha.vms.adopt import system as adopt_system
from kvmha.vms.domain import desired as domain_desired
from kvmha.vms.domain import format as domain
from kvmha.vms.firmware import system as firmware

log = logging.getLogger(__name__)


@looks
def observe(here: NodeContext, vm: str) -> adopt.Observed:
    """Return the state of ``vm`` in this node's libvirt and in the cluster."""
    if "/" in vm:
        raise KvmhaError(f"{vm} is not a valid VM name", hint="see: virsh list --all")
    for other in (key for key, name in adopted(host.cib()).items() if name == vm):
        raise KvmhaError(f"{vm} is already in the cluster as {other}", hint=f"see {PAGE}")
    observed, resource, placed = adopt_system.observe(here.runner, vm), "", {}
    status = status_and_limits(here.runner)
    for item in status.get("resources", ()):
        if item["id"] == f"vm-{vm}":
            resource = "managed" if item.get("managed", True) else "unmanaged"
    for filesystem in here.cluster.storage.filesystems:
        is_mounted = host.type_at(filesystem.mount) == filesystem.type
        if is_mounted and (text := files.read(f"{filesystem.mount}/{vm}/{vm}.xml")):
            placed[filesystem.name] = adopt.harmless(secrets.without_passwords(text))
    hosts = tuple(retries.hosts(status, f"vm-{vm}"))
    return replace(observed, placed=placed, resource=resource, hosts=hosts)


@looks
def list_reachable(
    here: NodeContext, paths: Sequence[str], bridges: Sequence[str], networks: Sequence[str]
) -> adopt.Reach:
    """Return those that exist here. Only places for disks and firmware are looked at."""
    reach = adopt_system.reach(here.runner, here.cluster, paths, bridges, networks)
    packages = here.minion.platform.optional
    return replace(reach, lacks={it: tuple(packages[it]) for it in firmware.missing_features()})


@looks
def other_changes(here: NodeContext, vm: str) -> Plan:
    """Return Pacemaker's pending changes, except those of ``vm``."""
    document: Any = copy.copy(here.minion.document)
    document["vms"] = [item for item in document.get("vms") or () if item.get("name") != vm]
    return Plan.from_dict(here.minion.salt["pacemaker.plan"](spec=document, part="vms"))


@acts
def shut_down(minion: Minion, vm: str, timeout: float) -> None:
    """Shut down ``vm`` within ``timeout`` seconds, and never force it off."""
    adopt_system.shut_down(minion.runner, vm, timeout=timeout, on_progress=log.info)


@acts
def write_xml(here: NodeContext, vm: str, item: dict[str, Any]) -> str:
    """Write the domain XML, merged with ``item``, to the VM's filesystem; return its path."""
    cluster = load(with_passwords(_with_item(here, item), here.minion.pillar))
    vm_spec = domain_desired.find(cluster, vm)
    path = domain_desired.xml_path(cluster, vm_spec)
    root = domain.parse(adopt_system.xml(here.runner, vm, inactive=True, secrets=True))
    files.write(path, domain.render(adopt.adopted_xml(cluster, vm_spec, root)), mode=0o600)
    return path


@acts
def add_resource(
    here: NodeContext, vm: str, item: dict[str, Any], *, live: bool
) -> tuple[Plan, Plan]:
    """Add the VM's resource, unmanaged if ``live``; return the changes made, and those left."""
    whole = _with_item(here, item)
    if live:
        cib = whole["cib"] = dict(whole.get("cib") or {})
        held = {"id": f"vm-{vm}", "meta": {"is-managed": "false"}}
        cib["resources"] = [*(cib.get("resources") or ()), held]
    done = here.minion.salt["pacemaker.apply"](spec=whole, part="vms", allow="resource_restart")
    return Plan.from_dict(done), Plan.from_dict(done["left"])


@acts
def undefine(here: NodeContext, vm: str) -> None:
    """Undefine ``vm``, which keeps running. Its UEFI variables and TPM move beside its new XML."""
    adopt_system.release(here.runner, here.cluster, vm)


@acts
def manage_resource(minion: Minion, vm: str) -> None:
    """Let the cluster manage the VM's resource."""
    adopt_system.manage(minion.runner, f"vm-{vm}")


def _with_item(here: NodeContext, item: dict[str, Any]) -> dict[str, Any]:
    """Return the document with ``item``, whose paths are checked: anybody may have sent it."""
    pillar = here.minion.pillar
    adopt.refuse_elsewhere(load_own(pillar), files_beside({"vms": [item]}, pillar))
    return adopt.with_vm(here.minion.document, item)[0]
