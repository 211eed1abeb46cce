"""How a job calls a function of this library on a node. See ADR 51.

The function is marked with ``looks``, ``acts`` or ``lasts``, and takes a ``NodeContext`` first. Its other
arguments and its result travel as plain data, and are checked against their annotations on arrival.
"""

from __future__ import annotations

import importlib
import inspect
import re
import typing
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, TypeVar

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.notifications import system_outbox as outbox
from kvmha.spec.cluster import ClusterSpec
from kvmha.spec.rule_helpers import known
from kvmha.vms.libvirt.system_client import SYSTEM
from kvmha.vms.schema import Vm
from kvmha.vms.tasks import system as tasks
from kvmha.vms.tasks.record import GIVING_WAY, Record

F = TypeVar("F", bound=Callable[..., Any])
_SYNC = "salt-run kvmha.plan gives the nodes the master's version of kvmha"
_ENTRIES: dict[Callable[..., Any], str] = {}  # the function of kvmha_job that may call each


@dataclass(frozen=True)
class NodeContext:
    """The node on which a function runs. ``tell`` shows a progress line on the master."""

    runner: Runner
    cluster: ClusterSpec
    node: str
    tell: Callable[[str], None] = lambda _line: None
    uri: str = SYSTEM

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
    """Return the VMs ``names``; raise KvmhaError unless there are some, and the pillar has all."""
    if not names:
        raise KvmhaError("no VM was named", hint="salt-run kvmha.vms lists them")
    return [vm_named(cluster, name) for name in names]


def looks(function: F) -> F:
    """Let the master call ``function``, which changes nothing."""
    _ENTRIES[function] = "look"
    return function


def acts(function: F) -> F:
    """Let the master call ``function``, with the cluster's name as its confirmation."""
    _ENTRIES[function] = "act"
    return function


def lasts(function: F) -> F:
    """Like ``acts``, for a task: it locks its VM, and no other job waits for it. See ADR 72."""
    _ENTRIES[function] = "task"
    return function


def request(function: Callable[..., Any], *args: Any, **kwargs: Any) -> tuple[str, dict[str, Any]]:
    """Return the Salt function and the arguments that call ``function`` on a node."""
    _, *given = inspect.signature(function).bind(None, *args, **kwargs).arguments.items()
    name = f"{function.__module__.removeprefix('kvmha.')}.{function.__name__}"
    arguments = {key: _plain(value) for key, value in given}
    return f"kvmha_job.{_ENTRIES[function]}", {"name": name, "arguments": arguments}


def answer(
    here: NodeContext, entry: str, name: str, arguments: Mapping[str, Any]
) -> dict[str, Any]:
    """Perform a ``request`` that has arrived through the function ``entry`` of ``kvmha_job``."""
    function = _function(entry, name)
    hints = typing.get_type_hints(function)
    try:
        inspect.signature(function).bind(here, **arguments)
        given = {key: _typed(hints[key], value) for key, value in arguments.items()}
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        raise KvmhaError(f"{name}: invalid arguments: {error}", hint=_SYNC) from None
    with tasks.watched(_notify):
        return {"result": _plain(function(here, **given))}


def _notify(task: Record) -> None:
    """The command may be gone by now. Backups and proofs have messages of their own."""
    if task.kind not in GIVING_WAY:
        outbox.post("task_failed", f"The {task.kind} of {task.vm} has failed: {task.outcome}")


def result(function: Callable[..., Any], node: str, response: Mapping[str, Any]) -> Any:
    """Return what ``function`` has returned on ``node``; raise KvmhaError for another type."""
    try:
        return _typed(typing.get_type_hints(function)["return"], response["result"])
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        raise KvmhaError(f"{node}: invalid response: {error}") from None


def _function(entry: str, name: str) -> Callable[..., Any]:
    module, _, attribute = name.rpartition(".")
    if re.fullmatch(r"(\w+\.)+system\w*", module):
        with suppress(ModuleNotFoundError, AttributeError):
            function = getattr(importlib.import_module(f"kvmha.{module}"), attribute)
            if inspect.isfunction(function) and _ENTRIES.get(function) == entry:
                return function
    raise KvmhaError(f"kvmha_job.{entry} has no step {name!r}", hint=_SYNC)


def _plain(value: Any) -> Any:
    return value.to_dict() if isinstance(value, Plan) else serialize.to_dict(value)


def _typed(hint: Any, value: Any) -> Any:
    return Plan.from_dict(value) if hint is Plan else serialize.load(hint, value)
