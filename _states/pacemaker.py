"""Manage the cluster's CIB."""

from collections.abc import Callable
from typing import Any

from kvmha.core.converge import committed
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged, own_function

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def configured(
    name: str,
    spec: dict[str, Any] | None = None,
    part: str = "vms",
    allow: str = "reload",
    settle: str | int = 0,
) -> dict[str, Any]:
    """Ensure that the CIB matches the pillar, keeping unmanaged objects by default.

    Safe on several nodes at once: one applies the change, and the others find nothing to change.
    A run starts one program, or four if there are changes, regardless of the number of objects.

    spec (dict)
        Cluster configuration, or an export. Default: the pillar key ``kvmha``.
    part (str)
        Last stage to include: ``fencing``, ``locking``, ``filesystems`` or ``vms``. Each
        includes the earlier stages. Default: ``vms``.
    allow (str)
        Highest permitted impact. Default: ``reload``. ``resource_restart`` permits restarting,
        stopping or moving resources.
    settle (str or int)
        How long to wait for the cluster to finish its actions: seconds, or a duration such as
        ``5min``. Default: 0 (wait only if a VM or an address moves).

    .. code-block:: yaml

        fencing is configured:
          pacemaker.configured:
            - part: fencing
    """
    return committed(
        name,
        plan=lambda: own_function(__salt__, "pacemaker.plan")(spec, part),
        apply=lambda: own_function(__salt__, "pacemaker.apply")(
            spec, part, allow=allow, settle=settle
        ),
        test=__opts__["test"],
        allow=allow,
    )


def vm_absent(
    name: str, vm: str = "", spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that a VM with ``state: absent`` is removed from the cluster, keeping its disks.

    vm (str)
        Name of the VM. Default: the state's name.
    spec (dict)
        Cluster configuration. Default: the pillar key ``kvmha``.
    allow (str)
        Highest permitted impact. Default: ``reload``. A running VM is shut down first, which
        requires ``resource_restart``.

    .. code-block:: yaml

        VM ap1 is out of the cluster:
          pacemaker.vm_absent:
            - vm: ap1
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "pacemaker.vm_absent_plan",
        "pacemaker.vm_absent_apply",
        vm or name,
        spec,
        allow=allow,
    )
