"""What leaves the pillar is named in corosync.conf, or removed from it, at every depth."""

from __future__ import annotations

import dataclasses

from hypothesis import assume, given, settings
from hypothesis import strategies as st

from kvmha.core.errors import InvalidInput
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync import diff
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.corosync.export import export
from kvmha.stack.pillar import load_part
from tests.conftest import ROOT
from tests.support.domain_leaves import ways, without

CASES = {
    folder.name: export(corosync_conf.parse((folder / "corosync.conf").read_text()))
    for folder in (ROOT / "tests/cases/corosync_export").iterdir()
}
# Without one of these it is another section, or the same by another of them.
NAMES = {key for keys in corosync_conf.REPEATED.values() for key in keys}


def places(pillar):
    return [path for path in ways(pillar) if len(path) > 1 and path[-1] not in NAMES]


@st.composite
def one_value_less(draw):
    """Draw a case: its name, the file of its pillar, a pillar that says less, and where."""
    name = draw(st.sampled_from(sorted(CASES)))
    whole = CASES[name]
    path = draw(st.sampled_from(places(whole)))
    try:
        less = load_part(without(whole, path))
    except InvalidInput:  # it is a mistake to say the rest without it
        assume(False)
    return name, corosync_desired.build(load_part(whole)), less, ".".join(map(str, path))


@settings(max_examples=300, deadline=None)
@given(one_value_less())
def test_any_value_that_leaves_is_named_or_removed(case):
    name, before, less, place = case
    desired = corosync_conf.flatten(corosync_desired.build(less))
    rebuilt = corosync_desired.build(less, before)
    left = set(corosync_conf.flatten(rebuilt)) - set(desired)
    assert left - set(corosync_desired._PACKAGED) <= set(
        corosync_desired.unmanaged(less, before)
    ), (name, place)
    strict = dataclasses.replace(less, unmanaged="remove")
    after = corosync_desired.build(strict, before)
    assert corosync_conf.flatten(after) == desired, (name, place)
    for part, document in ((less, rebuilt), (strict, after)):
        again = corosync_desired.build(part, document)
        assert diff.diff(document, again, running=True) == (), (name, place)
