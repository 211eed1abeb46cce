"""Write Prometheus metrics of the cluster for node_exporter on each node.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.host import platforms
from kvmha.stack.monitoring import metrics_timer
from kvmha.stack.monitoring.desired import Here
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import own_document
from kvmha.unattended import metrics

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the changes needed for this node to match ``monitoring``. Changes nothing.

    Without ``monitoring`` in the pillar, the plan removes any earlier setup.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_metrics.plan
    """
    return metrics_timer.plan(Runner(), _here(spec)).to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply the plan: set up the metrics timer and the exporter service.

    Safe at any time: the cluster is not affected. ``expect`` (string, optional) is the digest of
    the approved plan. The call fails if the current plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_metrics.apply
    """
    runner, node = Runner(), _here(spec)
    plan = metrics_timer.plan(runner, node)
    return plan.carry_out(expect, lambda: metrics_timer.apply(runner, node, plan)).to_dict()


@user_errors
def show(spec: dict[str, Any] | None = None) -> str:
    """Return this node's current metrics in the Prometheus text format. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_metrics.show
    """
    here = _here(spec)
    return metrics.render(here.spec, metrics.observe(Runner(), here.spec, here.settings))


def _here(spec: dict[str, Any] | None) -> Here:
    document = own_document(__pillar__, spec)
    cluster = load(document)
    node = cluster.name_of_minion(__opts__["id"])
    platform = platforms.for_grains(__grains__)
    return Here(cluster, document, platform, node, metrics_timer.is_exporter_installed(platform))
