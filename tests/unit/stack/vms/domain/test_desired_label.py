"""A VM's description and tags are for people and selectors only."""

from __future__ import annotations

from lxml import etree

from kvmha.stack.pillar import load
from kvmha.stack.vms.domain.desired import build


def test_labels_do_not_change_the_domain(example, changed):
    def xml(changes):
        spec = load(changed(example("three_node"), changes))
        return etree.tostring(build(spec, spec.vms[0]))

    assert xml({"vms[0].tags": ["prod"], "vms[0].description": "<b>"}) == xml({})
