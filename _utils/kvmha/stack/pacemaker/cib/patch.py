"""The patch that leads from one CIB to another, guarded by the version it was made from.

The format is version 2 of Pacemaker's patch sets (``lib/common/patchset.c``): deletions and
new attributes are done first, then elements are created and moved in the order of their
positions.

The guard is the epoch, without ``num_updates``, which every change of the status raises: a busy
cluster would refuse the patch otherwise (crmsh issue 63). Since Pacemaker 3.0.3, the version that
a patch is made from has to have both. So ours only says to which version it leads, the next epoch:
once the CIB has reached that, the patch is refused as old.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator
from typing import Any

from lxml import etree

from kvmha.core import xml_text
from kvmha.stack.pacemaker.cib.document import parse

_MANY = 20  # creations in one section


def between(base: str, new: str) -> str:
    """Return the patch from ``base`` to ``new``, whose configurations differ."""
    old_root, new_root = parse(base), parse(new)
    patch = etree.Element("diff", format="2")
    version = etree.SubElement(patch, "version")
    next_epoch = str(int(old_root.get("epoch", "0")) + 1)
    guard = {"admin_epoch": old_root.get("admin_epoch", "0"), "epoch": next_epoch}
    etree.SubElement(version, "target", guard, num_updates="0")
    changes = _compare(old_root.find("configuration"), new_root.find("configuration"))
    patch.extend(sorted(changes, key=_first_deletions))
    return xml_text.text_of(patch)


def _first_deletions(change: Any) -> int:
    return ("delete", "modify", "create", "move").index(change.get("operation"))


def _compare(old: Any, new: Any) -> Iterator[Any]:
    """Yield what leads from one element to the other: its attributes, then what is in it."""
    if dict(old.attrib) != dict(new.attrib):
        yield _modification(old, new)
    if len(old) == len(new) == 0:
        return
    before, after = _children_by_id(old), _children_by_id(new)
    if before is None or after is None or _is_mostly_new(before, after):
        yield from _replacement(old, new)
        return
    for key, child in before.items():
        if key not in after:
            yield _change("delete", child)
        else:
            yield from _compare(child, after[key])
    for key, child in after.items():
        if key not in before:
            yield _creation(new, child, new.index(child))
    stay = [key for key in after if key in before]
    if stay != [key for key in before if key in after]:
        for key in stay:
            yield _change("move", after[key], position=str(new.index(after[key])))


def _is_mostly_new(before: Collection[Any], after: Collection[Any]) -> bool:
    """Tell whether a section is better made anew: each creation costs a walk over its siblings.

    Measured with Pacemaker 2.1.5: 2,000 creations run into the time-out of ``cibadmin``, the
    same as one take 1.2 s.
    """
    created = sum(key not in before for key in after)
    return created > _MANY and created > len(before)


def _children_by_id(element: Any) -> dict[tuple[str, str], Any] | None:
    """Return the children by tag and id; None where that does not tell them apart.

    Comments are counted in positions, but no patch can name them: they stay.
    """
    children = [child for child in element if isinstance(child.tag, str)]
    tags = Counter(child.tag for child in children)
    named = {(str(child.tag), child.get("id") or ""): child for child in children}
    # A path without an id would name the first of its tag.
    vague = any(tags[tag] > 1 for tag, identity in named if not identity)
    return None if vague or len(named) < len(children) else named


def _replacement(old: Any, new: Any) -> Iterator[Any]:
    if etree.tostring(old, method="c14n") == etree.tostring(new, method="c14n"):
        return
    yield _change("delete", old)
    yield _creation(new.getparent(), new, new.getparent().index(new))


def _modification(old: Any, new: Any) -> Any:
    change = _change("modify", old)
    listed = etree.SubElement(change, "change-list")
    for name in old.attrib:
        if name not in new.attrib:
            etree.SubElement(listed, "change-attr", name=name, operation="unset")
    for name, value in new.attrib.items():
        if old.get(name) != value:
            etree.SubElement(listed, "change-attr", name=name, operation="set", value=value)
    result = etree.SubElement(change, "change-result")
    etree.SubElement(result, new.tag, dict(new.attrib))
    return change


def _creation(parent: Any, child: Any, position: int) -> Any:
    change = _change("create", parent, position=str(position))
    text = etree.tostring(child, with_tail=False)
    change.append(xml_text.parse(text, "the CIB", remove_blank_text=True))
    return change


def _change(operation: str, element: Any, **attributes: str) -> Any:
    return etree.Element("change", {"operation": operation, "path": _path(element), **attributes})


def _path(element: Any) -> str:
    steps = [
        f"{ancestor.tag}[@id='{ancestor.get('id')}']" if ancestor.get("id") else str(ancestor.tag)
        for ancestor in (element, *element.iterancestors())
    ]
    return "/" + "/".join(reversed(steps))
