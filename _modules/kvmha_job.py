"""Perform the steps of the master's jobs on a node. The names of steps are internal.

``spec`` (str) is the digest of the master's pillar, which must equal the minion's.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from kvmha.core.memo import seldom_collected
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.loading import virtual
from kvmha.jobs.salt_adapter.modules import (
    cluster_name,
    guard,
    is_test,
    refuse_unconfirmed,
    user_errors,
)
from kvmha.jobs.salt_adapter.progress_events import tell
from kvmha.observing.readers.incidents import incidents
from kvmha.stack import node_calls

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())
_changing = partial(guard, salt=globals(), changes=True)


@user_errors
def look(name: str, arguments: dict[str, Any] | None = None, spec: str = "") -> dict[str, Any]:
    """Return the ``result`` of the step ``name``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.look operations.vm.listing.on_node.overview
    """
    with seldom_collected():
        return _answer("look", name, arguments or {}, spec)


@_changing
def act(
    name: str,
    arguments: dict[str, Any] | None = None,
    spec: str = "",
    confirm: str = "",
    test: bool | None = None,
) -> dict[str, Any]:
    """Perform the step ``name``, and return its ``result``.

    ``power_cuts`` and ``failed_migrations`` have the epoch time of each VM's last one on this host.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.act stack.vm_power.start confirm=alpha
    """
    return _perform("act", name, arguments or {}, spec, confirm, test=test)


@_changing
def task(
    name: str,
    arguments: dict[str, Any] | None = None,
    spec: str = "",
    confirm: str = "",
    test: bool | None = None,
) -> dict[str, Any]:
    """Perform a step like ``act``, but one that may take hours. Other jobs do not wait for it.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.task operations.vm.snapshot.on_node.delete confirm=alpha
    """
    return _perform("task", name, arguments or {}, spec, confirm, test=test)


def _perform(
    entry: str, name: str, arguments: dict[str, Any], spec: str, confirm: str, *, test: bool | None
) -> dict[str, Any]:
    """A minion that is no node has no cluster's name, so the step's name confirms its steps."""
    from kvmha.jobs.salt_adapter.caller import for_master  # noqa: PLC0415 - ADR 80

    is_of_any_minion = confirm == name and not node_calls.needs_node(node_calls.marked(entry, name))
    hit = name if is_of_any_minion else cluster_name(globals())
    effect = f"performs the step {name}"
    if is_test(__opts__, test):
        return {"would": effect, "confirm": hit}
    refuse_unconfirmed(confirm, hit, effect)
    with for_master(__opts__):
        return _answer(entry, name, arguments, spec) | incidents()


def _answer(entry: str, name: str, arguments: dict[str, Any], spec: str) -> dict[str, Any]:
    digest, progress = str(spec or ""), partial(tell, __salt__, __opts__)
    minion = node_calls.Minion(
        Runner(), __opts__, __pillar__, __grains__, __salt__, digest, progress, entry == "look"
    )
    return node_calls.answer(minion, entry, name, arguments)
