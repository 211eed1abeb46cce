"""The CIB: what a spec wants of it, what it leaves alone, how a change is told.

Cases: tests/cases/cib. ``spec.yaml`` has the pillar below ``kvmha``, or an ``example`` and what is
``changed``; ``observed.xml`` is the CIB before, ``plan.txt`` what is to change.
"""

from __future__ import annotations

import pytest
import yaml
from lxml import etree

from kvmha.core.errors import InvalidInput, KvmhaError
from kvmha.core.plan import Action
from kvmha.model.cib import Cib
from kvmha.model.cib.parts import NvSet
from kvmha.model.cib.resources import Resource
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired as resources_desired
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/cib").iterdir())


@pytest.fixture(params=CASES, ids=lambda case: case.name)
def case(request, pillar_of):
    folder = request.param
    pillar = yaml.safe_load((folder / "spec.yaml").read_text())
    spec = load(pillar_of(pillar))
    observed = folder / "observed.xml"
    text = observed.read_text() if observed.exists() else cib.EMPTY
    known = "fence_sbd" if 'type="fence_sbd"' in text else "external/sbd"
    agent, part = pillar.get("agent", known), pillar.get("part", "vms")
    desired = resources_desired.build(spec, agent, part, pillar.get("secrets"))
    return folder, text, desired


def edited(text, desired):
    try:
        return cib_merge.edit(text, desired)[:2]
    except InvalidInput as error:
        return text, error.problems


def test_plan_is_the_recorded_one(case):
    folder, text, desired = case
    _, changes = edited(text, desired)
    lines = [str(item) if hasattr(item, "code") else item.text() for item in changes]
    assert "".join(f"{line}\n" for line in lines) == (folder / "plan.txt").read_text()


def test_after_the_change_nothing_is_left_to_do(case):
    _, text, desired = case
    new, changes = edited(text, desired)
    if new != text:
        assert cib_merge.edit(new, desired)[:2] == (new, ())
    else:
        assert all(hasattr(item, "code") for item in changes)


def test_an_edit_only_adds_what_it_says(case):
    _, text, desired = case
    new, changes = edited(text, desired)
    before, after = ids(text), ids(new)
    if not any(getattr(item, "action", None) is Action.DELETE for item in changes):
        assert before <= after
    assert not [element for element in parsed(new).iter() if element.tail is None][1:]


def option(desired, name):
    """Return the value of a property or default, as it is wanted."""
    (pair,) = desired.tree.xpath("*//nvpair[@name=$n]", n=name)
    return pair.get("value")


def locations(desired):
    return desired.tree.findall("constraints/rsc_location")


def parsed(text):
    return etree.fromstring(text.encode())


def ids(text):
    return {item.get("id") for item in parsed(text).iter() if item.get("id")}


@pytest.mark.parametrize("name", ["lab", "minimal", "two_node", "three_node"])
def test_parts_are_cumulative(example, name):
    """A later part adds to an earlier one and never takes anything back."""
    spec = load(example(name))
    text = cib.EMPTY
    for part in resources_desired.PARTS:
        text, changes, _ = cib_merge.edit(text, resources_desired.build(spec, "external/sbd", part))
        assert {change.action for change in changes} <= {Action.CREATE}
    whole, _, _ = cib_merge.edit(cib.EMPTY, resources_desired.build(spec, "external/sbd", "vms"))
    assert ids(text) == ids(whole)


def test_dlm_comes_only_with_a_filesystem(example):
    desired = resources_desired.build(load(example("minimal")), "external/sbd")
    assert [item.get("id") for item in desired.tree.find("resources")] == ["fencing-sbd"]
    assert option(desired, "no-quorum-policy") == "stop"


def test_cluster_with_dlm_freezes_without_quorum(example):
    desired = resources_desired.build(load(example("lab")), "external/sbd", "fencing")
    assert option(desired, "no-quorum-policy") == "freeze"


def test_what_pillar_says_of_properties_wins(example, changed):
    spec = load(changed(example("lab"), {"cib": {"properties": {"stonith-timeout": "300s"}}}))
    assert option(resources_desired.build(spec, "external/sbd"), "stonith-timeout") == "300s"


