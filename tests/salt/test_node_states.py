"""The node's own states and functions through Salt's real loader, on files of the test's own."""

from __future__ import annotations

import base64
import json
import os
import sys
from functools import partial
from pathlib import Path

import pytest
import salt.loader

from kvmha.core.fingerprint import fingerprint
from kvmha.core.plan import Plan
from kvmha.operations.deployment.failover_node import fence_and_measure
from kvmha.operations.steps.node_plan import survey
from kvmha.stack import node_calls
from kvmha.stack.host import host, kernel, packages
from kvmha.stack.pacemaker.cib.document import EMPTY
from tests.salt.conftest import MASTER


@pytest.fixture
def pillar(example):
    return {"kvmha": example("lab")}


@pytest.fixture
def hosts(tmp_path, monkeypatch) -> Path:
    """Return a file that stands for /etc/hosts."""
    path = tmp_path / "hosts"
    path.write_text("127.0.0.1 localhost\n")
    for function in (host.plan_names, host.apply_names):
        monkeypatch.setattr(function, "__defaults__", (str(path),))
    return path


def states_of(opts):
    functions = salt.loader.minion_mods(opts, context={})
    return salt.loader.states(opts, functions, salt.loader.utils(opts), None)


@pytest.mark.parametrize(
    "state", ["multipath.managed", "pacemaker.configured", "sbd.managed", "sbd.header_present"]
)
def test_a_module_that_hides_ours_is_named(state, pillar, make_opts, tmp_path, monkeypatch):
    module = state.partition(".")[0]
    # Salt loads a file into the module of the file before.
    monkeypatch.delitem(sys.modules, f"salt.loaded.ext.module.{module}", raising=False)
    (tmp_path / "_modules").mkdir()
    (tmp_path / f"_modules/{module}.py").write_text("def show():\n    return {}\n")
    opts = make_opts("ha-host1", pillar)
    opts["module_dirs"].append(str(tmp_path))
    returned = states_of(opts)[state]("a name")
    assert returned["result"] is False
    assert f"rename the other _modules/{module}.py" in returned["comment"]


@pytest.mark.parametrize("test", [True, False])
def test_names_are_written_once(test, pillar, hosts, make_opts):
    before = hosts.read_text()
    states = states_of(make_opts("ha-host1", pillar, test=test))
    first = states["kvmha.names_managed"]("names", spec=pillar["kvmha"])
    assert first["result"] is (None if test else True), first["comment"]
    assert list(first["changes"]) == ["hosts:cluster"]
    if test:
        assert hosts.read_text() == before
        return
    assert "192.168.56.102 ha-host2" in hosts.read_text()
    again = states["kvmha.names_managed"]("names", spec=pillar["kvmha"])
    assert again["result"] is True
    assert again["changes"] == {}


def test_bad_spec_fails_a_state_with_all_mistakes(hosts, make_opts):
    states = states_of(make_opts("ha-host1", {}))
    ret = states["kvmha.names_managed"]("names", spec={"nodes": "three"})
    assert ret["result"] is False
    assert "errors" in ret["comment"]
    assert "Traceback" not in ret["comment"]


def test_missing_packages_are_planned_and_nothing_is_installed(pillar, make_opts, monkeypatch):
    opts = make_opts("ha-host1", pillar)
    functions = salt.loader.minion_mods(opts, context={})
    plan = functions["kvmha.packages_plan"](pillar["kvmha"])
    planned = {change["address"] for change in plan["changes"]}
    present = set(functions["pkg.list_pkgs"]())
    assert all(address.removeprefix("package:") not in present for address in planned)


@pytest.mark.parametrize("grains", ["sles-15", "sles-16", "rhel-9", "debian-12"])
def test_platform_is_known(grains, pillar, modules):
    assert modules("ha-host1", pillar, grains=grains)["kvmha.platform"]()


def test_a_highstate_stops_at_its_first_state_where_the_platform_lacks_a_filesystem(
    pillar, make_opts
):
    states = states_of(make_opts("ha-host1", pillar, grains="sles-16"))
    ret = states["kvmha.packages_installed"]("packages")
    assert ret["result"] is False
    assert "SLES 16 does not support ocfs2 (hint: set it to gfs2)" in ret["comment"]


