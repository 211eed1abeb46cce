"""``libvirt.locking: auto``: the master switches leases on when it can, for all nodes."""

from __future__ import annotations

import importlib.util
from dataclasses import replace

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.serialize import to_dict
from kvmha.jobs.salt_adapter import members
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.facts.aspects import Host
from kvmha.operations.cluster.key import on_master as key
from kvmha.operations.deployment import planner
from kvmha.operations.plans.survey import StepPlan
from kvmha.operations.steps import surveying
from kvmha.operations.steps.stages import steps
from kvmha.stack.corosync import authkey as corosync_authkey
from kvmha.stack.pillar import load, load_own
from kvmha.stack.resources import desired
from kvmha.stack.vms.libvirt.desired import accepts_leases
from tests.conftest import ROOT
from tests.support.observed import observed
from tests.support.planning_nodes import PlanningNodes

USED = ["Pacemaker has run there before"]
XFS = {"name": "files", "type": "xfs", "device": "/dev/disk/by-id/scsi-files", "mount": "/srv/f"}
ON_LUN = {"vms[0].disks": [{"device": "/dev/disk/by-id/scsi-web1", "size": "1GiB"}]}
O2CB = {"storage.ocfs2.stack": "o2cb"}


class Nodes(PlanningNodes):
    """Minions that note which locking the master asked them to plan."""

    def __init__(self, facts, spec) -> None:
        super().__init__(facts, spec)
        self.host = {"accepts_leases": True, "was_node": False}
        self.locking: list[str] = []

    def survey(self, name, asked):
        self.locking += [asked["locking"]] if name == self.able else []
        return super().survey(name, asked) | self.host

    def run(self, *domains, mounts=("/srv/vmstore",)):
        """Make the hosts a cluster in which ``domains`` run."""
        self.host |= {"was_node": True, "in_use": USED, "domains": list(domains)}
        for name, facts in self.facts.items():
            facts["node"] = to_dict(
                replace(observed(name, answered=True), host=Host(mounts=mounts))
            )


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
        surveying.observe(master, cluster, digest)
        key.apply(master)
        external.__opts__ = master.opts
        pillar = {"kvmha": document} | external.ext_pillar("ha-host3", {"kvmha": document})
        lockspace = load_own(pillar).lockspace
        return lockspace and lockspace.name

    return run


def test_a_new_cluster_is_previewed_and_built_with_leases_and_keeps_them(deploy, nodes, example):
    assert deploy(example("lab")) == "vmstore"
    nodes.run("web1", "stranger")
    assert deploy(example("lab")) == "vmstore"
    assert nodes.locking == ["", "virtlockd", ""]


@pytest.fixture
def plan(nodes, make_master, monkeypatch):
    """Return a function that returns the plan of a deployment."""
    monkeypatch.setattr(Master, "sync", lambda *_: None)

    def run(document):
        nodes.steps = steps(load(document))
        for facts in nodes.facts.values():
            facts["devices"]["/dev/disk/by-id/scsi-web1"] = {"kind": "block", "size": 1 << 30}
        return planner.plan(make_master(nodes, {"kvmha": document}))

    return run


@pytest.fixture
def lab(example, changed):
    return lambda changes=None: changed(example("lab"), changes or {})


def refusals(planned):
    return [line for line in planned["problems"] if "could run twice" in line]


@pytest.mark.parametrize("first", [{"libvirt.locking": "none"}, O2CB])
def test_a_running_cluster_gets_leases_once_it_can(first, deploy, plan, nodes, lab):
    assert deploy(lab(first)) is None
    nodes.run("web1")
    assert "master:locking[alpha]" in [it["address"] for it in plan(lab())["plan"]]
    assert deploy(lab()) == "vmstore"
    assert nodes.locking == ["", *["", "virtlockd"] * 2]
    assert "master:locking[alpha]" not in [it["address"] for it in plan(lab())["plan"]]


def test_leases_wait_for_the_adoption_of_the_last_vm(deploy, plan, nodes, lab):
    nodes.run("web1", "old2")
    assert deploy(lab()) is None and nodes.locking[-1] == ""
    assert "VMs outside the pillar: old2" in str(plan(lab())["notes"])
    nodes.run("web1")
    assert deploy(lab()) == "vmstore"


@pytest.mark.parametrize("running", [["web1"], []], ids=["VMs run", "the cluster is stopped"])
def test_leases_wait_for_their_filesystem(running, deploy, plan, nodes, lab):
    nodes.run(*running, mounts=())
    assert deploy(lab()) is None
    planned = plan(lab(ON_LUN))
    assert "next deployment: /srv/vmstore is not mounted yet" in str(planned["notes"])
    assert not refusals(planned)  # this deployment is the way to get them


def test_leases_do_not_begin_during_a_stop_of_the_cluster(deploy, nodes, lab):
    nodes.run("web1")
    stop = Change(Action.UPDATE, "corosync.conf:totem.x", "a", "b", Disruption.CLUSTER_STOP)
    nodes.host["cluster_wide"] = to_dict(StepPlan(Plan((stop,))))
    assert deploy(lab()) is None


def test_the_lock_manager_of_the_user_stays(deploy, plan, nodes, lab):
    nodes.host["accepts_leases"] = False
    assert deploy(lab()) is None
    assert not refusals(plan(lab(ON_LUN | O2CB)))


@pytest.mark.parametrize(
    ("qemu", "lockd", "accepts"),
    [
        ("", "", True),
        ('lock_manager = "sanlock"', "", False),
        ('lock_manager = "lockd"', 'file_lockspace_dir = "/nfs/locks"', False),
        ('lock_manager = "lockd"', 'file_lockspace_dir = "/srv/vmstore/.virtlockd"', True),
    ],
)
def test_a_host_knows_the_lock_manager_of_kvmha(qemu, lockd, accepts, spec):
    assert accepts_leases(spec, qemu, lockd) is accepts


@pytest.mark.parametrize(
    ("cause", "text"),
    [(O2CB, "no filesystem has cluster-wide locks"), ({}, "outside the pillar")],
)
def test_a_vm_on_a_lun_is_refused_without_leases(cause, text, plan, nodes, lab):
    nodes.run("web1", "old2")
    changes = ON_LUN | cause
    (refusal,) = refusals(plan(lab(changes)))
    assert "web1" in refusal and text in refusal and "libvirt.locking: none" in refusal
    assert not refusals(plan(lab(changes | {"libvirt.locking": "none"})))
    assert not refusals(plan(lab(changes | {"vms[0].pinned_to": "ha-host1"})))
    assert not refusals(plan(lab(cause)))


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
