"""A change of the CIB with its forecast, and the approval that it is held against."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import field, replace

from kvmha.core.allowance import Allowance, AllowanceLike
from kvmha.core.errors import StalePlan
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.core.plan import Change, Disruption, Placement, Plan
from kvmha.stack.pacemaker.format_crm_simulate import Action
from kvmha.stack.resources.transition import consequences
from kvmha.stack.resources.transition.consequences import Consequence
from kvmha.stack.resources.transition.services import Service

Places = Mapping[str, tuple[str, ...]]  # the nodes of each resource


@immutable
class Proposal:
    """The CIB ``new``, its ``plan`` for people, and what the scheduler has ``expected`` of it.

    A transition waits for the resources that the change acts on, and for ``subjects``, which a
    killed run may have set in motion. It clears the failures of those in ``retries``.
    """

    new: str
    plan: Plan = field(default_factory=Plan)
    expected: tuple[Consequence, ...] = ()
    before: Places = field(default_factory=dict)
    after: Places = field(default_factory=dict)
    services: Mapping[str, Service] = field(default_factory=dict)
    subjects: tuple[str, ...] = ()
    retries: tuple[str, ...] = ()
    only: tuple[str, ...] = ()  # see ``simulation.preview``

    @property
    def actions(self) -> list[Action]:
        """The expected actions on resources that are this change's business."""
        ours = (it for it in self.expected if not it.anyway or it.action.resource in self.subjects)
        return [item.action for item in ours if not item.action.of_node]

    @property
    def resources(self) -> set[str]:
        """The resources to wait for."""
        return {*self.subjects, *(action.resource for action in self.actions)}

    @property
    def moves(self) -> list[Action]:
        """The actions that take a VM or an address to another node."""
        moving = (item for item in self.actions if item.verb in ("move", "migrate"))
        return [item for item in moving if item.resource in self.services]

    @property
    def placement(self) -> dict[str, Placement]:
        """Where each resource that changes its place runs before and after."""
        names = sorted({*self.before, *self.after})
        places = {name: (self.before.get(name, ()), self.after.get(name, ())) for name in names}
        return {name: (old, new) for name, (old, new) in places.items() if old != new}

    def priced(self, changes: Iterable[Change]) -> Proposal:
        """Return this with a plan of ``changes``, at the price of the services that they disturb.

        A change ``vm:NAME`` bears what happens to that VM; all bear what happens to others.
        """
        listed = list(changes)
        noticed = [item for item in self.expected if item.action.resource in self.services]
        for item in noticed:
            name = vm_name_of(item.action.resource)
            own = [place for place, change in enumerate(listed) if change.address == f"vm:{name}"]
            for place in own or range(len(listed)):
                listed[place] = listed[place].hitting(name, item.cost)
        plan = Plan(
            tuple(listed),
            placement={name: it for name, it in self.placement.items() if name in self.services},
            impact=consequences.impact(self.expected, self.services),
        )
        return replace(self, plan=plan)


# Makes a proposal from the CIB's text, or raises Refused. It is called again if the CIB changes.
Edit = Callable[[str], Proposal]
# Raises KvmhaError for a plan that was not approved.
Approval = Callable[[Plan], None]


def allowing(allow: AllowanceLike = Disruption.DATA_LOSS, expect: str | None = None) -> Approval:
    """Approve a plan that stays within ``allow``; with ``expect``, only the one of that digest."""

    def check(plan: Plan) -> None:
        plan.refuse_stale(expect)
        plan.refuse_above(allow)

    return check


def no_worse_than(shown: Plan) -> Approval:
    """Approve a plan that interrupts nothing but what ``shown`` does."""
    limit = Allowance(Disruption.DATA_LOSS).limited_to(shown.changes)

    def check(plan: Plan) -> None:
        if not all(map(limit.covers, plan.changes)):
            text = f"the cluster has changed, and this would now interrupt more:\n{plan.text()}"
            raise StalePlan(
                text, hint="review the new plan with test=True, then repeat the command"
            )

    return check


HARMLESS = no_worse_than(Plan())
