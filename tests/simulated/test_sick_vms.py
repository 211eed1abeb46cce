"""Jobs against sick VMs. web1 is the sick one, on ha-host2; db1 runs on ha-host3."""

from __future__ import annotations

from functools import partial

import pytest

from kvmha.core import converge
from kvmha.operations.vm.power import resume
from tests.simulated.simulated_world import Killed, SimulatedWorld

NOTE = "not caused by this job: web1 is"
MAINTENANCE = "maintenance ha-host3 confirm=ha-host3"
PATCH = "patch confirm=alpha allow=resource_restart"
DEPLOY = "deploy allow=cluster_stop"
NEW_VM = {"name": "app1", "type": "qemu", "memory": "32MiB", "migrate": False}
NEW_VM["disks"] = [{"file": "disk0.raw", "size": "1MiB"}]
ROLLING, CLUSTER_WIDE = (
    {"corosync.system.priority": "max"},
    {"corosync.crypto_cipher": "aes128"},
)
# Changes of the pillar, and commands.
JOBS = {
    "maintenance": ({}, [MAINTENANCE, f"{MAINTENANCE} end=True"]),
    "patch": ({}, [PATCH]),
    "stop_and_start": ({}, ["stop confirm=alpha", "start confirm=alpha"]),
    "nothing_to_deploy": ({}, ["deploy"]),
    "setting": ({"corosync.token": "13s"}, ["deploy"]),
    "new_vm": ({"vms[2]": NEW_VM}, ["deploy"]),
    "node_removal": ({"nodes[2]": None}, [DEPLOY]),
    "rolling_restart": (ROLLING, [DEPLOY]),
    "cluster_wide": (CLUSTER_WIDE, [DEPLOY]),
}
# These wait for no other VM, and name none.
COMMANDS = [
    "rotate_key confirm=alpha",
    "backup",
    "move_vm db1 to=ha-host1",
    "restart_vm db1 confirm=db1",
    "snapshot_vm db1 one",
    "stop_vm db1 confirm=db1",
    "start_vm db1",
    "restore BACKUP confirm=alpha allow=resource_restart",
    "delete_disks old1 confirm=old1 allow=data_loss",
]
SICKNESSES = ("cannot_start", "paused", "starting")
HARMFUL = {("rolling_restart", "paused"), ("cluster_wide", "paused")}
FAST = {("maintenance", "paused"), ("setting", "cannot_start"), ("patch", "starting")}
TABLE = [
    pytest.param(job, sickness, marks=() if (job, sickness) in FAST else pytest.mark.slow)
    for job in JOBS
    for sickness in SICKNESSES
    if (job, sickness) not in HARMFUL
]


@pytest.fixture
def site(site_with, monkeypatch):
    """Return a site where all gates wait in virtual time, and look seldom."""
    made, pause = site_with(), SimulatedWorld.pause
    monkeypatch.setattr(SimulatedWorld, "pause", lambda world, seconds: pause(world, 20 * seconds))
    waits = partial(converge.eventually, clock=made.world().clock, pause=made.world().pause)
    monkeypatch.setattr(converge, "eventually", waits)
    assert made.cluster.hosts["ha-host2"].domains == {"web1"}
    made.fault("updates", "ha-host3", "openssl")
    return made


def sicken(site, sickness):
    for host in site.cluster.hosts.values():
        getattr(host, sickness).add("web1")
    site.cluster.hung.add("web1")
    if sickness == "cannot_start":
        site.cluster.fail("web1", "ha-host2", "monitor_20000")
        site.cluster.settle()


@pytest.mark.parametrize(("job", "sickness"), TABLE)
def test_a_job_does_its_work_and_names_the_sick_vm(site, changed, job, sickness):
    sicken(site, sickness)
    site.document = changed(site.document, JOBS[job][0])
    for command in JOBS[job][1]:
        outcome = site.type(command)
        assert outcome.status == 0, outcome.problems
    assert str(outcome.answer["notes"]).count(NOTE) == 1
    assert "differs" not in str(list(site.summary()))
    assert not (site.folder / "excused.json").exists()


@pytest.mark.slow
@pytest.mark.parametrize("sickness", SICKNESSES)
def test_other_commands_work(site, sickness):
    site.fault("leftovers", "/srv/vmstore/old1/disk0.raw")
    sicken(site, sickness)
    for command in COMMANDS:
        outcome = site.type(command)
        assert outcome.status == 0, (command, outcome.problems)


