"""Configure SBD on a node and initialize its shared disks."""

from collections.abc import Callable
from typing import Any

from kvmha.core.converge import checked
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.states import converged, own_function

__opts__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


def managed(name: str, spec: dict[str, Any] | None = None, allow: str = "reload") -> dict[str, Any]:
    """Ensure SBD is configured on this node: settings, watchdog, start timeout and service.

    Without ``fencing.sbd`` in the pillar, ensures that sbd does not start with the cluster. Starts
    and stops nothing. Changing the settings of a running sbd has the impact *cluster_stop*: they
    take effect when the cluster services on this node restart.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``reload``.

    .. code-block:: yaml

        SBD is ready to start with the cluster:
          sbd.managed: []
    """
    return converged(__salt__, __opts__, name, "sbd.plan", "sbd.apply", spec, allow=allow)


def initialized(
    name: str, spec: dict[str, Any] | None = None, allow: str = "data_loss"
) -> dict[str, Any]:
    """Ensure every SBD disk has a header with the cluster's timeouts.

    Run this on one node only. A correct header is never rewritten, so running nodes are not
    affected. Data is overwritten only on disks listed in ``consent:overwrite`` in the pillar.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param str allow: Highest impact allowed. Default: ``data_loss``.

    .. code-block:: yaml

        SBD disks are initialized:
          sbd.initialized: []
    """
    return converged(
        __salt__, __opts__, name, "sbd.device_plan", "sbd.device_apply", spec, allow=allow
    )


def header_present(
    name: str, spec: dict[str, Any] | None = None, timeout: float = 0
) -> dict[str, Any]:
    """Wait until the first node of a new cluster has written the SBD headers.

    Run this on the other nodes, where sbd cannot start without the headers.

    :param dict spec: Cluster configuration. Default: the pillar key ``kvmha`` of this minion.
    :param int timeout: Seconds to wait. Default: 0.

    .. code-block:: yaml

        SBD headers are present:
          sbd.header_present:
            - timeout: 1800
    """
    return checked(
        name,
        missing=lambda: own_function(__salt__, "sbd.header_missing")(spec),
        test=__opts__["test"],
        timeout=timeout,
        interval=5,
    )
