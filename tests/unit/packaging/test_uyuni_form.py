"""The form for Uyuni: its language is kept, and what it brings into the pillar loads."""

from __future__ import annotations

import contextlib
import copy
import re
from datetime import timedelta

import pytest
import yaml

from kvmha.core.errors import InvalidInput
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema import kinds
from kvmha.model.schema.fields import class_of, fields_of
from kvmha.model.vms.disks import Seed
from kvmha.stack.pillar import load
from scripts import uyuni_form
from scripts.uyuni_language import form_problems
from tests.conftest import ROOT
from tests.support.uyuni_server import pillar_from

FOLDER = ROOT / "formulas" / "kvmha"


@pytest.fixture
def form():
    return yaml.load((FOLDER / "form.yml").read_text(), yaml.CSafeLoader)


def told(pillar):
    with pytest.raises(InvalidInput) as caught:
        load(pillar["kvmha"])
    return [(problem.place, problem.code) for problem in caught.value.problems]


def test_the_form_keeps_the_language(form):
    assert form_problems(form) == []


def test_every_kind_is_known():
    assert set(uyuni_form.ELEMENTS) >= {*kinds._READERS, "object"}


def test_what_is_in_the_form_is_in_the_vocabulary():
    top = dict(fields_of(ClusterSpec))
    for part, keys in uyuni_form.PARTS.items():
        below = class_of(top[part])
        assert set(keys) <= {name for name, _ in fields_of(below)} if below else not keys


@pytest.mark.parametrize("saved", [False, True])
def test_an_untouched_form_says_all_that_is_missing(form, saved):
    pillar = pillar_from(form, {}) if saved else pillar_from(form)
    missing = told(pillar)
    assert ("cluster.name", "MISSING") in missing
    assert any(place.startswith("nodes") for place, _ in missing)
    assert {code for _, code in missing} == {"MISSING"}
    assert not any(place.startswith(("vms", "storage", "corosync")) for place, _ in missing)


@pytest.mark.parametrize("name", ["minimal", "two_node", "three_node", "lab"])
def test_a_filled_form_is_the_same_cluster_as_the_file(form, name, example):
    data = {key: value for key, value in example(name).items() if key in uyuni_form.PARTS}
    pillar = pillar_from(form, {"kvmha": copy.deepcopy(data)})
    assert load(pillar["kvmha"]) == load(data)


def test_numbers_and_blanks_arrive_as_forms_bring_them(form, example):
    """The model of the server has its traps, or the tests above prove nothing."""
    pillar = pillar_from(form, {"kvmha": example("minimal")})["kvmha"]
    assert repr(pillar["nodes"][0]["id"]) == "1.0"
    assert pillar["nodes"][0]["minion"] == ""
    assert pillar["vms"][0]["name"] == ""
    assert pillar["vms"][0]["disks"][0]["format"] == ""
    assert repr(pillar["vms"][0]["vcpus"]) == "1.0"
    assert pillar["validate"]["vm"] == ""  # hidden, and there all the same
    assert "servers" not in pillar["time"]


def test_items_that_nobody_filled_in_are_left_out(form, example):
    filled = example("lab")
    filled["vms"][0]["interfaces"] = [{"bridge": "br0"}]
    data = copy.deepcopy(filled)
    data["vms"].append({})
    data["vms"][0]["interfaces"].append({})
    data["nodes"][0]["links"].append("")
    data["storage"]["filesystems"].append({})
    pillar = pillar_from(form, {"kvmha": data})["kvmha"]
    assert pillar["vms"][-1]["name"] == pillar["vms"][0]["interfaces"][-1]["bridge"] == ""
    assert load(pillar) == load(filled)


def test_an_item_that_was_begun_is_told_at_its_place(form, example):
    data = example("minimal") | {"vms": [{"name": "web1", "memory": "1GiB"}, {"vcpus": 2}]}
    data["storage"] = {"filesystems": example("lab")["storage"]["filesystems"]}
    assert told(pillar_from(form, {"kvmha": data})) == [
        ("vms[1].name", "MISSING"),
        ("vms[1].memory", "MISSING"),
    ]


def test_the_whole_vocabulary_can_be_said_in_the_field_for_yaml(form, example):
    """Each example, with no more than cluster and nodes in fields of their own."""
    names = sorted(path.stem for path in (FOLDER.parent.parent / "pillar/examples").glob("*.sls"))
    differ = []
    for name in names:
        document = example(name)
        known = {key: document[key] for key in ("cluster", "nodes") if key in document}
        known["nodes"] = [
            {key: node[key] for key in ("name", "id", "links", "minion") if key in node}
            for node in known["nodes"]
        ]
        pillar = pillar_from(form, {"kvmha": {**known, "yaml": yaml.safe_dump(document)}})
        with contextlib.suppress(InvalidInput):  # some are parts, for a function of their own
            if load(pillar["kvmha"]) != load(document):
                differ.append(name)
    assert len(names) > 15 and not differ