@pytest.mark.parametrize(
    ("changes", "command", "status"),
    [
        ({}, "maintenance ha-host2 confirm=ha-host2 allow=resource_restart", 1),
        ({}, PATCH, 1),
        ({}, "prove_failover test=True", 1),
        ({"nodes[1]": None}, DEPLOY, 1),
        (CLUSTER_WIDE, DEPLOY, 1),
        (ROLLING, DEPLOY, 0),  # the restarts are left for later
    ],
)
def test_a_paused_vm_is_not_driven_from_its_host(site, changed, changes, command, status):
    sicken(site, "paused")
    for host in ("ha-host1", "ha-host2"):
        site.fault("updates", host, "openssl")
    site.document = changed(site.document, changes)
    outcome = site.type(command)
    assert outcome.status == status and "web1 is paused on ha-host2" in str(outcome)
    assert not site.cluster.stopped and site.cluster.hosts["ha-host1"].updates


def test_start_vm_resumes_a_paused_vm(site, monkeypatch):
    def standin_virsh(here, verb, vm, *_options):
        paused = site.cluster.hosts[here.node].paused
        if verb == "resume":
            paused.remove(vm)
        return "paused (user)" if vm in paused else "running (unpaused)"

    monkeypatch.setattr(resume, "_virsh", standin_virsh)
    monkeypatch.setattr(resume, "pause", lambda _seconds: None)
    monkeypatch.setattr(resume.stalls, "FOLDER", site.folder / "stalled")
    sicken(site, "paused")
    assert "resume on ha-host2" in str(site.type("start_vm web1 test=True"))
    outcome = site.type("start_vm web1")
    assert outcome.status == 0 and "web1 runs on ha-host2" in str(outcome)
    assert "web1 runs already" in str(site.type("start_vm web1"))


def break_web1_and_die(site, command):
    """Return the site after a run that was killed as soon as its move of web1 had failed."""
    site.fault("updates", "ha-host2", "openssl")
    for host in site.cluster.hosts.values():
        host.cannot_start.add("web1")
    whole = site.copy()
    world = whole.world()
    assert "web1 is not running" in str(whole.type(command, world).problems)
    with pytest.raises(Killed):
        site.type(command, site.world(kill_after=len(world.steps)))
    assert "web1" in site.cluster.stopped


@pytest.mark.parametrize(
    ("changes", "command"), [({}, PATCH), pytest.param(ROLLING, DEPLOY, marks=pytest.mark.slow)]
)
def test_a_vm_that_the_job_broke_stops_it_until_somebody_decides(site, changed, changes, command):
    site.document = changed(site.document, changes)
    break_web1_and_die(site, command)
    last = site.state()["ha-host3"]
    assert "web1 is not running" in str(site.type(command).problems)
    assert site.state()["ha-host3"] == last
    next_day = site.copy()
    next_day.cluster.pass_time(24 * 3600)
    assert next_day.type(command).problems == []
    assert site.type("stop_vm web1 confirm=web1").problems == []
    assert site.type(command).problems == []


def test_a_killed_job_still_excuses_the_vm_that_was_sick_before(site):
    sicken(site, "paused")
    with pytest.raises(Killed):
        site.type(PATCH, site.world(kill_after=3))
    assert site.type(PATCH).problems == []


def test_a_vm_that_has_recovered_is_no_longer_excused(site, monkeypatch):
    cluster, stop = site.cluster, site.cluster.stop
    cluster.hosts["ha-host2"].starting.add("web1")
    for name in ("ha-host1", "ha-host2"):
        site.fault("updates", name, "openssl")
    for host in cluster.hosts.values():
        host.cannot_start.add("web1")

    def start_ends(name):
        cluster.hosts["ha-host2"].starting.clear()
        stop(name)

    monkeypatch.setattr(cluster, "stop", start_ends)
    assert "web1 is not running" in str(site.type(PATCH).problems)


@pytest.mark.slow
def test_a_new_vm_that_cannot_start_fails_its_deployment_but_not_the_next(site, changed):
    for host in site.cluster.hosts.values():
        host.cannot_start.add("app1")
    site.document = changed(site.document, {"vms[2]": NEW_VM})
    assert site.type("deploy").status == 1
    assert "kvmha.stop_vm app1 confirm=app1" in str(site.type("deploy").problems)
    site.document = changed(site.document, {"corosync.token": "13s"})
    assert site.type("deploy").problems == []
