"""A CIB while it is being changed: what was changed in it, and what is wrong with that."""

from __future__ import annotations

from typing import Any

from kvmha.core.errors import Problem
from kvmha.core.plan import Action, Change
from kvmha.stack.pacemaker.cib import xml
from kvmha.stack.pacemaker.cib.address import address, summary
from kvmha.stack.pacemaker.cib.document import DesiredCib
from kvmha.stack.pacemaker.cib.ids import NAMED
from kvmha.stack.pacemaker.cib.match import SETS, WRAPPERS


class Edits:
    """Changes a CIB in place and records each change.

    ``claims`` maps each element of the CIB that the pillar describes to the element of the
    pillar's tree that describes it; all else in the CIB is unmanaged. Everything that is matched
    or created is entered there, so ownership is decided once, by the match.
    """

    def __init__(self, root: Any, desired: DesiredCib) -> None:
        self.root = root
        self.configuration = root.find("configuration")
        self.desired = desired
        self.claims: dict[Any, Any] = {}
        self.changes: list[Change] = []
        self.problems: list[Problem] = []
        self.notes: list[str] = []
        self.kept: list[str] = []
        named = self.configuration.iterfind(".//*[@id]")  # XPath sorts them, in quadratic time
        self.ids = {element.get("id"): element for element in named if has_id(element)}

    def delete(self, element: Any) -> None:
        """Remove an element, and the sets and wrappers of nobody that are empty without it."""
        where, old = address(element), summary(element, "")
        while True:
            parent = element.getparent()
            xml.remove(element)
            for identity in [part.get("id") for part in element.iter() if has_id(part)]:
                self.ids.pop(identity, None)
            if len(parent) or parent.tag not in SETS | WRAPPERS or parent in self.claims:
                break
            element = parent
        self.changes.append(Change(Action.DELETE, where, old, None))

    def delete_attribute(self, element: Any, name: str) -> None:
        """Remove an attribute of an element."""
        where = f"{address(element)}@{name}"
        self.changes.append(Change(Action.DELETE, where, element.attrib.pop(name), None))

    def problem(self, place: str, message: str, hint: str, code: str) -> None:
        """Record something that keeps the whole change from being made."""
        self.problems.append(Problem(place, message, hint, code))

    def created(self, where: str, new: str) -> None:
        """Record something that was not there."""
        self.changes.append(Change(Action.CREATE, where, None, new))

    def updated(self, where: str, old: str | None, new: str | None) -> None:
        """Record a new value."""
        action = Action.CREATE if old is None else Action.UPDATE
        self.changes.append(Change(action, where, old, new))


def has_id(element: Any) -> bool:
    """Tell whether an element has an id that no other element may have."""
    return bool(element.get("id")) and element.tag not in NAMED
