"""A value that leaves the pillar leaves a real CIB, by Pacemaker's own tools, or is named."""

from __future__ import annotations

import tempfile
from pathlib import Path

from hypothesis import given, settings
from hypothesis import strategies as st
from lxml import etree

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.resources import apply as resources
from tests.contract.stack.pacemaker.cib.test_document import VALID, names
from tests.support import round_trip, taken_out
from tests.unit.stack.pacemaker.cib.test_merge import LONG, examples

KEPT = "is in the cluster but not in the pillar: kept"
REFUSALS = ("CIB_CONTRADICTION", "Pacemaker would not accept the changed CIB")


def of_here(text: str) -> str:
    """Return a CIB as one of the release whose tools are here."""
    root = cib.parse(text)
    root.set("crm_feature_set", cib.parse(cib.EMPTY).get("crm_feature_set"))
    return etree.tostring(root, encoding="unicode")


@settings(examples, max_examples=400 if LONG else 40)
@given(st.data())
def test_a_value_that_left_the_pillar_leaves_the_cib_or_is_named(data):
    source = data.draw(st.sampled_from(VALID), names)
    text = of_here(pacemaker.query(Runner(), str(source)))
    exported = round_trip.exported(text)
    path = data.draw(st.sampled_from(list(taken_out.paths(exported["cib"], ("cib",)))))
    less = taken_out.without(exported, path)
    desired = round_trip.wanted(less | {"unmanaged": "remove"}, round_trip.secrets_of(text))
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "cib.xml")
        file.write_text(text)
        try:
            plan, left = resources.apply(Runner(), desired, cib_file=str(file))
        except KvmhaError as error:  # something else needs it
            assert any(refusal in str(error) for refusal in REFUSALS), error
            assert file.read_text() == text
            return
        now = file.read_text()
        expected = round_trip.laid_into_nothing(text, less)
        is_told = any(KEPT in note for note in plan.notes)
        assert is_told or taken_out.shape(now) == taken_out.shape(expected)
        assert not left
        again, _ = resources.apply(Runner(), desired, cib_file=str(file))
        assert not again and file.read_text() == now
