"""Rules for VMs that are written as resources in ``cib``, as after the adoption of a cluster."""

from __future__ import annotations

from collections.abc import Iterator
from posixpath import basename, splitext

from kvmha.core.errors import Problem
from kvmha.model.rules import objects_rule
from kvmha.stack.resources.rules.objects import Objects


@objects_rule(
    *("cib.resources[].agent", "cib.resources[].template", "cib.resources[].params"),
    *("cib.resources[].id", "cib.resources[].kind", "vms[].name"),
)
def domains_have_one_resource(objects: Objects) -> Iterator[Problem]:
    """Refuse a VM in ``vms`` that is also a resource in ``cib``: each would start it.

    The resource's domain is recognized by the name of its XML file.
    """
    names = {vm.name for vm in objects.spec.vms}
    own = {vm.resource for vm in objects.spec.vms}
    for placed in objects.all:
        resource = placed.resource
        if resource.id in own or not objects.agent(resource).endswith(":VirtualDomain"):
            continue
        name = splitext(basename(objects.parameter(resource, "config") or ""))[0]
        if name in names:
            message = f"{resource.id} runs the VM {name}, which is also in vms: it could run twice"
            hint = f"remove {name} from vms, or give that VM another name"
            yield Problem(f"{placed.place}.params.config", message, hint, "VM_NAME_DUPLICATE")
