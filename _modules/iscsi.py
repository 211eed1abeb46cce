"""Manage this node's iSCSI initiator name, node records and sessions.

CHAP passwords are read from the pillar key ``kvmha_secrets``. They never appear in plans, return
data, logs or the process list.
"""

from functools import partial
from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.storage.iscsi import iscsi

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan this node's login to the targets in the pillar. Changes nothing.

    The plan covers the initiator name, the iscsid service, and a session and node record (CHAP
    settings and timeouts) for each portal. Other targets are ignored. Changing the initiator name
    while sessions are open has the impact *resource_restart*.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' iscsi.plan
    """
    return handlers.san.Iscsi(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Configure the initiator and log in to the targets in the pillar.

    Never logs out. All logins are attempted, and each failure is reported with its cause and a
    hint.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 iscsi.apply
    """
    return handlers.san.Iscsi(_here(spec)).apply(expect).to_dict()


@user_errors
def logout_plan(target: str, portals: list[str] | None = None) -> dict[str, Any]:
    """Plan the logout from a target, or from some of its portals. Changes nothing.

    Fails if a disk that would disappear is in use, and reports what is using it.

    :param str target: IQN of the target.
    :param list portals: Portals to log out of. Default: all.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 iscsi.logout_plan iqn.2026-11.com.example:old
    """
    return iscsi.plan_out(target, portals or []).to_dict()


@user_errors
def logout_apply(
    target: str, portals: list[str] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Log out of a target and delete its node records.

    Refused while one of its disks is mounted, held by LVM or device-mapper, or open in a process.
    An unused multipath map is removed first.

    :param str target: IQN of the target.
    :param list portals: Portals to log out of. Default: all.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 iscsi.logout_apply iqn.2026-11.com.example:old
    """
    plan = iscsi.plan_out(target, portals or [])
    return plan.carry_out(expect, lambda: iscsi.apply_out(Runner(), plan)).to_dict()


@user_errors
def status() -> dict[str, Any]:
    """Show this node's iSCSI sessions. Changes nothing.

    :return: ``initiator``, this node's initiator name; ``sessions``, portals and disks by target.

    CLI Example:

    .. code-block:: bash

        salt '*' iscsi.status
    """
    sessions: dict[str, dict[str, list[str]]] = {}
    for path, disks in iscsi.sessions().items():
        sessions.setdefault(path.iqn, {})[path.where] = disks
    return {"initiator": iscsi.initiator_name(), "sessions": sessions}
