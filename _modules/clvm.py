"""Manage shared LVM volume groups, locked by lvmlockd or clvmd under Pacemaker.

Change a group or a volume from one node only, while Pacemaker runs the locking daemon there.
"""

from functools import partial
from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.pillar import load_own
from kvmha.stack.storage.lvm import lvm

__pillar__: dict[str, Any]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def config_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the locking settings and the device filter in this node's lvm.conf. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' clvm.config_plan
    """
    return handlers.lvm.Conf(_here(spec)).plan().to_dict()


@user_errors
def config_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write the locking settings and the device filter to this node's lvm.conf.

    Safe at any time: the resource agents set the same values when they start. Comments and other
    settings are kept. If LVM has a devices file, the disks of the volume groups are added to it.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt '*' clvm.config_apply
    """
    return handlers.lvm.Conf(_here(spec)).apply(expect).to_dict()


@user_errors
def vg_plan(vg: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation or extension of a volume group. Changes nothing.

    Other data on the disk causes an error that describes it, unless ``consent:overwrite`` in the
    pillar lists the disk; the impact is then *data_loss*.

    :param str vg: Name of the volume group.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 clvm.vg_plan vg-vms
    """
    return handlers.lvm.Group(_here(spec), vg).plan().to_dict()


@user_errors
def vg_apply(
    vg: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Create a volume group, or add disks to it. Disks are never removed.

    :param str vg: Name of the volume group.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 clvm.vg_apply vg-vms
    """
    return handlers.lvm.Group(_here(spec), vg).apply(expect).to_dict()


@user_errors
def lv_plan(lv: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation, extension or removal of a logical volume. Changes nothing.

    A volume is removed only if it has ``state: absent``.

    :param str lv: Logical volume, as ``vg/lv``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 clvm.lv_plan vg-vms/db1
    """
    return handlers.lvm.Volume(_here(spec), lv).plan().to_dict()


@user_errors
def lv_apply(
    lv: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Create or extend a logical volume, or remove it with consent.

    A new volume stays active on this node so that it can be filled or formatted. A volume that
    remains active on any node is not removed.

    :param str lv: Logical volume, as ``vg/lv``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 clvm.lv_apply vg-vms/db1
    """
    return handlers.lvm.Volume(_here(spec), lv).apply(expect).to_dict()


@user_errors
def held_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan size updates for the volumes that are active on this node. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' clvm.held_plan
    """
    return handlers.lvm.ActiveVolumes(_here(spec)).plan().to_dict()


@user_errors
def held_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Extend the exclusive volumes active on this node, and refresh the size of shared ones.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt '*' clvm.held_apply
    """
    return handlers.lvm.ActiveVolumes(_here(spec)).apply(expect).to_dict()


@user_errors
def status(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the pillar's volume groups and volumes, with this node's locks. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.

    CLI Example:

    .. code-block:: bash

        salt '*' clvm.status
    """
    return lvm.status(Runner(), load_own(__pillar__, spec))
