"""Remove nodes, grow and remove filesystems, set up the qdevice and apply cluster-wide changes."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.states import converged, when_due
from kvmha.operations.cluster.cluster_wide import on_master as cluster_wide
from kvmha.operations.deployment import qdevice
from kvmha.operations.host.removal import on_master as removal
from kvmha.operations.storage.filesystem_removal import on_master as filesystem_removal
from kvmha.operations.storage.storage_growth import on_master as growth

__context__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@when_due
def nodes_retired(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that former nodes are stopped and cannot rejoin. Runs on the master.

    A node that is still running needs *cluster_stop*. Its VMs are moved away first.

    .. code-block:: yaml

        Nodes that left the pillar have stopped:
          kvmha_maintenance.nodes_retired: []
    """
    master = Master.of_state(__opts__, __pillar__, __context__)
    return master.converged(name, removal.plan, removal.apply, spec=spec, allow=allow)


def nodes_forgotten(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that former nodes are removed from Pacemaker and SBD. They must be down.

    .. code-block:: yaml

        Former nodes are removed from Pacemaker and SBD:
          kvmha_maintenance.nodes_forgotten: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "kvmha_maintenance.forget_plan",
        "kvmha_maintenance.forget_apply",
        spec,
        allow=allow,
    )


@when_due
def qdevice_certified(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Set up qnetd on ``qdevice.minion`` and a certificate for each node. Runs on the master.

    .. code-block:: yaml

        All nodes have a qdevice certificate:
          kvmha_maintenance.qdevice_certified: []
    """
    master = Master.of_state(__opts__, __pillar__, __context__)
    return master.converged(name, qdevice.plan, qdevice.apply, spec=spec, allow=allow)


@when_due
def changed_together(name: str, allow: str = "reload") -> dict[str, Any]:
    """Apply the cluster-wide changes that ``kvmha.planned`` found. Runs on the master.

    .. code-block:: yaml

        Cluster-wide settings are changed on all nodes at once:
          kvmha_maintenance.changed_together: []
    """
    return cluster_wide.as_state(Master.of_state(__opts__, __pillar__, __context__), name, allow)


@when_due
def filesystems_removed(name: str, allow: str = "reload") -> dict[str, Any]:
    """Unmount the filesystems that have left the pillar, and keep their data. Runs on the master.

    Needs *resource_restart*. A filesystem that is in use is refused.

    .. code-block:: yaml

        Filesystems that left the pillar are unmounted:
          kvmha_maintenance.filesystems_removed: []
    """
    master = Master.of_state(__opts__, __pillar__, __context__)
    return master.converged(name, filesystem_removal.plan, filesystem_removal.apply, allow=allow)


@when_due
def storage_grown(name: str, kind: str = "filesystem") -> dict[str, Any]:
    """Grow mounted filesystems, or physical volumes, to fill their devices. Runs on the master.

    Each one waits until all hosts see the same size of its device.

    :param str kind: ``filesystem`` or ``pv``. Default: ``filesystem``.

    .. code-block:: yaml

        Filesystems fill their devices:
          kvmha_maintenance.storage_grown: []
    """
    master = Master.of_state(__opts__, __pillar__, __context__)
    return master.converged(name, growth.plan, growth.apply, kind=kind, allow="none")