def test_yaml_adds_to_what_the_form_says_of_the_same_vm(form, example):
    document = example("lab")
    vm = document["vms"][0]["name"]
    text = f"vms: [{{name: {vm}, domain: {{description: from YAML}}}}]\ncorosync: {{token: 9s}}"
    spec = load(pillar_from(form, {"kvmha": {**document, "yaml": text}})["kvmha"])
    assert spec.vms[0].domain.description == "from YAML"
    assert spec.vms[0].memory == load(document).vms[0].memory
    assert spec.corosync.token == timedelta(seconds=9)


@pytest.mark.parametrize(
    "text", ["corosync:\nvms:\nnodes:", "# later", "kvmha:", "fencing: {sbd: }"]
)
def test_yaml_that_says_nothing_takes_nothing_out(text, form, example):
    document = example("lab")
    assert load(pillar_from(form, {"kvmha": {**document, "yaml": text}})["kvmha"]) == load(document)


def test_a_vm_that_yaml_has_twice_is_refused(form, example):
    text = "vms: [{name: db1, memory: 1GiB}, {name: db1, memory: 2GiB}]"
    pillar = pillar_from(form, {"kvmha": {**example("lab"), "yaml": text}})
    assert told(pillar) == [("vms[2].name", "VM_NAME_DUPLICATE")]


# 400 bytes that become gigabytes as soon as anybody writes them out.
BOMB = "a0: &a0 [x, x, x, x, x, x, x, x, x]\n" + "".join(
    f"a{level}: &a{level} [{', '.join(9 * [f'*a{level - 1}'])}]\n" for level in range(1, 9)
)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("vms: [", "is not YAML: line 1"),
        ("vms: [\n", "is not YAML: line 2"),
        (
            "corosync: {token: 9s}\nvms: []\ncorosync: {consensus: 20s}",
            "line 3: corosync is a duplicate",
        ),
        ("{% if x %}\nvms: []", "line 1: found character '%'"),
        ("corosync:\n\ttoken: 9s", "is not YAML: line 2"),
        (BOMB, "line 2: aliases (*NAME) are not allowed"),
        ("vms: &x [*x]", "line 1: aliases (*NAME) are not allowed"),
        ("vms: " + 900 * "[" + 900 * "]", "line 1: exceeds the limit of 128 levels of nesting"),
        ("vms:\n- name: 2026-02-30", "line 2: invalid number or date"),
        ("web1", "contains no pillar keys"),
        ("cluster: {name: beta}", "sets a cluster name or nodes that differ"),
        ("nodes: [{name: ha-host9, id: 9, links: [192.168.56.109]}]", "sets a cluster name or"),
    ],
)
def test_mistakes_in_the_field_for_yaml_are_told_as_such(text, message, form, example):
    with pytest.raises(InvalidInput) as caught:
        load(pillar_from(form, {"kvmha": {**example("lab"), "yaml": text}})["kvmha"])
    assert [problem.place for problem in caught.value.problems] == ["yaml"]
    assert message in caught.value.problems[0].message


def test_texts_of_several_lines_keep_them(form, example):
    seed = "#cloud-config\nhostname: web1\nssh_pwauth: true\n"
    document = example("lab")
    document["vms"][0]["seed"] = {"user_data": seed}
    assert load(pillar_from(form, {"kvmha": document})["kvmha"]).vms[0].seed.user_data == seed
    expected = {name for name, meta in fields_of(Seed) if meta.lines}
    shown = form["kvmha"]["vms"]["$prototype"]["seed"]
    assert expected == {name for name in expected if shown[name]["$type"] == "textarea"} != set()


def elements(form):
    for name, child in form.items():
        if isinstance(child, dict) and (not name.startswith("$") or name in ("$prototype", "$key")):
            yield child
            yield from elements(child)


def test_patterns_take_nothing_at_all_and_every_browser_reads_them(form):
    patterns = {element["$match"] for element in elements(form) if "$match" in element}
    assert patterns
    for pattern in patterns:
        assert re.fullmatch(pattern, "")
        assert not re.search(r"\[[^\]]*[^\\]-\]", pattern)  # browsers want '-' escaped there


def test_no_choice_is_of_another_distribution():
    """clvmd ended with SLES 12."""
    assert "clvmd" not in (FOLDER / "form.yml").read_text()


def test_only_what_can_be_given_at_once_is_required(form):
    required = [
        element.get("$name", "an item") for element in elements(form) if element.get("$required")
    ]
    assert required == ["Name", "Name", "ID", "an item"]


def test_metadata_says_what_the_server_reads():
    metadata = yaml.safe_load((FOLDER / "metadata.yml").read_text())
    assert set(metadata) <= {"description", "group", "after", "pillar_only"}
    assert metadata["description"]
