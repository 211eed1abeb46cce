"""Every SLS renders for every pillar example and platform, through both doors."""

from __future__ import annotations

import contextlib
import itertools
import re
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.stack.pillar import load
from tests.salt.conftest import GRAINS, MASTER, ROOT
from tests.support.check_all import check_all

EXAMPLES = sorted(path.stem for path in (ROOT / "pillar" / "examples").glob("*.sls"))
SLS = sorted(
    ".".join(path.relative_to(ROOT / "salt").with_suffix("").parts).removesuffix(".init")
    for path in (ROOT / "salt" / "kvmha").rglob("*.sls")
)


def compiled(made, name):
    """Return the low chunks of an SLS; fail with what Salt has against it."""
    high, errors = made.render_highstate({"base": [name]})
    assert not errors
    high, errors = made.state.reconcile_extend(high)
    assert not errors
    errors = made.state.verify_high(high)
    assert not errors
    high, errors = made.state.requisite_in(high)
    assert not errors
    compiled_ = made.state.compile_high_data(high)
    chunks, errors = compiled_ if isinstance(compiled_, tuple) else (compiled_, [])
    assert not errors
    for chunk in chunks:
        function = f"{chunk['state']}.{chunk['fun']}"
        assert function in made.state.states, f"{name}: there is no state {function}"
    return high, chunks


def minions_of(document):
    """Return the first node's minion and the last's."""
    ids = [node.get("minion") or node["name"] for node in document["nodes"]]
    return [ids[0], ids[-1]]


def assert_requisites_resolve(high, chunks):
    known = {(chunk["state"], chunk["__id__"]) for chunk in chunks}
    known |= {("sls", chunk["__sls__"]) for chunk in chunks}
    for chunk in chunks:
        for requisite in chunk.get("require", []):
            assert next(iter(requisite.items())) in known, f"{chunk['__id__']} wants {requisite}"


@pytest.mark.slow
@check_all(("name", "grains"), itertools.product(EXAMPLES, GRAINS))
def test_highstate_of_a_node_compiles(name, grains, example, compiler):
    document = example(name)
    for minion in minions_of(document):
        high, chunks = compiled(compiler(minion, {"kvmha": document}, grains=grains), "kvmha")
        assert "The cluster's packages are installed" in high
        assert_requisites_resolve(high, chunks)


@check_all("name", EXAMPLES)
def test_orchestration_compiles(name, example, compiler):
    document = example(name)
    high, chunks = compiled(compiler(MASTER, {"kvmha": document}), "kvmha")
    assert [chunk["fun"] for chunk in chunks] == ["spec_valid", "stage", "planned"], "a preview"
    assert_requisites_resolve(high, chunks)
    high, chunks = compiled(compiler(MASTER, {"kvmha": document}, test=False), "kvmha")
    assert "The cluster is validated" in high
    assert_requisites_resolve(high, chunks)


def test_keys_left_empty_compile(example, compiler):
    """An empty `storage:` is valid: the SLS files read the document as it is loaded."""
    tried = {}
    for name, key in itertools.product(EXAMPLES, ("storage", "validate", *example("demo"))):
        document = example(name) | {key: None}
        with contextlib.suppress(KvmhaError):
            load(document)
            tried.setdefault(key, document)
    assert {"storage", "vms", "corosync", "libvirt", "validate"} <= set(tried)
    for document in tried.values():
        for minion in (MASTER, minions_of(document)[0]):
            compiled(compiler(minion, {"kvmha": document}), "kvmha")


@pytest.mark.slow
@check_all("name", EXAMPLES)
def test_every_sls_of_a_node_compiles_by_itself(name, example, compiler):
    document = example(name)
    for minion in minions_of(document):
        made = compiler(minion, {"kvmha": document})
        for sls in SLS:
            if sls.startswith("kvmha.node"):
                compiled(made, sls)
                made.building_highstate.clear()  # Salt would add the next one to it


def test_only_the_first_node_does_what_is_done_once(example, compiler):
    document = example("lab")
    first, last = minions_of(document)
    once = {"SBD disks are initialized", "Filesystem vmstore is on its disk"}
    assert once <= set(compiled(compiler(first, {"kvmha": document}), "kvmha")[0])
    assert not once & set(compiled(compiler(last, {"kvmha": document}), "kvmha")[0])


def test_a_vm_that_is_to_go_is_taken_out_and_not_made(example, changed, compiler):
    document = changed(example("ap_db"), {"vms[2].state": "absent"})
    _, chunks = compiled(compiler("ha-host1", {"kvmha": document}), "kvmha.node.vms")
    assert [chunk["fun"] for chunk in chunks if chunk.get("vm") == "ap1"] == ["vm_absent"]


def waiting_for(name, chunks):
    """Return the states that run when ``name`` has succeeded, directly or by way of others."""
    waiting, before = {name}, set()
    while waiting != before:
        before = set(waiting)
        done = waiting | {chunk["__sls__"] for chunk in chunks if chunk["__id__"] in waiting}
        waiting |= {
            chunk["__id__"]
            for chunk in chunks
            if any(done & {*requisite.values()} for requisite in chunk.get("require", []))
        }
    return waiting - {name}


