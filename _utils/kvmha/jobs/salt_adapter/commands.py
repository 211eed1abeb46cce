"""The one place where the master records its changing commands."""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import field, replace
from functools import partial
from typing import Any

from kvmha.core import read_only, secrets, serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.jobs.salt_adapter.sealed_lines import SealedLines, Sealer
from kvmha.jobs.salt_adapter.waiting import Awaited
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.history.caller import Caller
from kvmha.stack.history.entry import COMMAND, DONE, FAILED, INTERRUPTED, REFUSED
from kvmha.stack.history.recording import Recording, harmless, local_user
from kvmha.stack.history.store import Batch, Store
from kvmha.stack.pillar.document import secrets_of

_ONLY_OUTPUT = ("report", "schema")  # these write no more than the file that they are asked for
_SHOWS_WITHOUT = {"adopt_vm": ("name",), "cdrom": ("iso", "eject", "boot")}
_COPIES = ("clone_vm", "restore_vm")  # their ``to`` is a new VM
_RIDING, _DELIVERED = 6, 60  # lines of the master's log
_thread = threading.local()  # Salt's loader discards a context variable after each state


@immutable
class Rider:
    """The metadata of a command's Salt jobs: its caller, and the end of the master's log."""

    caller: Caller
    lines: SealedLines = field(default_factory=SealedLines)


@immutable
class UnderWay:
    """A changing call that the ``awaited`` nodes have yet to answer. It outlasts the command."""

    awaited: Awaited
    is_task: bool


class Command(Recording):
    """A command on the master. ``post`` sends lines to the nodes, once one of them has answered.

    ``rest`` is the title of its job while a task would complete that job without the master.
    """

    def __init__(self, opts: Mapping[str, Any], text: str, by: Caller, vms: Iterable[str]) -> None:
        super().__init__(COMMAND, text, by, vms)
        self.post: Callable[[SealedLines], None] | None = None
        self.under_way: UnderWay | None = None
        self.rest = ""
        self.hidden: frozenset[str] = frozenset()
        self.has_acted = self.is_refused = False
        self._cache, self._by = str(opts.get("cachedir", "")), by
        self._sealer, self._riding = Sealer(opts), Batch()
        self._former_names: dict[str, tuple[str, ...]] = {}
        self._nodes: frozenset[str] = frozenset()

    def works_on(self, cluster: ClusterSpec, pillar: Mapping[str, Any]) -> None:
        """Write the beginning to the history of ``cluster``, unless that was done before."""
        if self.store or not self._cache:
            return
        self.hidden |= frozenset(secrets_of(pillar).values())
        self._former_names = {vm.name: vm.former_names for vm in cluster.vms}
        self._nodes = frozenset(node.minion_id for node in cluster.nodes)
        self.concerns(self.entry.vms)
        self.keep_in(Store.of_master(self._cache, cluster.cluster.first_name))

    def keep_in(self, store: Store) -> None:
        """Also let the beginning ride to the nodes."""
        super().keep_in(store)
        self._riding = harmless(lambda: store.latest(_RIDING)) or Batch()

    def concerns(self, data: object) -> None:
        """List the command under each VM that ``data`` names, by itself or as a resource."""
        words = re.findall(r"[\w.-]+", " ".join(_texts(data)))
        named = {*words, *(vm_name_of(it) for it in words)} & self._former_names.keys()
        vms = tuple(sorted(named.union(self.entry.vms)))
        former = {vm: names for vm in vms if (names := self._former_names.get(vm))}
        before, self.entry = self.entry, replace(self.entry, vms=vms, former_names=former)
        if self.store and self.entry != before:  # the command may be killed before its end
            self.keep_in(self.store)

    def metadata(self, minions: Collection[str]) -> dict[str, Any]:
        """Return Salt's ``metadata`` for a job. It has lines for the nodes among ``minions``."""
        nodes = self._nodes.intersection(minions)
        lines = harmless(lambda: self._sealer.seal(self._riding, nodes), seconds=10)
        return {"kvmha": serialize.to_dict(Rider(self._by, lines or SealedLines()))}

    def aftermath(self) -> tuple[str, str]:
        """Return what continues if the command ends now, and the next step; either may be empty."""
        repeat = "repeat the command to do what is left"
        if not self.has_acted:
            return "nothing was changed", ""
        if not (call := self.under_way):
            return "", repeat
        nodes = call.awaited.nodes or ", ".join(call.awaited.names.values())
        if not call.is_task:
            hint = "see salt-run kvmha.status, and repeat the command if anything is left"
            return f"the current step continues on {nodes}", hint
        if self.rest:
            return f"{self.rest} continues on {nodes}", "see salt-run kvmha.tasks"
        return f"a task continues on {nodes}", f"see salt-run kvmha.tasks; afterwards, {repeat}"

    def end(self, outcome: str, detail: str = "") -> None:
        """Also tell the nodes."""
        if self.entry.ended:
            return
        if not self.store and self._cache:
            self.keep_in(Store.of_master(self._cache))
        if outcome == FAILED and self.is_refused and not self.has_acted:
            outcome = REFUSED
        if outcome == INTERRUPTED:
            detail = self.aftermath()[0]
        lines = secrets.without_values(detail, self.hidden).splitlines()
        super().end(outcome, " ".join(secrets.shown("", it.strip()) or "" for it in lines))
        if (store := self.store) and (post := self.post):
            seal = partial(self._sealer.seal, minions=self._nodes)
            harmless(lambda: post(seal(store.latest(_DELIVERED))), seconds=10)
        if self.store:
            harmless(self.store.trim, seconds=60)  # seldom has any work


