"""A job stops for a sick VM only if it has made the VM sick, or would make it worse.

The address of a tier is treated like a VM: it may be down because its VM is.

In a large cluster, some VM often has a problem, and that must not prevent the update of a host. But
a job that has broken one VM must stop before it breaks the next.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Aspect, Host, known
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot
from kvmha.observing.problems.checks import needs_of, problems
from kvmha.observing.problems.guests import GUEST_CHECK_FAILED
from kvmha.observing.problems.status import combined
from kvmha.stack.resources.retries import GIVEN_UP
from kvmha.stack.vms.files.tasks.record import busy, is_blocking

_CHECKS = ("vms", "resources")
NEEDS = needs_of(_CHECKS)
_LASTING = ("VM_PAUSED", "DISK_MOVING", GIVEN_UP)  # these do not pass while a job waits


def of_vms(spec: ClusterSpec, snapshot: Snapshot) -> list[Problem]:
    """Return the problems of single VMs; their states come before their failed actions."""
    listed = problems(spec, combined(spec, snapshot), _CHECKS)
    return [problem for problem in listed if problem.resource]


def is_visible(snapshot: Snapshot) -> bool:
    """Tell whether the cluster lets VMs run. Otherwise the sick look like the healthy."""
    view = snapshot.quorate_view
    return view is not None and not view.options.get("stop_all_resources")


def sick(spec: ClusterSpec, snapshot: Snapshot) -> set[str]:
    """Return the resources with problems, except the VMs that wait for a shared filesystem."""
    mounts = {mount for host in snapshot.each(Host).values() for mount in host.mounts}
    stores = ((vm.resource, spec.filesystem_of(vm)) for vm in spec.vms)
    waiting = {name for name, it in stores if it and it.is_shared and it.mount not in mounts}
    return {problem.resource for problem in of_vms(spec, snapshot)} - waiting


def recovered(spec: ClusterSpec, snapshot: Snapshot) -> set[str]:
    """Return the excused resources that are seen to run well."""
    hosts = {name: snapshot.active_on(name) for name in snapshot.excused}
    seen = {it for it, on in hosts.items() if on and not snapshot.cannot_tell(on, is_address=False)}
    return seen - sick(spec, snapshot) if seen else seen


def harmed(
    spec: ClusterSpec, snapshot: Snapshot, nodes: Collection[str], *, later: bool = False
) -> list[Problem]:
    """Return the problems of the VMs that would have to leave ``nodes``, now or ``later``."""

    def hosts(resource: str) -> set[str]:
        return {*snapshot.active_on(resource), *snapshot.hosts(snapshot.vm_of(resource))}

    unwell = (it for it in of_vms(spec, snapshot) if it.code != GUEST_CHECK_FAILED)  # it migrates
    there = (it for it in unwell if not hosts(it.resource).isdisjoint(nodes))
    lasting = [problem for problem in there if not later or problem.code in _LASTING]
    return [*blocking_tasks(map(snapshot.node, nodes)), *lasting]


def blocking_tasks(nodes: Iterable[ObservedNode]) -> list[Problem]:
    """Return the tasks whose hours of work would be lost if ``nodes`` left the shared storage.

    Unknown tasks hold a member back too, unless its storage fails: it must be able to leave that.
    """
    found = []
    for node in nodes:
        if tasks := known(node.tasks):
            errors = (busy(vm, job) for vm, job in tasks.jobs.items() if is_blocking(job))
            found += [Problem("", error.message, error.hint, "VM_BUSY") for error in errors]
        elif node.was_asked(Aspect.TASKS) and node.is_quorate and not node.failing_mounts:
            hint = "repeat the command, or raise deadlines.check"
            found.append(Problem(node.name, node.unknown(Aspect.TASKS), hint, "UNOBSERVED"))
    return found


def notes(spec: ClusterSpec, snapshot: Snapshot) -> list[str]:
    """Return one line for each excused resource that is still sick."""
    first = {problem.resource: problem for problem in reversed(of_vms(spec, snapshot))}
    return [f"not caused by this job: {first[it].text()}" for it in snapshot.excused if it in first]
