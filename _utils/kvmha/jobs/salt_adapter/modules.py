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
from kvmha.jobs import role_verbs
from kvmha.jobs.salt_adapter import misplaced, notices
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
    """Set the runner's exit status, and return it as ``{"retcode": ...}``.

    The status is 0 if ``well`` is True, and 1 otherwise. It is needed in two places. ``salt-run``
    reads it from the runner's result. Salt's events take it from the runner's ``__context__``,
    which is passed as ``context``.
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

    An invalid argument or an interruption by a signal is reported in the result's key ``problems``.
    An exception would make ``salt-run`` print a traceback.

    The signature shown to Salt accepts any keyword, so that this decorator can report unknown
    keywords. If they were left to Salt, ``salt-run`` would exit with 0, and salt-api would drop
    them silently. If the caller has a role, it must admit the converted arguments.
    """
    from kvmha.jobs.salt_adapter.commands import interruption, recorded  # noqa: PLC0415 - ADR 80

    signature = inspect.signature(function)
    vars(function)["__signature__"] = open_to_any(signature)
    run = recorded(function, as_promised(function.__globals__)(reporting_errors(function)))

    def failed(*problems: str) -> dict[str, Any]:
        return exit_status(function.__globals__["__context__"], False) | {"problems": [*problems]}

    def answered(args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        is_local = is_local_call(function.__globals__.get("__opts__", {}))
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
        return performed(asked, listed, given)

    def performed(asked: misplaced.Call, listed: tuple[Any, ...], given: dict[str, Any]) -> Any:
        opts = function.__globals__.get("__opts__", {})
        paths = {"paths": listed} if listed else {}
        try:
            admitted = role_verbs.admit(opts, function.__name__, given | paths)
        except KvmhaError as error:
            return failed(str(error))
        answer: Any = {"retcode": 1}
        with signals.noted() as received, asked.watched(), role_verbs.during(admitted):
            answer = asked.explained(run(*listed, **given))
        if received and isinstance(answer, dict) and answer.get("retcode"):
            return failed(interruption(received[0]))
        return answer

    @functools.wraps(function)
    def call(*args: Any, **kwargs: Any) -> Any:
        atexit.register(gc.freeze)  # collecting Salt's objects at exit takes a tenth of a command
        opts = function.__globals__.get("__opts__", {})
        is_text = is_for_people(opts, function.__name__)
        with notices.collected(are_printed=is_text) as warnings:
            answer = answered(args, kwargs)
        return for_people(answer, opts) if is_text else warnings.added_to(answer)

    return call


def as_promised(salt: Mapping[str, Any]) -> Callable[[Callable[P, R]], Callable[P, R]]:
    """Return a decorator that enforces read-only mode if a docstring has "Changes nothing".

    ``salt`` is a mapping with the key ``__opts__``, such as the globals of a Salt module. ``typed``
    and ``user_errors`` already apply this decorator.
    """

    def decorate(function: Callable[P, R]) -> Callable[P, R]:
        if not read_only.is_promised(function.__doc__):
            return function

        @functools.wraps(function)
        def call(*args: P.args, **kwargs: P.kwargs) -> R:
            own = read_only.Call(
                function.__name__,
                is_remote=not is_local_call(salt.get("__opts__", {})),
                has_document=bool(kwargs.get("pillar")) or _is_foreign(kwargs.get("spec")),
            )
            with read_only.during(read_only.current() or own):
                return function(*args, **kwargs)

        return call

    return decorate


def _is_foreign(spec: object) -> bool:
    return isinstance(spec, Mapping) and not isinstance(spec, OwnDocument)


def own_path(opts: Mapping[str, Any], path: Name) -> Name:
    """Return ``path`` unchanged; raise KvmhaError if a remote caller has passed this file path.

    A daemon performs remote calls (``salt``, salt-api, another minion) as its own user, usually
    root. Without this check, a remote caller could read and replace any file. ``opts`` is
    ``__opts__``, which shows whether the running program is salt-call, salt-run or a daemon.
    """
    if path and role_verbs.caller():
        raise Refused(f"{path}: no role may name a file of the master", hint=role_verbs.AS_ROOT)
    if path and not is_local_call(opts):
        hint = f"use {salt_call()} on that host, or pass the file's content to an export as text="
        if opts.get("__role") == "master":
            hint = "use salt-run on the master"
        raise KvmhaError(f"{path}: file paths are accepted only in local calls", hint=hint)
    return path


def is_local_call(opts: Mapping[str, Any]) -> bool:
    """Return True if the caller is salt-call or salt-run on this host, and not a daemon.

    A user with a role counts as a remote caller, since the files of the master are not that user's.
    """
    is_program = str(opts.get("__cli", "")).endswith(("salt-call", "salt-run"))
    return is_program and not role_verbs.caller()


def user_errors(function: Callable[P, R]) -> Callable[P, R]:
    """Decorate an execution function to report kvmha's errors as one message, not a traceback.

    A returned plan gets the keys ``cost`` (seconds, and programs started) and ``allow`` (the
    disruption that the pillar allows). A function named ``apply`` or ``NOUN_apply`` honours test
    mode and refuses to disrupt without consent: see ``_converging``.

    The values of ``kvmha_secrets`` are removed from errors and from a plan's notes. A read-only
    function that was called with arguments is an exception. Its caller could pass a guessed
    password, and the removal of that text would confirm the guess.

    A remote caller may pass a cluster definition as ``spec``. That definition may name only files
    that the minion's pillar also names. It must not contain a password, since the plan would show
    whether that password is in use. No argument may look like a command-line option.
    """
    changes = function.__name__.endswith("apply")
    salt = _globals(function)
    return guard(_converging(function) if changes else function, salt, changes=changes)


def guard(run: Callable[P, R], salt: Mapping[str, Any], *, changes: bool) -> Callable[P, R]:
    """Wrap ``run`` in the checks of ``user_errors``, but without its handling of test mode.

    ``salt`` is a mapping with the keys ``__opts__`` and ``__pillar__``. ``changes`` is True if
    ``run`` applies a plan.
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
    """Raise KvmhaError if a remote caller's ``spec`` has passwords, or files not in the pillar.

    Otherwise return the names of the parameters whose values the pillar takes from
    ``kvmha_secrets``. A local call is not restricted, and gives None.
    """
    for path in files_beside(spec, pillar):
        own_path(opts, path)
    if is_local_call(opts):
        return None
    named = inline_secrets.names_of(pillar.get("kvmha"))
    if problems := tuple(inline_secrets.find_in(spec, named)):
        raise InvalidInput("a spec passed over the network", problems)
    return named


def disruptive(
    act: str, *, hits: str = "cluster"
) -> Callable[[Callable[P, R]], Callable[..., Any]]:
    """Return a decorator that adds ``confirm`` and ``test`` to a disruptive function.

    It is for functions that have no plan. The caller must pass the name of the target as
    ``confirm``. ``hits`` names the function's argument that holds the target. If there is no such
    argument or it is empty, the target is the cluster that the minion's pillar names.

    ``act`` describes the effect for the user. A placeholder in it, such as ``{node}``, is replaced
    by the function's argument of that name. With ``test``, the function is not called, and this
    description is returned under the key ``would``. ``test`` defaults to the minion's test mode.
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
    """Raise Refused unless the user's ``confirm`` value matches ``name``.

    ``name`` lists the targets of the action. ``act`` describes the action in the error message.
    """
    if not confirms(str(confirm), name):
        needed = confirmation(name)
        hint = f"repeat the command with confirm={needed}; with test=True nothing is changed"
        raise Refused(f"not confirmed: this {act}", hint=hint)


def is_test(opts: Mapping[str, Any], test: bool | None) -> bool:
    """Return True in test mode: by the argument ``test``, or else by the minion's setting."""
    return bool(opts.get("test") if test is None else test)


def _converging(function: Callable[P, R]) -> Callable[P, R]:
    """Wrap an ``apply`` function to honour test mode and refuse unapproved disruption.

    In test mode, the module's matching function, ``plan`` or ``NOUN_plan``, is called instead.

    A disruptive plan is refused unless the caller passes ``expect`` (the digest of a plan) or
    ``allow``. Salt states always pass one of the two. The refusal is skipped for a function that
    has the parameter ``confirm``, because such a function checks the user's consent itself.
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
    """Add a parameter to the signature that Salt sees, for each name and default in ``more``.

    Salt refuses arguments that are not in the signature. Salt 3006 does not see keyword-only
    parameters, so these are shown as positional parameters. They come after the parameters from
    ``more``, which thus keep their positions when the function gains a keyword-only parameter.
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