def test_a_host_with_another_form_than_the_others_is_left_as_it_is(pillar, modules):
    node = modules("ha-host1", pillar | {"kvmha_differs": ["ha-host2"]})
    assert node["kvmha.layout"]()["valid"] is False
    with pytest.raises(
        Exception, match=r"form differs from that of ha-host2.*deselect Kvmha.*and save"
    ):
        node["kvmha.packages_plan"]()


def test_installed_packages_wait_for_the_reboot_into_their_kernel(
    pillar, make_opts, monkeypatch, tmp_path
):
    newer = tmp_path / "lib/modules/99.1-default"
    newer.mkdir(parents=True)
    (newer / "modules.dep").write_text("kernel/fs/dlm/dlm.ko:\n")
    monkeypatch.setattr(packages, "plan", lambda *_: Plan())
    here = partial(kernel.refuse_until_reboot, root=tmp_path)
    monkeypatch.setattr(kernel, "refuse_until_reboot", here)
    ret = states_of(make_opts("ha-host1", pillar))["kvmha.packages_installed"]("packages")
    assert ret["result"] is False
    assert "reboot the host, then deploy again" in ret["comment"]


def test_layout_tells_the_first_node(pillar, modules):
    first = modules("ha-host1", pillar)["kvmha.layout"](pillar["kvmha"])
    assert first == {"valid": True, "first": True, "held": False, "awaited": [], "states": {}}
    assert modules("ha-host2", pillar)["kvmha.layout"](pillar["kvmha"])["first"] is False


def test_the_plan_of_a_node_has_the_facts_of_this_host(pillar, modules):
    facts = modules("ha-host1", pillar)["kvmha_observe.plan"](pillar["kvmha"])
    assert facts["hostname"] == os.uname().nodename
    assert facts["devices"]["/dev/disk/by-id/scsi-lab-sbd"]["kind"] == "missing"
    assert facts["addresses"] == []


def test_a_survey_arrives_typed_and_can_be_limited(pillar, modules):
    pillar["kvmha"]["as_found"] = ["packages"]  # their plan would ask this host's repositories
    entry, request = node_calls.request(survey)
    answer = node_calls.result(survey, modules("ha-host1", pillar)[entry](**request))
    assert answer.is_able and answer.node.answered and answer.code == fingerprint()
    step = "corosync is configured"
    assert answer.plans[step].plan and len(answer.plans) > 1
    entry, request = node_calls.request(survey, only=frozenset([step]))
    again = node_calls.result(survey, modules("ha-host1", pillar)[entry](**request))
    assert again.plans == {step: answer.plans[step]}


def test_a_thorough_look_at_a_bare_host_is_data_and_no_failure(pillar, modules):
    observed = modules("ha-host1", pillar)["kvmha_observe.node"](pillar["kvmha"], thorough=True)
    assert observed["corosync"] is False
    assert "/" in observed["mounts"]
    assert "/etc/corosync/corosync.conf" in observed["files"]


def test_a_new_cluster_waits_for_all_nodes_and_one_in_use_for_none(
    pillar, make_opts, monkeypatch, tmp_path
):
    joined = states_of(make_opts("ha-host1", pillar, test=False))["kvmha.members_present"]
    alone = joined("joined", spec=pillar["kvmha"])
    assert alone["result"] is False
    assert "ha-host1: corosync is not running" in alone["comment"]
    dummy = '<resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>'
    (tmp_path / "cib.xml").write_text(EMPTY.replace("<resources/>", f"{dummy}</resources>"))
    monkeypatch.setenv("CIB_file", str(tmp_path / "cib.xml"))  # crm_mon shows that one
    assert joined("joined", spec=pillar["kvmha"])["result"] is True


def test_node_does_not_fence_itself(pillar, modules):
    entry, request = node_calls.request(fence_and_measure, "web1", "ha-host1")
    with pytest.raises(Exception, match="cannot fence itself"):
        modules("ha-host1", pillar, test=False)[entry](**request, confirm="alpha")


# --- on the master -----------------------------------------------------------------------------


def test_master_functions_are_kept_from_nodes(pillar, modules):
    assert "kvmha_master.layout" not in modules("ha-host1", pillar)
    assert "kvmha_master.layout" in modules(MASTER, pillar)


