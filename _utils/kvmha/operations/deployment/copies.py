"""The last step of a deployment: disk moves and installations, without the cluster's lock."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from kvmha.core.allowance import Allowance
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import DEPLOY, Disruption, Plan
from kvmha.jobs import lock
from kvmha.jobs.health import latest
from kvmha.jobs.job import Job
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.config_backup.on_master import around_change
from kvmha.operations.deployment.installations import install
from kvmha.operations.plans.cluster_plan import Line
from kvmha.operations.plans.decisions import decisions
from kvmha.operations.vm.relocation import on_node as relocation
from kvmha.operations.vm.relocation import plan as relocation_plan
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.node_calls import NodeContext, lasts
from kvmha.stack.pillar import allowance
from kvmha.stack.vms.actions import running_disks
from kvmha.stack.vms.libvirt.blocks import Blocks


def set_aside(master: Master, lines: Iterable[Line]) -> list[Line]:
    """Defer the disk copies in ``lines`` to the last step (``as_state``); return the others."""
    hosts, others = {}, []
    for line in lines:
        if running_disks.is_copy(line.change) or relocation_plan.is_relocation(line.change):
            hosts[line.change.at.name] = line.who[0]
            decisions(master.run).unreported.discard(line.change.address)
        else:
            others.append(line)
    decisions(master.run).copies = hosts
    return others


def as_state(master: Master) -> dict[str, Any]:
    """Run the deferred disk copies and installations one by one; return a Salt state result."""
    decided = decisions(master.run)
    tasks = [(copy, "disks: copying those of", *it) for it in decided.copies.items()]
    tasks += [(install, "vms: installing", *it) for it in decided.installations.items()]
    cause = "after a disk move" if decided.copies else "after an installation"
    decided.copies, decided.installations = {}, {}
    if not tasks or master.opts["test"]:
        return {"result": True, "changes": {}, "comment": "Nothing is due.", "is_idle": True}
    pillar, cluster = master.cluster(None)
    job, errors = Job(master, pillar, cluster, latest(master, None)), []
    done: dict[str, Plan] = {}
    allow = decided.limit or allowance(master.pillar)
    for task, title, vm, node in tasks:
        if not node:
            hint = f"bring one back, then run {DEPLOY}"
            errors.append(f"cannot install {vm}: none of its hosts is in service (hint: {hint})")
            continue
        master.progress(f"{title} {vm}; other jobs can run meanwhile")
        try:
            made = job.task(node, task, vm, allow.to_dict())
            done[node] = Plan.joined([done.get(node, Plan()), made])
            if any(map(relocation_plan.is_relocation, made.changes)):
                job.ask_each(master.in_service(cluster), relocation.link_tpm, vm)
        except KvmhaError as error:
            errors.append(str(error))
    whole = Plan.joined(done.values())
    if whole and not lock.holder(master, cluster):  # the latest backup is outdated
        whole = whole.noted(*around_change(master, cause).notes)
    return {
        "result": not errors,
        "changes": whole.salt_changes(),
        "comment": "\n".join(errors) or whole.text(),
        "plan": whole.to_dict(),
        "of_nodes": {
            it.minion_id: done[it.name].to_dict() for it in cluster.nodes if it.name in done
        },
    }


@lasts
def copy(here: NodeContext, vm: str, allow: Mapping[str, str]) -> Plan:
    """Move ``vm`` to its configured filesystem, or move and convert its disks; return changes."""
    blocks, moved = Blocks(here.runner, here.uri), Plan()
    if relocation_plan.is_due(here.cluster, here.vm(vm)):
        moved = relocation.move(
            here, vm, Allowance(Disruption.RELOAD) | Allowance.from_pillar(allow)
        )
        here = replace(here, cluster=with_current_filesystems(here.cluster))
    elif vm not in blocks.listed():
        raise KvmhaError(f"{vm} has stopped or moved before its disks were copied", hint=DEPLOY)
    copied = running_disks.copy(
        here.runner, blocks, here.cluster, here.vm(vm), here.tell, node=here.node
    )
    return Plan.joined([moved, copied])