@pytest.mark.parametrize("name", ["lab", "lab_breadth"])
def test_a_highstate_configures_no_cluster_before_all_nodes_have_joined(name, example, compiler):
    """Nor does it define a VM where nothing is mounted: one thing fails, with one reason."""
    document = example(name)
    _, chunks = compiled(compiler(minions_of(document)[0], {"kvmha": document}), "kvmha")
    once = {f"kvmha.node.{part}" for part in ("fencing", "storage", "vms")}
    expected = {chunk["__id__"] for chunk in chunks if chunk["__sls__"] in once}
    assert len(expected) > 4
    assert expected <= waiting_for("All nodes have joined the new cluster", chunks)


@pytest.mark.slow
@check_all("name", EXAMPLES)
def test_a_highstate_does_nothing_before_the_packages_are_installed(name, example, compiler):
    document = example(name)
    for minion in minions_of(document):
        _, chunks = compiled(compiler(minion, {"kvmha": document}), "kvmha")
        packages = "The cluster's packages are installed"
        assert {chunk["__id__"] for chunk in chunks} - waiting_for(packages, chunks) == {packages}


def test_every_stage_of_the_orchestration_waits_for_the_one_before(example, compiler):
    _, chunks = compiled(compiler(MASTER, {"kvmha": example("lab")}, test=False), "kvmha")
    last = max(chunks, key=lambda chunk: chunk["order"])
    assert last["fun"] == "recorded" and "require" not in last, "also after a failure"
    for sls in ("kvmha.orch.deploy", "kvmha.orch.apply"):
        own = [chunk for chunk in chunks if chunk["__sls__"] == sls and chunk is not last]
        for before, chunk in itertools.pairwise(sorted(own, key=lambda chunk: chunk["order"])):
            assert {before["state"]: before["__id__"]} in chunk["require"], chunk["__id__"]


def test_nothing_runs_without_a_plan_that_has_something_to_do(example, compiler):
    _, chunks = compiled(compiler(MASTER, {"kvmha": example("lab")}, test=False), "kvmha")
    (planned,) = [chunk["__id__"] for chunk in chunks if chunk["fun"] == "planned"]
    others = [chunk for chunk in chunks if chunk["__sls__"] == "kvmha.orch.apply"]
    assert others and all(chunk["onchanges"] == [{"kvmha": planned}] for chunk in others)


def test_names_that_yaml_takes_for_something_else_reach_the_states(example, changed, compiler):
    names = {"vms[0].name": "no", "storage.filesystems[0].name": "007"}
    document = changed(example("lab"), names)
    _, chunks = compiled(compiler(minions_of(document)[0], {"kvmha": document}), "kvmha")
    assert "no" in [chunk["vm"] for chunk in chunks if chunk["fun"] == "defined"]
    assert [chunk["filesystem"] for chunk in chunks if chunk["fun"] == "formatted"] == ["007"]


def test_every_name_in_an_sls_is_quoted():
    """A bare name such as no or 007 is another value to YAML."""
    for path in (ROOT / "salt").rglob("*.sls"):
        values = re.findall(r"^\s+- .*: \{\{ (.+?) \}\}$", path.read_text(), re.MULTILINE)
        assert all(value.endswith("| json") for value in values), path


def test_orchestration_targets_minions_by_their_ids(example, changed, compiler):
    document = changed(example("lab"), {"nodes[0].minion": "kvm1.example.com"})
    _, chunks = compiled(compiler(MASTER, {"kvmha": document}, test=False), "kvmha")
    applied = [chunk.get("minions", ()) for chunk in chunks if chunk["fun"] == "states_applied"]
    assert set(map(tuple, applied)) == {("kvm1.example.com", "ha-host2", "ha-host3"), ()}


@pytest.mark.parametrize("pillar", [{}, {"kvmha": {}}, {"kvmha": {"nodes": "three"}}])
def test_pillar_with_mistakes_leaves_only_the_state_that_names_them(pillar, compiler):
    _, chunks = compiled(compiler(MASTER, pillar), "kvmha")
    assert [chunk["fun"] for chunk in chunks] == ["spec_valid"]


@pytest.mark.parametrize("pillar", [{}, {"kvmha": {"nodes": "three"}}])
def test_a_node_with_a_bad_pillar_has_one_state_that_names_the_mistakes(pillar, compiler):
    _, chunks = compiled(compiler("ha-host1", pillar), "kvmha")
    assert [chunk["fun"] for chunk in chunks] == ["packages_installed"]


def test_a_host_that_is_no_node_gets_nothing_of_the_cluster(example, compiler):
    """As one that left the form, and is still in the group that has the formula."""
    made = compiler("monitor1", {"kvmha": example("lab")})
    _, chunks = compiled(made, "kvmha")
    assert [chunk["fun"] for chunk in chunks] == ["packages_installed"]
    returned = made.state.states["kvmha.packages_installed"]("packages")
    assert returned["result"] is False
    assert "minion monitor1 is not a node of the cluster" in returned["comment"]


def test_no_sls_runs_programs():
    for path in Path(ROOT / "salt").rglob("*.sls"):
        assert "cmd." not in path.read_text(encoding="utf-8"), path
