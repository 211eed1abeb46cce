"""Fencing without all of SBD's disks, without disks, by boards; and the votes behind it."""

from __future__ import annotations

import pytest

from kvmha.core.errors import texts
from kvmha.observing.problems.checks import status
from kvmha.operations.steps import preflight
from kvmha.stack.pillar import load
from tests.support.observed import snapshot_from
from tests.support.seen import NAMES, SBD, STORE, hosts, lines

DISKS = [f"/dev/disk/by-id/sbd{number}" for number in range(3)]


@pytest.fixture
def three(example, changed):
    return load(changed(example("lab"), {"fencing.sbd.devices": DISKS}))


def with_lost(healthy, count):
    for answer in healthy.values():
        answer["slots"] = {disk: dict.fromkeys(NAMES, "clear") for disk in DISKS[count:]}
        answer["errors"] = {f"slots of {disk}": "it is gone" for disk in DISKS[:count]}
    return healthy


def test_fencing_works_without_one_of_three_disks_and_that_is_a_note(three, healthy):
    answers = with_lost(healthy, 1)
    assert lines(three, answers) == []
    judged = status(three, snapshot_from(three, answers, 0.0))
    assert judged.problems == ()
    assert judged.notes[0].startswith(f"ha-host1: SBD disk {DISKS[0]}: it is gone")


def test_fencing_does_not_work_without_two_of_three_disks(three, healthy):
    problems = lines(three, with_lost(healthy, 2), "fencing")
    assert f"ha-host1: SBD disk {DISKS[1]}: it is gone" in problems
    assert "ha-host1 cannot fence with SBD: too few SBD disks are readable" in problems


def test_diskless_fencing_wants_sbd_itself(example, changed, healthy):
    spec = load(changed(example("lab"), {"fencing.sbd.devices": []}))
    for answer in healthy.values():
        answer |= {"slots": {}, "resources": {}}
    assert lines(spec, healthy, "fencing") == []
    healthy["ha-host2"]["sbd"] = False
    (problem,) = lines(spec, healthy, "fencing")
    assert problem.startswith("ha-host2: sbd is not running")


def test_every_fencing_device_has_to_be_started(example, changed, healthy):
    ipmi = {"name": "ipmi1", "agent": "fence_ipmilan", "nodes": ["ha-host1"]}
    spec = load(changed(example("lab"), {"fencing.devices": [ipmi]}))
    problems = lines(spec, healthy, "fencing")
    assert problems == ["fencing device fencing-ipmi1 is not active on any node"]


def test_a_new_cluster_begins_with_all_disks_of_sbd(three, facts):
    disk = {"kind": "block", "size": 1 << 30, "serial": ""}
    for answer in facts.values():
        answer["devices"] = {path: dict(disk) for path in (*DISKS, STORE)}
    facts["ha-host2"]["devices"][DISKS[1]]["kind"] = "missing"
    (problem,) = texts(preflight.check(three, hosts(facts), window=1.0))
    assert problem.startswith(f"ha-host2: has no {DISKS[1]}")
    facts["ha-host2"]["sbd_runs"] = True
    assert preflight.check(three, hosts(facts), window=1.0) == []
    assert preflight.notes(three, hosts(facts))[0].startswith(f"ha-host2: has no {DISKS[1]}")
    facts["ha-host2"]["devices"][DISKS[2]]["kind"] = "missing"
    (problem,) = texts(preflight.check(three, hosts(facts), window=1.0))
    assert problem.startswith(f"ha-host2: has no {DISKS[1]}, {DISKS[2]} (hint")


@pytest.mark.parametrize(
    ("key", "value", "text"),
    [
        ("watchdog_users", ["systemd (pid 1)"], "is in use by systemd (pid 1)"),
        ("watchdog_denied", "/etc/modprobe.d/no.conf", "/etc/modprobe.d/no.conf blocks it"),
    ],
)
def test_preflight_wants_the_watchdog_for_sbd_alone(spec, facts, key, value, text):
    facts["ha-host3"][key] = value
    (problem,) = texts(preflight.check(spec, hosts(facts), window=1.0))
    assert problem.startswith("ha-host3: ") and text in problem


def test_no_watchdog_is_asked_for_without_sbd(example, changed, facts):
    names = ["ha-host1", "ha-host2", "ha-host3"]
    strip = {"name": "pdu", "agent": "fence_apc", "ports": {name: name[-1] for name in names}}
    spec = load(changed(example("lab"), {"fencing": {"devices": [strip]}}))
    for answer in facts.values():
        del answer["watchdog"], answer["watchdog_module"]
    assert preflight.check(spec, hosts(facts), window=1.0) == []


def test_a_qdevice_has_to_vote(example, changed, healthy):
    device = {"model": "net", "votes": 1, "net": {"host": "qnetd", "algorithm": "ffsplit"}}
    spec = load(changed(example("lab"), {"corosync.quorum": {"device": device}}))
    for answer in healthy.values():
        answer["expected_votes"] = 4
    (first, *_) = lines(spec, healthy, "quorate")
    assert first.startswith("ha-host1: gets no vote from the qdevice")
    for answer in healthy.values():
        answer["votes"] = 4
    assert lines(spec, healthy, "quorate") == []


def after_fencing(healthy, answer):
    """Return the answers once ha-host3 is fenced, with its own ``answer``."""
    for other in healthy.values():
        other |= {"members": NAMES[:2], "online": NAMES[:2], "votes": 2}
        other["slots"][SBD]["ha-host3"] = "reset"
    return healthy | {"ha-host3": answer}


def test_a_fenced_host_in_its_start_delay_needs_no_repair(spec, healthy):
    answers = after_fencing(healthy, {"answered": True, "start_delay": 23})
    judged = status(spec, snapshot_from(spec, answers, 0.0))
    assert judged.problems[:2] == (
        "ha-host3: waits for SBD's start delay, and joins by itself in about 23 s",
        "ha-host3: not a member of the cluster; the VMs are safe: they run on the other nodes",
    )
    assert judged.problem_codes == ("COROSYNC_STOPPED", "NODE_AWAY")
    assert lines(spec, answers, "quorate")


def test_a_fenced_host_that_is_still_down_is_expected_after_its_boot(spec, healthy):
    (line,) = (it for it in lines(spec, after_fencing(healthy, None)) if "SBD slot" in it)
    assert line.endswith(
        "ha-host3 is fenced, clears its slot itself, and joins 52s after its boot)"
    )


def test_without_disks_the_start_delay_holds_back_only_pacemaker(spec, healthy):
    healthy["ha-host3"] |= {"pacemaker": False, "sbd": False, "start_delay": 9}
    expected = "ha-host3: waits for SBD's start delay, and joins by itself in about 9 s"
    assert lines(spec, healthy, "fencing") == [expected]
