"""``libvirt.locking: auto``: the master decides once, and every node gets that decision."""

from __future__ import annotations

import importlib.util

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.cluster.key import on_master as key
from kvmha.operations.deployment import system_survey
from kvmha.stack.corosync import authkey as corosync_authkey
from kvmha.stack.pillar import load, load_own
from kvmha.stack.resources import desired
from tests.conftest import ROOT
from tests.support.planning_nodes import PlanningNodes

USED = ["Pacemaker has run there before"]
XFS = {"name": "files", "type": "xfs", "device": "/dev/disk/by-id/scsi-files", "mount": "/srv/f"}


class Nodes(PlanningNodes):
    """Minions that note which locking the master asked them to plan."""

    def __init__(self, facts, spec) -> None:
        super().__init__(facts, spec)
        self.in_use: list[str] = []
        self.locking: list[str] = []

    def survey(self, name, asked):
        self.locking += [asked["locking"]] if name == self.able else []
        return super().survey(name, asked) | {"in_use": self.in_use}


@pytest.fixture
def nodes(facts, spec):
    return Nodes(facts, spec)


@pytest.fixture
def deploy(nodes, make_master, monkeypatch):
    """Return a function that runs the master's first steps, and returns a node's lockspace."""
    monkeypatch.setattr(Master, "sync", lambda *_: None)
    source = importlib.util.spec_from_file_location("external", ROOT / "_pillar/kvmha_pillar.py")
    external = importlib.util.module_from_spec(source)
    source.loader.exec_module(external)

    def run(document):
        master = make_master(nodes, {"kvmha": document})
        digest, cluster = master.cluster(None)
        system_survey.observe(master, cluster, digest)
        key.apply(master)
        external.__opts__ = master.opts
        pillar = {"kvmha": document} | external.ext_pillar("ha-host3", {"kvmha": document})
        lockspace = load_own(pillar).lockspace
        return lockspace and lockspace.name

    return run


def test_a_new_cluster_is_previewed_and_built_with_leases_and_keeps_them(deploy, nodes, example):
    assert deploy(example("lab")) == "vmstore"
    nodes.in_use = USED
    assert deploy(example("lab")) == "vmstore"
    assert nodes.locking == ["virtlockd", ""]


def test_hosts_in_use_get_no_leases_even_after_a_reinstallation(deploy, nodes, example):
    nodes.in_use = USED
    assert deploy(example("lab")) is None
    assert nodes.locking[-1] == ""
    nodes.in_use = []
    assert deploy(example("lab")) is None
    assert nodes.locking[-1] == ""


@pytest.mark.parametrize("first", [{"libvirt.locking": "none"}, {"storage.ocfs2.stack": "o2cb"}])
def test_a_cluster_built_without_leases_stays_without(first, deploy, nodes, example, changed):
    assert deploy(changed(example("lab"), first)) is None
    assert deploy(example("lab")) is None
    assert nodes.locking == ["", ""]


@pytest.mark.parametrize("file", ["locking", "members.json", "authkey"])
def test_an_interrupted_first_deployment_continues_with_leases(file, deploy, example, monkeypatch):
    keep = corosync_authkey.keep

    def killed(path, *args, **kwargs):
        if path.name == file:
            raise KeyboardInterrupt
        keep(path, *args, **kwargs)

    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(corosync_authkey, "keep", killed)
        deploy(example("lab"))
    assert deploy(example("lab")) == "vmstore"


def test_an_adoption_records_no_leases(tmp_path, spec):
    members.apply(tmp_path, spec, members.plan(tmp_path, spec, {}, lambda _: {}))
    assert not (tmp_path / "kvmha/alpha/locking").exists()


def test_leases_are_on_the_first_filesystem_with_cluster_wide_locks(example, changed):
    document = changed(example("lab"), {"vms[0].filesystem": "vmstore"})
    document["storage"]["filesystems"].insert(0, XFS)
    assert load_own({"kvmha": document, "kvmha_locking": "virtlockd"}).lockspace.name == "vmstore"


def test_a_cluster_with_leases_refuses_a_lockspace_that_cannot_hold_them(example, changed):
    document = changed(example("lab"), {"libvirt.lockspace": "files"})
    document["storage"]["filesystems"].append(XFS)
    assert load_own({"kvmha": document}).lockspace is None
    with pytest.raises(InvalidInput, match="LOCKSPACE_LOCAL"):
        load_own({"kvmha": document, "kvmha_locking": "virtlockd"})


@pytest.mark.parametrize(("locking", "is_removed"), [("auto", False), ("none", True)])
def test_without_a_record_the_constraints_stay(locking, is_removed, example, changed):
    spec = load(changed(example("lab"), {"libvirt.locking": locking}))
    assert ("order-lockspace-vm-web1" in desired.build(spec, "fence_sbd").families) is is_removed
