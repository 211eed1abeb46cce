"""The shortcut for an unchanged domain XML has the result of a whole merge, after any edit."""

from __future__ import annotations

import copy

import pytest
from lxml import etree

from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import merge
from tests.unit.stack.vms.domain.test_identity import CARDS, DISKS, deploy_function

__all__ = ["deploy_function"]

EDITS = {
    "removed": lambda it: it.getparent().remove(it),
    "doubled": lambda it: it.getparent().append(copy.deepcopy(it)),
    "first": lambda it: it.getparent().insert(0, it),
    "renamed": lambda it: setattr(it, "tag", "other"),
    "text": lambda it: setattr(it, "text", f"{it.text or ''} rng.address@slot"),
    "values": lambda it: it.attrib.update(dict.fromkeys(it.keys(), "7")),
    "address": lambda it: domain.add(it, "address", slot="7"),
}


@pytest.mark.parametrize(
    "keys",
    [
        {"disks": DISKS[:2], "interfaces": CARDS[:1]},
        {"disks": DISKS[4:], "interfaces": CARDS[4:], "domain": {"title": "a database"}},
    ],
)
def test_the_shortcut_hides_no_edit(deployed, monkeypatch, keys):
    compared, is_made_from = [], merge._is_made_from
    monkeypatch.setattr(merge, "_is_made_from", lambda *pair: compared.append(pair))
    deployed(keys)
    stored, desired = compared[-1]
    assert is_made_from(stored, desired)
    for name, edit in EDITS.items():
        for index, element in enumerate(stored.iterdescendants()):
            edited = copy.deepcopy(stored)
            edit(list(edited.iterdescendants())[index])
            if is_made_from(edited, desired):
                whole = merge.merge(edited, desired)
                assert etree.tostring(whole) == etree.tostring(edited), (name, element.tag)
