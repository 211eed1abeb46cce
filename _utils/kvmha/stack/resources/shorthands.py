"""What VMs, filesystems and fencing mean in Pacemaker's words, one file for each.

Resource names are ``fencing-sbd``, ``fencing-<name>``, ``dlm``, ``lvmlockd``, ``lv-<vg>-<lv>``,
``fs-<name>``, ``storage-watch``, ``uplink-watch``, ``vm-<name>``, and ``up-<vm>`` and
``vip-<tier>`` for tiers with an address; a clone is called like its primitive with ``-clone``
behind.
"""

from __future__ import annotations

from collections.abc import Collection
from itertools import chain

from kvmha.model.cib import Cib, Constraint
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.volumes import volumes
from kvmha.stack.resources import (
    fencing,
    lvm,
    placement,
    retry,
    storage,
    storage_watch,
    tiers,
    uplink_watch,
    vms,
)
from kvmha.stack.resources.parts import clone, values

PARTS = ("fencing", "locking", "filesystems", "vms")


def shorthand(
    spec: ClusterSpec, agent: str, parts: Collection[str] = PARTS, *, sctp: bool = True
) -> Cib:
    """Return the objects that ``parts`` of ``spec`` stand for.

    ``agent`` is the platform's ``stonith`` type for SBD, ``sctp`` tells whether DLM can speak that.
    Every VM has to have a filesystem.
    """
    fences = "fencing" not in spec.as_found
    resources = fencing.devices(spec, agent) if fences else []
    constraints: list[Constraint] = []
    if "locking" in parts and spec.storage.uses_dlm:
        resources.append(clone(storage.dlm(spec, sctp=sctp)))
        _add(resources, constraints, lvm.locking(spec))
    if "filesystems" in parts:
        _add(resources, constraints, lvm.activation(spec))
        for filesystem in spec.storage.filesystems:
            resources.append(storage.resource(filesystem))
            constraints += storage.constraints(spec, filesystem)
    whole = "vms" in parts
    if whole:
        _add(resources, constraints, lvm.activation(spec, for_vms=True))
        resources += storage_watch.resources(spec)
        constraints += storage_watch.mount_constraints(spec)
        stickiness = placement.stickiness(spec)
        for vm in spec.vms:
            resources.append(vms.primitive(spec, vm, stickiness.get(vm.resource)))
            constraints += vms.constraints(spec, vm)
        if spec.moves:
            constraints += [vms.keep_in_place(), vms.avoid_sick_hosts()]
        resources += tiers.resources(spec)
        resources += retry.resources(spec)
        constraints += [*placement.constraints(spec), *tiers.constraints(spec)]
        resources += uplink_watch.resources(spec)
        constraints += uplink_watch.constraints(spec, (*constraints, *spec.cib.constraints))
    return Cib(
        properties=values(
            (fencing.properties(spec) if fences else {})
            | (vms.default_properties(spec) if whole else {})
            | vms.properties(spec)
            | (placement.properties(spec) if whole else {})
        ),
        nodes=placement.nodes(spec) if whole else (),
        rsc_defaults=values(fencing.rsc_defaults(spec) if fences else {}),
        resources=tuple(resources),
        constraints=tuple(constraints),
        fencing_levels=fencing.levels(spec) if fences else (),
    )


def owners(spec: ClusterSpec) -> dict[str, str]:
    """Return the VM of each resource that is there for one VM alone, by the resource's id."""
    vms = (*spec.vms, *spec.former_vms)
    return {resource: vm.name for vm in vms for resource in of_vm(vm)} | lvm.owners(spec)


def of_vm(vm: Vm) -> tuple[str, ...]:
    """Return the ids of the resources that go with ``vm``, what stands on others first."""
    return f"up-{vm.name}", vm.resource


def former(spec: ClusterSpec) -> frozenset[str]:
    """Return the ids of the resources that a step of its own takes out: see ``state: absent``."""
    gone = (lvm.resources(volume) for volume in volumes(spec) if not volume.present)
    return frozenset(chain(*map(of_vm, spec.former_vms), *gone))


def _add(
    resources: list[Resource],
    constraints: list[Constraint],
    more: tuple[list[Resource], list[Constraint]],
) -> None:
    resources += more[0]
    constraints += more[1]
