"""Manage o2cb, the classic OCFS2 cluster stack: cluster.conf, settings and membership.

For a cluster without Pacemaker, ``spec`` contains only ``cluster``, ``nodes`` and ``storage``.
"""

from functools import partial
from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.model.storage_part import HasStorage
from kvmha.stack import handlers
from kvmha.stack.host import platforms
from kvmha.stack.pillar import load_storage
from kvmha.stack.pillar.document import own_document
from kvmha.stack.storage.ocfs2 import o2cb

__grains__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan cluster.conf, the o2cb settings and the start at boot. Changes nothing.

    Other clusters in cluster.conf, and other settings, are kept.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' o2cb.plan
    """
    return handlers.filesystems.O2cbFiles(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write cluster.conf and the o2cb settings, and enable the service.

    Safe at any time: nothing is started.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt '*' o2cb.apply
    """
    return handlers.filesystems.O2cbFiles(_here(spec)).apply(expect).to_dict()


@user_errors
def online_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the steps that bring the o2cb cluster online on this node. Changes nothing.

    Fails while a volume of another stack or cluster is mounted, because the kernel runs only one at
    a time. Timeouts cannot change while a volume is mounted; differences are reported as notes.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' o2cb.online_plan
    """
    return handlers.filesystems.O2cbOnline(_here(spec)).plan().to_dict()


@user_errors
def online_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Start o2cb, register the nodes and set the timeouts. Mounts nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt '*' o2cb.online_apply
    """
    return handlers.filesystems.O2cbOnline(_here(spec)).apply(expect).to_dict()


@user_errors
def absent_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the removal of this node from the o2cb cluster. Changes nothing.

    Fails while a volume is mounted.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host3 o2cb.absent_plan
    """
    return o2cb.plan_absent(Runner(), _load(spec), _config()).to_dict()


@user_errors
def absent_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Stop and disable o2cb, and remove the cluster from cluster.conf.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host3 o2cb.absent_apply
    """
    return o2cb.apply_absent(Runner(), _load(spec), _config(), expect).to_dict()


@user_errors
def status(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the kernel's cluster stack, members, timeouts and OCFS2 mounts. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.

    CLI Example:

    .. code-block:: bash

        salt '*' o2cb.status
    """
    return o2cb.status(Runner(), _load(spec))


def _config() -> str:
    return platforms.for_grains(__grains__).o2cb_config


def _load(spec: dict[str, Any] | None) -> HasStorage:
    return load_storage(own_document(__pillar__, spec))