def test_a_node_does_nothing_that_is_for_the_master(pillar, make_opts, tmp_path):
    states = states_of(make_opts("ha-host1", pillar, test=False))
    returned = states["kvmha.authkey_made"]("key", spec=pillar["kvmha"])
    assert returned["result"] is False and "this runs only on the master" in returned["comment"]
    assert not (tmp_path / "etc/kvmha").exists()


def test_spec_with_mistakes_fails_in_test_mode_too(make_opts):
    states = states_of(make_opts(MASTER, {}))
    ret = states["kvmha.spec_valid"]("pillar", spec={"nodes": "three"})
    assert ret["result"] is False
    assert "nodes" in ret["comment"]


@pytest.mark.parametrize("test", [True, False])
def test_key_is_made_once_and_only_its_place_is_told(test, pillar, make_opts, tmp_path):
    states = states_of(make_opts(MASTER, pillar, test=test))
    ret = states["kvmha.authkey_made"]("key", spec=pillar["kvmha"])
    path = tmp_path / "etc/kvmha/alpha/authkey"
    assert ret["result"] is (None if test else True), ret["comment"]
    assert ret["changes"][f"master:{path}"]["new"] == "a random key"
    assert path.exists() is not test
    if test:
        return
    key = path.read_bytes()
    assert len(key) == 256
    assert path.stat().st_mode & 0o777 == 0o600
    assert path.parent.stat().st_mode & 0o777 == 0o700
    again = states["kvmha.authkey_made"]("key", spec=pillar["kvmha"])
    assert again["changes"] == {}
    assert path.read_bytes() == key


def test_key_of_the_pillar_wins(pillar, make_opts, tmp_path):
    opts = make_opts(MASTER, pillar | {"kvmha_authkey": "aGVsbG8="}, test=False)
    ret = states_of(opts)["kvmha.authkey_made"]("key", spec=pillar["kvmha"])
    assert list(ret["changes"]) == ["master:members[alpha]"]
    assert not (tmp_path / "etc/kvmha/alpha/authkey").exists()


# --- the key's way into pillar -----------------------------------------------------------------


@pytest.fixture
def ext_pillar(make_opts, pillar, tmp_path):
    """Return the external pillar as the master loads it, with keys of two clusters in place."""
    for cluster, minions in {"alpha": ["ha-host1", "ha-host2"], "beta": ["b1"]}.items():
        folder = tmp_path / "etc/kvmha" / cluster
        folder.mkdir(parents=True)
        (folder / "authkey").write_bytes(cluster[:1].encode() * 256)
        (folder / "members.json").write_text(json.dumps(minions))
    opts = make_opts(MASTER, pillar)
    return salt.loader.pillars(opts, salt.loader.minion_mods(opts, context={}))["kvmha"]


def test_key_reaches_the_nodes(ext_pillar, pillar):
    keys = ext_pillar("ha-host2", pillar)
    assert base64.b64decode(keys["kvmha_authkey"]) == b"a" * 256


@pytest.mark.parametrize("minion", ["printer", "ha-host", "ha-host3", MASTER])
def test_key_reaches_nobody_else_whatever_the_pillar_says(ext_pillar, pillar, minion):
    """``ha-host3`` is in the pillar: what a minion sends about itself looks the same."""
    assert ext_pillar(minion, pillar) == {}
    assert ext_pillar(minion, {}) == {}


def test_another_clusters_pillar_gets_no_other_key(ext_pillar, pillar):
    keys = ext_pillar("b1", pillar)
    assert base64.b64decode(keys["kvmha_authkey"]) == b"b" * 256


def test_key_that_the_pillar_brings_stays(ext_pillar, pillar):
    assert ext_pillar("ha-host2", pillar | {"kvmha_authkey": "theirs"}) == {}


@pytest.mark.parametrize("text", ["{", "null", '["ha-host2"]'])
def test_broken_or_doubtful_members_get_no_key(ext_pillar, tmp_path, text):
    """The last is a minion that two clusters have."""
    broken = "alpha" if "host" not in text else "beta"
    (tmp_path / f"etc/kvmha/{broken}/members.json").write_text(text)
    assert ext_pillar("ha-host2", {}) == {}
