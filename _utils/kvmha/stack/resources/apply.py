"""Plans the changes that bring the CIB to its desired state, and applies them as a patch."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from kvmha.core import xml_text
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import InvalidInput, KvmhaError
from kvmha.core.names import VM_PREFIX
from kvmha.core.plan import Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import archive, desired_xml, live_cib
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import ids
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.pacemaker.live_cib import NOT_RUNNING_HERE, query, require_cib
from kvmha.stack.resources import competition, shortage
from kvmha.stack.resources.agents import switch
from kvmha.stack.resources.domain_names import refuse_second
from kvmha.stack.resources.transition import outcome, simulation
from kvmha.stack.resources.transition.impact import with_impact
from kvmha.stack.resources.transition.proposal import Approval, Proposal, allowing
from kvmha.stack.resources.transition.transition import TRIES, transition


def plan(
    runner: Runner,
    desired: DesiredCib,
    cib_file: str | None = None,
    *,
    losses: bool = False,
    after: DesiredCib | None = None,
) -> Plan:
    """Plan the changes to the CIB, with notes on how the cluster would react.

    Without a running cluster, the plan starts from an empty CIB. If ``after`` is given, the plan
    assumes that this other configuration has already been applied. ``losses`` adds notes on the
    resources that could not run after the loss of a node. Raises KvmhaError if Pacemaker would not
    accept the result.

    Runs one command if nothing changes, three if something does, and four if resources are
    disturbed. ``losses`` adds one more command, plus one for each node.
    """
    base, edit = query(runner, cib_file), _Edit(runner, desired, is_preview=True)
    proposal = edit(switch.edit(base, after).simulated if base and after else base)
    planned = proposal.plan.noted(*edit.marks(live=not cib_file))
    if not losses:
        return planned
    try:
        return planned.noted(*simulation.notes(simulation.losses(runner, proposal.new)))
    except KvmhaError as error:
        return planned.noted(f"cannot simulate the loss of a node: {error}")


def export(
    runner: Runner, secrets: Mapping[str, str], cib_file: str | None = None, text: str = ""
) -> dict[str, Any]:
    """Convert the CIB in ``text``, in ``cib_file`` or of the cluster to the pillar key ``cib``.

    Values in ``secrets`` are replaced by their keys. Raises InvalidInput listing everything that
    the pillar cannot express, and KvmhaError if Pacemaker does not run here and no file is given.
    """
    return desired_xml.export(cib.parse(text or require_cib(runner, cib_file)), secrets)


def marks(runner: Runner, desired: DesiredCib | None, cib_file: str | None = None) -> list[Any]:
    """Return the manual overrides that operators have put in the CIB and that ``desired`` lacks.

    The module ``archive`` finds out since when each override exists, and where it came from. Raises
    KvmhaError if Pacemaker does not run here and ``cib_file`` is not given.
    """
    text = require_cib(runner, cib_file)
    return archive.marks_as_data(text, desired and desired.tree, live=cib_file is None)


def unmanaged(runner: Runner, desired: DesiredCib) -> tuple[str, ...]:
    """Return the addresses of the CIB objects that ``unmanaged: remove`` would delete."""
    text = query(runner)
    return () if text is None else cib_merge.merge(text, desired).kept


def losses(runner: Runner, cib_file: str | None = None) -> dict[str, list[str]]:
    """Simulate the loss of each node, and return the resources that could then not run.

    Raises KvmhaError when Pacemaker does not run here and no file is named.
    """
    return simulation.losses(runner, require_cib(runner, cib_file))


def apply(
    runner: Runner,
    desired: DesiredCib,
    expect: str | None = None,
    cib_file: str | None = None,
    allow: AllowanceLike = Disruption.DATA_LOSS,
    *,
    switch_agents: Callable[[], None] | None = None,
    check: Approval = lambda _: None,
    on_progress: Callable[[str], None] = lambda _: None,
) -> tuple[Plan, Plan]:
    """Update the CIB to ``desired`` with one patch; return the changes made, and those left.

    Raises StalePlan if ``expect`` is given and is not the plan's digest. The digest omits the CIB's
    epoch, since unrelated changes do no harm. Raises Refused if the impact exceeds ``allow``, and
    KvmhaError if Pacemaker does not run here. The call waits for the cluster only if a VM or an IP
    address moves. For a live cluster with VMs, pass the callback ``switch_agents``, which changes
    resource definitions without a restart: see ``agent_switch``.

    Runs one command if nothing changes, three if something does, and four if resources are also
    running.
    """

    def approved(todo: Plan) -> None:
        check(todo)
        allowing(allow, expect)(todo)

    edit = _Edit(runner, desired)
    if cib_file:
        done = _apply_to_file(edit, approved, cib_file)
    else:
        edit.can_switch = bool(switch_agents)
        done = transition(runner, edit, approved, on_progress, only_moves=True)
    if switch_agents and edit.switches:
        switch_agents()
        rest, left = apply(
            runner, desired, allow=allow, switch_agents=switch_agents, on_progress=on_progress
        )
        notes = dict.fromkeys([*outcome.without_forecast(edit.proposal).notes, *rest.notes])
        return replace(rest, changes=done.changes, notes=tuple(notes)), left
    left = Plan(cib_merge.edit(edit.proposal.new, desired)[1], "cib") if done else done
    return done.noted(*edit.marks(live=not cib_file)), left


def _apply_to_file(edit: _Edit, approved: Approval, path: str) -> Plan:
    for _ in range(TRIES):
        base = require_cib(edit.runner, path)
        approved(done := edit(base).plan)
        if not done or live_cib.send(edit.runner, base, edit.proposal.new, {"CIB_file": path}):
            return done
    raise KvmhaError(f"{path} was changed by others {TRIES} times", hint="repeat the command")


def _without_new_mount_orders(base: str, new: str) -> str:
    """Return the CIB ``new`` without the constraints that order existing VMs after a new mount.

    A deployment mounts a new cluster filesystem in one stage, and adds these constraints in a later
    one, so no VM restarts. A preview simulates both changes in a single transition. With the
    constraints, it would wrongly predict a restart of those VMs.
    """
    known = set(cib.view(base).xpath("configuration/resources/*/@id"))
    mounts = "configuration/resources/clone[primitive[@provider='kvmha'][@type='Filesystem']]/@id"
    if not (added := set(cib.view(new).xpath(mounts)) - known):
        return new
    root = cib.parse(new)
    before_vms = f"configuration/constraints/rsc_order[starts-with(@then, '{VM_PREFIX}')]"
    for order in root.xpath(before_vms):
        if order.get("first") in added and order.get("then") in known:
            order.getparent().remove(order)
    return xml_text.text_of(root)


@dataclass
class _Edit:
    """A callable that merges ``desired`` into a CIB, and remembers its last ``proposal``.

    A call sets ``switches`` if some resources must be redefined without a restart. If the caller
    has set ``can_switch``, it will make these changes separately. The call then returns the CIB
    unchanged.
    """

    runner: Runner
    desired: DesiredCib
    is_preview: bool = False
    can_switch: bool = False
    switches: bool = False
    base: str | None = None
    proposal: Proposal = field(default_factory=lambda: Proposal(""))
    _judged: object = None

    def __call__(self, base: str | None) -> Proposal:
        """Edit and check the CIB ``base``; None stands for a cluster that does not run yet.

        The call is repeated if another client changes the CIB before the patch is sent. The check
        is then skipped if the edits and the CIB's status section are the same as before. This is
        safe, because the other client's change could just as well have come right after the patch.
        It is also needed: the check is the slowest part, and any write during it would force
        another retry.
        """
        desired = self.desired
        if base is None and desired.by_memory:  # the hosts of a new cluster will record theirs
            desired = replace(desired, by_memory=replace(desired.by_memory, is_chosen=True))
        edited = switch.edit(base or cib.EMPTY, desired)
        case = edited.changes, (base or "").rpartition("</configuration>")[2]
        if case != self._judged:
            self.proposal, self._judged = self._check(base, edited), case
        self.base, self.switches = base, bool(edited.switched and edited.changes)
        self.proposal = replace(self.proposal, new=edited.text)
        if base and (not edited.changes or (self.switches and self.can_switch)):
            return Proposal(base, self.proposal.plan)
        return self.proposal

    def _check(self, base: str | None, edited: switch.Edited) -> Proposal:
        plan = Plan(edited.changes, "cib", edited.notes)
        if plan:
            refuse_second(base or "", edited.text)
            root = cib.view(edited.text)
            problems, notes = self.desired.types.check(root, plan.changes)
            problems += tuple(ids.problems(cib.view(base), root)) if base else ()
            if problems:
                raise InvalidInput("pillar kvmha:cib", problems)
            plan = plan.noted(*notes)
        if base is None:
            plan = plan.noted(f"{NOT_RUNNING_HERE}: planned from an empty CIB")
        elif plan:
            owners = self.desired.owners if self.is_preview or cib.anything_started(base) else None
            new = (
                _without_new_mount_orders(base, edited.simulated)
                if self.is_preview
                else edited.simulated
            )
            proposal = with_impact(self.runner, plan, base, new, owners)
            if self.desired.by_memory:
                shortage.refuse(base, proposal, self.desired.aside)
                competition.refuse(self.runner, base, proposal, self.desired.aside)
            return proposal
        return Proposal(edited.text, plan)

    def marks(self, *, live: bool) -> Iterable[str]:
        """Return notes on the manual overrides that operators have put in the CIB.

        This reads files, which takes time. Do not call it between reading the CIB and patching it.
        """
        if self.base is None:
            return ()
        return archive.notes(self.base, self.proposal.new, self.desired.tree, live=live)
