"""Turn the adapters in ``MODULE.py`` into functions of the Salt module ``MODULE``.

An adapter keeps a released function that only the master called. It takes the module's globals and
the released arguments, calls a typed node function, and returns the released keys. Its docstring
has the call that the tests of all public functions make. The manual does not list it.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping
from types import ModuleType
from typing import Any, TypeVar

from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.jobs.salt_adapter.modules import disruptive, user_errors
from kvmha.jobs.salt_adapter.progress_events import tell
from kvmha.stack.host.homes import housed
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import own_document

Salt = Mapping[str, Any]  # the globals of a Salt module: ``__salt__``, ``__opts__``, ``__pillar__``
Spec = dict[str, Any] | None
Answer = dict[str, Any]
F = TypeVar("F", bound=Callable[..., Any])


def disrupts(act: str, *, hits: str = "cluster") -> Callable[[F], F]:
    """Give an adapter ``confirm`` and ``test``: see ``disruptive``."""

    def mark(adapter: F) -> F:
        vars(adapter)["consent"] = disruptive(act, hits=hits)
        return adapter

    return mark


@immutable
class _MinionWithSpec(Minion):
    """Released functions take a caller's ``spec``, which ``user_errors`` has checked."""

    spec: Spec = None

    @property
    def document(self) -> Mapping[str, Any]:
        return own_document(self.pillar, self.spec)


def minion_of(salt: Salt, spec: Spec = None) -> Minion:
    """Return the first argument of a function that needs no pillar."""
    opts, pillar, functions = salt["__opts__"], salt["__pillar__"], salt["__salt__"]
    grains, progress = salt["__grains__"], functools.partial(tell, functions, opts)
    return _MinionWithSpec(Runner(), opts, pillar, grains, functions, tell=progress, spec=spec)


def context(salt: Salt, spec: Spec = None) -> NodeContext:
    """Return the first argument of a node function; ``spec`` replaces the minion's document."""
    minion, cluster = minion_of(salt, spec), load_own(salt["__pillar__"], spec)
    node = cluster.name_of_minion(minion.opts["id"])
    return NodeContext(minion.runner, housed(cluster), node, minion.tell, minion=minion)


def adapters(salt: Salt, module: ModuleType) -> dict[str, Callable[..., Any]]:
    """Return the public functions of ``module``, bound to ``salt``, with ``user_errors``."""
    return {
        name: _bound(adapter, salt)
        for name, adapter in inspect.getmembers(module, inspect.isfunction)
        if adapter.__module__ == module.__name__ and not name.startswith("_")
    }


def _bound(adapter: Callable[..., Any], salt: Salt) -> Callable[..., Any]:
    def call(*args: Any, **kwargs: Any) -> Any:
        return adapter(salt, *args, **kwargs)

    _, *parameters = inspect.signature(adapter, eval_str=True).parameters.values()
    vars(call).update(__signature__=inspect.Signature(parameters), module_globals=salt)
    call.__name__ = adapter.__name__
    call.__doc__ = adapter.__doc__  # for ``as_promised``
    call.__module__ = salt["__name__"]  # Salt leaves out a module's imported functions
    consent = vars(adapter).get("consent")
    function = user_errors(consent(call) if consent else call)
    function.__doc__ = "Kept for programs that were written for an earlier release."
    return function
