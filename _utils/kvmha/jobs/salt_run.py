"""Shared code of the ``salt-run kvmha.*`` functions; ``opts`` is always their ``__opts__``."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar

from salt.exceptions import SaltException

from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.names import is_selector
from kvmha.core.names import names_in as names_in  # noqa: PLC0414 - for the runner's files
from kvmha.core.plan import Plan
from kvmha.jobs import draft, lock, progress, role_verbs
from kvmha.jobs.role_file import Role
from kvmha.jobs.salt_adapter import commands, misplaced
from kvmha.jobs.salt_adapter.log import keep_quiet
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import exit_status, is_for_people, is_refusal

R = TypeVar("R")


def answer_of(
    opts: Mapping[str, Any],
    function: Callable[..., dict[str, Any]],
    pillar: Mapping[str, Any] | None = None,
    minion: str = "",
    *,
    needs_document: bool = True,
    applies_pillar: bool = False,
    **kwargs: Any,
) -> dict[str, Any]:
    """Load the ``Master``, call ``function`` with it, and return the result.

    An error is returned under the key ``problems``. In the keyword argument ``vms``, selectors such
    as ``web*`` or ``tag:prod`` are replaced by the names of the matching VMs. If the pillar has
    an error, ``function`` gets the last deployed one, unless it ``applies_pillar``.
    """
    given = {"spec": pillar["kvmha"]} if pillar and "kvmha" in pillar else {}
    try:
        with progress.reminders(is_quiet=bool(opts.get("quiet"))):
            own = pillar if needs_document else {"kvmha": {}}
            return with_current_pillar(
                opts,
                lambda: master_of(opts, own, minion, applies_pillar=applies_pillar),
                lambda it: it.call(function, **given, **_permitted(it, kwargs)),
            )
    except (KvmhaError, SaltException) as error:
        if isinstance(error, Refused) or is_refusal(error):
            commands.refuse()
        return {"problems": [with_file(opts, str(error))]}
    finally:
        lock.release()


def with_current_pillar(
    opts: Mapping[str, Any], load: Callable[[], Master], work: Callable[[Master], R]
) -> R:
    """Return the result of ``work`` for the master that ``load`` returns.

    A command needs the pillar to find its queue. If another one has changed the VMs by the time
    that it is this one's turn, ``work`` begins again with a new master, and keeps that turn.
    """

    def attempt() -> R:
        before, master = _versions(opts), load()
        master.run.is_outdated = lambda: _versions(opts) != before
        return work(master)

    while True:
        with suppress(lock.Outdated):
            return attempt()


def _versions(opts: Mapping[str, Any]) -> dict[str, tuple[int, int]]:
    """Return inode and time of the VMs' files and the records of deployments, in all clusters."""
    root, versions = Path(opts.get("conf_file", "")).parent / "kvmha", {}
    with suppress(OSError):  # loading the pillar reports a folder that cannot be read
        for path in (*root.glob("*/vms/*.yaml"), *root.glob("*/deployed.json")):
            with suppress(FileNotFoundError):
                status = path.stat()
                versions[str(path)] = status.st_ino, status.st_mtime_ns
    return versions


def job(
    opts: Mapping[str, Any],
    context: dict[str, Any],
    function: str,
    work: Callable[..., dict[str, Any]],
    minion: str,
    **options: Any,
) -> dict[str, Any]:
    """Call ``work`` to implement the runner function named ``function``, and return its plan.

    The plan is formatted as text if a person called salt-run. Programs get it as data.
    """
    answer = answer_of(opts, work, None, minion, **options)
    status = exit_status(context, "changes" in answer)
    if "changes" not in answer or not is_for_people(opts, function):
        return status | answer
    title = {True: "plan", False: "done", None: function}[options.get("test")]
    return status | {title: answer.get("outline") or Plan.from_dict(answer).text()}


def view(
    opts: Mapping[str, Any],
    context: dict[str, Any],
    function: str,
    shown: tuple[Callable[..., dict[str, Any]], Callable[[Mapping[str, Any]], str]],
    minion: str,
    **options: Any,
) -> dict[str, Any]:
    """Implement the read-only runner function named ``function``, and return its result.

    ``shown`` is a pair of functions: one collects the data, and the other formats it as text. A
    person who called salt-run gets the text, and programs get the data.
    """
    look, text = shown
    answer = answer_of(opts, look, None, minion, **options)
    status = exit_status(context, "problems" not in answer)
    if answer.keys() == {"problems"} or not is_for_people(opts, function):
        return status | answer
    problems = {"problems": answer["problems"]} if "problems" in answer else {}
    return status | {"text": text(answer)} | problems


def _permitted(master: Master, kwargs: dict[str, Any]) -> dict[str, Any]:
    """Return ``kwargs`` without selectors; raise Refused if the caller's role lacks these VMs."""
    kwargs = _with_selected_vms(master, kwargs)
    if (call := role_verbs.current()) and call.needs is Role.OPERATOR:
        from kvmha.jobs import role_targets  # noqa: PLC0415 - ADR 80

        role_targets.require(call, master, kwargs.get("vms"))
    return kwargs


def _with_selected_vms(master: Master, kwargs: dict[str, Any]) -> dict[str, Any]:
    if not any(map(is_selector, kwargs.get("vms", ()))):
        return kwargs
    from kvmha.jobs.selection import selected  # noqa: PLC0415 - ADR 80

    vms = master.call(selected, words=kwargs["vms"])
    misplaced.selects(vms)
    if command := commands.current():
        command.concerns(vms)
    return kwargs | {"vms": vms}


def master_of(
    opts: Mapping[str, Any],
    pillar: Mapping[str, Any] | None,
    minion: str,
    *,
    applies_pillar: bool = True,
) -> Master:
    """Load the ``Master`` with a freshly compiled pillar.

    Unless the caller passes a cluster definition in ``pillar``, the definition comes from the
    master's pillar or from the pillar of a node, such as ``minion``. See ``Master.load``, and
    ``draft.choose`` for a pillar with an error.
    """
    keep_quiet(opts)
    is_given = "kvmha" in (pillar or {})
    master = Master.load(opts, str(minion), is_given=is_given)
    if not is_given:
        master = draft.choose(master, applies_pillar=applies_pillar)
    misplaced.check(lambda: master.cluster(None)[1])
    return master


def with_file(opts: Mapping[str, Any], line: str) -> str:
    """Add the file's path to the error ``line`` if it is about an unreadable pillar file."""
    from kvmha.stack.pillar.rendered import unread  # noqa: PLC0415 - ADR 80

    return unread(line, opts["pillar_roots"])
