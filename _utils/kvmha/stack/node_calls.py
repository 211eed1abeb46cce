"""Lets the master call functions of this library on a node. See ADR 51.

Such a function has one of the decorators ``looks`` (read-only), ``acts`` (changes the node) or
``lasts`` (long-running). Its first argument is a ``NodeContext`` or a ``Minion``. Its other
arguments and its result travel as plain data, and are checked against their annotations on arrival.
Every call imports this file, so keep its own imports few.
"""

from __future__ import annotations

import importlib
import inspect
import re
import typing
from collections.abc import Callable, Mapping, MutableMapping, Sequence
from contextlib import suppress
from dataclasses import field, replace
from typing import Any, TypeVar

from kvmha.core import printable, serialize
from kvmha.core.errors import KvmhaError, refuse_options
from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.secrets import without_values
from kvmha.core.unknown import Unknown
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.model.vms import Vm
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.pillar import load_own
from kvmha.stack.pillar.document import PillarDiffers, matches, of_whole, own_document, secrets_of

if typing.TYPE_CHECKING:
    from kvmha.stack.host.platforms import Platform

F = TypeVar("F", bound=Callable[..., Any])
SYNC = "salt-run kvmha.plan gives the nodes the master's version of kvmha"
_ENTRIES: dict[Callable[..., Any], str] = {}  # the function of kvmha_job that may call each
ACT = "kvmha_job.act"
AT_WORK = ("state.", ACT, "kvmha_maintenance.")


@immutable
class Minion:
    """A Salt minion, which need not be a node: its options, pillar, grains and functions.

    ``digest`` is the hash of the master's version of the ``kvmha`` pillar, if the master sent one.
    """

    runner: Runner = field(default_factory=Runner)
    opts: Mapping[str, Any] = field(default_factory=dict, repr=False)
    pillar: Mapping[str, Any] = field(default_factory=dict, repr=False)
    grains: Mapping[str, Any] = field(default_factory=dict, repr=False)
    salt: Mapping[str, Callable[..., Any]] = field(default_factory=dict, repr=False)
    digest: str = ""
    tell: Callable[[str], None] = lambda _line: None
    only_looks: bool = False

    @property
    def platform(self) -> Platform:
        """The minion's distribution."""
        from kvmha.stack.host import platforms  # noqa: PLC0415

        return platforms.for_grains(self.grains)

    @property
    def document(self) -> Mapping[str, Any]:
        """The minion's ``kvmha`` pillar data, refreshed if it differs from the master's.

        Raises PillarDiffers if it still differs after the refresh, in more than the VMs that other
        commands may be changing: see ``digest_for``.
        """
        with suppress(KvmhaError):
            return self._matching_document(of_whole(self.digest))
        if self.digest and self.opts.get("master_uri"):
            from kvmha.stack.pillar.renewal import renew  # noqa: PLC0415

            self.salt["saltutil.refresh_pillar"](wait=True)  # first: it clears the master's cache
            renew(self.opts, typing.cast(MutableMapping[str, Any], self.pillar), lambda: None)
        with suppress(KvmhaError):
            return self._matching_document(of_whole(self.digest))
        return self._matching_document(self.digest)

    def _matching_document(self, spec: Mapping[str, Any] | str) -> Mapping[str, Any]:
        """Return the pillar data that matches ``spec``, or raise PillarDiffers.

        During an acceptance test, the master adds a test VM to its copy of the pillar data. If the
        digest does not match, it is therefore compared again with that VM added. See ADR 105.
        """
        try:
            return own_document(self.pillar, spec or None)
        except PillarDiffers:
            from kvmha.stack.pillar.acceptance_vm import with_acceptance_vm  # noqa: PLC0415

            with suppress(KvmhaError):  # an outdated pillar may be invalid
                cluster = load_own(self.pillar, rules=False)
                extended = with_acceptance_vm(own_document(self.pillar), cluster)
                if matches(extended, str(spec)):
                    return extended
            raise

    def as_node(self) -> NodeContext:
        """Return this minion's NodeContext, built from its own pillar.

        Pillar data from a caller is not accepted, since it could name any file.
        """
        is_validated = self.only_looks and bool(self.digest)  # by the master
        cluster = with_current_filesystems(
            load_own(self.pillar, self.document, rules=not is_validated)
        )
        node = cluster.name_of_minion(self.opts["id"])
        return NodeContext(self.runner, cluster, node, self.tell, minion=self)


@immutable
class NodeContext:
    """The node on which a function runs. ``tell`` shows a progress line on the master."""

    runner: Runner
    cluster: ClusterSpec
    node: str
    tell: Callable[[str], None] = lambda _line: None
    uri: str = "qemu:///system"
    minion: Minion = field(default_factory=Minion)

    def vm(self, name: str) -> Vm:
        """Return the VM ``name``; raise KvmhaError unless the pillar has it."""
        return vm_named(self.cluster, name)


def vm_named(cluster: ClusterSpec, name: str) -> Vm:
    """Return the VM ``name``; raise KvmhaError unless the pillar has it."""
    vms = {vm.name: vm for vm in cluster.vms}
    if name not in vms:
        raise KvmhaError(f"the pillar has no VM {name!r}", hint=known(name, list(vms)))
    return vms[name]


def vms_named(cluster: ClusterSpec, names: Sequence[str]) -> list[Vm]:
    """Return the pillar's VM for each of ``names``.

    Raises KvmhaError if ``names`` is empty, or if a name is not in the pillar.
    """
    if not names:
        raise KvmhaError("no VM was named", hint="salt-run kvmha.vms lists them")
    return [vm_named(cluster, name) for name in names]


