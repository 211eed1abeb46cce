"""The context of a step's handler, made from the globals of a Salt module or from a node call."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, TypeVar

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.modules import guard
from kvmha.jobs.salt_adapter.progress_events import tell
from kvmha.stack.handlers import StepContext
from kvmha.stack.node_calls import Minion

R = TypeVar("R")


def step_context(salt: Mapping[str, Any], spec: Mapping[str, Any] | None) -> StepContext:
    """Return the context for an execution function with ``spec``; ``salt`` are its globals."""
    opts, pillar, functions = salt["__opts__"], salt["__pillar__"], salt["__salt__"]
    progress = partial(tell, functions, opts)
    minion = Minion(Runner(), opts, pillar, salt["__grains__"], functions, tell=progress)
    return StepContext(minion, spec)


def guarded_read(here: StepContext, read: Callable[[StepContext], R]) -> R:
    """Call ``read`` with the checks and errors of a read-only execution function.

    See ``user_errors``: it raises CommandExecutionError, and a plan gets ``cost`` and ``allow``.
    """

    def plan(spec: Mapping[str, Any] | None) -> R:
        """Changes nothing."""
        return read(StepContext(here.minion, spec))

    salt = {"__opts__": here.minion.opts, "__pillar__": here.minion.pillar}
    return guard(plan, salt, changes=False)(here.spec)
