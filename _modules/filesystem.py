"""Create XFS and ext4 on shared disks, and write test files to cluster filesystems.

XFS and ext4 are mounted by one node at a time.
"""

from functools import partial
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.stack.pillar import load_own
from kvmha.stack.storage import marks

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(filesystem: str, spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Plan the creation of an XFS or ext4 filesystem. Changes nothing.

    An existing filesystem is recognized by its type and label. Other data on the disk causes an
    error that describes it, unless ``consent:overwrite`` in the pillar lists the disk; the impact
    is then *data_loss*. A disk that is in use is always refused.

    :param str filesystem: Name in ``storage.filesystems``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :return: The plan.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 filesystem.plan data
    """
    return handlers.filesystems.Local(_here(spec), filesystem).plan().to_dict()


@user_errors
def apply(
    filesystem: str, spec: dict[str, Any] | None = None, expect: str | None = None
) -> dict[str, Any]:
    """Create an XFS or ext4 filesystem.

    Run this on one node only. Mounts nothing. If formatting is interrupted, the next run starts it
    again.

    :param str filesystem: Name in ``storage.filesystems``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str expect: Digest of the reviewed plan. The call fails if the plan has changed.
    :return: The plan that was applied.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 filesystem.apply data
    """
    return handlers.filesystems.Local(_here(spec), filesystem).apply(expect).to_dict()


@user_errors
def write_test_files(spec: dict[str, Any] | None = None, mark: str = "") -> dict[str, Any]:
    """Write a small test file to each cluster filesystem that is mounted on this node.

    Cluster validation then checks that all nodes read the same content (``kvmha_observe.node`` with
    ``thorough``).

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str mark: Determines the content, together with the node's name. Default: empty.
    :return: ``marked``, the checksum of the file on each filesystem.

    CLI Example:

    .. code-block:: bash

        salt '*' filesystem.write_test_files mark=monday
    """
    cluster = load_own(__pillar__, spec)
    return {"marked": marks.write(cluster, cluster.name_of_minion(__opts__["id"]), mark)}
