"""Puts an existing VM under the cluster's control, in a background task on the VM's host.

One task runs all steps, so that interrupting the command cannot leave a VM on a cluster filesystem
without Pacemaker's knowledge.

In all functions, the argument ``item`` is the VM's entry for the pillar's ``vms``.

The task has no lock on the cluster and may have an old pillar, so it writes only the resources and
constraints of its VM. Disk leases are switched on afterwards. Earlier, they would tie every local
VM to the cluster filesystem, and two hosts' local disks with one path would share a lease.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.names import vm_resource
from kvmha.core.plan import Disruption, Plan
from kvmha.core.wait import eventually
from kvmha.model.cluster import xml_path
from kvmha.operations.vm.adoption import desired as adoption_desired
from kvmha.operations.vm.adoption import local_domain
from kvmha.operations.vm.adoption.originals import Originals
from kvmha.operations.vm.adoption.transfer import Transfer
from kvmha.stack.handlers.document_cib import of_one_vm
from kvmha.stack.host import host
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.node_calls import NodeContext, lasts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.pillar import load, load_own
from kvmha.stack.pillar.document import files_beside, with_passwords
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import retries
from kvmha.stack.vms.actions.definition.xml_check import require_accepted
from kvmha.stack.vms.domain import desired as domain_desired
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain.merge import asked_memory, marker, owned
from kvmha.stack.vms.domain.pillar_entry import with_vm
from kvmha.stack.vms.files.claims import refuse_taken
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.record import ADOPTION
from kvmha.stack.vms.libvirt.client import Libvirt


@lasts
def take(
    here: NodeContext, vm: str, item: dict[str, Any], steps: Sequence[str], *, live: bool
) -> list[str]:
    """Run the adoption ``steps`` for ``vm``; return notes. Only the disk copy can be cancelled."""
    runner, cluster = here.runner, with_current_filesystems(load(_with_item(here, item)))
    entry = domain_desired.find(cluster, vm)
    folder, notes = cluster.folder_of(entry), []
    if not host.type_at(mount := folder.rpartition("/")[0]):
        raise KvmhaError(f"{mount} is not mounted", hint="salt-run kvmha.status")
    shut_down = partial(
        local_domain.shut_down,
        runner,
        vm,
        timeout=entry.stop_timeout.total_seconds(),
        on_progress=here.tell,
    )
    actions: dict[str, tuple[str, Callable[[], object]]] = {
        "shutdown": ("shutting down", shut_down),
        "xml": ("writing its domain XML", partial(write_xml, here, vm, item)),
        "resource": ("adding its resource", partial(add_resource, here, vm, item, live=live)),
        "definition": ("undefining it", partial(local_domain.release, runner, cluster, vm)),
        "managed": ("letting Pacemaker manage it", partial(_manage, here, vm, folder, live=live)),
    }
    with tasks.running(folder, ADOPTION, here.node, here.tell) as task:
        if "copy" in steps:
            notes = Transfer(runner, folder).run(Originals(runner, cluster), task)
        for stage, act in (actions[step] for step in steps if step != "copy"):
            task.enter(stage)
            act()
        task.conclude(f"to check what is left: salt-run kvmha.adopt_vm {vm} test=True")
    return notes


def write_xml(here: NodeContext, vm: str, item: dict[str, Any]) -> str:
    """Write the domain XML, merged with ``item``, to the VM's filesystem; return its path."""
    path, root = _checked_xml(here, vm, item)
    files.write(path, domain.render(root), mode=0o600)
    return path


def _checked_xml(here: NodeContext, vm: str, item: dict[str, Any]) -> tuple[str, domain.Element]:
    cluster = load(with_passwords(_with_item(here, item), here.minion.pillar))
    vm_spec = domain_desired.find(cluster, vm)
    path = xml_path(cluster, vm_spec)
    root = domain.parse(local_domain.xml(here.runner, vm, inactive=True, secrets=True))
    new = adoption_desired.adopted_xml(cluster, vm_spec, root)
    refuse_taken(cluster, vm_spec, new, None)
    require_accepted(Libvirt(here.runner), new, None, f"virsh edit {vm}, or correct its entry")
    return path, new


def add_resource(
    here: NodeContext, vm: str, item: dict[str, Any], *, live: bool
) -> tuple[Plan, Plan]:
    """Add the VM's resource, unmanaged if ``live``; return the changes made, and those left."""
    desired = _resource(here, vm, item)
    if live:
        (meta,) = desired.tree.xpath("//primitive[@id=$id]/meta_attributes[1]", id=vm_resource(vm))
        domain.add(meta, "nvpair", name="is-managed", value="false")
    return resources.apply(here.runner, desired, allow=Disruption.RESOURCE_RESTART)


@looks
def rehearse(here: NodeContext, vm: str, item: dict[str, Any], steps: Sequence[str]) -> Plan:
    """Dry-run the adoption ``steps``: raise their errors, or return Pacemaker's plan.

    The plan assumes that the VM is off.
    """
    if "xml" in steps:
        _checked_xml(here, vm, item)
    return resources.plan(here.runner, _resource(here, vm, item))


def _resource(here: NodeContext, vm: str, item: dict[str, Any]) -> DesiredCib:
    pillar = here.minion.pillar
    return of_one_vm(pillar, here.minion.grains, load_own(pillar, _with_item(here, item)), vm)


def _manage(here: NodeContext, vm: str, folder: str, *, live: bool) -> None:
    """Let Pacemaker manage ``vm``.

    With ``live``, first wait until Pacemaker's probe has found the VM running here. Otherwise
    Pacemaker would start the VM a second time.
    """

    def unseen() -> str:
        hosts = [*retries.hosts(pacemaker.status(here.runner), vm_resource(vm))]
        found = f"Pacemaker finds {vm} on {', '.join(hosts) or 'no node'} (hint: see crm_mon -1r)"
        return "" if hosts == [here.node] else found

    if live:
        root = domain.parse(files.read(f"{folder}/{vm}.xml") or "")
        mark = marker(owned(root), asked_memory(root), ())  # so that the pillar can unplug devices
        Libvirt(here.runner).change(vm, "metadata", xml=mark)
        eventually(unseen, timeout=here.cluster.deadlines.resources.total_seconds(), interval=1)
    allow = Disruption.RELOAD if live else Disruption.RESOURCE_RESTART
    local_domain.manage(here.runner, vm_resource(vm), allow)


def _with_item(here: NodeContext, item: dict[str, Any]) -> dict[str, Any]:
    """Return the pillar with the untrusted VM entry ``item`` added, after checking its paths."""
    pillar = here.minion.pillar
    adoption_desired.refuse_elsewhere(load_own(pillar), files_beside({"vms": [item]}, pillar))
    return with_vm(here.minion.document, item)[0]
