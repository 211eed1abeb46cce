"""Perform the steps of the master's jobs on a node. The names of steps are internal.

``spec`` (str) is the digest of the master's pillar, which must equal the minion's.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from kvmha.core.runner import Runner
from kvmha.health.system_incidents import incidents
from kvmha.jobs import system_node_calls as node_calls
from kvmha.pillar import load_own
from kvmha.salt_adapter.loading import virtual
from kvmha.salt_adapter.modules import disruptive, user_errors
from kvmha.salt_adapter.progress_events import tell

__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())


@user_errors
def look(name: str, arguments: dict[str, Any] | None = None, spec: str = "") -> dict[str, Any]:
    """Return the ``result`` of the step ``name``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.look operations.vm_list.system_node.details
    """
    return node_calls.answer(_here(spec), "look", name, arguments or {})


@user_errors
@disruptive("performs the step {name}")
def act(name: str, arguments: dict[str, Any] | None = None, spec: str = "") -> dict[str, Any]:
    """Perform the step ``name``, and return its ``result``.

    ``power_cuts`` and ``failed_migrations`` have the epoch time of each VM's last one on this host.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.act jobs.system_vm_power.start confirm=alpha
    """
    answer = node_calls.answer(_here(spec), "act", name, arguments or {})
    return answer | incidents()


@user_errors
@disruptive("performs the step {name}")
def task(name: str, arguments: dict[str, Any] | None = None, spec: str = "") -> dict[str, Any]:
    """Do the same as ``act`` for a step that may take hours. Other jobs do not wait for it.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.task operations.vm_snapshot.system_node.delete confirm=alpha
    """
    return node_calls.answer(_here(spec), "task", name, arguments or {}) | incidents()


def _here(spec: str) -> node_calls.NodeContext:
    """Steps work with the minion's own pillar: a caller's document could name any file."""
    cluster = load_own(__pillar__, str(spec) if spec else None)
    node = cluster.name_of_minion(__opts__["id"])
    return node_calls.NodeContext(Runner(), cluster, node, partial(tell, __salt__, __opts__))
