"""Decorators for Salt's execution and runner functions: errors, confirmation and test mode."""

from __future__ import annotations

import atexit
import functools
import gc
import inspect
from collections.abc import Callable, Mapping
from dataclasses import asdict
from typing import Any, ParamSpec, TypeVar

from kvmha.core import read_only, signals
from kvmha.core.cost import meter
from kvmha.core.errors import InvalidInput, KvmhaError, Refused, of_system, refuse_options
from kvmha.core.memo import cached_query
from kvmha.core.names import confirmation, confirms
from kvmha.core.plan import Plan
from kvmha.core.salt_commands import salt_call
from kvmha.core.secrets import without_values
from kvmha.jobs.salt_adapter import misplaced
from kvmha.jobs.salt_adapter.arguments import by_name, open_to_any, unknown, without_salts
from kvmha.jobs.salt_adapter.internal_errors import reporting_errors
from kvmha.jobs.salt_adapter.log import hide_unclosed
from kvmha.jobs.salt_adapter.screen import for_people
from kvmha.stack.pacemaker.cib.masking import masking
from kvmha.stack.pillar import allowance, inline_secrets
from kvmha.stack.pillar.document import OwnDocument, files_beside, secrets_of

P = ParamSpec("P")
R = TypeVar("R")
Name = TypeVar("Name", str, str | None)

hide_unclosed()


def exit_status(context: dict[str, Any], well: bool) -> dict[str, Any]:
    """Set the runner's exit status (0 if ``well``), and return it as ``{"retcode": ...}``.

    ``salt-run`` reads it from the result, and events from ``context``, the runner's
    ``__context__``.
    """
    context["retcode"] = int(not well)
    return {"retcode": int(not well)}


def is_for_people(opts: Mapping[str, Any], function: str) -> bool:
    """Return True if ``function`` was called directly by salt-run, without ``--out``.

    The result is then shown as text. Programs, which use ``--out`` or the API, get the data.
    """
    return opts.get("fun") == f"kvmha.{function}" and not opts.get("output")


