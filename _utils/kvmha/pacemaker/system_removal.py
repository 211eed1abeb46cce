"""Taking something that runs out of the cluster: it is stopped in its own time, then forgotten.

Of a resource that is no longer in the CIB Pacemaker knows no timeout: its stop would have the
default 20 s, and a node that takes longer would be fenced.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.host import system as host
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.cib import document as cib
from kvmha.pacemaker.cib.document import DesiredCib
from kvmha.pacemaker.desired import without
from kvmha.pacemaker.resources import of_vm
from kvmha.schema.cluster import ClusterSpec
from kvmha.schema.rule_helpers import known
from kvmha.vms.schema import Vm


def stop(
    runner: Runner,
    resource: str,
    seconds: float,
    on_progress: Callable[[str], None] = lambda _: None,
) -> None:
    """Stop ``resource`` everywhere, and wait for that; raise TimedOut after ``seconds``."""
    option = ["--meta", "--set-parameter", "target-role", "--parameter-value", "Stopped"]
    runner.run(["crm_resource", "--resource", resource, *option])
    pacemaker.settle(runner, seconds, on_progress)


def former(spec: ClusterSpec, name: str) -> Vm:
    """Return the VM ``name`` that the pillar calls absent; raise KvmhaError for any other."""
    for vm in spec.former_vms:
        if vm.name == name:
            return vm
    reason = (
        "lists it as present" if any(vm.name == name for vm in spec.vms) else "does not list it"
    )
    hint = f"set this under vms: {{name: {name}, memory: 1GiB, state: absent}}"
    raise KvmhaError(f"{name} stays in the cluster: the pillar {reason}", hint=hint)


def plan_vm(runner: Runner, spec: ClusterSpec, vm: Vm, desired: DesiredCib) -> Plan:
    """Return what it takes for the cluster to forget ``vm``; its disks and its XML stay.

    ``desired`` is all that the pillar says of the CIB: others may stand on the VM until that is
    there. Raises KvmhaError for a VM that is unknown, since its name may be another's, mistyped.
    """
    text = pacemaker.query(runner)
    if text is None:
        return Plan(notes=(pacemaker.NOT_RUNNING_HERE,))
    gone = replace(without(of_vm(vm)), owners=desired.owners)
    plan = pacemaker.plan(runner, gone, after=desired)
    if not plan:
        _refuse_unknown(spec, vm, text)
    return plan.noted(f"the disks and the XML of {vm.name} stay in {spec.folder_of(vm)}")


def remove_vm(runner: Runner, vm: Vm, seconds: float, on_progress: Callable[[str], None]) -> None:
    """Have the cluster stop ``vm`` and forget it; ``seconds`` is how long that may take.

    Raises KvmhaError where it does not stop: then it stays in the cluster.
    """
    resource = f"vm-{vm.name}"
    stop(runner, resource, seconds, on_progress)
    listed = pacemaker.status(runner)["resources"]
    if hosts := [node for entry in listed if entry["id"] == resource for node in entry["nodes"]]:
        hint = "check whether the VM or the cluster is in maintenance: salt NODE pacemaker.marks"
        raise KvmhaError(f"{vm.name} still runs on {', '.join(hosts)}", hint=hint)
    pacemaker.apply(runner, without(of_vm(vm)))


def _refuse_unknown(spec: ClusterSpec, vm: Vm, text: str) -> None:
    """Raise KvmhaError when there is no trace of ``vm``: no resource, and no folder."""
    mounts, places = host.mounts(), [filesystem.mount for filesystem in spec.storage.filesystems]
    if any(place not in mounts or Path(place, vm.name).is_dir() for place in places):
        return
    resources = cib.parse(text).iterfind("configuration/resources//*")
    ids = [resource.get("id", "") for resource in resources]
    names = [identity.removeprefix("vm-") for identity in ids if identity.startswith("vm-")]
    raise KvmhaError(
        f"{vm.name} is marked absent, but was not found: there is neither a resource vm-{vm.name} "
        f"nor a directory under {', '.join(places)}",
        hint=f"{known(vm.name, names)}; if the VM is already deleted, remove it from vms",
    )
