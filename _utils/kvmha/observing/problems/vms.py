"""The problems of virtual machines, addresses and resources."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from kvmha.core.errors import Problem
from kvmha.core.names import vm_resource
from kvmha.core.plan import restart_command
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Adoption, Catalogues, Hypervisor, Restarts, Tasks, known
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import capacity, pinned
from kvmha.observing.problems.status import Place, Status
from kvmha.stack.pillar import acceptance_vm
from kvmha.stack.resources.retries import ACTION_FAILED, FAILED_BEFORE, GIVEN_UP, KEPT_OFF
from kvmha.stack.vms.actions.snapshots import listing
from kvmha.stack.vms.domain.disk_differences import BEFORE_RESTART
from kvmha.stack.vms.files.tasks.record import DISK_MOVE

NOT_DEPLOYED = "NOT_DEPLOYED"


def twice(_spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the VMs, addresses and quorums that exist twice."""
    for vm in status.vms:
        if len(vm.nodes) > 1:
            text = f"{vm.name} RUNS ON {' AND '.join(vm.nodes)}: risk of data corruption"
            hint = "immediately run virsh destroy on all hosts but one"
            yield Problem("", text, hint, "VM_TWICE")
    for place in status.addresses:
        if len(place.nodes) > 1:
            text = f"address {place.address} is on {' and '.join(place.nodes)} at once"
            yield Problem("", text, code="ADDRESS_TWICE")
    quorate = [part for part in status.partitions if part.quorate]
    if len(quorate) > 1 and not set(quorate[0].members) & set(quorate[1].members):
        text = "two partitions have quorum: both may run the same VMs"
        yield Problem("", text, code="QUORUM_TWICE")


