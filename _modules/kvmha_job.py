"""Perform the steps of the master's jobs on a node. The names of steps are internal.

``spec`` (str) is the digest of the master's pillar, which must equal the minion's. If that pillar
has an error, ``deployed`` (dict) has the last deployed one, encrypted for each minion.
"""

from collections.abc import Callable, Mapping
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
from kvmha.stack.pillar.document import with_deployed

__grains__: dict[str, Any]
__opts__: dict[str, Any]
__pillar__: dict[str, Any]
__salt__: dict[str, Callable[..., Any]]
__virtual__ = virtual(globals())
_changing = partial(guard, salt=globals(), changes=True)


@user_errors
def look(
    name: str,
    arguments: dict[str, Any] | None = None,
    spec: str = "",
    deployed: dict[str, str] | None = None,
) -> dict[str, Any]:
    """Return the ``result`` of the step ``name``. Changes nothing.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.look operations.vm.listing.on_node.overview
    """
    with seldom_collected():
        return node_calls.answer(_minion("look", spec, deployed), "look", name, arguments or {})


@_changing
def act(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    arguments: dict[str, Any] | None = None,
    spec: str = "",
    confirm: str = "",
    test: bool | None = None,
    deployed: dict[str, str] | None = None,
) -> dict[str, Any]:
    """Perform the step ``name``, and return its ``result``.

    ``power_cuts`` and ``failed_migrations`` have the epoch time of each VM's last one on this host.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.act stack.vm_power.start confirm=alpha
    """
    return _perform(
        "act", name, arguments or {}, _minion("act", spec, deployed), confirm, test=test
    )


@_changing
def task(  # noqa: PLR0917 - Salt fills arguments by their names
    name: str,
    arguments: dict[str, Any] | None = None,
    spec: str = "",
    confirm: str = "",
    test: bool | None = None,
    deployed: dict[str, str] | None = None,
) -> dict[str, Any]:
    """Perform a step like ``act``, but one that may take hours. Other jobs do not wait for it.

    CLI Example:

    .. code-block:: bash

        salt ha-host1 kvmha_job.task operations.vm.snapshot.on_node.delete confirm=alpha
    """
    return _perform(
        "task", name, arguments or {}, _minion("task", spec, deployed), confirm, test=test
    )


def _perform(
    entry: str,
    name: str,
    arguments: dict[str, Any],
    minion: node_calls.Minion,
    confirm: str,
    *,
    test: bool | None,
) -> dict[str, Any]:
    """A minion that is no node has no cluster's name, so the step's name confirms its steps."""
    from kvmha.jobs.salt_adapter.caller import for_master  # noqa: PLC0415 - ADR 80

    is_of_any_minion = confirm == name and not node_calls.needs_node(node_calls.marked(entry, name))
    hit = name if is_of_any_minion else cluster_name({"__pillar__": minion.pillar})
    effect = f"performs the step {name}"
    if is_test(__opts__, test):
        return {"would": effect, "confirm": hit}
    refuse_unconfirmed(confirm, hit, effect)
    with for_master(__opts__):
        return node_calls.answer(minion, entry, name, arguments) | incidents()


def _minion(entry: str, spec: str, deployed: dict[str, str] | None) -> node_calls.Minion:
    digest, progress = str(spec or ""), partial(tell, __salt__, __opts__)
    pillar: Mapping[str, Any] = __pillar__
    sealed = deployed.get(__opts__["id"]) if isinstance(deployed, Mapping) else None
    if sealed:
        from kvmha.jobs.salt_adapter.seal import Keys  # noqa: PLC0415 - ADR 80

        pillar = with_deployed(pillar, Keys.with_master(__opts__).unseal_order(sealed), digest)
    return node_calls.Minion(
        Runner(), __opts__, pillar, __grains__, __salt__, digest, progress, entry == "look"
    )
