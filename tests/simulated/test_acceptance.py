"""The acceptance test as a whole: its verdicts, its permissions, and what it leaves behind."""

from __future__ import annotations

import itertools
import re
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.acceptance import agenda, checks
from kvmha.operations.acceptance.record import FILE
from kvmha.operations.drills import on_master as drills
from kvmha.stack.pillar.acceptance_vm import NAME
from tests.simulated.simulated_acceptance import BACKUP, HOME
from tests.simulated.simulated_world import Killed

HARMLESS = "acceptance_test confirm=alpha"
ALL = f"{HARMLESS} allow=resource_restart"
HOSTS = ("ha-host1", "ha-host2", "ha-host3")
FENCINGS = [f"fencing-{host}" for host in HOSTS]
DRILLS = ["lose_link", "lose_san", "lose_network", "fast_failover"]
FAST = {"fencing.fast_failover": True}
WITH_NAS = {"vm_backups": {"directory": "/nas"}}
TWO_LINKS = {f"nodes[{n}].links": [f"192.168.56.10{n + 1}", f"10.0.56.10{n + 1}"] for n in range(3)}


def verdicts(outcome):
    assert "checks" in outcome.answer, outcome.problems
    return {check["name"]: check["verdict"] for check in outcome.answer["checks"]}


def named(outcome, verdict):
    return [name for name, it in verdicts(outcome).items() if it == verdict]


def check(outcome, name):
    return next(it for it in outcome.answer["checks"] if it["name"] == name)


def lasting(site):
    """Return all that the test must leave as it was."""
    state = site.state()
    state["master"].pop(FILE, None)
    hosts = {it.name: (it.held, it.pacemaker) for it in site.cluster.hosts.values()}
    vms = sorted(vm for it in site.cluster.hosts.values() for vm in it.domains)
    cib = re.sub(rb"<nodes>.*</nodes>", b"", state["cib"], flags=re.DOTALL)  # standby leaves a set
    marks = [line for line in site.summary() if not line.startswith(("= ha-host", "= /"))]
    return cib, state["files"], state["master"], hosts, vms, marks


def fenced(site):
    return re.findall(r"(\S+) is fenced", "\n".join(site.cluster.log))


def kill_after(site, command, step):
    """Kill ``command`` after the first step that has the text ``step``."""
    trial = site.copy()
    world = trial.world()
    trial.type(command, world)
    number = next(number for number, text in enumerate(world.steps, 1) if step in text)
    with pytest.raises(Killed):
        site.type(command, site.world(kill_after=number))


def test_a_sound_cluster_passes_each_check_of_the_preview(site_with):
    site = site_with(WITH_NAS | TWO_LINKS | FAST)
    before, world = lasting(site), site.world()
    preview = Plan.from_dict(site.type(f"{ALL} test=True", world).answer)
    unconfirmed = site.type("acceptance_test allow=resource_restart", world)
    assert "which fences hosts" in unconfirmed.problems[0]
    assert "fences" not in site.type("acceptance_test", world).problems[0]
    assert not world.steps
    assert all(any(vm in line for line in preview.impact) for vm in ("web1", "db1"))

    outcome = site.type(ALL)
    assert [f"check:{it}" for it in named(outcome, "passed")] == [
        change.address for change in preview.changes
    ], outcome.answer
    assert (outcome.status, outcome.answer["summary"]) == (0, "Passed: 14 passed.")
    assert fenced(site)[:3] == list(HOSTS)
    moves = re.findall(rf"{NAME} migrates from (\S+) to (\S+)", "\n".join(site.cluster.log))
    assert set(moves[:8]) == set(itertools.permutations(HOSTS, 2))
    assert check(outcome, "fencing-ha-host2")["downtimes"] == {NAME: 60}
    assert check(outcome, "lose_san")["downtimes"][NAME] > 0
    assert re.search(rf"{NAME} ran on \S+ after \d+ s", check(outcome, "lose_san")["detail"])
    assert "issued 6.5 s after the death" in check(outcome, "fast_failover")["detail"]
    assert "ha-host" not in Path(outcome.answer["anonymous_page"]).read_text()
    assert lasting(site) == before
    page = Path(outcome.answer["page"]).read_text()
    assert all(text in page for text in ("3.0.0", "enforcing; no denial", "Fencing of ha-host3"))


@pytest.mark.parametrize("allow", ["", "allow='{resource_restart: [web1]}'"])
def test_without_permission_nothing_is_interrupted(site_with, allow):
    site = site_with({"allow": "cluster_stop"})  # the pillar's permission is for deployments
    outcome = site.type(f"{HARMLESS} {allow}")
    assert named(outcome, "skipped") == ["backup", *FENCINGS, *DRILLS]
    assert "vm_backups.directory" in check(outcome, "backup")["detail"]
    assert "allow=resource_restart" in check(outcome, "lose_san")["detail"]
    assert "fencing.fast_failover, but that is false" in check(outcome, "fast_failover")["detail"]
    assert "two links" in check(outcome, "lose_link")["detail"]
    assert (outcome.status, outcome.answer["summary"]) == (
        0,
        "Passed in part: 6 passed, 8 skipped.",
    )
    assert (fenced(site), site.cluster.stopped) == ([], [NAME])


