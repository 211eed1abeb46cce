"""The plan of a whole cluster: those of its nodes and of the master, joined in one order."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import field, replace

from kvmha.core import printable
from kvmha.core.address import LIVE
from kvmha.core.allowance import Allowance
from kvmha.core.errors import Problem, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY, Action, Change, Plan
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Aspect, known
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.operations.plans.survey import Answers
from kvmha.stack.host.desired_runtime import UPKEEP
from kvmha.stack.resources import desired as resources_desired
from kvmha.stack.stages.steps import Kind, NodeStep

KEY = "corosync:authkey"
CLUSTER = "cluster"  # the owner of the changes that only the leader makes
REFUSED, LATER, VM_BROKEN = "STEP_REFUSED", "LATER", "VM_BROKEN"  # see ``unplanned``

_LONG = 160  # characters of a line


@immutable
class Part:
    """The plans of one deployment step, by owner: a node, the cluster or the master.

    ``allow`` is the disruption that the step may cause without the user's permission.
    """

    plans: Mapping[str, Plan]
    allow: str = "reload"

    @property
    def pending(self) -> list[str]:
        """The owners (nodes, cluster or master) whose plan has changes."""
        return [who for who, plan in self.plans.items() if plan]

    @property
    def changes(self) -> tuple[Change, ...]:
        """The changes of all plans."""
        return tuple(change for plan in self.plans.values() for change in plan.changes)

    @property
    def disruptions(self) -> list[Change]:
        """The changes that need permission from the run or the pillar."""
        own = Allowance.from_pillar(self.allow)
        return [change for change in self.changes if not own.covers(change)]

    @property
    def notes(self) -> tuple[str, ...]:
        """The notes of all plans."""
        return Plan.joined(self.plans.values()).notes


@immutable
class Line:
    """One line of a plan: a change, and the nodes or other owners (``who``) that make it."""

    who: tuple[str, ...]
    change: Change

    def owners(self, nodes: Collection[str]) -> str:
        """Return the owners as text, or "all nodes" if they are exactly the cluster's ``nodes``."""
        return "all nodes" if len(nodes) > 1 and {*self.who} == {*nodes} else ", ".join(self.who)

    def text(self, nodes: Collection[str] = ()) -> str:
        """Return the line as text."""
        return f"{self.owners(nodes)}: {brief(self.change)}"


def brief(change: Change) -> str:
    """Return ``change`` as text, without the common start and end of two long values."""
    old, new = str(change.old).split(), str(change.new).split()
    if change.action is not Action.UPDATE or len(change.text()) <= _LONG or old == new:
        return change.text()
    for _ in ("start", "end"):
        pairs = zip([*old, ""], [*new, ""], strict=False)
        same = next(place for place, (left, right) in enumerate(pairs) if left != right)
        old, new = (["..."] * bool(same) + words[same:] for words in (old, new))
        old, new = old[::-1], new[::-1]
    return replace(change, old=" ".join(old), new=" ".join(new)).text()


@immutable
class ClusterPlan:
    """The changes of a deployment, as ``lines`` in the order in which they are made.

    ``refused`` holds the lines whose disruption has not been permitted. ``whole`` is a single plan
    with all changes, and with their effects on hosts and VMs.
    """

    lines: tuple[Line, ...] = ()
    refused: tuple[Line, ...] = ()
    whole: Plan = field(default_factory=Plan)

    def unplanned(self, node: str, done: Plan) -> list[str]:
        """Return a line for each change that ``node`` has made (``done``) but was not planned.

        That includes a planned change whose old value differed from the one in the plan.
        """
        planned = {
            line.change.address: line.change
            for line in self.lines
            if node in line.who or CLUSTER in line.who or line.change.at.kind == LIVE
        }
        return [
            Line((node,), change).text()
            for change in done.changes
            if _is_surprise(change, planned.get(change.address))
        ]

    def missed_by(self, node: str, away: Collection[str]) -> Plan:
        """Return the changes that ``node`` needs before it rejoins the cluster.

        The node is compared with the other nodes, except for the out-of-service nodes in ``away``.
        The plan is empty if all of its changes are pending on the other nodes too. That holds even
        though the changes would disrupt less while the node is stopped. Raises Refused if catching
        up would give the node values that the other nodes do not have.

        Two kinds of change are left out. One is a new corosync key that the other nodes also lack:
        the user cannot undo it in the pillar, but the node can keep its old key. The other is an
        update of kvmha's own services, which the node does not need in order to rejoin.
        """
        own = {line.change.address: line.change for line in self.lines if node in line.who}
        own = {address: own[address] for address in own if not address.startswith(UPKEEP)}
        others = [line for line in self.lines if set(line.who) - {node, *away}]
        shared = [(line.change.address, line.change.old, line.change.new) for line in others]
        pending = {
            address
            for address, change in own.items()
            if (address, change.old, change.new) in shared
        }
        if pending == own.keys():
            return Plan()
        if KEY in pending:
            del own[KEY]
        if undeployed := [line.text() for line in others if line.change.address in own]:
            text = "\n".join(["the pillar has changes that are not deployed:", *undeployed])
            hint = f"{DEPLOY} first, or undo them in the pillar until {node} is back"
            raise Refused(text, hint=hint)
        return Plan(tuple(own.values()))


