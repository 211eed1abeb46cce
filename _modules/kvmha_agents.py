"""Install kvmha's resource agents on a node.

``spec`` is the document below the pillar key ``kvmha``. Default: the minion's own pillar.
"""

from typing import Any

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import user_errors
from kvmha.stack.pillar import load_own
from kvmha.stack.resources.agents import system_install as agents

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__virtual__ = virtual(globals())


@user_errors
def plan(spec: dict[str, Any] | None = None) -> dict[str, Any]:
    """Return the agents that this node lacks, or has in another version. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_agents.plan
    """
    return agents.plan(load_own(__pillar__, spec)).to_dict()


@user_errors
def apply(spec: dict[str, Any] | None = None, expect: str | None = None) -> dict[str, Any]:
    """Write the agents. Safe at any time: VMs keep running.

    ``expect`` (string, optional) is the digest of the approved plan. The call fails if the current
    plan differs.

    CLI Example:

    .. code-block:: bash

        salt '*' kvmha_agents.apply
    """
    cluster = load_own(__pillar__, spec)
    node = cluster.name_of_minion(__opts__["id"])
    return agents.plan(cluster).carry_out(expect, lambda: agents.apply(Runner(), node)).to_dict()
