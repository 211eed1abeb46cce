"""Restarting one VM on request: at once, or in a maintenance window."""

from __future__ import annotations

from functools import partial
from typing import Any

from kvmha.core.plan import Plan
from kvmha.jobs.system_job import Job
from kvmha.jobs.system_node_calls import vm_named
from kvmha.jobs.system_runner import Step, Work, run
from kvmha.operations.vm_restart.system_node import longest
from kvmha.salt_adapter.system_salt_master import Master


def apply(
    master: Master,
    vm: str,
    *,
    to: str = "",
    window: str = "",
    confirm: str = "",
    test: bool = False,
) -> dict[str, Any]:
    """Restart ``vm`` and return what was done, as a plan; see ``salt-run kvmha.restart_vm``.

    After a wait for ``window`` it is planned again, and refused if it then stops other VMs than
    those in ``confirm``.
    """
    vm_named(master.cluster(None)[1], vm)
    work, title = partial(_work, vm=vm, to=to), f"the restart of {vm}"
    return run(master, title, work, confirm=confirm, test=test, node=to, window=window)


def _work(job: Job, vm: str, to: str) -> Work:
    node = job.node_for(vm)  # its host can read its domain XML
    todo = job.plan(node, "restart_vm", vm=vm, to=to)
    stopping = dict.fromkeys([vm, *(name for change in todo.changes for name in change.hits)])

    def restart() -> Plan:
        done = job.apply(node, "restart_vm", todo, vm=vm, to=to)
        job.look()  # for power cuts
        return Plan(todo.changes, notes=done.notes)

    return Work(
        [Step(todo, restart, if_failed=f"{vm} may be down")],
        confirm=",".join(stopping),
        effect=f"restarts {', '.join(stopping)}",
        seconds=longest(job.cluster, todo),
    )
