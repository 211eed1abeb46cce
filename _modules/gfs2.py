"""Manage GFS2 cluster filesystems under Pacemaker."""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.pillar import load_own
from kvmha.stack.storage.gfs2 import gfs2

__pillar__: dict[str, Any]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(filesystem: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation of a GFS2 filesystem, or of additional journals. Changes nothing.

    Journals are added only if the filesystem is mounted on this node. Other data on the disk causes
    an error that describes it, unless ``consent:overwrite`` in the pillar lists the disk; the
    impact is then *data_loss*. A disk that is in use is never formatted.

    :param str filesystem: Name in ``storage.filesystems``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 gfs2.plan data
    """
    return handlers.filesystems.Gfs2(_here(spec), filesystem).plan().to_dict()


@user_errors
def apply(
    filesystem: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Create a GFS2 filesystem, or add journals to it.

    Run this on one node only. Mounts nothing. If formatting is interrupted, the next run starts it
    again.

    :param str filesystem: Name in ``storage.filesystems``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 gfs2.apply data
    """
    return handlers.filesystems.Gfs2(_here(spec), filesystem).apply(expect).to_dict()


@user_errors
def status(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the lock table, journals and mount state of each GFS2 filesystem. Changes nothing.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.

    CLI Example:

    .. code-block:: bash

        salt '*' gfs2.status
    """
    return gfs2.status(load_own(__pillar__, spec))
