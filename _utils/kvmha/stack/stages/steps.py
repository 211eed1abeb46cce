"""The kinds of rows in the table of a deployment, which is ``kvmha.operations.deployment.stages``."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import KW_ONLY, field
from typing import Any

from kvmha.core.immutable import immutable


@immutable
class Step:
    """The Salt state ``state`` on the nodes, with the ID ``id``. ``function`` plans it, if any.

    Both get ``arguments``, unless the state has other ``options``. ``allow`` is the disruption
    that the state permits by itself. It runs only after the steps in ``needs`` have succeeded.

    ``is_once``: only the leader runs it. ``disks`` must be there before it can be planned.
    ``reads_storage``: planning it may block on a shared filesystem. ``is_partial``: another step
    with this function plans its changes, too. ``drift`` is its name in the status, which compares
    one that ``is_slow`` only on request.

    A step is due where its plan has changes, and on all nodes when a step with one of the states
    in ``due_with`` has changes anywhere. If it ``affects_all``, its changes make every step due.
    """

    id: str
    state: str
    function: str = ""
    arguments: Mapping[str, Any] = field(default_factory=dict)
    _: KW_ONLY
    options: Mapping[str, Any] | None = None
    allow: str = "reload"
    needs: tuple[str, ...] = ()
    is_once: bool = False
    disks: tuple[str, ...] = ()
    reads_storage: bool = False
    is_partial: bool = False
    drift: str = ""
    is_slow: bool = False
    due_with: tuple[str, ...] = ()
    affects_all: bool = False


@immutable
class NodeSls:
    """The SLS ``kvmha.node.NAME``, which the orchestration applies in its state ``id``.

    A highstate has no health checks, so there it waits for ``needs``: names of other SLS files,
    or IDs of steps. An SLS that the cluster does not use can still be applied by itself.

    A row ``is_foreseen`` if no earlier step can give it work that its plan does not show.
    """

    id: str
    name: str
    steps: tuple[Step, ...]
    _: KW_ONLY
    needs: tuple[str, ...] = ()
    is_used: bool = True
    is_foreseen: bool = False

    @property
    def sls(self) -> str:
        """Its name for Salt."""
        return f"kvmha.node.{self.name}"

    @property
    def is_once(self) -> bool:
        """Whether only the leader applies it."""
        return all(step.is_once for step in self.steps)


@immutable
class MasterStep:
    """The Salt state ``state`` on the master; its plan may come from the nodes' ``function``.

    It is due if it ``is_always`` so, if its plan has changes, or with the states or stages in
    ``due_with``. One with a ``gate`` is also due while the cluster has that gate's problems.
    """

    id: str
    state: str
    options: Mapping[str, Any] = field(default_factory=dict)
    _: KW_ONLY
    function: str = ""
    drift: str = ""
    gate: str = ""
    due_with: tuple[str, ...] = ()
    is_always: bool = False
    affects_all: bool = False
    is_used: bool = True
    is_foreseen: bool = False


@immutable
class Stage:
    """Rows that run in order, announced by ``name`` and ``text``. The outer stages have none."""

    name: str
    text: str
    rows: tuple[NodeSls | MasterStep, ...]
