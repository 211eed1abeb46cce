"""Figures of the cluster for Prometheus, on a node."""

from kvmha.salt_adapter.modules import loadable
from kvmha.salt_adapter.states import converged

__version__ = "0.1.0"
__virtualname__ = "kvmha_metrics"


def __virtual__():
    return loadable(__virtualname__, __version__)


def managed(name, spec=None, allow="reload"):
    """Ensure this node writes its figures, and runs the exporter, as ``monitoring`` says.

    Safe at any time. Without ``monitoring`` in the pillar nothing is written, and what was set
    up before is taken out. On a platform without ha_cluster_exporter that is said, and no
    failure.

    .. code-block:: yaml

        Prometheus metrics are configured:
          kvmha_metrics.managed: []
    """
    return converged(__salt__, __opts__, name, "kvmha_metrics.plan", spec, allow=allow)
