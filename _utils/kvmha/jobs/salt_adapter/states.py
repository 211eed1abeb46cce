"""Adds error handling and history entries to kvmha's Salt states, and runs their plan and apply."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping
from typing import Any, ParamSpec

from kvmha.core.converge import converge, is_for_the_user
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs.run_record import run_of
from kvmha.jobs.salt_adapter import commands

P = ParamSpec("P")
State = Callable[P, dict[str, Any]]


def user_errors(state: State[P]) -> State[P]:
    """Decorate a state so that an error which the user can fix becomes a failed result.

    The error's text is the comment. For any other error, Salt shows a traceback.
    """

    @functools.wraps(state)
    def call(*args: P.args, **kwargs: P.kwargs) -> dict[str, Any]:
        try:
            return state(*args, **kwargs)
        except Exception as error:
            if not is_for_the_user(error):
                raise
            name = args[0] if args else kwargs["name"]
            return {"name": name, "changes": {}, "result": False, "comment": str(error)}

    return call


def begins_deployment(state: State[P]) -> State[P]:
    """Decorate the planning state: add ``user_errors``, and open the deployment's history entry."""
    guarded = user_errors(state)

    @functools.wraps(state)
    def call(*args: P.args, **kwargs: P.kwargs) -> dict[str, Any]:
        salt = _salt_globals(state)
        if salt.get("__low__", {}).get("__sls__") == "kvmha.orch.deploy":  # others lack the end
            commands.begin_orchestration(salt)
        result = guarded(*args, **kwargs)
        if result["result"] is False:
            commands.refuse()
        else:
            commands.acts(list(result["changes"]))
        return result

    return call


def as_command(state: State[P]) -> State[P]:
    """Decorate a state that acts on one ``vm``: add ``user_errors``, and log it in the history."""
    guarded = user_errors(state)

    @functools.wraps(state)
    def call(*args: P.args, **kwargs: P.kwargs) -> dict[str, Any]:
        commands.begin_orchestration(_salt_globals(state), [str(kwargs.get("vm", ""))])
        result = guarded(*args, **kwargs)
        commands.end_orchestration([result])
        return result

    return call


def _salt_globals(state: State[P]) -> dict[str, Any]:
    """Return the globals of ``state``, together with Salt's variables for the current call.

    Salt injects these variables into the module that defines the state's outermost decorator. They
    are therefore found in this module's globals.
    """
    return {**globals(), **state.__globals__}


def end_record(name: str, results: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """Record the outcome of a deployment from the ``results`` of its states."""
    commands.end_orchestration(results.values())
    return {"name": name, "changes": {}, "result": True, "comment": "", "is_idle": True}


def when_due(state: State[P]) -> State[P]:
    """Decorate an orchestration state: add ``user_errors``, and skip it if no work is planned."""
    guarded = user_errors(state)

    @functools.wraps(state)
    def call(*args: P.args, **kwargs: P.kwargs) -> dict[str, Any]:
        name = args[0] if args else kwargs["name"]
        notes = run_of(state.__globals__["__context__"]).idle.get(str(name))
        if notes is None:
            return guarded(*args, **kwargs)
        result = {"name": name, "changes": {}, "result": True, "comment": "Nothing is due."}
        return result | {"is_idle": True, "plan": Plan(notes=notes).to_dict()}

    return call


def converged(
    salt: Mapping[str, Callable[..., Any]],
    opts: Mapping[str, Any],
    name: str,
    plan: str,
    apply: str,
    *arguments: Any,
    allow: str,
    **options: Any,
) -> dict[str, Any]:
    """Implement a node's state by calling the execution functions named ``plan`` and ``apply``.

    ``salt`` and ``opts`` are ``__salt__`` and ``__opts__``; ``arguments`` and ``options`` go to
    both functions. See ``kvmha.core.converge`` for the result.
    """
    return converge(
        name,
        plan=lambda: own_function(salt, plan)(*arguments, **options),
        apply=lambda digest: salt[apply](*arguments, expect=digest, **options),
        test=opts["test"],
        allow=allow,
    )


def own_function(salt: Mapping[str, Callable[..., Any]], name: str) -> Callable[..., Any]:
    """Return kvmha's execution function ``name``; raise KvmhaError if another module hides it.

    Salt gives a minion one file of each name, from the first of ``file_roots`` that has it.
    """
    if name not in salt:
        module = name.partition(".")[0]
        message = f"another module named {module} on this minion hides kvmha's module"
        hint = f"on the master, rename the other _modules/{module}.py, and sync the modules again"
        raise KvmhaError(message, hint=hint)
    return salt[name]
