"""Creating and removing the test's VM on a node. Objects that no test created are left alone."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field, replace

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_resource
from kvmha.core.plan import Disruption
from kvmha.operations.acceptance import denials, folder
from kvmha.operations.acceptance.record import Audit
from kvmha.stack import handlers, vm_power
from kvmha.stack.handlers import StepContext
from kvmha.stack.handlers.document_cib import of_one_vm
from kvmha.stack.host import host
from kvmha.stack.node_calls import Minion, NodeContext, acts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pillar.acceptance_vm import NAME, is_listed
from kvmha.stack.resources import apply
from kvmha.stack.resources.desired import without
from kvmha.stack.vms.files.tasks.lock import vm_lock
from kvmha.stack.vms.libvirt.client import Libvirt

RESOURCE = vm_resource(NAME)
_RENAME = "the test needs this name: rename or remove what has it"


@immutable
class Traces:
    """The directories, Pacemaker resource and libvirt domain with the test VM's name on one node.

    ``folders`` maps each path to whether a test created it. ``config`` is the resource's domain XML
    file, or None without a resource.
    """

    folders: Mapping[str, bool] = field(default_factory=dict)
    config: str | None = None
    has_domain: bool = False


def refuse_foreign(seen: Mapping[str, Traces]) -> None:
    """Raise Refused if an object with the test VM's name was not created by a test."""
    folders = {path: is_own for it in seen.values() for path, is_own in it.folders.items()}
    own = [f"{path}/{NAME}.xml" for path, is_own in folders.items() if is_own]
    configs = {it.config for it in seen.values() if it.config is not None}
    foreign = [f"the directory {path}" for path, is_own in folders.items() if not is_own]
    if configs - {*own}:
        foreign.append(f"the resource {RESOURCE}")
    if not configs:
        foreign += [f"the domain {NAME} on {node}" for node in seen if seen[node].has_domain]
    if foreign:
        raise Refused(f"no acceptance test is known to have made {foreign[0]}", hint=_RENAME)


@looks
def traces(here: NodeContext) -> Traces:
    """Return the folders, resource and domain that have the name of the test's VM."""
    root = cib.parse(pacemaker.query(here.runner) or cib.EMPTY)
    resources = root.xpath("configuration/resources//primitive[@id=$id]", id=RESOURCE)
    path = "string(instance_attributes/nvpair[@name='config']/@value)"
    config = str(resources[0].xpath(path)) if resources else None
    return Traces(folder.found(here.cluster), config, NAME in Libvirt(here.runner).domains())


@acts
def create(here: NodeContext) -> None:
    """Create and start the test's VM. Only its resource and constraints change in the CIB."""
    minion, home = here.minion, here.cluster.filesystem_of(here.vm(NAME))
    if not home or not host.type_at(home.mount):
        raise KvmhaError(f"the filesystem for {NAME} is not mounted", hint="salt-run kvmha.status")
    if traces(here) != Traces():
        raise Refused(f"{NAME} exists already", hint=_RENAME)
    folder.make(home.mount)
    handlers.domain.Domain(StepContext.of(minion), NAME).apply_guarded()
    desired = of_one_vm(minion.pillar, minion.grains, here.cluster, NAME)
    # Leave other objects alone: their timeouts can depend on the number of VMs.
    for other in desired.tree.xpath("*/*[not(@* = $id)]", id=RESOURCE):
        other.getparent().remove(other)
    apply.apply(here.runner, desired, allow=Disruption.RELOAD, on_progress=here.tell)
    vm_power.start(here, (NAME,))  # waits, and fails if the VM does not start


@acts
def remove(here: NodeContext) -> None:
    """Stop the test's VM, remove its resource, and delete its files, if they exist."""
    if is_listed(here.cluster):
        raise Refused(f"the pillar has a VM {NAME}", hint=_RENAME)
    seen = traces(here)
    refuse_foreign({here.node: replace(seen, has_domain=False)})
    for path in seen.folders:
        with vm_lock(path, "the end of an acceptance test"):  # cancels a backup or proof
            if seen.config is not None:
                _remove_resource(here)
    folder.delete(here.runner, here.cluster)


def _remove_resource(here: NodeContext) -> None:
    vm_power.stop_with(here.runner, (NAME,), (), here.tell)  # refuses to stop any other VM
    resources = pacemaker.status(here.runner)["resources"]
    if hosts := [node for it in resources if it["id"] == RESOURCE for node in it["nodes"]]:
        text = f"{NAME} still runs on {', '.join(hosts)}"
        raise KvmhaError(text, hint=f"salt-run kvmha.explain {NAME}")
    apply.apply(here.runner, without([RESOURCE]), allow=Disruption.RELOAD)


@looks
def audit(_minion: Minion, since: float) -> Audit:
    """Return this host's SELinux mode, and its denials since the time ``since``."""
    return denials.audit(since)