def places(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield VMs and addresses that are in transition, nowhere, paused, or misplaced."""
    if not any(node.runs_pacemaker for node in status.snapshot.nodes):
        return
    with_installer = {vm.resource for vm in spec.vms if vm.install.is_unattended}
    for place in (*status.vms, *status.addresses):
        label = f"address {place.address}" if place.address else place.name
        if transition := status.snapshot.transition(place.resource):
            yield Problem("", transition.text(label), "", "IN_TRANSITION", place.resource)
        elif is_hidden(status, place) or len(place.nodes) > 1:
            continue
        elif not status.snapshot.has_resource(place.resource):
            is_stray = place.nodes and place.resource not in with_installer
            if is_stray or not status.snapshot.is_excused(place.resource):
                yield _without_resource(status, place, label)
        elif not place.nodes and not place.believed:
            if place.address or any(vm.name == place.name for vm in spec.vms):
                yield from _down(spec, status, place, label)
        elif set(place.nodes) != set(place.believed):
            text = f"{label} is {_on(place.nodes)}, but Pacemaker reports it {_on(place.believed)}"
            # What runs without Pacemaker's knowledge could be started a second time by any job.
            yield Problem("", text, "", "MISPLACED", "" if place.nodes else place.resource)
        elif not place.address and _is_held_by_move(status, place):
            text = f"a disk of {label} is being moved: do not migrate or resume the VM"
            hint = "if the move was interrupted, run salt-run kvmha.deploy"
            yield Problem("", text, hint, "DISK_MOVING", place.resource)
        elif not place.address and place.nodes == status.snapshot.paused(place.name):
            yield _paused(status, place)


def _is_held_by_move(status: Status, place: Place) -> bool:
    """A copy that is under way is no problem: other jobs go on beside it."""
    host = status.snapshot.node(place.nodes[0])
    moves, tasks = known(host.moves), known(host.tasks)
    is_copied = tasks is not None and DISK_MOVE in tasks.jobs.get(place.name, "")
    is_moving = moves is not None and place.name in moves.moving
    return is_moving and (not is_copied or bool(status.snapshot.paused(place.name)))


def _paused(status: Status, place: Place) -> Problem:
    host = status.snapshot.node(place.nodes[0])
    text = f"{place.name} is paused on {place.nodes[0]}"
    hint = f"run virsh resume {place.name} there"
    if place.name in host.require(Hypervisor).io_paused:
        causes = host.require(Hypervisor).io_causes
        text += f": {causes.get(place.name, 'its storage is full or gives errors')}"
        hint = "free some space or repair the storage; it then resumes by itself"
    if host.require(Hypervisor).domains[place.name] == "pmsuspended":
        text = f"{place.name} is asleep on {place.nodes[0]}"
        hint = f"run virsh dompmwakeup {place.name} there, and turn off sleep in the guest"
    usage = read.vm_snapshots.get(place.name) if (read := known(host.catalogues)) else None
    if usage and (begun := usage.catalogue.begun):
        hint = f"do not resume it by hand: {begun.command_line(place.name)}"
    return Problem("", text, hint, "VM_PAUSED", place.resource)


def _without_resource(status: Status, place: Place, label: str) -> Problem:
    outside = f", but is active {_on(place.nodes)}" if place.nodes else ""
    if backup := status.deleted.get(label):
        hint = (
            "salt-run kvmha.drift shows by whom; to bring it back, deploy or see salt-run"
            f" kvmha.restore {backup} only=cib/{place.resource} test=True"
        )
        return Problem("", f"{label} was deleted from the cluster{outside}", hint, NOT_DEPLOYED)
    text = f"{label} is not in the cluster yet{outside}"
    return Problem("", text, "salt-run kvmha.plan shows what is missing", NOT_DEPLOYED)


def adopted_down(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the adopted VMs that do not run. No job waits for them: kvmha did not start them."""
    for place in status.vms[len(spec.vms) :]:
        is_known = status.snapshot.has_resource(place.resource)
        if is_known and not (place.nodes or place.believed):
            yield from _down(spec, status, place, place.name)


def _down(spec: ClusterSpec, status: Status, place: Place, label: str) -> Iterator[Problem]:
    if label in pinned.waiting(spec, status.snapshot):
        return
    if not status.snapshot.is_stopped(place.resource):
        subject = place.name if place.resource == vm_resource(place.name) else place.resource
        code = "ADDRESS_DOWN" if place.address else "VM_DOWN"
        hint = f"salt-run kvmha.explain {subject}"
        text = f"{label} is not running"
        if (host := spec.pins.get(label)) and not status.snapshot.is_member(host):
            text += f": it is pinned to {host}"
            hint = "it starts when that host is back"
        elif reason := capacity.shortage(status.snapshot, place.resource):
            text = f"{label} waits for memory: {reason}"
            hint = "it starts when there is room: bring a host back, or stop another VM"
        yield Problem("", text, hint, code, place.resource)


def is_hidden(status: Status, place: Place) -> bool:
    """Tell whether nobody can say if a VM or address is where Pacemaker has it."""
    return status.snapshot.cannot_tell(place.believed, is_address=bool(place.address))


def _on(nodes: tuple[str, ...]) -> str:
    return f"on {' and '.join(nodes)}" if nodes else "not running"


def resources(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the resources that have failed, and do not run well by now."""
    for view in status.snapshot.views.values():
        for name, states in view.troubles.items():
            bad = [state for state in states if state != "unmanaged"]
            if bad:
                text = f"resource {name} is {' and '.join(bad)}"
                yield Problem("", text, "", "RESOURCE_FAILED", _if_service(status, name))
    outlooks, vms = _outlooks(status), {vm.resource: vm.name for vm in spec.vms}
    for failure in status.failures:
        name, outlook = outlooks.get(failure, ("", ACTION_FAILED))
        hint = f"fix the cause, then crm_resource --cleanup{f' --resource {name}' if name else ''}"
        hosts = ", ".join(status.snapshot.active_on(name))
        if name in vms and not hosts and not status.snapshot.is_stopped(name):
            hint = f"fix the cause; to try at once, run salt-run kvmha.start_vm {vms[name]}"
        elif _is_retried(status, name):
            hint = "fix the cause"
        if outlook == ACTION_FAILED:
            yield Problem("", f"failed: {failure}", hint, ACTION_FAILED, _if_service(status, name))
        elif outlook == GIVEN_UP:
            limit = f"it runs on {hosts}, but cannot fail over"
            end = limit if hosts else "Pacemaker will not retry"
            if _is_retried(status, name):
                end = f"{limit} until the next retry" if hosts else "the cluster tries again"
            yield Problem(
                "", f"failed: {failure}; {end}", hint, GIVEN_UP, _if_service(status, name)
            )


def _is_retried(status: Status, resource: str) -> bool:
    return any(resource in view.retried for view in status.snapshot.views.values())


def _if_service(status: Status, resource: str) -> str:
    """Return ``resource`` if it is a VM or an address; others are needed by the whole cluster."""
    is_address = any(place.resource == resource for place in status.addresses)
    return resource if is_address or status.snapshot.vm_of(resource) else ""


def past_failures(status: Status) -> Iterator[Problem]:
    """Yield the failures of resources that run well by now: Pacemaker goes on listing them."""
    notes = {
        FAILED_BEFORE: ("but failed earlier", "clear the failure"),
        KEPT_OFF: ("but is banned from the node where it failed", "lift the ban"),
    }
    for failure, (name, outlook) in _outlooks(status).items():
        if outlook in notes:
            text, purpose = notes[outlook]
            hint = f"to {purpose}, run on a node: crm_resource --cleanup --resource {name}"
            yield Problem("", f"{name} is running, {text}: {failure}", hint, outlook)


def unlisted(spec: ClusterSpec, status: Status) -> Iterator[Problem]:
    """Yield the VMs that run though the pillar does not have them."""
    snapshot = status.snapshot
    listed = {place.name for place in status.vms} | {vm.name for vm in spec.former_vms}
    for vm, hosts in snapshot.places.items() if snapshot.each(Adoption) else ():
        if vm not in listed:
            text = f"{vm} runs {_on(hosts)}, but is not in the pillar"
            resource, page = snapshot.resource_of(vm), "existing-vms.md"
            if resource in snapshot.adopted:
                page = "adopt-cluster.md#adopted-vms"
            elif snapshot.active_on(resource):
                page = "changes.md#remove-a-vm"
            hint = acceptance_vm.REMOVAL if vm == acceptance_vm.NAME else f"docs/how-to/{page}"
            yield Problem("", text, hint, code="VM_UNLISTED")


def restarts_pending(status: Status, on_other_disks: Collection[str] = ()) -> Iterator[Problem]:
    """Yield the VMs that run with less than is written for them.

    A restart of a VM that runs ``on_other_disks`` than its XML names could boot old data.
    """
    for restarts in status.snapshot.each(Restarts).values():
        for vm, changes in restarts.pending.items():
            text = f"restart pending: the next start of {vm} applies: {', '.join(changes)}"
            hint = BEFORE_RESTART if vm in on_other_disks else restart_command(vm)
            yield Problem("", text, hint, "RESTART_PENDING")


def busy(snapshot: Snapshot) -> Iterator[Problem]:
    """Yield the jobs on VMs. A node finishes them also when their command was interrupted."""
    jobs = {vm: job for it in snapshot.each(Tasks).values() for vm, job in it.jobs.items()}
    for vm, job in jobs.items():
        yield Problem("", f"{vm} is busy with {job}", code="VM_BUSY")


def snapshots(snapshot: Snapshot) -> Iterator[Problem]:
    """Yield the snapshots that are unfinished, old or large."""
    usages = {
        vm: it
        for read in snapshot.each(Catalogues).values()
        for vm, it in read.vm_snapshots.items()
    }
    for vm, usage in usages.items():
        yield from listing.notes(vm, usage, snapshot.time)


def _outlooks(status: Status) -> dict[str, tuple[str, str]]:
    """Return failure -> its resource, and the code of what comes of it; in order."""
    return {
        failure: (view.failed.get(failure, ""), view.outlook.get(failure, ACTION_FAILED))
        for view in status.snapshot.views.values()
        for failure in view.failures
    }
