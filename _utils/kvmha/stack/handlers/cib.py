"""The handlers that change Pacemaker's configuration."""

from __future__ import annotations

from dataclasses import KW_ONLY, replace
from functools import partial
from typing import Any

from kvmha.core.allowance import Allowance, AllowanceLike
from kvmha.core.immutable import immutable
from kvmha.core.plan import Disruption, Plan
from kvmha.model import timeouts
from kvmha.model.part import is_part
from kvmha.stack.fencing.guard import refuse_unsafe
from kvmha.stack.handlers import (
    Handler,
    StepContext,
    document_cib,
    waiting_vms,
)
from kvmha.stack.handlers.cluster_cib import of_cluster
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.pillar import allowance, load
from kvmha.stack.resources import agent_switch, removal
from kvmha.stack.resources import apply as resources_apply


@immutable
class Cib(Handler):
    """Updates the CIB up to the stage ``part``: fencing, locking, filesystems or vms.

    If ``cib_file`` is given, that file is edited instead of the live CIB. With ``losses``, the plan
    lists the VMs that could not run after the loss of a node. With ``shorten_wait``, the step may
    also lower ``stonith-watchdog-timeout``.
    """

    part: str = "vms"
    _: KW_ONLY
    cib_file: str | None = None
    losses: bool = True
    shorten_wait: bool = False

    def plan(self) -> Plan:
        here, minion, desired = self.here, self.here.minion, _desired(self.here, self.part)
        is_export = is_part(here.document)
        desired = replace(desired, shorten_wait=True) if self.shorten_wait else desired
        has_vms = self.part == "vms" and not is_export
        losses = self.losses and has_vms and load(here.document).placement.counts
        todo = resources_apply.plan(here.runner, desired, self.cib_file, losses=losses)
        is_live = has_vms and not self.cib_file
        if todo and is_live and (busy := waiting_vms.new_and_busy(here.cluster, todo)):
            rest = document_cib.without(minion.pillar, minion.grains, here.cluster, busy)
            rest = replace(rest, shorten_wait=self.shorten_wait)
            todo = resources_apply.plan(here.runner, rest, losses=losses)
        if self.part == "fencing" and not is_export:
            return todo.noted(*timeouts.cluster_notes(load(here.document)))
        return todo

    def apply(self, expect: str | None) -> Plan:
        return self.commit(expect)[0]

    def commit(
        self, expect: str | None, allow: AllowanceLike = Disruption.DATA_LOSS, settle: float = 0
    ) -> tuple[Plan, Plan]:
        """Patch the CIB if the impact is within ``allow``; return the changes made and those left.

        After a change, wait up to ``settle`` seconds for the cluster to finish its actions.
        """
        runner, minion = self.here.runner, self.here.minion
        allowed = Allowance.from_pillar(allow) | allowance(minion.pillar)
        desired, waiting = self._writable()
        desired = replace(desired, shorten_wait=self.shorten_wait)
        switch = partial(agent_switch.apply, runner, desired, minion.tell)
        done, left = resources_apply.apply(
            runner,
            desired,
            expect,
            self.cib_file,
            allowed,
            switch_agents=None if self.cib_file else switch,
            check=partial(self._check, desired),
            on_progress=minion.tell,
        )
        done = done.noted(*(f"{vm} gets no resource: its files are not ready" for vm in waiting))
        if done and settle:
            pacemaker.settle(runner, settle, minion.tell)
        return done, left

    def _writable(self) -> tuple[DesiredCib, tuple[str, ...]]:
        """Return the CIB to write now, and the new VMs that it omits for lack of their files."""
        here, minion = self.here, self.here.minion
        if self.part != "vms" or self.cib_file:
            return _desired(here, self.part), ()
        desired, waiting = document_cib.startable(minion.pillar, minion.grains, here.document)
        return waiting_vms.staying(here.runner, desired, here.deployment.get("moves")), waiting

    def _check(self, desired: DesiredCib, todo: Plan) -> None:
        """Refuse the plan ``todo`` if it disturbs a busy VM or changes fencing unsafely.

        A VM is busy during a long-running task, such as a backup. The fencing changes are checked
        only outside of a deployment.
        """
        here = self.here
        if not todo or self.cib_file or is_part(here.document):
            return
        if self.part == "vms":
            waiting_vms.refuse_disturbing_tasks(here.cluster, todo)
        if not here.deployment:
            refuse_unsafe(here.runner, here.cluster, desired, todo, here.minion.platform.sbd_config)


@immutable
class AbsentVm(Handler):
    """Shuts ``vm`` down, and removes it from the cluster."""

    vm: str

    def plan(self) -> Plan:
        return self._removal().plan

    def apply(self, expect: str | None) -> Plan:
        todo = self._removal()
        todo.plan.refuse_stale(expect)
        if not todo.plan:
            return todo.plan
        return removal.remove_vms(self.here.runner, todo, self.here.minion.tell)

    def _removal(self) -> removal.Removal:
        """Plan the removal of ``vm``.

        In a deployment, the first removal step removes all VMs that the pillar marks as absent, if
        that is allowed. The deployment's preview has already shown the removal of all of them.
        """
        cluster, minion = self.here.cluster, self.here.minion
        former = removal.former(cluster, self.vm)
        others = allowance(minion.pillar) if self.here.deployment else None
        desired = of_cluster(minion.pillar, minion.grains, cluster, "vms")
        return removal.plan_vm(self.here.runner, cluster, former, desired, others)


def unmanaged(here: StepContext) -> list[str]:
    """Return the CIB objects that are kept although the pillar lacks them.

    Each object is identified by its address in a plan, such as ``cib:primitive/ID``.
    """
    return list(resources_apply.unmanaged(here.runner, _desired(here, "vms")))


def marks(here: StepContext, cib_file: str | None = None) -> list[dict[str, Any]]:
    """Return the operators' overrides that are not in the pillar."""
    desired = _desired(here, "vms") if here.document else None
    return resources_apply.marks(here.runner, desired, cib_file)


def _desired(here: StepContext, part: str) -> DesiredCib:
    return document_cib.of_document(here.minion.pillar, here.minion.grains, here.document, part)
