"""Manage multipath, which combines several paths to a disk into one device."""

from functools import partial
from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.storage.multipath import multipath

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the multipath configuration of this node. Changes nothing.

    Data disks queue and SBD disks do not, also on maps that the pillar does not define.
    Other settings in multipath.conf are kept. The impact is *reload*: maps in use stay available.
    A change that would rename one of them is refused.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' multipath.plan
    """
    return handlers.san.Multipath(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write multipath.conf, start and enable multipathd, and rebuild an initrd with multipath.

    If multipath rejects the file, the previous version is restored and the call fails.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 multipath.apply
    """
    return handlers.san.Multipath(_here(spec)).apply(expect).to_dict()


@user_errors
def alias_absent_plan(alias: str) -> dict[str, Any]:
    """Plan the removal of a multipath alias. Changes nothing.

    :param str alias: Multipath alias.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' multipath.alias_absent_plan oldstore
    """
    return multipath.plan_absent(alias).to_dict()


@user_errors
def alias_absent_apply(alias: str, expect: str | None = None) -> dict[str, Any]:
    """Remove a multipath alias. The disk stays available under its WWID. Refused while in use.

    :param str alias: Multipath alias.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt '*' multipath.alias_absent_apply oldstore
    """
    plan = multipath.plan_absent(alias)
    return plan.carry_out(expect, lambda: multipath.apply_absent(Runner(), alias)).to_dict()


@user_errors
def status() -> dict[str, Any]:
    """List the multipath maps of this node. Changes nothing.

    :return: ``maps``, each with its ``wwid`` and the number of ``active`` paths.

    CLI Example:

    .. code-block:: bash

        salt '*' multipath.status
    """
    return {"maps": multipath.maps(Runner())}
