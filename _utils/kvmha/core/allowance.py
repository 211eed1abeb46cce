"""Which disruption is allowed, and what to type to allow more."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field
from typing import Any

from kvmha.core.change import Change, Disruption
from kvmha.core.immutable import immutable

DEPLOY = "salt-run kvmha.deploy"
GROW = f"grow the filesystem: enlarge its LUN or volume, then {DEPLOY}"


@immutable
class Allowance:
    """Which disruption may be caused: ``level`` to anything, ``objects`` ({name: level}) to these.

    Names are those of ``Change.hits``.
    """

    level: Disruption = Disruption.NONE
    objects: Mapping[str, Disruption] = field(default_factory=dict)

    @classmethod
    def from_pillar(cls, allow: AllowanceLike) -> Allowance:
        """Return what ``allow`` says: a level, {level: [names]}, or {name: level}.

        The name ``all`` stands for anything.
        """
        if isinstance(allow, Allowance):
            return allow
        if not isinstance(allow, Mapping):
            return cls(Disruption.from_name(allow))
        levels: dict[str, Disruption] = {}
        for key, value in allow.items():
            pairs = (
                [(name, key) for name in value]
                if isinstance(value, list | tuple)
                else [(key, value)]
            )
            for name, level in pairs:
                least = levels.get(str(name), Disruption.NONE)
                levels[str(name)] = max(least, Disruption.from_name(level))
        return cls(levels.pop("all", Disruption.NONE), levels)

    @classmethod
    def covering(cls, changes: Iterable[Change]) -> Allowance:
        """Return the least that covers ``changes``."""
        return cls.from_pillar(_needed(changes))

    def __or__(self, other: Allowance) -> Allowance:
        """Return what at least one of the two allows."""
        names = {*self.objects, *other.objects}
        objects = {
            name: max(
                self.objects.get(name, Disruption.NONE), other.objects.get(name, Disruption.NONE)
            )
            for name in names
        }
        return Allowance(max(self.level, other.level), objects)

    def to_dict(self) -> dict[str, str]:
        """Return plain data that ``from_pillar`` reads back."""
        return {"all": self.level.pillar_name} | {
            name: level.pillar_name for name, level in self.objects.items()
        }

    def limited_to(self, changes: Iterable[Change]) -> Allowance:
        """Narrow the blanket permission to ``changes``; keep the permissions by name."""
        return Allowance(min(self.level, Disruption.RELOAD), self.objects) | Allowance.covering(
            change for change in changes if self.covers(change)
        )

    def covers(self, change: Change) -> bool:
        """Tell whether ``change`` may be made: everything that it hits is allowed to bear it."""
        levels = [self.objects.get(name, Disruption.NONE) for name in change.hits]
        return change.disruption <= max(self.level, min(levels, default=Disruption.NONE))


AllowanceLike = str | Disruption | Mapping[str, Any] | Allowance


def permission(refused: Sequence[Change], command: str = DEPLOY) -> str:
    """Return what to type to permit ``refused``; nothing else, where it is known whom it hits."""
    text = narrowest(refused)
    # The names come from nodes, and the command is pasted into root's shell.
    once = f"allow it for one run: {command} allow={shlex.quote(text)}"
    if any(change.disruption is Disruption.DATA_LOSS for change in refused):
        return once
    return f"{once}; or permanently, in the pillar under kvmha: allow: {text}"


def narrowest(changes: Sequence[Change]) -> str:
    """Return the least ``allow`` that covers ``changes``, as YAML."""
    worst = _needed(changes)
    levels = {
        level: [name for name, cost in worst.items() if cost is level]
        for level in sorted(set(worst.values()))
    }
    listed = (
        f"{level.pillar_name}: [{', '.join(map(_in_yaml, names))}]"
        for level, names in levels.items()
    )
    return worst["all"].pillar_name if [*worst] == ["all"] else f"{{{', '.join(listed)}}}"


def _in_yaml(name: str) -> str:
    """Return ``name`` so that YAML reads it back as this one text."""
    is_plain = re.fullmatch(r"(?i)(?!(yes|no|on|off|true|false|null)$)[a-z][\w.-]*", name)
    return name if is_plain else json.dumps(name)


def _needed(changes: Iterable[Change]) -> dict[str, Disruption]:
    """Return the worst that ``changes`` do to each name that they hit; ``all`` is anything."""
    worst: dict[str, Disruption] = {}
    for change in changes:
        for name in change.hits or ("all",):
            worst[name] = max(change.disruption, worst.get(name, Disruption.NONE))
    return worst
