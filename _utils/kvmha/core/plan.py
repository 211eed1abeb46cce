"""A plan: a list of changes, each with its address, old and new value, and disruption."""

from __future__ import annotations

import hashlib
import json
import shlex
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import asdict, field, replace
from typing import Any

from kvmha.core.allowance import DEPLOY as DEPLOY  # noqa: PLC0414 - re-exported with the plan
from kvmha.core.allowance import Allowance, AllowanceLike, permission
from kvmha.core.change import Action as Action  # noqa: PLC0414
from kvmha.core.change import Change as Change  # noqa: PLC0414
from kvmha.core.change import Disruption as Disruption  # noqa: PLC0414
from kvmha.core.errors import Refused, StalePlan
from kvmha.core.immutable import immutable
from kvmha.core.printable import counted
from kvmha.core.serialize import load


def differences(
    prefix: str,
    current: Mapping[str, Any],
    desired: Mapping[str, Any],
    disruption: Disruption = Disruption.NONE,
    same: Callable[[str, Any, Any], bool] = lambda _key, old, new: bool(old == new),
) -> tuple[Change, ...]:
    """Return the changes that give ``current`` the values in ``desired``; other keys are kept.

    A desired value of None removes the key. The address of a change is ``prefix`` plus the key.
    ``same(key, old, new)`` decides whether two values, neither of them None, are equivalent.
    """
    changes = []
    for key, new in desired.items():
        old = current.get(key)
        is_same = old is new if old is None or new is None else same(key, old, new)
        if not is_same:
            changes.append(Change.between(f"{prefix}{key}", old, new, disruption))
    return tuple(changes)


# The nodes on which a resource runs before, and after.
Placement = tuple[tuple[str, ...], tuple[str, ...]]


