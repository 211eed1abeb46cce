"""How often the external pillar asks Uyuni for a form: the server parses form.yml each time."""

from __future__ import annotations

import runpy
from types import SimpleNamespace

import pytest

from tests.conftest import ROOT


class Server:
    """A server with a cluster of ``count`` nodes. As in Salt, each pillar loads the module anew."""

    def __init__(self, folder, count):
        self.nodes, self.asked = [f"host{number:02}" for number in range(count)], []
        self.opts = {"conf_file": f"{folder}/master", "cachedir": folder}
        self.record = folder / "kvmha-forms-alpha"
        self.forms, self.age = {}, 1  # seconds since the last comparison
        self.save(self.nodes, self.nodes)
        self.refresh(self.nodes)

    def save(self, minions, nodes, **keys):
        form = {"cluster": {"name": "alpha"}, "nodes": [{"name": node} for node in nodes], **keys}
        self.forms |= {minion: {"kvmha": form} for minion in minions}

    def form(self, minion, *_):
        self.asked.append(minion)
        return self.forms.get(minion, {})

    def pillar(self, minion):
        salt = {"__opts__": self.opts, "__ext_pillar__": {"suma.ext_pillar": self.form}}
        ext_pillar = runpy.run_path(ROOT / "_pillar/kvmha_pillar.py", salt)["ext_pillar"]
        clock = SimpleNamespace(time=lambda: self.age + self.compared_at())
        ext_pillar.__globals__["time"] = clock
        return ext_pillar(minion, self.forms[minion], forms="suma")

    def compared_at(self):
        return self.record.stat().st_mtime

    def refresh(self, minions):
        """Compile the pillars of ``minions``; return the number of questions."""
        self.asked.clear()
        assert all("kvmha_authkey" in self.pillar(minion) for minion in minions)
        return len(self.asked)


@pytest.fixture
def large(tmp_path):
    return Server(tmp_path, 9)


def test_a_pillar_asks_once_for_each_form(tmp_path):
    server = Server(tmp_path, 3)
    assert server.refresh(server.nodes) == 3 * 3


def test_a_large_cluster_is_compared_once_for_all_its_pillars(large):
    assert large.refresh(large.nodes) == 9
    large.save(large.nodes, large.nodes, edited=True)
    assert large.refresh(large.nodes) == 9 + 8


def test_a_form_of_one_host_is_reported_to_it_at_once_and_then_to_all(large):
    large.save(["host01"], large.nodes, edited=True)
    assert len(large.pillar("host01")["kvmha_differs"]) == 8
    assert large.pillar("host00")["kvmha_differs"] == ["host01"]


@pytest.mark.parametrize("age", [11, -11])
def test_an_old_comparison_does_not_count(large, age):
    large.save(["host01"], large.nodes, edited=True)
    large.age = age
    assert large.pillar("host00")["kvmha_differs"] == ["host01"]


def test_nodes_leave_and_strangers_are_refused_at_once(large):
    large.save(["stranger"], [*large.nodes, "stranger"])
    assert "kvmha_authkey" not in large.pillar("stranger")
    large.save(large.nodes, large.nodes[:-1])
    assert "kvmha_authkey" not in large.pillar("host08")


def test_a_cache_that_cannot_be_written_costs_no_key(tmp_path):
    (tmp_path / "kvmha-forms-alpha").mkdir()
    server = Server(tmp_path, 9)
    assert server.refresh(["host00"]) == 9
