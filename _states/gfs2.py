"""Create GFS2 filesystems on shared disks."""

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
    """Ensure a GFS2 filesystem exists on its disk.

    Run this on one node only. A matching filesystem is not formatted again. Data is overwritten
    only on disks listed in ``consent:overwrite`` in the pillar.

    :param str filesystem: Name in ``storage.filesystems``. Default: ``name``.
    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``data_loss``.

    .. code-block:: yaml

        Filesystem data exists:
          gfs2.formatted:
            - filesystem: data
    """
    target = filesystem or name
    return converged(__salt__, __opts__, name, "gfs2.plan", "gfs2.apply", target, spec, allow=allow)