@immutable
class Plan:
    """An ordered list of changes; empty means that everything is in the desired state.

    ``base`` identifies the observed state, so that a plan made from another state has another
    digest. The other fields are information for the user, and not part of the digest:

    * ``notes``: remarks on the plan.
    * ``placement``: the current and future nodes of each resource that would move.
    * ``impact``: sentences that name each host that is fenced and each VM that has downtime.
    * ``pending``: the VMs that keep running, and get a change at their next start.
    * ``advice``: notes that are repeated in the plan of the whole cluster and in its report.
    """

    has_single_lines = True  # when a node has sent it: see ``serialize.load``

    changes: tuple[Change, ...] = ()
    base: str = ""
    notes: tuple[str, ...] = field(default=(), compare=False)
    placement: Mapping[str, Placement] = field(default_factory=dict, compare=False)
    impact: tuple[str, ...] = field(default=(), compare=False)
    pending: tuple[str, ...] = field(default=(), compare=False)
    advice: tuple[str, ...] = field(default=(), compare=False)

    def __bool__(self) -> bool:
        return bool(self.changes)

    def noted(self, *notes: str) -> Plan:
        """Return this plan with more notes."""
        return replace(self, notes=(*self.notes, *notes))

    @property
    def disruption(self) -> Disruption:
        """The worst disruption among the changes."""
        return max((change.disruption for change in self.changes), default=Disruption.NONE)

    @property
    def interrupted(self) -> tuple[str, ...]:
        """The names of the VMs, resources or nodes that the changes stop or restart."""
        costly = (change for change in self.changes if change.disruption > Disruption.RELOAD)
        return tuple(dict.fromkeys(name for change in costly for name in change.hits))

    def consequences(self) -> tuple[str, ...]:
        """Describe the effect on hosts and VMs in sentences, including pending restarts."""
        return (*self.impact, *map(at_next_start, self.pending))

    @property
    def digest(self) -> str:
        """A hash that identifies the changes and the state that they were planned from."""
        content = [self.base, [change_to_dict(change) for change in self.changes]]
        text = json.dumps(content, sort_keys=True, default=str)
        return hashlib.sha256(text.encode()).hexdigest()[:16]

    def refuse_above(self, allow: AllowanceLike, command: str = DEPLOY) -> None:
        """Raise Refused if a change is more disruptive than ``allow`` permits.

        The hint shows how to run ``command`` with the missing permission.
        """
        limit = Allowance.from_pillar(allow)
        above = [change for change in self.changes if not limit.covers(change)]
        if above:
            others = len(self.changes) - len(above)
            rest = [f"and {counted(others, 'other change')}"] if others else []
            lines = [*Plan(tuple(above)).lines(), *rest, *self.consequences()]
            details = "\n".join(f"  {line}" for line in lines)
            raise Refused(
                f"refused, because this needs permission:\n{details}",
                hint=permission(above, command),
            )

    def refuse_disruptive(self) -> None:
        """Raise Refused if the plan interrupts something; the hint names its digest."""
        if self.disruption >= Disruption.RESOURCE_RESTART:
            lines = "\n".join(f"  {change.address}" for change in self.changes)
            raise Refused(
                f"not confirmed: the plan is {self.disruption.pillar_name}:\n{lines}",
                hint=f"review it with test=True, then repeat the command with expect={self.digest}",
            )

    def refuse_stale(self, expect: str | None) -> None:
        """Raise StalePlan if the digest ``expect`` is given, and this plan has a different one.

        An empty plan is always accepted. If changes were expected, somebody else has made them in
        the meantime.
        """
        if expect and self and self.digest != expect:
            raise StalePlan(
                f"the plan has changed since it was shown; the new plan is:\n{self.text()}",
                hint="review the new plan, then apply again",
            )

    def carry_out(self, expect: str | None, act: Callable[[], object]) -> Plan:
        """Call ``act``, which applies this plan, unless the plan is empty; return the plan.

        Raises StalePlan first if the plan does not have the digest ``expect``.
        """
        self.refuse_stale(expect)
        if self:
            act()
        return self

    def lines(self) -> list[str]:
        """Return a line for each change; within ``summarized_by``, their summary."""
        summarize = _SUMMARIZE.get(None)
        return summarize(self) if summarize else [change.text() for change in self.changes]

    def text(self) -> str:
        """Format the plan for display: changes, then consequences, then notes."""
        lines = self.lines()
        lines += [f"=> {line}" for line in self.consequences()]
        lines += [f"# {note}" for note in (*self.notes, *self.advice) if note not in self.impact]
        return "\n".join(lines)

    def salt_changes(self) -> dict[str, dict[str, Any]]:
        """Return the changes as a Salt state reports them."""
        return {change.address: {"old": change.old, "new": change.new} for change in self.changes}

    def to_dict(self) -> dict[str, Any]:
        """Serialize the plan to the plain data that Salt modules return; see ``from_dict``."""
        return {
            "changes": [change_to_dict(change) for change in self.changes],
            "base": self.base,
            "notes": list(self.notes),
            "placement": {
                name: {"before": list(before), "after": list(after)}
                for name, (before, after) in self.placement.items()
            },
            "impact": list(self.impact),
            "pending": list(self.pending),
            **({"advice": list(self.advice)} if self.advice else {}),
            "digest": self.digest,
            "disruption": self.disruption.pillar_name,
        }

    @classmethod
    def from_dict(cls, data: Mapping[str, Any]) -> Plan:
        """Return the plan that ``to_dict`` wrote."""
        changes = (
            Change(
                Action(item["action"]),
                str(item["address"]),
                item["old"],
                item["new"],
                Disruption.from_name(item["disruption"]),
                tuple(map(str, item["hits"])),
            )
            for item in data["changes"]
        )
        placement = {
            str(name): load(Placement, (nodes["before"], nodes["after"]))
            for name, nodes in data.get("placement", {}).items()
        }
        notes, *consequences = (
            load(tuple[str, ...], data.get(name, ()))
            for name in ("notes", "impact", "pending", "advice")
        )
        return cls(tuple(changes), load(str, data["base"]), notes, placement, *consequences)

    @classmethod
    def joined(cls, plans: Iterable[Plan]) -> Plan:
        """Return one plan that holds the changes of all ``plans``, in order."""
        listed = list(plans)
        return cls(
            tuple(change for plan in listed for change in plan.changes),
            "+".join(plan.base for plan in listed),
            tuple(note for plan in listed for note in plan.notes),
            {name: nodes for plan in listed for name, nodes in plan.placement.items()},
            tuple(line for plan in listed for line in plan.impact),
            tuple(name for plan in listed for name in plan.pending),
            tuple(line for plan in listed for line in plan.advice),
        )


_SUMMARIZE: ContextVar[Callable[[Plan], list[str]]] = ContextVar("summarize")


@contextmanager
def summarized_by(summarize: Callable[[Plan], list[str]]) -> Iterator[None]:
    """Let ``summarize`` word the changes in each preview, question and refusal of the block."""
    before = _SUMMARIZE.set(summarize)
    try:
        yield
    finally:
        _SUMMARIZE.reset(before)


def at_next_start(vm: str, *, is_written: bool = False) -> str:
    """Return the note that changes to ``vm`` take effect at its next start.

    The note includes the restart command. Pass ``is_written`` if the changes are already applied.
    Otherwise the note advises the user to restart the VM only after the deployment.
    """
    when = "to restart it" if is_written else "after the deployment"
    text = f"restart pending: the changes to {vm} take effect at its next start"
    return f"{text}; {when}: {restart_command(vm)}"


def restart_command(vm: str) -> str:
    """Return the command that restarts ``vm``."""
    return shlex.join(["salt-run", "kvmha.restart_vm", vm, f"confirm={vm}"])


def change_to_dict(change: Change) -> dict[str, Any]:
    """Serialize ``change`` to plain data, for ``Plan.to_dict``."""
    data = asdict(change)
    data["action"] = change.action.value
    data["disruption"] = change.disruption.pillar_name
    return data
