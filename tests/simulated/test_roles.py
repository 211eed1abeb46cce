"""What each role reaches through the runner functions: verbs, arguments and VMs."""

from __future__ import annotations

import os
from unittest.mock import patch

import pytest

from kvmha.core.errors import Refused
from kvmha.core.plan import Plan
from kvmha.jobs import lock, roles
from kvmha.jobs.role_verbs import VARIABLE
from kvmha.jobs.salt_adapter.master import Master
from kvmha.stack.history.store import Store
from kvmha.stack.pacemaker.cib import merge, room
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.vm_backup.on_node import Entry, Listing
from tests.simulated.simulated_world import Minion, SimulatedWorld
from tests.simulated.test_side_by_side import edit_cib
from tests.simulated.test_vm_deployments import CLUSTER, succeeds

ROLES = """
administrator: ada
viewer: vera
operator:
  otto: [db1, 'new*', beta/web1]
  olga: ['tag:web', 'tier:data']
"""
OWN, FOREIGN = "20261227T010000Z", "20260101T010000Z"
CHANGES = [
    "start_vm {}",
    "stop_vm {} confirm={}",
    "restart_vm {} confirm={}",
    "move_vm {} ha-host3 confirm={}",
    "snapshot_vm {} s2",
    "revert_vm {} s1 confirm={}",
    "delete_snapshot {} s1 confirm={}",
    "backup_vm {}",
    "restore_vm {} confirm={} allow=data_loss",
    "cancel {}",
]
TIERS = {"tiers": [{"name": "data"}, {"name": "front", "after": "data"}]}
TIERS |= {"vms[0].tier": "front", "vms[0].tags": ["web"], "vms[1].tier": "data"}


def type_as(user, site, command):
    """Run ``command`` as behind the wrapper of ``kvmha setup-access``."""
    (site.home / "kvmha/roles.yaml").write_text(ROLES)
    site.program = "salt-run"
    with patch.dict(os.environ, {VARIABLE: user, "SUDO_USER": user}):
        return site.type(command)


def refusal(user, site, command):
    before = site.state()
    outcome = type_as(user, site, command)
    assert outcome.status == 1 and site.state() == before
    return "\n".join(outcome.problems)


def admitted(user, site, command):
    outcome = type_as(user, site, command)
    assert (outcome.status, outcome.problems) == (0, [])


@pytest.fixture
def site(site_with, monkeypatch):
    backups = Listing("/nas", (Entry("db1", FOREIGN, is_foreign=True), Entry("db1", OWN)))
    monkeypatch.setattr(Minion, "vm_backup__listing", lambda *_, **__: backups)
    return site_with(CLUSTER)


@pytest.mark.parametrize("command", CHANGES)
def test_an_operator_changes_only_own_vms_and_a_viewer_none(site, command):
    own, other = (command.replace("{}", vm) for vm in ("db1", "web1"))
    succeeds(site, "snapshot_vm db1 s1")
    for more in ("", " test=True"):
        assert "otto is not an operator of web1" in refusal("otto", site, other + more)
        assert "needs the role operator" in refusal("vera", site, own + more)
    admitted("otto", site, own)


@pytest.mark.parametrize(
    ("command", "text"),
    [
        ("console web1", "not an operator of web1"),
        ("cdrom web1 eject=True", "not an operator of web1"),
        ("suspend_checks web1", "not an operator of web1"),
        ("stop_vm db1,web1", "not an operator of web1"),
        ("stop_vm *1", "not an operator of web1"),
        ("cancel 'name=[db1, web1]'", "not an operator of web1"),
        ("cancel ,", "no VM was named"),
        ("restore_vm new1", "not an operator of new1"),
        ("restore_vm db1 to=new1", "with the argument to needs the role administrator"),
        ("restore_vm db1 cluster=beta", "with the argument cluster needs the role administrator"),
        (f"restore_vm db1 {FOREIGN}", f"no backup '{FOREIGN}' of its own"),
        (f"restore_vm db1 ../web1/{OWN}", "of its own"),
        ("set_vm db1 tags=web", "needs the role administrator"),
    ],
)
def test_an_operator_reaches_no_other_vm(site, command, text):
    assert text in refusal("otto", site, command)


def test_the_refusal_for_anothers_vm_is_in_the_history(site):
    store = Store.of_master(str(site.home / "cache"), "alpha")
    store.remove()
    refusal("otto", site, "stop_vm web1 confirm=web1")
    assert {(it.user, it.vms) for it in store.entries()} == {("sudo_otto", ("web1",))}
    assert [*store.entries()][-1].outcome == "refused"