def current() -> Command | None:
    """Return the changing command that this thread performs."""
    command: Command | None = getattr(_thread, "command", None)
    return command if command and not command.entry.ended else None


def acts(data: object = None) -> None:
    """Note that the current command may now change something, such as the VMs in ``data``."""
    if command := current():
        command.has_acted = True
        command.concerns(data)


def leaves_to_task(title: str) -> None:
    """Note that the next task is all that is left of the job ``title``.

    A job within another job is ignored, since more may follow it.
    """
    if (command := current()) and not command.has_acted:
        command.rest = title


def interruption(signal: str) -> str:
    """Return the error for the latest command of this thread, which ``signal`` has ended."""
    command: Command | None = getattr(_thread, "latest", None)
    state, hint = command.aftermath() if command else ("", "")
    return str(KvmhaError("; ".join(filter(None, [f"interrupted by {signal}", state])), hint=hint))


def refuse() -> None:
    """Let the failure of the current command count as a refusal, unless it has acted."""
    if command := current():
        command.is_refused = True


@contextmanager
def checking() -> Iterator[None]:
    """Take any KvmhaError of the block for a refusal: those of nodes arrive without their class."""
    try:
        yield
    except KvmhaError:
        refuse()
        raise


def recorded(function: Callable[..., Any], run: Callable[..., Any]) -> Callable[..., Any]:
    """Return ``run``, which calls the runner ``function``, with a record of changing calls."""

    def call(*args: Any, **given: Any) -> Any:
        work, _thread.latest = partial(run, *args, **given), None
        if not _is_changing(function, given):
            return work()
        return record(function.__globals__, function.__name__, given, work)

    return call


def record(
    salt: Mapping[str, Any], verb: str, given: Mapping[str, Any], run: Callable[[], Any]
) -> Any:
    """Return the answer of ``run``, and record it as a command. ``salt`` has ``__opts__``."""
    shown = (f"{key}={_shown(key, it)}" for key, it in given.items() if not key.startswith("__"))
    text = " ".join([verb, *shown])
    named = [given.get("name"), given.get("to") if verb in _COPIES else None]
    names = " ".join(_texts(named)).replace(",", " ").split()
    vms = [name for name in names if re.fullmatch(r"[\w.-]{1,64}", name)]
    with _performing(Command(salt.get("__opts__", {}), text, _caller(salt), vms)) as command:
        command.hidden = frozenset(_texts((given.get("pillar") or {}).get("kvmha_secrets")))
        answer = run()
        if isinstance(answer, Mapping) and answer.get("retcode"):
            reason = "\n".join(_texts([*map(answer.get, ("problems", "failures", "comment"))]))
            command.end(FAILED, reason or command.entry.detail)
        return answer


def begin_orchestration(salt: Mapping[str, Any], vms: Iterable[str] = ()) -> None:
    """Record the orchestration of a state with the globals ``salt``, unless it is in a command."""
    if not (current() or salt["__opts__"].get("test")):
        by = _named(salt.get("__user__"), salt.get("__orchestration_jid__"), salt["__opts__"])
        text = f"state.orchestrate {salt.get('__low__', {}).get('__sls__', 'kvmha')}"
        _thread.command = _thread.orchestration = Command(salt["__opts__"], text, by, vms)


def end_orchestration(results: Iterable[Mapping[str, Any]]) -> None:
    """Record the first failure among the ``results`` of the states, or the success."""
    if not (command := current()):
        return
    failed = [it for it in results if it.get("result") is False]
    first = min(failed, key=lambda it: it.get("__run_num__", 0), default={})
    reason = ": ".join(_texts([first.get("__id__"), first.get("comment")]))
    orchestration: Command | None = getattr(_thread, "orchestration", None)
    if command is orchestration:
        command.end(FAILED if failed else DONE, reason)
    else:  # kvmha.deploy prints its failures, and need not return them
        command.entry = replace(command.entry, detail=reason)


@contextmanager
def _performing(command: Command) -> Iterator[Command]:
    before, _thread.command = current(), command
    try:
        with command.ending():
            yield command
    finally:
        _thread.command, _thread.latest = before, command


def _is_changing(function: Callable[..., Any], given: Mapping[str, Any]) -> bool:
    name = function.__name__
    needed = _SHOWS_WITHOUT.get(name)
    only_shows = name in _ONLY_OUTPUT or (needed and not any(map(given.get, needed)))
    return not (only_shows or given.get("test") or read_only.is_promised(function.__doc__))


def _caller(salt: Mapping[str, Any]) -> Caller:
    """Salt gives user and job to one file of each runner's name, and kvmha has many files."""
    told = getattr(salt.get("__salt__", {}).get("state.orchestrate"), "__globals__", salt)
    return _named(told.get("__user__"), told.get("__jid__"), salt.get("__opts__", {}))


def _named(user: object, job: object, opts: Mapping[str, Any]) -> Caller:
    """Salt forgets who has called sudo if ``salt-run`` becomes the user of the master."""
    is_local = not user or str(opts.get("__cli", "")).endswith("salt-run")
    return Caller(local_user() if is_local else str(user), str(job or ""))


def _shown(name: str, value: object) -> str:
    if name == "pillar":
        return "(not recorded)"
    plain = secrets.without_secrets(value)
    text = ",".join(map(str, plain)) if isinstance(plain, list) else str(plain)
    return secrets.shown(name, repr(text) if " " in text else text) or ""


def _texts(data: object) -> Iterator[str]:
    """Yield the values at any depth of plain data."""
    if isinstance(data, Mapping | list | tuple):
        for item in data.values() if isinstance(data, Mapping) else data:
            yield from _texts(item)
    elif data is not None:
        yield str(data)
