"""Manage VM definitions on shared filesystems, and libvirt's daemon, networks and pools."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged, own_function, user_errors

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def defined(
    name: str,
    spec: dict[str, Any] | None = None,
    vm: str = "",
    allow: str = "reload",
    live: bool = False,
) -> dict[str, Any]:
    """Ensure that a VM's directory, disks and domain XML exist on its shared filesystem.

    Missing disks are created; existing disks are never overwritten. To replace a disk that has
    disappeared with an empty one, set ``allow: data_loss``.

    Changes take effect at the next VM start. With ``live``, changes to balloon memory, the
    current number of vCPUs, disks and network interfaces take effect immediately where possible.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str vm: Name of the VM. Default: the state's name.
    :param str allow: Highest permitted impact. Default: ``reload``.
    :param bool live: Also change the VM if it is running on this node. Default: ``False``.

    .. code-block:: yaml

        VM web1 is on the shared filesystem:
          libvirt_domain.defined:
            - vm: web1
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_domain.plan",
        "libvirt_domain.apply",
        spec,
        vm or name,
        live=live,
        allow=allow,
    )


def running_updated(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that the VMs running on this node have all changes that need no restart.

    Unplugging a disk or network interface requires ``allow: resource_restart``.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        Change running VMs:
          libvirt_domain.running_updated: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_domain.running_plan",
        "libvirt_domain.running_apply",
        spec,
        allow=allow,
    )


def host_managed(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that libvirt is configured on this node and leaves starting VMs to the cluster.

    If qemu.conf changes, a running daemon is restarted. VMs keep running.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        libvirt leaves the virtual machines to the cluster:
          libvirt_domain.host_managed: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_domain.host_plan",
        "libvirt_domain.host_apply",
        spec,
        allow=allow,
    )


@user_errors
def host_recorded(name: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Ensure that the node that creates VMs knows this node's CPU models and machine types.

    The record is a cache, so writing it is not reported as a change. If it cannot be written, the
    state still succeeds, and new VMs get a CPU model that every server has.

    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.

    .. code-block:: yaml

        The host's hardware is known:
          libvirt_domain.host_recorded: []
    """
    record = own_function(__salt__, "libvirt_domain.record_host")
    comment = "Not recorded in test mode." if __opts__["test"] else record(spec) or "Recorded."
    return {"name": name, "changes": {}, "result": True, "comment": comment}


def network_defined(
    name: str,
    network: str = "",
    spec: dict[str, Any] | None = None,
    allow: str = "reload",
) -> dict[str, Any]:
    """Ensure that a network from the pillar is defined, active and set to autostart.

    Restarting a network that running VMs use requires ``allow: resource_restart``, because they
    may lose their link.

    :param str network: Name of the network. Default: the state's name.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        lan:
          libvirt_domain.network_defined: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_network.plan",
        "libvirt_network.apply",
        network or name,
        spec,
        allow=allow,
    )


def network_absent(
    name: str,
    network: str = "",
    spec: dict[str, Any] | None = None,
    allow: str = "reload",
) -> dict[str, Any]:
    """Ensure that a libvirt network does not exist, whether or not it is in the pillar.

    Fails if running VMs use the network, and lists them.

    :param str network: Name of the network. Default: the state's name.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        default:
          libvirt_domain.network_absent: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_network.absent_plan",
        "libvirt_network.absent_apply",
        network or name,
        spec,
        allow=allow,
    )


def pool_defined(
    name: str, pool: str = "", spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that a pool from the pillar is defined, active and set to autostart.

    A missing directory is created. Restarting a pool that is in use requires ``allow:
    resource_restart``.

    :param str pool: Name of the pool. Default: the state's name.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        images:
          libvirt_domain.pool_defined: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_pool.plan",
        "libvirt_pool.apply",
        pool or name,
        spec,
        allow=allow,
    )


def pool_absent(
    name: str, pool: str = "", spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that a libvirt pool does not exist.

    Its contents are kept. Fails if the pool is in use.

    :param str pool: Name of the pool. Default: the state's name.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        old:
          libvirt_domain.pool_absent: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_pool.absent_plan",
        "libvirt_pool.absent_apply",
        pool or name,
        spec,
        allow=allow,
    )


def volume_present(
    name: str, volume: str = "", spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure that a volume from the pillar exists.

    The pool must be active. An existing volume is left unchanged.

    :param str volume: Volume, as ``POOL/NAME``. Default: the state's name.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``reload``.

    .. code-block:: yaml

        images/seed.qcow2:
          libvirt_domain.volume_present: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_pool.volume_plan",
        "libvirt_pool.volume_apply",
        volume or name,
        spec,
        allow=allow,
    )


def volume_absent(
    name: str, volume: str = "", spec: dict[str, Any] | None = None, allow: str = "data_loss"
) -> dict[str, Any]:
    """Ensure that a volume with ``state: absent`` in the pillar is deleted.

    Requires consent for the volume's path. Fails if the volume is in use.

    :param str volume: Volume, as ``POOL/NAME``. Default: the state's name.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str allow: Highest permitted impact. Default: ``data_loss``.

    .. code-block:: yaml

        images/old.raw:
          libvirt_domain.volume_absent: []
    """
    return converged(
        __salt__,
        __opts__,
        name,
        "libvirt_pool.volume_absent_plan",
        "libvirt_pool.volume_absent_apply",
        volume or name,
        spec,
        allow=allow,
    )
