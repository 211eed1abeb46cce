"""A host with SLES 15, whose corosync is 2.4: Salt's loader, our code, a stand-in for corosync."""

from __future__ import annotations

import pytest

from kvmha.core import runner
from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.operations.steps import node_plan
from kvmha.stack.corosync import corosync
from kvmha.stack.host import kernel
from kvmha.stack.pillar import load
from tests.salt.conftest import GRAINS, ROOT

TOOLS = ("corosync", "corosync-cfgtool", "corosync-cmapctl", "corosync-quorumtool")
UPGRADED = "#!/bin/sh\necho \"Corosync Cluster Engine, version '3.1.9'\"\n"
pytestmark = pytest.mark.tries(
    "corosync",
    stand_in="recorded answers of corosync 2.4",
    on=["SLES 15 SP4", "SLES 15 SP5", "SLES 15 SP6", "Leap 15.6"],
)


@pytest.fixture
def host(tmp_path, monkeypatch, modules, example, changed):
    """Return a function that loads a node's modules with changes to its pillar."""
    for name in TOOLS:
        (tmp_path / name).symlink_to(ROOT / "tests" / "support" / "standin_corosync_2.sh")
    monkeypatch.setattr(runner, "_SBIN", f"{tmp_path}:{runner._SBIN}")
    monkeypatch.setattr(corosync, "CONF", tmp_path / "corosync.conf")
    monkeypatch.setattr(kernel, "supports_sctp", lambda: True)

    def node(changes):
        pillar = {"kvmha": changed(example("three_node"), changes)}
        return modules("ha-host1", pillar, grains="sles-15", test=False)

    return node


def applied(node) -> list[str]:
    """Apply the plan; return what it changed, after a second plan that is empty."""
    plan = node["corosync.plan"]()
    node["corosync.apply"](expect=plan["digest"])
    assert node["corosync.plan"]()["changes"] == []
    return [change["address"].removeprefix("corosync.conf:") for change in plan["changes"]]


def test_two_encrypted_links_come_up_and_reload(host, tmp_path):
    assert "totem.rrp_mode" in applied(host({}))
    text = (tmp_path / "corosync.conf").read_text()
    assert "transport: udpu" in text and "crypto_cipher: aes256" in text
    (tmp_path / "running").touch()
    assert applied(host({"corosync.token": "7s"})) == ["totem.token"]
    unencrypted = {"corosync": {"crypto_cipher": "none", "crypto_hash": "none"}}
    assert host(unencrypted)["corosync.plan"]()["disruption"] == "cluster_stop"


def test_a_node_that_is_upgraded_to_corosync_3_does_not_begin_another_cluster(host, tmp_path):
    """As in a highstate after the upgrade of one node to SLES 16: corosync 3 is there, stopped."""
    applied(host({}))
    before = (tmp_path / "corosync.conf").read_text()
    (tmp_path / "corosync").unlink()
    (tmp_path / "corosync").write_text(UPGRADED)
    (tmp_path / "corosync").chmod(0o755)
    plan = Plan.from_dict(host({})["corosync.plan"]())
    with pytest.raises(Refused, match=r"udpu -> knet.*\n.*and upgrade them all") as refused:
        plan.refuse_above("reload")
    assert "allow" in refused.value.hint
    plan.refuse_above("cluster_stop")
    assert (tmp_path / "corosync.conf").read_text() == before


def test_knet_is_refused_with_what_to_do(host, tmp_path):
    with pytest.raises(Exception, match=r"corosync 2 has no knet.*hint: set it to auto"):
        host({"corosync.transport": "knet"})["corosync.apply"]()
    assert not (tmp_path / "corosync.conf").exists()


def test_status_tells_the_rings_and_members(host, tmp_path):
    node = host({})
    assert not node["corosync.status"]()["running"]
    (tmp_path / "running").touch()
    status = node["corosync.status"]()
    assert status["links"] == {"0": {"": "connected"}, "1": {"": "disconnected"}}
    assert (status["quorate"], len(status["members"])) == (True, 3)


def test_before_installation_the_platform_decides(tmp_path, monkeypatch, example):
    monkeypatch.setattr(runner, "_SBIN", str(tmp_path))
    spec = corosync.fitted(runner.Runner(), load(example("lab")), GRAINS["sles-15"])
    assert spec.corosync.transport == "udpu"


def test_a_node_reports_new_gfs2_and_a_kernel_without_tcp_over_links(host, monkeypatch):
    monkeypatch.setattr(node_plan, "dlm_tcp_takes_links", lambda _: False)
    facts = host({"storage.filesystems[0].type": "gfs2"})["kvmha_observe.plan"]()
    assert "only from SLES 15 SP7" in facts["refused"][0]
    assert facts["tcp_over_links"] is False
