"""A plan: a list of changes, each with its address, old and new value, and disruption."""

from __future__ import annotations

import hashlib
import json
import shlex
from collections.abc import Callable, Iterable, Mapping
from dataclasses import asdict, field, replace
from typing import Any

from kvmha.core.allowance import DEPLOY as DEPLOY  # noqa: PLC0414 - a word of every plan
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
    """Return the changes from ``current`` to the values in ``desired``; other keys are kept.

    None is a value that is not to be there. Addresses are ``prefix`` and the key. ``same`` gets
    key, old and new value where there are both, and tells whether they mean the same.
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
    """An ordered list of changes; empty means that all is in the desired state.

    ``base`` identifies the observed state, so that a plan made from something else has
    another digest. The rest is for the reader and never part of the digest: ``notes``,
    ``placement`` (where each resource that would move runs now, and where it would run),
    ``impact``: sentences that name each host that is fenced and each VM that is away, and
    ``pending``: the VMs that run on as they were and take a change when they next start.
    ``advice`` are notes that the plan of a whole cluster and its report repeat.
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
        """The names of all that the changes stop or restart."""
        costly = (change for change in self.changes if change.disruption > Disruption.RELOAD)
        return tuple(dict.fromkeys(name for change in costly for name in change.hits))

    def consequences(self) -> tuple[str, ...]:
        """Return a sentence for each host and each VM that has to do with the changes."""
        return (*self.impact, *map(at_next_start, self.pending))

    @property
    def digest(self) -> str:
        """A name for exactly these changes from exactly this base."""
        content = [self.base, [change_to_dict(change) for change in self.changes]]
        text = json.dumps(content, sort_keys=True, default=str)
        return hashlib.sha256(text.encode()).hexdigest()[:16]

    def refuse_above(self, allow: AllowanceLike, command: str = DEPLOY) -> None:
        """Raise Refused when a change is more disruptive than ``allow``; ``command`` takes more."""
        limit = Allowance.from_pillar(allow)
        above = [change for change in self.changes if not limit.covers(change)]
        if above:
            others = len(self.changes) - len(above)
            rest = [f"and {counted(others, 'other change')}"] if others else []
            lines = [*(change.text() for change in above), *rest, *self.consequences()]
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
        """Raise StalePlan unless this is the plan whose digest is ``expect``; None expects any.

        An empty plan is never stale: somebody else has made the changes.
        """
        if expect and self and self.digest != expect:
            raise StalePlan(
                f"the plan has changed since it was shown; the new plan is:\n{self.text()}",
                hint="review the new plan, then apply again",
            )

    def carry_out(self, expect: str | None, act: Callable[[], object]) -> Plan:
        """Call ``act``, which applies this plan, unless the plan is empty; return the plan.

        Raises StalePlan, and does nothing, where ``refuse_stale`` refuses it.
        """
        self.refuse_stale(expect)
        if self:
            act()
        return self

    def text(self) -> str:
        """Return the plan as lines for a person, notes last."""
        lines = [change.text() for change in self.changes]
        lines += [f"=> {line}" for line in self.consequences()]
        lines += [f"# {note}" for note in (*self.notes, *self.advice) if note not in self.impact]
        return "\n".join(lines)

    def salt_changes(self) -> dict[str, dict[str, Any]]:
        """Return the changes as a Salt state reports them."""
        return {change.address: {"old": change.old, "new": change.new} for change in self.changes}

    def to_dict(self) -> dict[str, Any]:
        """Return the plain data that the modules return, and that ``from_dict`` reads."""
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


def at_next_start(vm: str, *, is_written: bool = False) -> str:
    """Return the note for a VM that is ``pending``; a restart helps once all ``is_written``."""
    when = "to restart it" if is_written else "after the deployment"
    text = f"restart pending: the changes to {vm} take effect at its next start"
    return f"{text}; {when}: {restart_command(vm)}"


def restart_command(vm: str) -> str:
    """Return the command that restarts ``vm``."""
    return shlex.join(["salt-run", "kvmha.restart_vm", vm, f"confirm={vm}"])


def change_to_dict(change: Change) -> dict[str, Any]:
    """Return plain data of ``change``, as ``Plan.to_dict`` has it."""
    data = asdict(change)
    data["action"] = change.action.value
    data["disruption"] = change.disruption.pillar_name
    return data
