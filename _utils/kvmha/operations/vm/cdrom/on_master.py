"""The job that changes a VM's CD, or boots from it: ``salt-run kvmha.cdrom``."""

from __future__ import annotations

from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError, texts
from kvmha.core.plan import Plan
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, preview, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.vm.cdrom import on_node
from kvmha.operations.vm.migration.starts import failing_restarts
from kvmha.operations.vm.snapshot.on_master import node_with_files
from kvmha.stack.node_calls import vm_named


def apply(
    master: Master,
    vm: str,
    *,
    iso: str = "",
    eject: bool = False,
    boot: bool = False,
    force: bool = False,
    confirm: str = "",
    allow: AllowanceLike = "",
    test: bool = False,
) -> dict[str, Any]:
    """Change the CD of ``vm``, or boot from it; return the changes as a plan."""
    if eject and (iso or boot):
        other = "iso" if iso else "boot"
        raise KvmhaError(f"eject and {other} exclude each other", hint="leave out one of them")
    if force and not boot:
        raise KvmhaError("force needs boot=True", hint="a locked tray opens without force")
    vm_named(master.cluster(None)[1], vm)
    medium = iso if iso or eject else None
    return run(
        master,
        f"the CD of {vm}",
        partial(_plan, vm=vm, iso=medium, boot=boot, force=force),
        confirm=confirm,
        allow=allow,
        test=test or not (iso or eject or boot),
        needs=BASIC,
        focus=Focus((vm,)).asking(on_node.plan, vm, medium),
        scope=Scope((vm,), starts=boot),
    )


def _plan(job: Job, vm: str, iso: str | None, *, boot: bool, force: bool) -> Work:
    node = node_with_files(job, vm)
    todo = job.ask(node, on_node.plan, vm, iso)

    def _perform_change() -> Plan:
        job.ask(node, on_node.change, vm, iso or "")
        return Plan(todo.changes, notes=() if boot else todo.notes)

    steps = [JobStep(todo, _perform_change)] if todo else []
    if boot:
        steps.append(_boot_step(job, node, vm, iso, force))
    if not steps:
        return Work(notes=todo.notes)
    stopping = preview(steps).interrupted
    return Work(steps, confirm=",".join(stopping), effect=f"restarts {', '.join(stopping)}")


def _boot_step(job: Job, node: str, vm: str, iso: str | None, force: bool) -> JobStep:
    todo = job.ask(node, on_node.plan_boot, vm, iso, force)
    if {*todo.interrupted} - {vm}:
        job.look(job.needs)  # the first query did not wait for the other VMs' hosts
    if todo.interrupted:
        refuse(texts(failing_restarts(job, todo, todo.interrupted)))

    def _perform_boot() -> Plan:
        job.announce(todo)
        done = job.ask(node, on_node.boot, vm, force, todo.digest)
        job.find_power_cuts(job.hosts(todo.interrupted) or [node])
        return done

    return JobStep(todo, _perform_boot)