def looks(function: F) -> F:
    """Mark ``function`` as a read-only call that the master can make on a node."""
    _ENTRIES[function] = "look"
    return function


def acts(function: F) -> F:
    """Mark ``function`` as a call that changes a node; the master must pass the cluster's name."""
    _ENTRIES[function] = "act"
    return function


def lasts(function: F) -> F:
    """Mark ``function`` as a long-running task that the master can start on a node.

    As with ``acts``, the master must pass the cluster's name. Unlike an ``acts`` call, a task locks
    the VM that it works on, and other kvmha commands do not wait for the task to finish.
    """
    _ENTRIES[function] = "task"
    return function


def request(function: Callable[..., Any], *args: Any, **kwargs: Any) -> tuple[str, dict[str, Any]]:
    """Return the Salt function and the arguments that call ``function`` on a node."""
    _, *given = inspect.signature(function).bind(None, *args, **kwargs).arguments.items()
    name = f"{function.__module__.removeprefix('kvmha.')}.{function.__name__}"
    arguments = {key: _plain(value) for key, value in given}
    return f"kvmha_job.{_ENTRIES[function]}", {"name": name, "arguments": arguments}


def is_look(function: Callable[..., Any]) -> bool:
    """Return True if ``function`` changes nothing."""
    return _ENTRIES[function] == "look"


def needs_node(function: Callable[..., Any]) -> bool:
    """Return True unless ``function`` takes a ``Minion``."""
    return next(iter(typing.get_type_hints(function).values())) not in (
        Minion,
        NodeContext | Minion,
    )


def answer(
    here: NodeContext | Minion, entry: str, name: str, arguments: Mapping[str, Any]
) -> dict[str, Any]:
    """Run the library function ``name`` for the master, and return its result as plain data.

    ``entry`` is the function of the Salt module ``kvmha_job`` that received the call.
    """
    function = marked(entry, name)
    refuse_options(arguments)
    hints, minion = (
        typing.get_type_hints(function),
        here if isinstance(here, Minion) else here.minion,
    )
    if needs_node(function) and here is minion:
        here = minion.as_node()
    try:
        inspect.signature(function).bind(here, **arguments)
        given = {key: _typed(hints[key], value) for key, value in arguments.items()}
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        raise KvmhaError(f"{name}: invalid arguments: {error}", hint=SYNC) from None
    if entry != "look":
        return {"result": _plain(_act(minion, lambda: function(here, **given)))}
    return {"result": _plain(function(here, **given))}


def _act(minion: Minion, action: Callable[[], object]) -> object:
    """Run ``action`` and return its result; if that is a plan, mask the secrets in its notes.

    If a long-running task fails meanwhile, a notification is sent. The command on the master that
    started the task may have exited by then, and could not report the failure.
    """
    from kvmha.stack.vms.files.tasks import record, tasks  # noqa: PLC0415

    def notify(task: record.TaskRecord) -> None:
        from kvmha.stack.notifications.outbox import post  # noqa: PLC0415

        if task.kind not in record.GIVING_WAY:  # backups and proofs have messages of their own
            post("task_failed", f"The {task.kind} of {task.vm} has failed: {task.outcome}")

    with tasks.watched(notify):
        done = action()
    if not isinstance(done, Plan):
        return done
    hidden = frozenset(secrets_of(minion.pillar).values())
    return replace(done, notes=tuple(without_values(note, hidden) for note in done.notes))


def result(function: Callable[..., Any], response: Any) -> Any:
    """Decode the result of ``function`` from a node's ``response``; Unknown if it is invalid."""
    hint = typing.get_type_hints(function)["return"]
    try:
        if "would" in response:
            return Unknown("its minion is in test mode (hint: remove test from its configuration)")
        return _typed(hint, response["result"])
    except (AttributeError, LookupError, TypeError, ValueError, KvmhaError) as error:
        advice = f"after an upgrade, {SYNC}"
        return Unknown(printable.line(f"invalid response: {error} (hint: {advice})"))


def marked(entry: str, name: str) -> Callable[..., Any]:
    """Import the function ``name``; raise KvmhaError unless ``kvmha_job.<entry>`` may call it."""
    module, _, attribute = name.rpartition(".")
    if re.fullmatch(r"(\w+\.)+\w+", module):
        with suppress(ModuleNotFoundError, AttributeError):
            function = getattr(importlib.import_module(f"kvmha.{module}"), attribute)
            if inspect.isfunction(function) and _ENTRIES.get(function) == entry:
                return function
    raise KvmhaError(f"kvmha_job.{entry} has no step {name!r}", hint=SYNC)


def _plain(value: Any) -> Any:
    return value.to_dict() if isinstance(value, Plan) else serialize.to_dict(value)


def _typed(hint: Any, value: Any) -> Any:
    return (
        Plan.from_dict(printable.data(value, printable.line))
        if hint is Plan
        else serialize.load(hint, value)
    )


def at_work(salt: Mapping[str, Callable[..., Any]]) -> list[str]:
    """Return the Salt function names of the state runs and kvmha jobs running on this minion.

    These keep running even if the command that started them on the master is killed. ``salt`` is
    ``__salt__``.
    """
    names = {job["fun"] for job in salt["saltutil.is_running"]("*")}
    return sorted(name for name in names if name.startswith(AT_WORK))