def _is_surprise(done: Change, planned: Change | None) -> bool:
    old, new = printable.data([done.old, done.new], printable.line)  # as in a node's plan
    return planned is None or (new == planned.new and old != planned.old)


def frozen(spec: ClusterSpec, observed: ObservedNode) -> set[str]:
    """Return the mount points where a read may block indefinitely.

    DLM grants no locks without quorum, or while a lost node is not yet fenced. All mounted shared
    filesystems then count, even those that still respond by using locks that this node already
    holds. They also count if the filesystems could not be tested. Otherwise, only the filesystems
    that failed their I/O test count.
    """
    flags = crm.flags.values() if (crm := known(observed.crm)) else ()
    is_blocked = not observed.is_quorate or any("unclean" in its for its in flags)
    shared = {item.mount for item in spec.storage.filesystems if item.is_shared}
    mounted = shared.intersection(host.mounts) if (host := known(observed.host)) else shared
    is_untested = bool(observed.unknown(Aspect.FILESYSTEMS))
    return {*observed.failing_mounts, *(mounted if is_blocked or is_untested else ())}


def chosen(answers: Answers) -> str:
    """Return the leader: the node that runs the steps that are done once for the whole cluster.

    Of the nodes that report themselves as leader, one with quorum is preferred. Returns "" if no
    node does so.
    """
    able = (node for node, answer in answers.items() if answer.is_able)
    return max(able, key=lambda node: answers[node].node.is_quorate, default="")


def parts(steps: Sequence[NodeStep], answers: Answers) -> dict[str, Part]:
    """Return step ID -> the nodes' plans for that step."""
    able = chosen(answers)
    return {
        step.id: Part(
            {
                CLUSTER if step.is_once else node: answer.of(step).plan
                for node, answer in answers.items()
                if node == able or not step.is_once
            },
            step.allow,
        )
        for step in steps
    }


def in_order(
    spec: ClusterSpec, steps: Sequence[NodeStep], listed: Mapping[str, Part]
) -> dict[str, Part]:
    """Return the plans by step ID, with each CIB change moved to the step that applies it.

    In the input, ``listed``, all CIB changes are under the last CIB step. They are planned together
    there, because Pacemaker's actions depend on the change as a whole.
    """
    ordered = dict(listed)
    ids = {step.arguments["part"]: step.id for step in steps if step.kind is Kind.CIB}
    *_, last = ids.values()
    whole = ordered[last].plans.get(CLUSTER, Plan())
    for part, changes in resources_desired.by_part(spec, whole.changes, tuple(ids)).items():
        plan = replace(whole, changes=changes) if ids[part] == last else Plan(changes)
        ordered[ids[part]] = replace(ordered[ids[part]], plans={CLUSTER: plan})
    return ordered


def unplanned(steps: Sequence[NodeStep], answers: Answers) -> Iterator[Problem]:
    """Yield a problem for each step that a node could not plan.

    The problem's code is LATER if the node has postponed the step. It is also LATER if an earlier
    step has changes on that node, because those changes may remove the cause of the error.
    Otherwise the code is VM_BROKEN for the step of a single VM, and REFUSED for any other step.

    An explicit refusal always has the code REFUSED. Changes and errors in one VM's step have no
    effect on the code for another VM's step.
    """
    able = chosen(answers)
    is_touched = dict.fromkeys(answers, False)
    for step in steps:
        for node, answer in answers.items():
            own = answer.of(step)
            is_touched[node] |= bool(own.plan) and step.kind is not Kind.DOMAIN
            if step.is_once and node != able:
                continue
            if own.later is not None:
                yield Problem(node, own.later, code=LATER)
            if own.error is not None:
                before = any(is_touched.values()) if step.is_once else is_touched[node]
                code = LATER if before else VM_BROKEN if step.kind is Kind.DOMAIN else REFUSED
                yield Problem(node, own.error, code=REFUSED if own.is_refused else code)


def unplanned_vms(steps: Sequence[NodeStep], answers: Answers) -> set[str]:
    """Return the VMs whose disks or domain XML could not be planned."""
    return {
        step.arguments["vm"]
        for step in steps
        for answer in answers.values()
        if step.kind is Kind.DOMAIN and answer.of(step).error is not None
    }


def joined(listed: Iterable[Part], allow: Allowance) -> ClusterPlan:
    """Merge the plans of all steps into one; equal changes of several nodes become one line.

    ``allow`` is the disruption that the user has permitted, for this run or in the pillar.
    """
    lines: dict[str, Line] = {}
    refused = []
    plans = []
    for part in listed:
        permitted = Allowance.from_pillar(part.allow) | allow
        for who, plan in part.plans.items():
            plans.append(plan)
            for change in plan.changes:
                text = change.text()
                others = lines[text].who if text in lines else ()
                lines[text] = Line(tuple(dict.fromkeys([*others, who])), change)
                refused += [] if permitted.covers(change) else [text]
    return ClusterPlan(
        tuple(lines.values()),
        tuple(lines[text] for text in dict.fromkeys(refused)),
        Plan.joined(plans),
    )