def typed(function: Callable[P, R]) -> Callable[..., Any]:
    """Decorate a runner function to convert its arguments to their annotated types.

    An invalid argument or a signal is returned as ``problems``, since ``salt-run`` would print a
    traceback. The signature shown to Salt accepts any keyword, so that unknown ones are reported
    here: ``salt-run`` would exit with 0, and salt-api would drop them silently.
    """
    from kvmha.jobs.salt_adapter.commands import recorded  # noqa: PLC0415 - ADR 80

    signature = inspect.signature(function)
    vars(function)["__signature__"] = open_to_any(signature)
    run = recorded(function, as_promised(function.__globals__)(reporting_errors(function)))

    def failed(*problems: str) -> dict[str, Any]:
        return exit_status(function.__globals__["__context__"], False) | {"problems": [*problems]}

    def answered(args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        is_local = _is_local_call(function.__globals__.get("__opts__", {}))
        kwargs = without_salts(signature, kwargs, is_local=is_local)
        if problems := unknown(f"kvmha.{function.__name__}", signature, kwargs):
            return failed(*problems)
        asked = misplaced.Call(function.__name__, signature, args, kwargs)
        listed = args if function.__code__.co_flags & inspect.CO_VARARGS else ()
        try:
            given = by_name(signature, () if listed else args, kwargs)
            asked.refuse_several(given)
        except KvmhaError as error:
            return failed(str(error), *asked.guesses())
        except TypeError as error:  # salt-run would exit with 0
            hint = f"salt-run -d kvmha.{function.__name__}"
            return failed(f"{error} (hint: {hint})", *asked.guesses())
        for name in ("silent", "interval"):
            if given.get(name, 0) < 0:
                return failed(f"{name} must not be negative")
        answer: Any = {"retcode": 1}
        with signals.noted() as received, asked.watched():
            answer = asked.explained(run(*listed, **given))
        if received and isinstance(answer, dict) and answer.get("retcode"):
            hint = "repeat the command to do what is left"
            return failed(f"interrupted by {received[0]} (hint: {hint})")
        return answer

    @functools.wraps(function)
    def call(*args: Any, **kwargs: Any) -> Any:
        atexit.register(gc.freeze)  # collecting Salt's objects at exit takes a tenth of a command
        answer, opts = answered(args, kwargs), function.__globals__.get("__opts__", {})
        return for_people(answer, opts) if is_for_people(opts, function.__name__) else answer

    return call


def as_promised(salt: Mapping[str, Any]) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Return a decorator that enforces read-only mode if a docstring has "Changes nothing".

    ``salt`` has ``__opts__``. ``typed`` and ``user_errors`` include this decorator.
    """

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        if not read_only.is_promised(function.__doc__):
            return function

        @functools.wraps(function)
        def call(*args: P.args, **kwargs: P.kwargs) -> R:
            own = read_only.Call(
                function.__name__,
                is_remote=not _is_local_call(salt.get("__opts__", {})),
                has_document=bool(kwargs.get("pillar")) or _is_foreign(kwargs.get("spec")),
            )
            with read_only.during(read_only.current() or own):
                return function(*args, **kwargs)

        return call

    return decorate


def _is_foreign(spec: object) -> bool:
    return isinstance(spec, Mapping) and not isinstance(spec, OwnDocument)


def own_path(opts: Mapping[str, Any], path: Name) -> Name:
    """Return the local file ``path``; raise KvmhaError if a remote caller has passed it.

    A daemon performs remote calls (``salt``, salt-api, another minion) as its own user, usually
    root, so a remote caller could read and replace any file. ``opts`` is ``__opts__``, where Salt
    notes the program that read its configuration.
    """
    if path and not _is_local_call(opts):
        hint = f"use {salt_call()} on that host, or pass the file's content to an export as text="
        if opts.get("__role") == "master":
            hint = "use salt-run on the master"
        raise KvmhaError(f"{path}: file paths are accepted only in local calls", hint=hint)
    return path


def _is_local_call(opts: Mapping[str, Any]) -> bool:
    """Return True if the caller is salt-call or salt-run on this host, and not a daemon."""
    return str(opts.get("__cli", "")).endswith(("salt-call", "salt-run"))


def user_errors(function: Callable[P, R]) -> Callable[P, R]:
    """Decorate an execution function to report kvmha's errors as one message, not a traceback.

    A returned plan gets the keys ``cost`` (seconds, and programs started) and ``allow`` (the
    disruption that the pillar allows). A function named ``apply`` or ``NOUN_apply`` honours test
    mode and refuses to disrupt without consent: see ``_converging``. The values of
    ``kvmha_secrets`` are removed from its errors and notes. For a read-only function that is done
    only if it got no arguments: otherwise the gaps would confirm a caller's guess.

    A remote caller may pass a document as ``spec``. It may name no file that the minion's pillar
    does not name, and contain no password, since the plan would show whether that is the one in
    use. No argument may look like an option of a program.
    """
    changes = function.__name__.endswith("apply")
    salt = _globals(function)
    return guard(_converging(function) if changes else function, salt, changes=changes)


def guard(run: Callable[P, R], salt: Mapping[str, Any], *, changes: bool) -> Callable[P, R]:
    """Return ``run`` with the checks of ``user_errors``, except test mode.

    ``salt`` has ``__opts__`` and ``__pillar__``; ``changes`` is True if ``run`` applies a plan.
    """
    signature = inspect.signature(run)
    guarded = as_promised(salt)(run)

    @functools.wraps(run)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        spent, pillar = meter(), salt.get("__pillar__", {})
        hidden, masked = frozenset(secrets_of(pillar).values()), None
        try:
            given = by_name(signature, args, kwargs)
            hidden = hidden if changes or not given else frozenset()
            refuse_options(given)
            if _is_foreign(given.get("spec")):
                named = _refuse_foreign(given["spec"], pillar, salt.get("__opts__", {}))
                masked = None if changes else named
            with masking(masked):
                result = guarded(**given)  # type: ignore[call-arg]
            if isinstance(result, dict) and "digest" in result:
                result["cost"] = asdict(spent())
                result["allow"] = _allowed(pillar)
                result["notes"] = [without_values(note, hidden) for note in result["notes"]]
            return result
        except (KvmhaError, OSError) as error:
            from salt.exceptions import CommandExecutionError  # noqa: PLC0415

            text = str(of_system(error) if isinstance(error, OSError) else error)
            raise CommandExecutionError(without_values(text, hidden)) from None
        except RecursionError:
            from salt.exceptions import CommandExecutionError  # noqa: PLC0415

            raise CommandExecutionError("the input is nested too deeply") from None

    return call


def is_refusal(error: Exception) -> bool:
    """Return True if ``user_errors`` raised ``error`` for invalid input or a refusal."""
    return isinstance(error.__context__, (InvalidInput, Refused))


@cached_query
def _allowed(pillar: Mapping[str, Any]) -> dict[str, str]:
    return allowance(pillar).to_dict()


@cached_query
def _refuse_foreign(
    spec: Mapping[str, Any], pillar: Mapping[str, Any], opts: Mapping[str, Any]
) -> frozenset[str] | None:
    """Raise KvmhaError for a remote caller's document that names files or contains passwords.

    Return the names of the parameters that are secrets in the pillar; None for a local call.
    """
    for path in files_beside(spec, pillar):
        own_path(opts, path)
    if _is_local_call(opts):
        return None
    named = inline_secrets.names_of(pillar.get("kvmha"))
    if problems := tuple(inline_secrets.find_in(spec, named)):
        raise InvalidInput("a spec passed over the network", problems)
    return named


def disruptive(
    act: str, *, hits: str = "cluster"
) -> Callable[[Callable[P, R]], Callable[..., Any]]:
    """Return a decorator that adds ``confirm`` and ``test`` to a disruptive function.

    It is for functions that have no plan. ``confirm`` must be the name of the target: the value of
    the argument ``hits``, or the cluster's name in the minion's pillar. With ``test``, by default
    the minion's test mode, nothing is done and the result has the key ``would``. ``act`` describes
    the effect for the user; ``{node}`` in it is the argument ``node``.
    """

    def decorate(function: Callable[P, R]) -> Callable[..., Any]:
        signature = inspect.signature(function)

        @functools.wraps(function)
        def call(*args: Any, confirm: str = "", test: bool | None = None, **kwargs: Any) -> Any:
            given = signature.bind(*args, **kwargs)
            given.apply_defaults()
            salt = _globals(function)
            name = str(given.arguments.get(hits) or cluster_name(salt))
            text = act.format(**given.arguments)
            if is_test(salt["__opts__"], test):
                return {"would": text, "confirm": name}
            refuse_unconfirmed(confirm, name, text)
            return _change(function, args, kwargs)

        return _with_arguments(call, signature, confirm="", test=None)

    return decorate


def refuse_unconfirmed(confirm: str, name: str, act: str) -> None:
    """Raise Refused unless ``confirm`` matches ``name``, the targets of the action ``act``."""
    if not confirms(str(confirm), name):
        needed = confirmation(name)
        hint = f"repeat the command with confirm={needed}; with test=True nothing is changed"
        raise Refused(f"not confirmed: this {act}", hint=hint)


def is_test(opts: Mapping[str, Any], test: bool | None) -> bool:
    """Return True in test mode: by the argument ``test``, or else by the minion's setting."""
    return bool(opts.get("test") if test is None else test)


def _converging(function: Callable[P, R]) -> Callable[P, R]:
    """Wrap an ``apply`` function to honour test mode and refuse unapproved disruption.

    In test mode the module's function ``plan`` (``NOUN_plan``) is called instead. Without
    ``expect``, the digest of a plan, and without ``allow`` a disruptive plan is refused: states
    give one or the other. A function with ``confirm`` checks that itself.
    """
    signature = inspect.signature(function)

    @functools.wraps(function)
    def call(*args: Any, test: bool | None = None, **kwargs: Any) -> Any:
        salt = _globals(function)
        given = signature.bind(*args, **kwargs).arguments
        is_preview = is_test(salt["__opts__"], test)
        is_agreed = given.get("expect") or "allow" in given or "confirm" in signature.parameters
        if not is_preview and is_agreed:
            return _change(function, args, kwargs)
        planned = salt[f"{function.__name__.removesuffix('apply')}plan"]
        known = inspect.signature(planned).parameters
        plan = planned(**{name: value for name, value in given.items() if name in known})
        if is_preview:
            return plan | {"notes": [*plan["notes"], "test mode: nothing was changed"]}
        Plan.from_dict(plan).refuse_disruptive()
        return _change(function, args, kwargs)

    return _with_arguments(call, signature, test=None)


def _change(function: Callable[..., R], args: tuple[Any, ...], kwargs: dict[str, Any]) -> R:
    """Call a module's ``function``, and record that in the history."""
    from kvmha.jobs.salt_adapter.caller import recorded  # noqa: PLC0415 - ADR 80

    with recorded(_globals(function), function.__name__, kwargs):
        return function(*args, **kwargs)


def _with_arguments(
    function: Callable[..., Any], signature: inspect.Signature, **more: Any
) -> Callable[..., Any]:
    """Add the parameters ``more``, with their defaults, to the signature that Salt sees.

    Salt refuses arguments that are not in the signature, and Salt 3006 does not see keyword-only
    ones. These are therefore shown as the last positional ones, so that adding one does not shift
    the position of ``more``.
    """
    added = [
        inspect.Parameter(name, inspect.Parameter.POSITIONAL_OR_KEYWORD, default=default)
        for name, default in more.items()
    ]
    listed = [*signature.parameters.values(), *added]
    listed.sort(key=lambda parameter: parameter.kind)
    listed = [
        it.replace(kind=it.POSITIONAL_OR_KEYWORD) if it.kind is it.KEYWORD_ONLY else it
        for it in listed
    ]
    function.__signature__ = signature.replace(parameters=listed)  # type: ignore[attr-defined]
    function.module_globals = _globals(function.__wrapped__)  # type: ignore[attr-defined]
    del function.__wrapped__  # type: ignore[attr-defined]  # Salt would look at that one
    return function


def _globals(function: Callable[..., Any]) -> Mapping[str, Any]:
    """Return the globals of the Salt module that defines ``function``, not its decorator's."""
    salt: Mapping[str, Any] = getattr(function, "module_globals", function.__globals__)
    return salt


def cluster_name(salt: Mapping[str, Any]) -> str:
    """Return the cluster's name from the minion's pillar, without validating the rest."""
    document = salt.get("__pillar__", {}).get("kvmha") or {}
    name = (document.get("cluster") or {}).get("name")
    if not name:
        raise KvmhaError(
            "cannot check confirm=, because this minion's pillar has no cluster name",
            hint="salt NODE saltutil.refresh_pillar; salt NODE pillar.get kvmha:cluster",
        )
    return str(name)
