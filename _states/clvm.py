"""Manage shared LVM volume groups and their logical volumes."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def configured(
    name: str, spec: dict[str, Any] | None = None, allow: str = "none"
) -> dict[str, Any]:
    """Ensure this node's lvm.conf has the locking settings and the device filter. Safe at any time.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``none``.

    .. code-block:: yaml

        LVM locking is configured:
          clvm.configured: []
    """
    return converged(
        __salt__, __opts__, name, "clvm.config_plan", "clvm.config_apply", spec, allow=allow
    )


def vg_created(
    name: str, vg: str | None = None, spec: dict[str, Any] | None = None, allow: str = "data_loss"
) -> dict[str, Any]:
    """Ensure a volume group exists and includes all its disks.

    Run this on one node only, while the locking daemon is running. Data is overwritten only on
    disks listed in ``consent:overwrite`` in the pillar.

    :param str vg: Name of the volume group. Default: ``name``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``data_loss``.

    .. code-block:: yaml

        Volume group vg-vms exists:
          clvm.vg_created:
            - vg: vg-vms
    """
    group = vg or name
    return converged(
        __salt__, __opts__, name, "clvm.vg_plan", "clvm.vg_apply", group, spec, allow=allow
    )


def lv_present(
    name: str, lv: str | None = None, spec: dict[str, Any] | None = None, allow: str = "none"
) -> dict[str, Any]:
    """Ensure a logical volume exists with the desired size. Volumes are never shrunk.

    Run this on one node only. Replacing a volume that has gone missing needs ``data_loss``.

    :param str lv: Logical volume, as ``vg/lv``. Default: ``name``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``none``.

    .. code-block:: yaml

        Volume vg-vms/db1 exists:
          clvm.lv_present:
            - lv: vg-vms/db1
    """
    return _volume(name, lv or name, spec, allow)


def lv_absent(
    name: str, lv: str | None = None, spec: dict[str, Any] | None = None, allow: str = "data_loss"
) -> dict[str, Any]:
    """Ensure a logical volume with ``state: absent`` is removed.

    Run this on one node only. Requires consent for the volume's path in the pillar. Fails while the
    volume is active on any node.

    :param str lv: Logical volume, as ``vg/lv``. Default: ``name``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``data_loss``.

    .. code-block:: yaml

        Volume vg-vms/old1 is removed:
          clvm.lv_absent:
            - lv: vg-vms/old1
    """
    return _volume(name, lv or name, spec, allow)


def sizes_current(
    name: str, spec: dict[str, Any] | None = None, allow: str = "none"
) -> dict[str, Any]:
    """Ensure the volumes that are active on this node have the desired size.

    Run this on every node. An exclusive volume can be extended only where it is active, and a
    shared volume must be refreshed after another node has extended it.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``none``.

    .. code-block:: yaml

        Active volumes have the desired size:
          clvm.sizes_current: []
    """
    return converged(
        __salt__, __opts__, name, "clvm.held_plan", "clvm.held_apply", spec, allow=allow
    )


def _volume(name: str, lv: str | None, spec: dict[str, Any] | None, allow: str) -> dict[str, Any]:
    return converged(
        __salt__, __opts__, name, "clvm.lv_plan", "clvm.lv_apply", lv, spec, allow=allow
    )
