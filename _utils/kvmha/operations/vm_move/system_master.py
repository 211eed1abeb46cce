"""Moving VMs to another node on request."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.plan import Plan
from kvmha.jobs.system_job import Job, refuse
from kvmha.jobs.system_node_calls import vms_named
from kvmha.jobs.system_runner import Step, Work, run
from kvmha.operations.maintenance.system_master import failing_moves
from kvmha.operations.vm_move import system_node
from kvmha.salt_adapter.system_salt_master import Master
from kvmha.vms.tasks.record import gives_way


def apply(
    master: Master,
    vms: Sequence[str],
    *,
    to: str,
    confirm: str,
    test: bool,
    allow: AllowanceLike = "",
) -> dict[str, Any]:
    """Move ``vms`` to the node ``to``; see ``salt-run kvmha.move_vm``."""
    vms_named(master.cluster(None)[1], vms)
    work, title = partial(_work, vms=tuple(vms), to=to), f"the move of {', '.join(vms)}"
    return run(
        master, title, work, confirm=confirm, allow=allow, test=test, node=to or "?", light=True
    )


def _work(job: Job, vms: tuple[str, ...], to: str) -> Work:
    todo = job.ask(job.leader(), system_node.plan, vms, to)
    if not todo:
        return Work(notes=[f"{vm} runs on {to} already" for vm in vms])
    if not any(job.snapshot.transition(f"vm-{vm}") for vm in vms) and failing_moves(job, todo):
        nodes = job.look().nodes  # libvirt's job may be that of a backup, which the move cancels
        ended = [vm for vm in vms if any(gives_way(node.jobs.get(vm, "")) for node in nodes)]
        refuse(failing_moves(job, todo, waited_for=ended))

    def act() -> Plan:
        hosts = job.hosts(todo.interrupted)
        # Not the target: if that dies, the source is left to say so.
        done = job.ask(
            job.leader(preferring=hosts or job.hosts(vms)), system_node.move, vms, to, todo
        )
        job.find_power_cuts(hosts)
        return done

    return Work(
        [Step(todo, act, f"moving {', '.join(vms)} to {to}")],
        confirm=",".join(todo.interrupted),
        effect=f"restarts {', '.join(todo.interrupted)}",
    )
