"""Builds the ``StepContext`` of a deployment step, and guards read-only calls that use one."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any, TypeVar

from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.modules import guard
from kvmha.jobs.salt_adapter.progress_events import tell
from kvmha.stack.handlers import StepContext
from kvmha.stack.node_calls import Minion

R = TypeVar("R")


def step_context(salt: Mapping[str, Any], spec: Mapping[str, Any] | None) -> StepContext:
    """Return the ``StepContext`` for a call of an execution function.

    ``salt`` holds the globals of the function's Salt module. ``spec``, if given, is a cluster
    definition that replaces the one in the pillar.
    """
    opts, pillar, functions = salt["__opts__"], salt["__pillar__"], salt["__salt__"]
    progress = partial(tell, functions, opts)
    minion = Minion(Runner(), opts, pillar, salt["__grains__"], functions, tell=progress)
    return StepContext(minion, spec)


def guarded_read(here: StepContext, read: Callable[[StepContext], R]) -> R:
    """Call the function ``read`` as if it were a read-only execution function.

    The checks of ``user_errors`` apply. kvmha's errors are raised as CommandExecutionError, and a
    returned plan gets the keys ``cost`` and ``allow``.
    """

    def plan(spec: Mapping[str, Any] | None) -> R:
        """Call ``read`` for the cluster definition ``spec``. Changes nothing."""
        return read(replace(here, spec=spec))

    salt = {"__opts__": here.minion.opts, "__pillar__": here.minion.pillar}
    return guard(plan, salt, changes=False)(here.spec)
