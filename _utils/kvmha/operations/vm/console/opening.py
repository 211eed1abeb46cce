"""Opens a console for the caller: checks the role, finds the host, and writes the history."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from kvmha.core.errors import KvmhaError, Refused
from kvmha.jobs import roles
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.salt_adapter import commands
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.waiting import Silent
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC, Aspect
from kvmha.operations.vm.console.link import Link, Unavailable, new_key
from kvmha.operations.vm.console.on_node_access import admit
from kvmha.stack.node_calls import vm_named

R = TypeVar("R")


def check(master: Master, vm: str, kind: str) -> None:
    """Raise KvmhaError unless the caller may open the consoles of ``vm``; record a refusal."""
    try:
        roles.require("console", master, [vm])
    except Refused as error:
        refusal = error

        def refused() -> None:
            commands.refuse()
            raise refusal

        _recorded(master, vm, kind, refused)
    vm_named(master.cluster(None)[1], vm)


def connect(master: Master, vm: str, kind: str) -> Link:
    """Open a console. While ``vm`` is off, raises Unavailable without a record."""
    check(master, vm, kind)
    try:
        job, hosts = _find(master, vm)
    except KvmhaError as error:
        reason = error.message.removeprefix("Refused; nothing was changed.\n")
        raise Unavailable(reason, hint=error.hint) from None
    return _recorded(master, vm, kind, lambda: _open(job, hosts, vm, kind))


def _find(master: Master, vm: str) -> tuple[Job, tuple[str, ...]]:
    """Return the hosts of ``vm``: two during a migration. As a ``test``, the job takes no lock."""
    title, focus, scope = f"the console of {vm}", Focus((vm,)), Scope((vm,))
    job = Job.begin(master, title, test=True, needs=BASIC, focus=focus, scope=scope)
    if hosts := job.heard_hosts(vm):
        return job, hosts
    if not job.snapshot.quorate_view:
        refuse(job.snapshot.unknown(Aspect.HYPERVISOR))
    raise KvmhaError(f"{vm} is not running", hint=f"salt-run kvmha.explain {vm}")


def _open(job: Job, hosts: tuple[str, ...], vm: str, kind: str) -> Link:
    with new_key() as key:
        for host in hosts:
            try:
                access = job.ask(host, admit, vm, kind, key.public)
            except Silent as error:
                raise Unavailable(error.message) from None
            if access:
                return Link(vm, host, key, access)
    raise Unavailable(f"{vm} is moving or has stopped")


def _recorded(master: Master, vm: str, kind: str, work: Callable[[], R]) -> R:
    def run() -> R:
        master.cluster(None)  # selects the history of this cluster
        return work()

    given = {"name": vm, "kind": kind}
    result: R = commands.record({"__opts__": master.opts}, "console", given, run)
    return result
