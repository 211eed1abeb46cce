"""Moving VMs to another node on request."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs import system_incidents as incidents
from kvmha.jobs.system_job import Job, refuse
from kvmha.jobs.system_node_calls import vms_named
from kvmha.jobs.system_runner import Step, Work, run
from kvmha.operations.maintenance.system_master import failing_moves
from kvmha.operations.vm_move import system_node
from kvmha.salt_adapter.system_salt_master import Master


def apply(
    master: Master, vms: Sequence[str], *, to: str, confirm: str, test: bool
) -> dict[str, Any]:
    """Move ``vms`` to the node ``to``; see ``salt-run kvmha.move_vm``."""
    vms_named(master.cluster(None)[1], vms)
    work, title = partial(_work, vms=tuple(vms), to=to), f"the move of {', '.join(vms)}"
    result = run(master, title, work, confirm=confirm, test=test, node=to or "?", light=True)
    if incidents.failed_migrations(master):  # although the VM may have arrived, after a restart
        raise KvmhaError("\n".join(incidents.sentences(master)))
    return result


def _work(job: Job, vms: tuple[str, ...], to: str) -> Work:
    todo = job.ask(job.leader(), system_node.plan, vms, to)
    if not todo:
        return Work(notes=[f"{vm} runs on {to} already" for vm in vms])
    if not any(job.snapshot.transition(f"vm-{vm}") for vm in vms):
        refuse(failing_moves(job, todo))

    def act() -> Plan:
        hosts = job.hosts(todo.interrupted)
        done = job.ask(job.leader(preferring=hosts), system_node.move, vms, to)
        job.find_power_cuts(hosts)
        return Plan(todo.changes, notes=done.notes)

    return Work(
        [Step(todo, act, f"moving {', '.join(vms)} to {to}")],
        confirm=",".join(todo.interrupted),
        effect=f"restarts {', '.join(todo.interrupted)}",
    )
