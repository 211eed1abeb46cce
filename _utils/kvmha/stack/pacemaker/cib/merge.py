"""Merges the desired configuration into an existing CIB, and leaves everything else untouched.

kvmha manages the elements that the pillar describes. Objects are matched by id, their children by
their identifying attributes, and values by name. Other elements, at any depth, are kept, reported
or removed: see ``unmanaged``. Values that Pacemaker and operators write are never touched.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from kvmha.core import xml_text
from kvmha.core.errors import InvalidInput
from kvmha.core.immutable import immutable
from kvmha.core.memo import cached_query
from kvmha.core.plan import Action, Change
from kvmha.core.secrets import without_values
from kvmha.stack.pacemaker.cib import ids, room, watchdog_wait, xml
from kvmha.stack.pacemaker.cib.address import address, shown_pair, summary
from kvmha.stack.pacemaker.cib.document import KEPT, SECRET, DesiredCib, parse
from kvmha.stack.pacemaker.cib.edits import has_id
from kvmha.stack.pacemaker.cib.ids import REFERENCES
from kvmha.stack.pacemaker.cib.match import (
    HOLDERS,
    RESOURCES,
    SETS,
    is_plain,
    match_elements,
    pairs_by_name,
    plain_sets,
    same_pair,
    superseded,
)
from kvmha.stack.pacemaker.cib.removal import OPTION_SECTIONS, Removal
from kvmha.stack.pacemaker.cib.spelling import Spelling, name_key, same_attribute
from kvmha.stack.pacemaker.options import CLUSTERS_OWN


@immutable
class MergeResult:
    """The merged CIB text, with the changes that were made and notes.

    ``kept`` has the addresses of the objects that are in the CIB but not in the pillar. The policy
    ``unmanaged: remove`` would delete them. A constraint that refers only to resources in ``kept``
    is not listed, since it would be deleted together with them.
    """

    text: str
    changes: tuple[Change, ...]
    notes: tuple[str, ...]
    kept: tuple[str, ...]


def edit(text: str, desired: DesiredCib) -> tuple[str, tuple[Change, ...], tuple[str, ...]]:
    """Merge ``desired`` into the CIB ``text``; return the new text, the changes and the notes."""
    result = merge(text, desired)
    return result.text, result.changes, result.notes


@cached_query
def merge(text: str, desired: DesiredCib) -> MergeResult:
    """Merge ``desired`` into the CIB ``text``; return the new text with the changes and notes.

    Raises InvalidInput if another object already has a desired id, and KvmhaError if ``text`` is
    not a CIB.
    """
    root = parse(text)
    merger = _Merger(root, desired)
    merger.run()
    if merger.problems:
        raise InvalidInput("the cluster's CIB", merger.problems)
    remarks = tuple(merger.notes), tuple(merger.kept)
    if not merger.changes:
        return MergeResult(text, (), *remarks)
    new = xml_text.text_of(root) + "\n"
    return MergeResult(new, tuple(_without_secrets(desired.secrets, merger.changes)), *remarks)


def _without_secrets(secrets: frozenset[str], changes: list[Change]) -> Iterator[Change]:
    """Yield ``changes`` with ``secrets`` masked in their old values.

    Old values come from the CIB, which may hold a secret in a parameter that the pillar does not
    declare as secret. New values need no masking here: they come from the caller's own data, in
    which secrets are already marked.
    """
    for change in changes:
        old = change.old and without_values(change.old, secrets)
        yield replace(change, old=old) if old != change.old else change


class _Merger(Removal):
    """Changes a CIB in place and remembers what it changed."""

    def __init__(self, root: Any, desired: DesiredCib) -> None:
        tree = room.completed(desired.tree, desired.by_memory, root.find("configuration"))
        Spelling.from_cib(root).convert(tree)
        super().__init__(root, desired, tree)

    def run(self) -> None:
        """Merge each desired section into the CIB, then remove obsolete elements."""
        self.keep_initial()
        self.keep_properties()
        empty = not any(len(section) for section in self.configuration)
        for section in self.tree:
            if self.configuration.find(section.tag) is None and (len(section) or empty):
                xml.insert(self.configuration, section.makeelement(section.tag))
                if not len(section):
                    self.created(f"cib:{section.tag}", "empty section")
        for section in sorted(self.tree, key=lambda section: section.tag not in OPTION_SECTIONS):
            current = self.configuration.find(section.tag)
            if current is not None:
                self.merge_children(current, section)
        if empty:
            self.arrange_sections()
        self.clear()

    def arrange_sections(self) -> None:
        """Sort the sections of an initially empty configuration into the desired order."""
        order = [section.tag for section in self.tree]
        if all(section.tag in order for section in self.configuration):
            for section in sorted(self.configuration, key=lambda section: order.index(section.tag)):
                xml.remove(section)
                xml.insert(self.configuration, section)

    # -- objects and their parts -----------------------------------------------------------------

    def merge_children(self, current: Any, desired: Any) -> None:
        """Merge the children of the element ``desired`` into the element ``current``."""
        if any(child.tag in REFERENCES for child in desired):
            self.merge_references(current, desired)
        nvsets = [child for child in desired if child.tag in SETS and is_plain(child)]
        others = [child for child in desired if child.tag not in REFERENCES and child not in nvsets]
        matches = match_elements(current, others, self.ids)
        before = set(current) if nvsets else set()
        for child, match in matches:
            self.merge_child(current, child, match)
        taken = {match for _, match in matches if match is not None}
        if nvsets:
            taken |= set(current) - before
        for nvset in nvsets:
            self.merge_values(current, nvset, taken)
        self.drop_rivals(current, desired)
        if current.tag in HOLDERS:
            self.order_members(current, desired)

    def merge_child(self, parent: Any, desired: Any, current: Any) -> None:
        """Update ``current`` to match ``desired``, or create it under ``parent`` if it is None."""
        if desired.tag in RESOURCES and not self.is_free(parent, desired, current):
            return
        if current is None:
            self.create(parent, desired)
            return
        if desired.tag in RESOURCES and current.getparent() is not parent:
            self.move(parent, current)
        self.drop_former_agent(current, desired)
        self.update(current, desired)

    def is_free(self, parent: Any, desired: Any, current: Any) -> bool:
        """Return True if the resource ``desired`` can be put under ``parent``.

        Records a problem and returns False in three cases: another object has the resource's id,
        the resource is in a group or clone that the desired CIB lacks, or it is a clone that
        already contains a different resource.
        """
        known = len(self.problems)
        taken = self.ids.get(desired.get("id"))
        place = f"cib:{desired.tag}/{desired.get('id')}"
        if current is None and taken is not None:
            self.id_taken(desired, taken)
        elif current is not None and self.is_foreign_parent(holder := current.getparent(), parent):
            where = f"{holder.tag} {holder.get('id')}"
            self.problem(
                place,
                f"already belongs to {where}",
                f"remove it from {where}, or rename it",
                "CIB_RESOURCE_ELSEWHERE",
            )
        if current is not None and desired.tag in ("clone", "master"):
            self.check_vacant(desired, current)
        return len(self.problems) == known

    def is_foreign_parent(self, holder: Any, parent: Any) -> bool:
        """Return True if a resource's current parent, ``holder``, is not in the desired CIB.

        kvmha must not move a resource out of such a group or clone. Returns False if ``holder`` is
        the desired ``parent``, or the section ``resources`` itself.
        """
        if holder is parent or holder.tag == "resources":
            return False
        return self.in_tree(holder.get("id")) is None

    def check_vacant(self, desired: Any, current: Any) -> None:
        """Record a problem if the existing clone contains another resource than desired."""
        old = next((child for child in current if child.tag in RESOURCES), None)
        new = next((child for child in desired if child.tag in RESOURCES), None)
        if old is not None and new is not None and old.get("id") != new.get("id"):
            self.problem(
                f"cib:{desired.tag}/{desired.get('id')}",
                f"contains {old.tag} {old.get('id')} instead of {new.tag} {new.get('id')}",
                f"rename that {desired.tag}",
                "CIB_CLONE_TAKEN",
            )

    def move(self, parent: Any, element: Any) -> None:
        """Put a resource into another group or clone, or out of one."""
        old, where = element.getparent(), address(parent)
        xml.remove(element)
        xml.insert(parent, element)
        if not any(change.address == where for change in self.changes):
            names = [holder.get("id") or holder.tag for holder in (old, parent)]
            self.updated(f"{address(element)}@in", *names)

    def create(self, parent: Any, desired: Any) -> None:
        """Create the element ``desired`` with its descendants under ``parent``.

        A member resource that already exists elsewhere in the CIB is moved into the new element.
        """
        new = copy.deepcopy(desired)
        inner = [
            child for child in desired if child.tag in RESOURCES and child.get("id") in self.ids
        ]
        for resource in inner:
            new.remove(next(child for child in new if child.get("id") == resource.get("id")))
        self.check_free(new)
        xml.insert(parent, new)
        self.check_kept(new)
        ids.fill(new, self.ids)
        self.ids |= {element.get("id"): element for element in new.iter() if has_id(element)}
        self.claims |= {element: element for element in new.iter()}
        for element in self.creations(new):
            about = f"of {', '.join(str(child.get('id')) for child in inner)}" if inner else ""
            self.created(address(element), summary(element, about))
        for pair in new.iter("nvpair"):
            pair.attrib.pop(SECRET, None)
        for resource in inner:
            current = self.ids[resource.get("id")]
            if self.is_free(new, resource, current):
                self.merge_child(new, resource, current)

    def check_free(self, new: Any) -> None:
        """Record a problem for each id in ``new`` that the CIB already uses."""
        for element in new.iter():
            if has_id(element) and element.get("id") in self.ids:
                self.id_taken(element, self.ids[element.get("id")])

    def id_taken(self, desired: Any, owner: Any) -> None:
        place = f"cib:{desired.tag}/{desired.get('id')}"
        message = f"the id is already used by a <{owner.tag}>"
        self.problem(place, message, "rename the existing element", "CIB_ID_TAKEN")

    def creations(self, new: Any) -> Iterator[Any]:
        """Yield ``new`` and each resource nested in it; the plan lists each as created."""
        yield new
        if new.tag in RESOURCES:
            for child in new:
                if child.tag in RESOURCES:
                    yield from self.creations(child)

    def check_kept(self, new: Any) -> None:
        """Record a problem for each secret in the new element ``new`` whose value the pillar lacks.

        Such a value is normally kept from the CIB, but a new element has no value there.
        """
        for pair in new.iter("nvpair"):
            if pair.attrib.pop(KEPT, None):
                self.problem(
                    f"{address(pair)}",
                    "its secret is neither in this minion's pillar nor in the cluster",
                    "add the secret to kvmha_secrets",
                    "SECRET_MISSING",
                )

    def update(self, current: Any, desired: Any) -> None:
        """Update the element ``current`` and its descendants to match ``desired``."""
        self.claims[current] = desired
        is_leaf = not len(desired) and not len(current)
        if is_leaf and desired.items() in (items := current.items(), items[1:]):
            return  # shortcut: most elements are unchanged, and there may be thousands
        for old_name in superseded(current, desired):
            self.replace_form(current, old_name)
        named = ("id", "name", "value", KEPT, SECRET) if current.tag == "nvpair" else ("id",)
        for name, value in desired.items():
            old = current.get(name)
            if old == value or name in named:
                continue
            if old is None or not same_attribute(name, old, value):
                current.set(name, value)
                self.updated(f"{address(current)}@{name}", old, value)
        if current.tag == "nvpair":
            if (desired.get("id") or current.get("id")) != current.get("id"):
                self.identify(current, desired)
            self.merge_pair(current, desired)
        elif len(desired):
            self.merge_children(current, desired)

    def merge_references(self, current: Any, desired: Any) -> None:
        """Make the reference children of ``current``, such as ``resource_ref``, match ``desired``.

        They are all replaced if their ids or their order differ.
        """
        for tag in REFERENCES:
            new_ids = [reference.get("id") for reference in desired.iterfind(tag)]
            old_ids = [reference.get("id") for reference in current.iterfind(tag)]
            if new_ids and new_ids != old_ids:
                for reference in current.findall(tag):
                    xml.remove(reference)
                for identity in new_ids:
                    xml.insert(current, current.makeelement(tag, {"id": identity}))
                old, new = ", ".join(old_ids) or None, ", ".join(new_ids)
                self.updated(f"{address(current)}/{tag}", old, new)
            if new_ids:
                self.claims |= {reference: reference for reference in current.iterfind(tag)}

    def order_members(self, current: Any, desired: Any) -> None:
        """Sort a group's members into the desired order; unmanaged members keep their place."""
        members = [child.get("id") for child in desired if child.tag in RESOURCES]
        places = {identity: place for place, identity in enumerate(members)}
        slots = {slot: child for slot, child in enumerate(current) if child.get("id") in places}
        old_order = list(slots.values())
        new_order = sorted(old_order, key=lambda child: places[child.get("id")])
        if current.tag != "group" or old_order == new_order:
            return
        before = ", ".join(child.get("id") for child in old_order)
        tails = [child.tail for child in old_order]
        for slot, tail, child in zip(slots, tails, new_order, strict=True):
            current.remove(child)
            current.insert(slot, child)
            child.tail = tail
        self.updated(f"{address(current)}/members", before, ", ".join(members))

    # -- name-value pairs ------------------------------------------------------------------------

    def merge_values(self, current: Any, desired: Any, taken: set[Any]) -> None:
        """Merge the nvpairs of the attribute set ``desired`` into the element ``current``.

        An nvpair is updated in every unconditional set of ``current`` that has it, and is added if
        none has. The sets in ``taken`` are left out.
        """
        sets = plain_sets(current, desired.tag, taken)
        self.claims |= dict.fromkeys(sets, desired)
        named = pairs_by_name(sets)
        missing = []
        for pair in desired:
            if current.tag == "master" and pair.get("name") == "promotable":
                continue  # a <master> is promotable by definition
            matches = named.get((desired.tag, name_key(desired.tag, pair.get("name"))), [])
            for match in matches:
                self.update(match, pair)
            if not matches:
                missing.append(pair)
        if not missing:
            if not sets and not len(desired):
                self.create(current, desired)
            return
        if sets:
            target = sets[0]
        else:
            target = current.makeelement(desired.tag)
            xml.insert(current, target)
            ids.fill(target, self.ids)
            self.ids[target.get("id")] = target
            self.claims[target] = desired
        for pair in missing:
            self.create(target, pair)

    def merge_pair(self, current: Any, desired: Any) -> None:
        """Update the name and value of an nvpair, unless Pacemaker itself maintains it."""
        old, value = current.get("value"), desired.get("value")
        tag = current.getparent().tag
        if current.get("name") in CLUSTERS_OWN and tag == "cluster_property_set":
            return
        teller = desired if desired.get(SECRET) else current
        name = desired.get("name") or current.get("name") or ""
        if name_key(tag, name) != name_key(tag, current.get("name") or ""):
            self.rename(current, name, desired)
            return
        if value is None or (
            old is not None and same_pair(current, old, value, self.desired.types)
        ):
            return
        name = current.get("name") or ""
        if watchdog_wait.is_cut(name, old, value) and not self.desired.shorten_wait:
            self.notes.append(
                f"{name} stays {old}, not {value}, until every node runs with the shorter "
                "watchdog: salt-run kvmha.deploy allow=cluster_stop"
            )
            return
        current.set("value", value)
        shown = (shown_pair(teller, name, text) for text in (old, value))
        self.updated(address(current), *shown)

    def identify(self, current: Any, desired: Any) -> None:
        """Give an nvpair that was matched by name the id from the pillar."""
        old, new = current.get("id"), desired.get("id")
        if new in self.ids:
            self.id_taken(desired, self.ids[new])
            return
        self.updated(f"{address(current)}@id", old, new)
        current.set("id", new)
        self.ids.pop(old, None)
        self.ids[new] = current

    def rename(self, current: Any, name: str, desired: Any) -> None:
        """Give an nvpair that was matched by id a new name, and the desired value.

        An unchanged value is not shown, since the new name may not reveal that it is a secret.
        """
        old = shown_pair(current, current.get("name") or "", current.get("value"))
        self.changes.append(Change(Action.DELETE, address(current), old))
        current.set("name", name)
        value, teller = desired.get("value"), desired if desired.get(SECRET) else current
        if value is not None:
            current.set("value", value)
        self.created(address(current), shown_pair(teller, name, value) or "value unchanged")

    def replace_form(self, current: Any, name: str) -> None:
        """Remove the attribute ``name`` and the child elements with that tag from ``current``.

        This is for a setting that the pillar expresses with another XML construct than the CIB
        does.
        """
        if current.get(name) is not None:
            self.delete_attribute(current, name)
        for child in current.findall(name):
            self.delete(child)