def test_hosts_that_are_not_set_up_to_migrate_skip_that(site_with):
    site = site_with({"vms[1].migrate": False})
    outcome = site.type(ALL)
    assert named(outcome, "skipped") == ["migration", "backup", "lose_link", "fast_failover"]
    assert (outcome.status, set(site.cluster.stopped)) == (0, {NAME})


def test_a_cluster_that_cannot_wait_for_its_network_is_not_cut(site_with):
    site = site_with({"corosync.token": "3s"})
    preview = Plan.from_dict(site.type(f"{ALL} test=True").answer)
    assert "check:lose_network" not in [change.address for change in preview.changes]
    why = "skipped: the hosts do not wait out a lost network: corosync.token is below 4s"
    assert any(why in note for note in preview.notes), preview.notes


@pytest.mark.parametrize(("unready", "failed"), [(9, []), (9999, ["fast_failover"])])
def test_the_fast_failover_waits_a_while_for_its_hosts(site_with, monkeypatch, unready, failed):
    reasons = iter(["sdb has no key"] * unready)
    monkeypatch.setattr(drills, "_unready", lambda _: next(reasons, ""))
    listed = agenda._checks_with_vm
    monkeypatch.setattr(agenda, "_checks_with_vm", lambda job: [*listed(job)][-1:])
    outcome = site_with(FAST).type(ALL)
    assert named(outcome, "failed") == failed, check(outcome, "fast_failover")
    assert ("sdb has no key" in check(outcome, "fast_failover")["error"]) is bool(failed)


def test_broken_fencing_fails_until_it_is_repaired(site_with):
    site = site_with()
    before = lasting(site)
    site.cluster.hosts["ha-host2"].cannot_be_fenced = True
    outcome = site.type(ALL)
    assert (outcome.status, named(outcome, "failed")) == (1, ["fencing-ha-host2"])
    assert named(outcome, "not run") == ["fencing-ha-host3", "lose_san", "lose_network"]
    assert lasting(site) == before
    page, anonymous = (Path(outcome.answer[it]).read_text() for it in ("page", "anonymous_page"))
    assert "&lt;b&gt;No route&lt;/b&gt; to bmc-7.example.org" in page
    assert "stonith_admin --reboot NODE2 failed" in anonymous
    names = ("ha-host", "alpha", "web1", "db1", "bmc-7", "example", "10.1.2", "/dev/", "6001405")
    assert [name for name in names if name in anonymous] == []

    outcome = site.type(HARMLESS)  # leaving the check out does not make it pass
    assert (outcome.status, named(outcome, "failed")) == (1, ["fencing-ha-host2"])

    site.cluster.hosts["ha-host2"].cannot_be_fenced = False
    assert site.type(ALL).status == 0
    assert fenced(site)[:3] == list(HOSTS)  # ha-host1 was not fenced again


def test_a_password_in_an_error_reaches_no_result(site_with):
    site = site_with({"libvirt.qemu_conf": {"vnc_password": "hunter2"}})
    site.cluster.hosts["ha-host1"].cannot_be_fenced = True
    outcome = site.type(ALL)
    assert "with (secret)," in check(outcome, "fencing-ha-host1")["error"]
    texts = [path.read_text() for path in (site.folder / FILE, Path(outcome.answer["page"]))]
    assert "hunter2" not in "".join(texts)


def test_a_failure_is_printed_with_its_reason_at_once(site_with, monkeypatch):
    site, printed = site_with(), []
    site.cluster.hosts["ha-host1"].cannot_be_fenced = True
    monkeypatch.setattr(Master, "progress", lambda _, text, *_jid: printed.append(text))
    reason = check(site.type(ALL), "fencing-ha-host1")["error"].splitlines()[0]
    assert f"  failed: {reason}" in printed


def test_a_long_plan_is_cut_short_and_says_so(site_with, changed, monkeypatch):
    site = site_with()
    site.document = changed(site.document, {"vms[0].state": "absent"})
    monkeypatch.setattr(checks, "_SHOWN", 0)
    assert re.search(r"and \d+ more", site.type(f"{ALL} test=True").problems[0])


def test_a_pending_change_is_not_deployed(site_with, changed):
    site = site_with()
    site.document = changed(site.document, {"vms[0].state": "absent"})
    before = lasting(site)
    assert "the plan is not empty" in site.type(f"{ALL} test=True").problems[0]
    outcome = site.type(ALL)
    assert (outcome.status, named(outcome, "failed")) == (1, ["plan"])
    assert named(outcome, "passed") == ["clean-up"]
    assert (lasting(site), site.cluster.log) == (before, [])


def test_the_users_maintenance_is_not_ended(site_with):
    site = site_with(out=0)
    outcome = site.type(ALL)
    assert "ha-host1 is in maintenance" in check(outcome, "plan")["error"]
    assert site.cluster.hosts["ha-host1"].held


