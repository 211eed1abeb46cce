"""Builds the desired CIB from pillar data, in full or without the VMs that are not ready."""

from __future__ import annotations

import copy
from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.names import vm_resource
from kvmha.core.runner import Runner
from kvmha.core.xml_text import text_of
from kvmha.model.cluster import ClusterSpec
from kvmha.model.part import is_part
from kvmha.stack.handlers import waiting_vms
from kvmha.stack.handlers.cluster_cib import agent_types, of_cluster
from kvmha.stack.pacemaker.cib import masking
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.pillar import load_own, load_part
from kvmha.stack.pillar.document import own_document, secrets_of
from kvmha.stack.resources import desired

_Data = Mapping[str, Any]


def of_document(pillar: _Data, grains: _Data, spec: _Data | None, part: str) -> DesiredCib:
    """Return the desired CIB for the pillar data ``spec``, up to the stage ``part``.

    A partial, exported configuration has no stages: its key ``cib`` is used in full.
    """
    document = own_document(pillar, spec)
    if not is_part(document):
        return of_cluster(pillar, grains, load_own(pillar, document), part)
    export = load_part(document)
    secrets, types = masking.values(secrets_of(pillar)), agent_types(export.agents)
    return desired.of_words(export.cib, unmanaged=export.unmanaged, secrets=secrets, types=types)


def startable(
    pillar: _Data, grains: _Data, spec: _Data | None
) -> tuple[DesiredCib, tuple[str, ...]]:
    """Return the desired CIB without the new VMs that cannot start yet, and those VMs' names.

    If creating one VM's disks or XML is refused or fails, the other VMs still get their resources.
    """
    document = own_document(pillar, spec)
    if is_part(document):
        return of_document(pillar, grains, document, "vms"), ()
    cluster = load_own(pillar, document)
    waiting = waiting_vms.without_xml(Runner(), cluster)
    return without(pillar, grains, cluster, waiting), waiting


def without(pillar: _Data, grains: _Data, cluster: ClusterSpec, vms: Collection[str]) -> DesiredCib:
    """Return the whole CIB of ``cluster``, without ``vms``."""
    if vms:
        cluster = replace(cluster, vms=tuple(vm for vm in cluster.vms if vm.name not in vms))
    return of_cluster(pillar, grains, cluster, "vms")


def of_one_vm(pillar: _Data, grains: _Data, cluster: ClusterSpec, vm: str) -> DesiredCib:
    """Return only the resources and constraints that ``vm`` adds or changes.

    Everything else is left out for the sake of long-running tasks on one VM. Such a task may write
    to the CIB without holding the cluster's lock, and its copy of the pillar may be hours old.
    """
    waiting = {*waiting_vms.without_xml(Runner(), cluster)} - {vm}
    whole, rest = (without(pillar, grains, cluster, vms) for vms in (waiting, {*waiting, vm}))
    tree, others = copy.deepcopy(whole.tree), set(map(text_of, rest.tree.iterfind("*/*")))
    for element in tree.findall("*/*"):
        section = element.getparent()
        if section.tag not in ("resources", "constraints") or text_of(element) in others:
            section.remove(element)
    leavers = {vm_resource(vm): whole.leavers[vm_resource(vm)]}
    return DesiredCib(
        tree,
        types=whole.types,
        owners=whole.owners,
        by_memory=whole.by_memory,
        secrets=whole.secrets,
        leavers=leavers,
    )
