"""A plan against a large CIB leaves no work to XPath that grows with the CIB.

libxml2 sorts the elements that an XPath finds, in quadratic time when they are at several depths.
No profiler of Python sees that work, so the test counts what XPath returns.
"""

from __future__ import annotations

from lxml import etree

from benchmarks.vms_inside import document
from kvmha.stack.pacemaker.cib.document import EMPTY
from kvmha.stack.pacemaker.cib.merge import merge
from kvmha.stack.pillar import load
from kvmha.stack.resources.desired import build


def xpath_work(vms: int) -> list[int]:
    """Return how many elements each XPath of a plan without changes has found."""
    counts = []

    class Counting(etree.ElementBase):
        def xpath(self, *args, **kwargs):
            found = super().xpath(*args, **kwargs)
            counts.append(sum(map(etree.iselement, found)) if isinstance(found, list) else 0)
            return found

    desired = build(load(document(vms)), "fence_sbd")
    text = merge(EMPTY, desired).text
    etree.set_element_class_lookup(etree.ElementDefaultClassLookup(element=Counting))
    try:
        assert not merge(text, desired).changes
    finally:
        etree.set_element_class_lookup()
    return counts


def test_more_vms_are_no_more_work_for_xpath():
    few, many = xpath_work(10), xpath_work(30)
    assert few
    assert many == few
