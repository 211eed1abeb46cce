"""Write Prometheus metrics of the cluster for node_exporter on each node.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from functools import partial
from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.jobs.salt_adapter.step_context import step_context
from kvmha.stack import handlers
from kvmha.unattended import metrics

__virtual__ = virtual(globals())
_here = partial(step_context, globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the changes needed for this node to match ``monitoring``. Changes nothing.

    Without ``monitoring`` in the pillar, the plan removes any earlier setup.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_metrics.plan
    """
    return handlers.units.Metrics(_here(spec)).plan().to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Apply the plan: set up the metrics timer and the exporter service.

    Safe at any time: the cluster is not affected. ``expect`` (string, optional) is the digest of
    the approved plan. The call fails if the current plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_metrics.apply
    """
    return handlers.units.Metrics(_here(spec)).apply(expect).to_dict()


@user_errors
def show(spec: dict[str, Any] | None = None) -> str:
    """Return this node's current metrics in the Prometheus text format. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_metrics.show
    """
    node = handlers.units.Metrics(_here(spec)).inputs()
    return metrics.render(node.spec, metrics.observe(Runner(), node.spec, node.settings))
