"""Create and mount OCFS2 filesystems."""

from collections.abc import Callable
from typing import Any

from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def formatted(
    name: str,
    filesystem: str | None = None,
    spec: dict[str, Any] | None = None,
    allow: str = "data_loss",
) -> dict[str, Any]:
    """Ensure an OCFS2 filesystem exists on its disk.

    Run this on one node only. A matching filesystem is not formatted again. Data is overwritten
    only on disks listed in ``consent:overwrite`` in the pillar.

    :param str filesystem: Name in ``storage.filesystems``. Default: ``name``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``data_loss``.

    .. code-block:: yaml

        Filesystem vmstore exists:
          ocfs2.formatted:
            - filesystem: vmstore
    """
    target = filesystem or name
    return converged(
        __salt__, __opts__, name, "ocfs2.plan", "ocfs2.apply", target, spec, allow=allow
    )


def stack_ready(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure this node can mount OCFS2 under Pacemaker. Safe at any time.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        OCFS2 uses the Pacemaker stack:
          ocfs2.stack_ready: []
    """
    return converged(
        __salt__, __opts__, name, "ocfs2.stack_plan", "ocfs2.stack_apply", spec, allow=allow
    )


def remounted(
    name: str, spec: dict[str, Any] | None = None, allow: str = "reload"
) -> dict[str, Any]:
    """Ensure the mounted OCFS2 filesystems have ``sync`` and ``barrier=1``. Safe at any time.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        OCFS2 keeps flushed writes:
          ocfs2.remounted: []
    """
    return converged(
        __salt__, __opts__, name, "ocfs2.remount_plan", "ocfs2.remount_apply", spec, allow=allow
    )


def mounted(
    name: str,
    filesystem: str | None = None,
    spec: dict[str, Any] | None = None,
    allow: str = "reload",
) -> dict[str, Any]:
    """Ensure an OCFS2 filesystem is mounted, now and at boot, in a cluster without Pacemaker.

    ``spec`` contains only ``cluster``, ``nodes`` and ``storage``. The o2cb cluster must be online
    and the disk formatted.

    :param str filesystem: Name in ``storage.filesystems``. Default: ``name``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        vmstore is mounted:
          ocfs2.mounted:
            - filesystem: vmstore
            - spec: {{ pillar["ocfs2"] | json }}
            - require:
              - o2cb: o2cb is online
    """
    return _mount(name, filesystem or name, spec, allow, mounted=True)


def unmounted(
    name: str,
    filesystem: str | None = None,
    spec: dict[str, Any] | None = None,
    allow: str = "resource_restart",
) -> dict[str, Any]:
    """Ensure an OCFS2 filesystem is not mounted, now or at boot. Its data is kept.

    :param str filesystem: Name in ``storage.filesystems``. Default: ``name``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``resource_restart``.

    .. code-block:: yaml

        vmstore is not mounted:
          ocfs2.unmounted:
            - filesystem: vmstore
            - spec: {{ pillar["ocfs2"] | json }}
    """
    return _mount(name, filesystem or name, spec, allow, mounted=False)


def _mount(
    name: str, filesystem: str | None, spec: dict[str, Any] | None, allow: str, *, mounted: bool
) -> dict[str, Any]:
    return converged(
        __salt__,
        __opts__,
        name,
        "ocfs2.mount_plan",
        "ocfs2.mount_apply",
        filesystem,
        spec,
        mounted=mounted,
        allow=allow,
    )
