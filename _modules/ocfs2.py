"""Manage OCFS2 cluster filesystems, under Pacemaker or on the o2cb stack.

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
from kvmha.stack.pillar import load_storage
from kvmha.stack.pillar.document import own_document
from kvmha.stack.storage.ocfs2 import mounts, ocfs2

__pillar__: dict[str, Any]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(filesystem: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation of an OCFS2 filesystem. Changes nothing.

    An existing filesystem is recognized by its label and cluster name. Other data on the disk
    causes an error that describes it, unless ``consent:overwrite`` in the pillar lists the disk;
    the impact is then *data_loss*. A disk that is in use is never formatted.

    :param str filesystem: Name in ``storage.filesystems``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 ocfs2.plan vmstore
    """
    return handlers.filesystems.Ocfs2(_here(spec), filesystem).plan().to_dict()


@user_errors
def apply(
    filesystem: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Create an OCFS2 filesystem with mkfs.ocfs2.

    Run this on one node only. Mounts nothing. If formatting is interrupted, the next run starts it
    again.

    :param str filesystem: Name in ``storage.filesystems``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 ocfs2.apply vmstore
    """
    return handlers.filesystems.Ocfs2(_here(spec), filesystem).apply(expect).to_dict()


@user_errors
def stack_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the setup that this node needs to mount OCFS2 under Pacemaker. Changes nothing.

    The plan loads the kernel modules now and at boot, selects the cluster stack ``pcmk``, and
    disables o2cb. It is safe to apply at any time.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' ocfs2.stack_plan
    """
    return handlers.filesystems.PacemakerStack(_here(spec)).plan().to_dict()


@user_errors
def stack_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Prepare this node to mount OCFS2 under Pacemaker. Mounts nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt '*' ocfs2.stack_apply
    """
    return handlers.filesystems.PacemakerStack(_here(spec)).apply(expect).to_dict()


@user_errors
def remount_plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the remount of each OCFS2 that lacks ``sync`` or ``barrier=1``. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' ocfs2.remount_plan
    """
    return handlers.filesystems.Flushes(_here(spec)).plan().to_dict()


@user_errors
def remount_apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Add ``sync`` and ``barrier=1`` to this node's OCFS2 mounts. Interrupts no VM.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt '*' ocfs2.remount_apply
    """
    return handlers.filesystems.Flushes(_here(spec)).apply(expect).to_dict()


@user_errors
def mount_plan(
    filesystem: str, spec: dict[str, Any] | None = None, mounted: bool = True
) -> dict[str, Any]:
    """Plan the mount of an OCFS2 filesystem on this node, now and at boot. Changes nothing.

    Only for clusters without Pacemaker, which otherwise manages the mounts.

    :param str filesystem: Name in ``storage.filesystems``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param bool mounted: ``False`` unmounts instead. Default: ``True``.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt '*' ocfs2.mount_plan vmstore spec='{...}'
    """
    return mounts.plan(_load(spec), filesystem, mounted=mounted).to_dict()


@user_errors
def mount_apply(
    filesystem: str,
    spec: dict[str, Any] | None = None,
    expect: str | None = None,
    mounted: bool = True,
) -> dict[str, Any]:
    """Mount or unmount an OCFS2 filesystem, and update /etc/fstab.

    :param str filesystem: Name in ``storage.filesystems``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :param bool mounted: ``False`` unmounts instead. Default: ``True``.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt '*' ocfs2.mount_apply vmstore spec='{...}'
    """
    return mounts.apply(Runner(), _load(spec), filesystem, expect, mounted=mounted).to_dict()


@user_errors
def status(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return this node's cluster stack and the state of each OCFS2 filesystem. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.

    CLI Example:

    .. code-block:: bash

        salt '*' ocfs2.status
    """
    return ocfs2.status(Runner(), _load(spec))


def _load(spec: dict[str, Any] | None) -> HasStorage:
    return load_storage(own_document(__pillar__, spec))
