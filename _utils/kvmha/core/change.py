"""One change of a plan, and how much it disrupts what is running."""

from __future__ import annotations

import re
from dataclasses import replace
from enum import Enum, IntEnum
from typing import Any

from kvmha.core.address import LIVE, NODE, Address
from kvmha.core.errors import KvmhaError, shown_urls
from kvmha.core.immutable import immutable


class Disruption(IntEnum):
    """What a change does to what is running, from harmless to irrecoverable."""

    NONE = 0
    RELOAD = 1
    RESOURCE_RESTART = 2
    CLUSTER_STOP = 3
    DATA_LOSS = 4

    @property
    def pillar_name(self) -> str:
        """The name used in pillar and in messages, such as ``resource_restart``."""
        return self.name.lower()

    @classmethod
    def from_name(cls, name: str | Disruption) -> Disruption:
        """Return the disruption called ``name``; raise KvmhaError for any other name."""
        if isinstance(name, Disruption):
            return name
        try:
            return cls[str(name).upper()]
        except KeyError:
            known = ", ".join(level.pillar_name for level in cls)
            raise KvmhaError(
                f"allow: {name!r} is not a disruption level",
                hint=f"{known}; names go in a list: {{resource_restart: [db1]}}",
            ) from None


class Action(str, Enum):
    """What is done at an address."""

    CREATE = "create"
    UPDATE = "update"
    DELETE = "delete"
    RUN = "run"

    @classmethod
    def between(cls, old: object, new: object) -> Action:
        """Return what makes ``old`` be ``new``; None is what is not there."""
        return cls.CREATE if old is None else cls.DELETE if new is None else cls.UPDATE


# Kinds whose change disturbs nobody but the VM or the node that they name.
_OF_ONE = ("domain", LIVE, "adopt", "failover", NODE)
_LINES = {  # what ``Change.text`` writes before the cost
    Action.CREATE: r"\+ (?P<address>.+?) = (?P<new>.*?)",
    Action.DELETE: r"- (?P<address>.+?) \(was (?P<old>.*)\)",
    Action.RUN: r"! (?P<address>.+?): (?P<new>.*?)",
    Action.UPDATE: r"~ (?P<address>.+?): (?P<old>.*?) -> (?P<new>.*?)",
}
_COST = f"(?:  \\[(?P<cost>{'|'.join(level.pillar_name for level in Disruption)})\\])?"


@immutable
class Change:
    """One change: ``address`` names the value (``corosync.conf:totem.token``).

    ``old`` and ``new`` are what a person would compare; a secret is never among them,
    only its fingerprint. ``hits`` are the names of all that ``disruption`` is done to: VMs, nodes,
    and resources that belong to no VM. Empty means that it may be anything; by default it is the
    VM or node that ``address`` names.
    """

    action: Action
    address: str
    old: Any = None
    new: Any = None
    disruption: Disruption = Disruption.NONE
    hits: tuple[str, ...] = ()

    @classmethod
    def between(
        cls, address: str, old: Any, new: Any, disruption: Disruption = Disruption.NONE
    ) -> Change:
        """Return the change that makes ``old`` be ``new``; None is what is not there."""
        return cls(Action.between(old, new), address, old, new, disruption)

    def __post_init__(self) -> None:
        """Leave out who logs in by a URL: plans are shown, logged and kept."""
        for name in ("old", "new"):
            value = getattr(self, name)
            if isinstance(value, str) and "://" in value:
                object.__setattr__(self, name, shown_urls(value))
        if not self.hits and (at := self.at).kind in _OF_ONE and at.name:
            object.__setattr__(self, "hits", (at.name,))

    @property
    def at(self) -> Address:
        """The parts of ``address``."""
        return Address.parse(self.address)

    def hitting(self, name: str, disruption: Disruption) -> Change:
        """Return this change when it does ``disruption`` to ``name``, too; the worst counts."""
        if disruption < self.disruption or not disruption:
            return self
        others = self.hits if disruption == self.disruption else ()
        return replace(self, disruption=disruption, hits=tuple(sorted({*others, name})))

    def text(self) -> str:
        """Return the change as one line."""
        cost = f"  [{self.disruption.pillar_name}]" if self.disruption else ""
        if self.action is Action.CREATE:
            return f"+ {self.address} = {self.new}{cost}"
        if self.action is Action.DELETE:
            return f"- {self.address} (was {self.old}){cost}"
        if self.action is Action.RUN:
            return f"! {self.address}: {self.new}{cost}"
        return f"~ {self.address}: {self.old} -> {self.new}{cost}"

    @classmethod
    def from_text(cls, line: str) -> Change:
        """Return the change whose ``text`` is ``line``; nodes report pending changes that way."""
        for action, form in _LINES.items():
            if match := re.fullmatch(form + _COST, line):
                parts, cost = match.groupdict(), Disruption.from_name(match["cost"] or "none")
                return cls(action, parts["address"], parts.get("old"), parts.get("new"), cost)
        return cls(Action.RUN, "", None, line)
