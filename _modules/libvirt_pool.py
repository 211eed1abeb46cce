"""Manage libvirt storage pools and their volumes on this node.

The matching states are in ``libvirt_domain``. If libvirt does not respond because the cluster
has not started yet, its systemd sockets are started.
"""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(pool: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan defining a pool, starting it and enabling autostart. Changes nothing.

    :param str pool: Name of the pool.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_pool.plan images
    """
    return handlers.libvirt_objects.Pool(_here(spec), pool).plan().to_dict()


@user_errors
def apply(
    pool: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Define a pool from the pillar, start it and enable autostart.

    A missing directory is created. Any other storage must already exist.

    :param str pool: Name of the pool.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_pool.apply images
    """
    return handlers.libvirt_objects.Pool(_here(spec), pool).apply(expect).to_dict()


@user_errors
def absent_plan(pool: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the removal of a pool, keeping its contents. Changes nothing.

    Fails if running VMs or mounts use one of its volumes, and lists them.

    :param str pool: Name of the pool.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_pool.absent_plan old
    """
    return handlers.libvirt_objects.Absent(_here(spec), "pool", pool).plan().to_dict()


@user_errors
def absent_apply(
    pool: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Stop and undefine a pool, keeping its contents; fail if it is in use.

    :param str pool: Name of the pool.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_pool.absent_apply old
    """
    return handlers.libvirt_objects.Absent(_here(spec), "pool", pool).apply(expect).to_dict()


@user_errors
def volume_plan(volume: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation of a volume from the pillar. Changes nothing.

    :param str volume: Volume, as ``POOL/NAME``.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_pool.volume_plan images/seed.qcow2
    """
    return handlers.libvirt_objects.Volume(_here(spec), volume).plan().to_dict()


@user_errors
def volume_apply(
    volume: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Create a volume if it is missing; an existing volume is never overwritten.

    :param str volume: Volume, as ``POOL/NAME``.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_pool.volume_apply images/seed.qcow2
    """
    return handlers.libvirt_objects.Volume(_here(spec), volume).apply(expect).to_dict()


@user_errors
def volume_absent_plan(volume: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the deletion of a volume that has ``state: absent``. Changes nothing.

    Fails if the volume is in use or consent is missing. The error lists the users, or the
    consent entry to add.

    :param str volume: Volume, as ``POOL/NAME``.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_pool.volume_absent_plan images/old.raw
    """
    return handlers.libvirt_objects.AbsentVolume(_here(spec), volume).plan().to_dict()


@user_errors
def volume_absent_apply(
    volume: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Delete a volume and its data; fail if it is in use or consent is missing.

    :param str volume: Volume, as ``POOL/NAME``.
    :param dict spec: Configuration to use. Default: the pillar key ``kvmha``.
    :param str expect: Digest of a reviewed plan; fail if the plan differs. Default: no check.
    :return: The applied plan.

    CLI Example:

    .. code-block:: bash

        salt '*' libvirt_pool.volume_absent_apply images/old.raw
    """
    return handlers.libvirt_objects.AbsentVolume(_here(spec), volume).apply(expect).to_dict()
