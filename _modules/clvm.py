"""Manage shared LVM volume groups, locked by lvmlockd or clvmd under Pacemaker.

Change a group or a volume from one node only, while Pacemaker runs the locking daemon there.
"""

from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.pillar import load_own
from kvmha.stack.storage.lvm import conf, devices_file, lvm

__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def config_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the locking settings and the device filter in this node's lvm.conf. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' clvm.config_plan
    """
    cluster = load_own(__pillar__, spec)
    return Plan.joined((conf.plan_config(cluster), devices_file.plan(Runner(), cluster))).to_dict()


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
    cluster, runner = load_own(__pillar__, spec), Runner()
    plan = Plan.joined((conf.plan_config(cluster), devices_file.plan(runner, cluster)))
    plan.refuse_stale(expect)
    conf.apply_config(cluster)
    devices_file.apply(runner, cluster)
    return plan.to_dict()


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
    return lvm.plan_group(Runner(), load_own(__pillar__, spec), vg).to_dict()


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
    return lvm.apply_group(Runner(), load_own(__pillar__, spec), vg, expect).to_dict()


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
    cluster = load_own(__pillar__, spec)
    if lvm.volume(cluster, lv).present:
        return lvm.plan_volume(Runner(), cluster, lv).to_dict()
    return lvm.plan_removal(Runner(), cluster, lv).to_dict()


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
    cluster = load_own(__pillar__, spec)
    if lvm.volume(cluster, lv).present:
        return lvm.apply_volume(Runner(), cluster, lv, expect).to_dict()
    return lvm.apply_removal(Runner(), cluster, lv, expect).to_dict()


@user_errors
def held_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan size updates for the volumes that are active on this node. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' clvm.held_plan
    """
    return lvm.plan_held(Runner(), load_own(__pillar__, spec)).to_dict()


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
    return lvm.apply_held(Runner(), load_own(__pillar__, spec), expect).to_dict()


@user_errors
def status(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the pillar's volume groups and volumes, with this node's locks. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.

    CLI Example:

    .. code-block:: bash

        salt '*' clvm.status
    """
    return lvm.status(Runner(), load_own(__pillar__, spec))