def test_a_preference_is_weaker_than_staying(example):
    desired = resources_desired.build(load(example("three_node")), "external/sbd")
    sticky = int(option(desired, "resource-stickiness"))
    scores = [int(item.get("score")) for item in locations(desired) if item.get("node")]
    assert scores == [100, 100, 90] and sticky > max(scores)


def test_avoided_nodes_are_ruled_out(example, changed):
    spec = load(changed(example("lab"), {"vms[0].avoid": ["ha-host3"]}))
    (constraint,) = locations(resources_desired.build(spec, "external/sbd"))
    attributes = {"rsc": "vm-web1", "node": "ha-host3", "score": "-INFINITY"}
    assert dict(constraint.attrib) == {"id": constraint.get("id"), **attributes}


def test_unknown_part_is_refused_with_the_known_ones(example):
    with pytest.raises(KvmhaError, match="fencing, locking, filesystems, vms"):
        resources_desired.build(load(example("lab")), "external/sbd", "disks")


def test_all_taken_ids_are_told_at_once(example):
    text = cib.EMPTY.replace(
        "<resources/>",
        '<resources><group id="vm-web1"><primitive id="x" class="ocf" provider="heartbeat" '
        'type="Dummy"/></group><clone id="dlm-clone"><primitive id="y" class="ocf" '
        'provider="heartbeat" type="Dummy"/></clone></resources>',
    )
    with pytest.raises(InvalidInput) as caught:
        cib_merge.edit(text, resources_desired.build(load(example("lab")), "external/sbd"))
    assert [problem.code for problem in caught.value.problems] == [
        "CIB_CLONE_TAKEN",
        "CIB_ID_TAKEN",
    ]


def test_values_under_a_rule_are_not_the_value():
    text = cib.EMPTY.replace(
        "<crm_config/>",
        '<crm_config><cluster_property_set id="night"><rule id="r" score="1"/>'
        '<nvpair id="n" name="no-quorum-policy" value="freeze"/></cluster_property_set>'
        "</crm_config>",
    )
    desired = resources_desired.of_words(
        Cib(properties=(NvSet(values={"no-quorum-policy": "stop"}),))
    )
    new, changes, _ = cib_merge.edit(text, desired)
    assert [change.text() for change in changes] == ["+ cib:property/no-quorum-policy = stop"]
    assert '<nvpair id="n" name="no-quorum-policy" value="freeze"/>' in new


def test_a_lone_primitive_of_ours_is_put_into_its_clone():
    lone = '<primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/>'
    text = cib.EMPTY.replace("<resources/>", f"<resources>{lone}</resources>")
    dlm = Resource(id="dlm", agent="ocf:pacemaker:controld")
    clone = Resource(id="dlm-clone", kind="clone", members=(dlm,))
    new, changes, _ = cib_merge.edit(text, resources_desired.of_words(Cib(resources=(clone,))))
    assert [change.address for change in changes] == ["cib:clone/dlm-clone"]
    assert parsed(new).find(".//clone/primitive").get("id") == "dlm"


def test_names_that_are_no_xml_ids_get_one(example, changed):
    odd = NvSet(values={"odd name": "1", "odd-name": "2"})
    new, _, _ = cib_merge.edit(cib.EMPTY, resources_desired.of_words(Cib(properties=(odd,))))
    assert {"cib-bootstrap-options-odd-name", "cib-bootstrap-options-odd-name.2"} <= ids(new)


@pytest.mark.parametrize("text", ["", "<a/>", "<cib/>", "not xml"])
def test_what_is_no_cib_is_said_to_be_none(text):
    with pytest.raises(KvmhaError, match="CIB"):
        cib_merge.edit(text, resources_desired.of_words(Cib()))


def test_a_vm_that_left_the_pillar_is_found(example, changed):
    text, _, _ = cib_merge.edit(
        cib.EMPTY, resources_desired.build(load(example("three_node")), "external/sbd")
    )
    fewer = load(changed(example("three_node"), {"vms[0]": None}))
    _, changes, notes = cib_merge.edit(text, resources_desired.build(fewer, "external/sbd"))
    assert [change.address for change in changes] == [
        "cib:property/shutdown-escalation",
        "cib:constraint/location-uplink-br0@rsc-pattern",
    ]
    assert "cib:primitive/vm-db1 is in the cluster but not in the pillar: kept" in notes
