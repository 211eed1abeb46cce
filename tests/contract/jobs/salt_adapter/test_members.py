"""Who is a node of which cluster, on the master's disk: a cluster's key goes to its own nodes."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from kvmha.core.errors import KvmhaError, Refused
from kvmha.jobs.salt_adapter import members
from kvmha.model.cluster import Cluster
from kvmha.stack.corosync import authkey
from kvmha.stack.pillar import load

NODES = ["ha-host1", "ha-host2", "ha-host3"]


def silent(_challenge):
    return {}


@pytest.fixture
def spec(example, changed):
    """Return a function that makes a cluster of a name from ids of minions."""

    def make(name, minions):
        changes = {f"nodes[{index}].minion": minion for index, minion in enumerate(minions)}
        return load(changed(example("lab"), {"cluster.name": name} | changes))

    return make


@pytest.fixture
def deploy(tmp_path, spec):
    """Return a function that plans and applies, as a deployment does; it returns the plan."""

    def run(name, minions, proofs=silent):
        cluster = spec(name, minions)
        todo = members.plan(tmp_path, cluster, {}, proofs)
        members.apply(tmp_path, cluster, todo)
        assert not members.plan(tmp_path, cluster, {}, silent)
        return todo

    return run


def holder(path):
    """Return what nodes answer of which the last has the key in ``path``."""
    return lambda said: {"b1": "", "b2": "00" * 32, "b3": authkey.sign(path, said)}


def test_first_run_makes_a_key_and_keeps_the_nodes(deploy, tmp_path):
    todo = deploy("alpha", NODES)
    key = tmp_path / "kvmha/alpha/authkey"
    assert [change.address for change in todo.changes] == [
        "master:members[alpha]",
        f"master:{key}",
    ]
    assert key.stat().st_size == 256
    assert json.loads(key.with_name("members.json").read_text()) == NODES
    assert {path.stat().st_mode & 0o777 for path in key.parent.iterdir()} == {0o600}


def test_another_cluster_of_the_same_name_does_not_get_the_key(deploy, tmp_path):
    deploy("alpha", NODES)
    for answers in ({}, {"b1": "", "b2": "00" * 32}):
        with pytest.raises(Refused, match=r"none of these nodes has it.*rm -r .*/kvmha/alpha"):
            deploy("alpha", ["b1", "b2", "b3"], lambda _, said=answers: said)
    assert members.read(tmp_path) == {"alpha": frozenset(NODES)}


def test_nodes_of_another_cluster_are_refused_with_the_way_out(deploy):
    deploy("alpha", NODES)
    with pytest.raises(Refused, match=r"ha-host2: belongs to cluster alpha.*deploy alpha without"):
        deploy("beta", ["b1", "ha-host2", "b3"])


def test_nodes_join_leave_and_are_renamed_where_one_has_the_key(deploy, tmp_path):
    deploy("alpha", NODES)
    key = tmp_path / "kvmha/alpha/authkey"
    before = key.read_bytes()
    todo = deploy("alpha", ["kvm1", "kvm2", "ha-host3"], holder(key))
    assert [(change.old, change.new) for change in todo.changes] == [
        ("ha-host1, ha-host2, ha-host3", "ha-host3, kvm1, kvm2")
    ]
    assert key.read_bytes() == before
    deploy("beta", ["ha-host1", "ha-host2", "b3"])


def test_a_node_of_before_vouches_for_new_ones_where_no_key_is_in_use(deploy, tmp_path):
    """Without encryption, or with a key in the nodes' pillar, none has that of the master."""
    deploy("alpha", NODES)
    deploy("alpha", ["ha-host1", "b2", "b3"], lambda _: {"ha-host1": "", "b2": ""})
    assert members.read(tmp_path) == {"alpha": frozenset(["ha-host1", "b2", "b3"])}


def test_keys_from_before_members_were_kept_stay_with_those_who_have_them(deploy, tmp_path):
    deploy("alpha", NODES)
    key = tmp_path / "kvmha/alpha/authkey"
    key.with_name("members.json").unlink()
    with pytest.raises(Refused):
        deploy("alpha", ["b1", "b2", "b3"])
    deploy("alpha", NODES, holder(key))


def test_broken_file_is_named_with_what_to_type(deploy, tmp_path):
    deploy("alpha", NODES)
    (tmp_path / "kvmha/alpha/members.json").write_text("{")
    with pytest.raises(KvmhaError, match=r"is damaged.*rm .*members\.json"):
        members.read(tmp_path)


def test_a_renamed_cluster_keeps_its_key_and_nobody_else_gets_it_so(deploy, tmp_path, spec):
    deploy("alpha", NODES)
    key = tmp_path / "kvmha/alpha/authkey"
    before, renamed = key.read_bytes(), Cluster(name="beta", former_names=("alpha",))
    (tmp_path / "kvmha/beta/backups").mkdir(parents=True)
    thief = replace(spec("beta", ["x1", "x2", "x3"]), cluster=renamed)
    assert members.folder_of(tmp_path, thief).name == "beta"
    cluster = replace(spec("beta", NODES), cluster=renamed)
    with pytest.raises(Refused):  # the nodes' own pillar does not say so
        members.plan(tmp_path, cluster, {}, silent)
    members.apply(tmp_path, cluster, members.plan(tmp_path, cluster, {}, holder(key)))
    assert (tmp_path / "kvmha/beta/authkey").read_bytes() == before and not key.exists()
    assert not members.plan(tmp_path, cluster, {}, silent)


def test_a_renamed_cluster_must_keep_its_first_name_in_the_pillar(deploy, tmp_path, spec):
    def rename(name, *former):
        cluster = replace(spec(name, NODES), cluster=Cluster(name=name, former_names=former))
        key = members.folder_of(tmp_path, cluster) / "authkey"
        members.apply(tmp_path, cluster, members.plan(tmp_path, cluster, {}, holder(key)))

    deploy("alpha", NODES)
    rename("beta", "alpha")
    for names in (["beta"], ["gamma", "beta"]):
        with pytest.raises(Refused, match=r"begin cluster\.former_names with alpha"):
            rename(*names)
    rename("gamma", "alpha", "beta")
    assert members.read(tmp_path).keys() == {"gamma"}