def test_a_viewer_looks_and_sends_no_modules(site, monkeypatch):
    monkeypatch.setattr(SimulatedWorld, "sync", lambda *_: pytest.fail("modules were sent"))
    monkeypatch.setattr(Minion, "vm_cdrom__plan", lambda *_, **__: Plan(), raising=False)
    looks = ("status drift=all", "overview", "vms", "explain web1", "history", "tasks", "backups")
    for command in (*looks, "vm_backups", "cdrom web1"):
        admitted("vera", site, command)
    admitted("otto", site, "cdrom web1")
    for command in ("console web1", "cdrom web1 boot=True", "plan", "drift", "support"):
        assert "needs the role" in refusal("vera", site, command)
    assert "nobody has no role" in refusal("nobody", site, "vms")


@pytest.mark.parametrize("more", ["test=True", "confirm=db1,web1", "allow=resource_restart"])
def test_an_operator_restarts_no_later_tier(site_with, more):
    site = site_with(TIERS)
    assert "would also disturb web1" in refusal("otto", site, f"restart_vm db1 {more}")
    admitted("olga", site, f"restart_vm db1 {more}")


def test_an_operator_displaces_no_other_vm(site_with, changed):
    site = site_with({"vms[0].memory": "600MiB", "vms[1].memory": "600MiB", "vms[1].priority": 100})
    succeeds(site, "stop_vm db1 confirm=db1")

    def leave_room_only_on_the_host_of_web1(root):
        for node in root.find("configuration/nodes"):
            has_web1 = "web1" in site.cluster.hosts[node.get("uname")].domains
            room.record(node, 900 if has_web1 else 100)

    edit_cib(site, leave_room_only_on_the_host_of_web1)
    site.document = changed(site.document, {"placement.strategy": "utilization"})
    wanted = desired.build(load(site.document), "external/sbd")
    site.cluster.cib = merge.edit(site.cluster.cib, wanted)[0]
    for more in ("test=True", "allow=resource_restart"):
        assert "would also disturb web1" in refusal("otto", site, f"start_vm db1 {more}")
    admitted("ada", site, "start_vm db1 confirm=web1")


def test_an_operator_deploys_no_saved_entry(site):
    succeeds(site, "deploy")
    admitted("ada", site, "clone_vm web1 new1")
    assert "not an operator of new1" in refusal("otto", site, "start_vm new1")
    entry = (saved := site.folder / "saved-vms/new1.yaml").read_text()
    admitted("ada", site, "start_vm new1")
    admitted("otto", site, "start_vm new1")
    saved.write_text(entry)  # as after an interrupted deployment
    assert "deploys it" in refusal("otto", site, "start_vm new1")


@pytest.mark.parametrize(
    ("command", "text"),
    [
        ("status 'pillar={a: 1}'", "no role may use status with the argument pillar"),
        ("validate_pillar a.sls", "no role may use validate-pillar with the argument paths"),
        ("schema a.json", "no role may use schema with the argument path"),
        ("console web1 a.png", "no role may use console with the argument screenshot"),
        ("create_vm app1 disk=1MiB ssh_key=a.pub", "no role may name a file of the master"),
        ("create_vm app1 image=/srv/a.img", "a path as image"),
        ("create_vm app1 disk=1MiB 'settings={cdrom: /srv/a.iso}'", "settings.cdrom"),
    ],
)
def test_an_administrator_names_no_file(site, command, text):
    assert text in refusal("ada", site, command)


def test_an_administrator_changes_any_vm_and_any_host(site):
    for command in (
        "plan",
        "stop_vm web1 confirm=web1",
        "maintenance ha-host1 confirm=ha-host1 allow=resource_restart",
    ):
        admitted("ada", site, command)


def test_outside_of_a_runner_function(site, monkeypatch):
    admitted("otto", site, "vms")
    opts = {"__role": "master", "id": "master", "conf_file": str(site.home / "master")}
    opts |= {"pki_dir": str(site.home.parent / "pki"), "cachedir": str(site.home / "cache")}
    master = Master(opts, site.world().rendered())
    roles.require("console", master, ["web1"])
    monkeypatch.setenv(VARIABLE, "otto")
    roles.require("console", master, ["db1"])
    with pytest.raises(Refused, match="not an operator of web1"):
        roles.require("console", master, ["web1"])
    with pytest.raises(Refused, match="the whole cluster"):
        lock.acquire(master, master.cluster(None)[1], "a deployment")
    monkeypatch.setenv(VARIABLE, "vera")
    with pytest.raises(Refused, match="needs the role operator"):
        roles.require("console", master, ["db1"])
