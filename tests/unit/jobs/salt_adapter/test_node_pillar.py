"""Whose document the master uses when its own pillar has none."""

from __future__ import annotations

import json

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.jobs.salt_adapter.node_pillar import pillar_of_node

PILLARS = {"a1": {"kvmha": {"cluster": "alpha"}}, "a2": {}, "b1": {"kvmha": {"cluster": "beta"}}}


@pytest.fixture
def know(tmp_path):
    """Return a function that has the master know a cluster, as its external pillar does."""

    def write(name, *minions):
        path = tmp_path / "kvmha" / name / "members.json"
        path.parent.mkdir(parents=True)
        path.write_text(json.dumps(minions))

    return write


@pytest.fixture
def document(tmp_path):

    def document(own, minion=""):
        return pillar_of_node(PILLARS.__getitem__, tmp_path, own, minion)[1].get("kvmha", {})

    return document


def test_the_only_cluster_is_taken_from_a_node_that_has_it(know, document):
    assert document({}) == {}
    know("alpha", "a1", "a2")
    assert document({}) == PILLARS["a1"]["kvmha"]


def test_the_masters_own_document_comes_first_unless_a_node_is_named(know, document):
    know("alpha", "a1")
    assert document({"kvmha": {"cluster": "own"}}) == {}
    assert document({"_errors": ["unreadable"]}) == {}
    assert document({"kvmha": {"cluster": "own"}}, "b1") == PILLARS["b1"]["kvmha"]


def test_of_several_clusters_a_node_must_be_named(know, document):
    know("alpha", "a1", "a2")
    know("beta", "b1")
    with pytest.raises(KvmhaError, match=r"minion=a1 \(alpha\) or minion=b1 \(beta\)"):
        document({})
    assert document({}, "b1") == PILLARS["b1"]["kvmha"]


def test_a_cluster_that_was_renamed_or_removed_is_none_of_several(know, document):
    know("alpha", "a1")
    know("former")
    know("removed", "a2")
    assert document({}) == PILLARS["a1"]["kvmha"]


@pytest.mark.parametrize("minion", ["../a1", "a/1", "..", "a1\n", "a\\1"])
def test_the_name_of_a_node_leads_to_no_other_file(minion, document):
    with pytest.raises(KvmhaError, match="is not a minion ID"):
        document({}, minion)


def test_a_node_without_a_form_is_told(document):
    with pytest.raises(KvmhaError, match="pillar of a2 has no kvmha"):
        document({}, "a2")