@pytest.mark.parametrize("is_taken_over", [False, True])
def test_a_killed_tests_maintenance_is_ended_unless_the_user_took_it_over(site_with, is_taken_over):
    site = site_with()
    kill_after(site, HARMLESS, "on_node.hold")
    (host,) = (it for it in site.cluster.hosts.values() if it.held)
    if is_taken_over:
        assert site.type(f"maintenance {host.name} confirm={host.name}").status == 0
    preview = str(site.type(f"{HARMLESS} test=True").answer)
    assert ("end its maintenance" in preview) is not is_taken_over
    outcome = site.type(HARMLESS)
    assert (host.held, bool(named(outcome, "failed"))) == (is_taken_over, is_taken_over)


@pytest.mark.parametrize("kind", ["pillar", "directory", "domain"])
def test_what_else_has_the_name_is_not_touched(site_with, kind):
    site = site_with({"vms[0].name": NAME} if kind == "pillar" else {})
    if kind == "directory":
        site.cluster.files.append(f"{HOME}/disk0.raw")
    if kind == "domain":
        site.cluster.hosts["ha-host3"].defined.add(NAME)
    world = site.world()
    outcome = site.type(ALL, world)
    assert (outcome.status, world.steps) == (1, [])
    assert kind in outcome.problems[0]


def test_backups_of_that_name_are_kept(site_with):
    site = site_with(WITH_NAS)
    site.cluster.files.append(BACKUP)
    assert named(site.type(HARMLESS), "failed") == ["backup"]
    assert BACKUP in site.cluster.files


def test_a_second_test_is_refused_while_a_task_has_unlocked_the_cluster(site_with):
    site = site_with()
    path = site.home / "cache/kvmha/alpha.acceptance"
    path.parent.mkdir(parents=True, mode=0o700)
    hold = "import fcntl, sys; fcntl.lockf(f := open(sys.argv[1], 'a'), fcntl.LOCK_EX); print()"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(
        [sys.executable, "-uc", f"{hold}; sys.stdin.read()", path], **pipes
    ) as it:
        it.stdout.readline()
        assert "busy with an acceptance test" in site.type(HARMLESS).problems[0]
    assert not site.cluster.log


def test_no_host_is_fenced_after_a_signal_that_looks_like_a_failure(site_with, monkeypatch):
    def interrupted(_trial):
        with suppress(KeyboardInterrupt):
            signal.raise_signal(signal.SIGINT)
        raise KvmhaError("the connection was lost")

    monkeypatch.setattr(checks, "snapshot", interrupted)
    site, before = site_with(), signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        assert "interrupted by SIGINT" in site.type(ALL).problems[0]
    finally:
        signal.signal(signal.SIGINT, before)
    assert not fenced(site)


def test_after_a_kill_nothing_has_passed_that_did_not_run(site_with):
    site = site_with()
    kill_after(site, HARMLESS, "snapshot.on_node.create")
    (page,) = site.home.glob("cache/kvmha/acceptance/alpha/*Z.html")
    assert "Unfinished: 4 passed, 8 skipped, 2 not run." in page.read_text()
    assert site.type("plan").answer["changes"] == 0
    assert "repeat salt-run kvmha.acceptance_test" in str(site.type("status").answer)
    preview = Plan.from_dict(site.type(f"{HARMLESS} test=True").answer).text()
    assert f"delete its VM {NAME}" in preview
    assert "check:migration" not in preview
    assert "check:migration" in str(site.type(f"{HARMLESS} test=True again=True").answer)


def test_another_pillar_begins_a_new_test_and_still_cleans_up(site_with, changed):
    site = site_with(WITH_NAS)
    before = lasting(site)
    kill_after(site, HARMLESS, "back_up")
    site.document = changed(site.document, {"vms[0].state": "absent"})
    outcome = site.type(HARMLESS)
    assert named(outcome, "passed") == ["clean-up"]
    assert lasting(site) == before


@pytest.mark.slow
@pytest.mark.parametrize("command", [HARMLESS, ALL], ids=["harmless", "faults"])
def test_a_run_that_is_killed_after_any_step_is_continued(site_with, command):
    whole = site_with(WITH_NAS)
    before, world = lasting(whole), whole.world()
    expected = verdicts(whole.type(command, world))
    steps = dict(enumerate(world.steps, 1))
    if command == ALL:  # each kind of step from the last fencing on
        first = max(number for number, step in steps.items() if "fence_and" in step)
        steps = {world.steps.index(it, first - 1) + 1: it for it in world.steps[first - 1 :]}
    for number, step in steps.items():
        site = site_with(WITH_NAS)
        with pytest.raises(Killed):
            site.type(command, site.world(kill_after=number))
        outcome = site.type(command)
        assert verdicts(outcome) == expected, (step, outcome.answer["checks"])
        assert lasting(site) == before, step
        assert set(site.cluster.stopped) == {NAME}, step
