"""What leaves the pillar leaves the CIB, or is told, at every depth."""

from __future__ import annotations

import pytest
import yaml
from hypothesis import assume, given
from hypothesis import strategies as st
from lxml import etree

from kvmha.core.errors import InvalidInput
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired as resources_desired
from tests.conftest import ROOT
from tests.support import round_trip, taken_out
from tests.support.strategies import cib_words
from tests.unit.stack.pacemaker.cib.test_merge import examples, made


def reduced(pillar, data):
    """Return a CIB, its export without one value, and the CIB that this would make."""
    text = made(pillar)
    exported = round_trip.exported(text)
    paths = list(taken_out.paths(exported["cib"], ("cib",)))
    assume(paths)
    less = taken_out.without(exported, data.draw(st.sampled_from(paths)))
    return text, less, round_trip.laid_into_nothing(text, less)


@examples
@given(cib_words(), st.data())
def test_a_value_that_left_the_pillar_is_gone_or_told(words, data):
    text, less, expected = reduced(words, data)
    desired = round_trip.wanted(less | {"unmanaged": "remove"})
    try:
        new, _, notes = cib_merge.edit(text, desired)
    except InvalidInput as error:
        assert {problem.code for problem in error.problems} == {"CIB_CONTRADICTION"}
        return
    assert notes or taken_out.shape(new) == taken_out.shape(expected)
    assert cib_merge.edit(new, desired) == (new, (), notes)


@examples
@given(cib_words(), st.data())
def test_a_value_that_is_kept_is_told(words, data):
    text, less, expected = reduced(words, data)
    desired = round_trip.wanted(less)
    new, changes, notes = cib_merge.edit(text, desired)
    assert changes or notes or taken_out.shape(text) == taken_out.shape(expected)
    assert cib_merge.edit(new, desired) == (new, (), notes)


PILLARS = sorted(path.stem for path in (ROOT / "pillar" / "examples").glob("*.sls"))
STICKINESS = """<meta_attributes id="by-hand">
<nvpair id="by-hand-1" name="resource-stickiness" value="1000"/>
</meta_attributes>"""


@pytest.mark.parametrize("name", PILLARS)
def test_an_exported_cib_is_not_overruled_by_defaults(name, example):
    pillar = example(name)
    root = cib.parse(cib_merge.edit(cib.EMPTY, of_cluster(pillar))[0])
    root.find("configuration/rsc_defaults").insert(0, etree.fromstring(STICKINESS))
    for pair in root.iterfind(".//nvpair[@name='stonith-timeout']"):
        pair.set("value", "999s")
    text = etree.tostring(root, encoding="unicode")
    below = pillar | round_trip.exported(text)
    assert cib_merge.edit(text, of_cluster(below)) == (text, (), ())


def of_cluster(pillar):
    spec = load(pillar)
    names = [key for device in spec.fencing.devices for key in device.secrets.values()]
    return resources_desired.build(spec, "external/sbd", secrets=dict.fromkeys(names, "a secret"))


CASES = sorted((ROOT / "tests/cases/cib_ownership").iterdir())


def told(text, pillar, unmanaged):
    """Return what a plan says, after a second one that has nothing more to do."""
    desired = round_trip.wanted({**pillar, "unmanaged": unmanaged})
    try:
        new, changes, notes = cib_merge.edit(text, desired)
    except InvalidInput as error:
        return [str(problem) for problem in error.problems]
    assert cib_merge.edit(new, desired) == (new, (), notes)
    return [*(change.text() for change in changes), *(f"# {note}" for note in notes)]


@pytest.mark.parametrize("folder", CASES, ids=lambda folder: folder.name)
def test_what_leaves_is_told_or_removed_as_recorded(folder):
    text = (folder / "cib.xml").read_text()
    pillar = yaml.safe_load((folder / "pillar.yaml").read_text())
    modes = ("keep", "report", "remove")
    answers = {unmanaged: told(text, pillar, unmanaged) for unmanaged in modes}
    assert answers == yaml.safe_load((folder / "plans.yaml").read_text())
