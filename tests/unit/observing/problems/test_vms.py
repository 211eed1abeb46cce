"""What Pacemaker does not try again: the gate fails at once, or a note tells what is kept off."""

from __future__ import annotations

import pytest

from kvmha.observing.problems import gates
from kvmha.observing.problems import vms as problems_vms
from kvmha.observing.problems.grouping import grouped
from kvmha.observing.problems.status import combined
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING
from tests.support.observed import flat_crm, snapshot_from
from tests.support.seen import NAMES, problems

MENDED = "fix the cause, then crm_resource --cleanup"


def resource(name, nodes, **more):
    flags = {"active": bool(nodes), "managed": True, "failed": False, "blocked": False}
    return {"id": name, "role": "Started", "nodes": nodes, "orphaned": False} | flags | more


def stopped(name, **more):
    return resource(name, [], role="Stopped", **more)


def failures(name, nodes):
    return [
        {"op_key": f"{name}_start_0", "resource": name, "node": node, "exitstatus": "not running",
         "recovered": False}
        for node in nodes
    ]  # fmt: skip


@pytest.fixture
def given_up(spec, healthy):
    """Return a function that returns what keeps a gate closed where ``name`` was given up.

    That is whether waiting is pointless, and the lines. ``nodes`` are those where it was given up,
    ``status`` more of what Pacemaker says.
    """

    def check(name, nodes, instances, gate, *, allowed=NAMES, expires=False, flags=None, **status):
        online = {"online": True, "standby": False, "maintenance": False}
        online |= {"pending": False, "unclean": False}
        others = [("fencing-sbd", ["ha-host2"]), ("vm-web1", ["ha-host1"])]
        status = {
            "dc": "ha-host1",
            "nodes": dict.fromkeys(NAMES, online) | {"ha-host3": online | (flags or {})},
            "resources": [
                *(resource(other, hosts) for other, hosts in others if other != name),
                *instances,
            ],
            "failures": failures(name, nodes),
            "given_up": {name: list(nodes)},
            "limits": {name: {"nodes": list(allowed), "expires": expires}},
            "fencing_history": [],
            "options": {},
            "transitions": {},
        } | status
        for answer in healthy.values():
            answer.update(flat_crm(NOT_RUNNING | {"running": True} | status))
        closed = problems(spec, healthy, gate)
        return gates.is_final(closed), grouped(closed, healthy)

    return check


DLM = [stopped("dlm", clone="dlm-clone")] * 3


def test_storage_fails_at_once_where_dlm_was_given_up_and_names_it_first(healthy, given_up):
    for answer in healthy.values():
        answer["mounts"] = []
    final, lines = given_up("dlm", NAMES, DLM, "storage")
    assert final
    assert lines == [
        *(
            f"failed: dlm_start_0 on {node}: not running; Pacemaker will not retry"
            f" (hint: {MENDED} --resource dlm)"
            for node in NAMES
        ),
        "/srv/vmstore (ocfs2) is not mounted on ha-host1, ha-host2, ha-host3",
    ]


def test_a_vm_that_is_retried_says_so_and_names_start_vm(given_up):
    final, (line, *_) = given_up("vm-web1", NAMES, [stopped("vm-web1")], "vms", retried=["vm-web1"])
    assert final
    assert line == (
        "failed: vm-web1_start_0 on ha-host1: not running; the cluster tries again"
        " (hint: fix the cause; to try at once, run salt-run kvmha.start_vm web1)"
    )


def test_a_clone_has_to_run_on_each_node(given_up):
    running = [resource("dlm", [node], clone="dlm-clone") for node in NAMES[1:]]
    final, (line, *_) = given_up("dlm", NAMES[:1], [*running, DLM[0]], "storage")
    assert final
    assert "it runs on ha-host2, ha-host3, but cannot fail over" in line


def test_a_failure_that_expires_is_waited_for(given_up):
    final, (line, *_) = given_up("dlm", NAMES, DLM, "storage", expires=True)
    assert not final
    assert line == f"failed: dlm_start_0 on ha-host1: not running (hint: {MENDED} --resource dlm)"


@pytest.mark.parametrize("status", [{"given_up": {}}, {"limits": {}}], ids=str)
def test_who_may_try_again_is_waited_for(given_up, status):
    """As with start-failure-is-fatal=false, and where nobody knows the limits."""
    assert not given_up("dlm", NAMES, DLM, "storage", **status)[0]


@pytest.mark.parametrize(
    ("flags", "final"),
    [
        ({"online": False}, False),
        ({"pending": True}, False),
        ({"unclean": True}, False),
        ({"standby": True}, True),
        ({"maintenance": True}, True),
        ({}, False),
    ],
    ids=str,
)
def test_a_node_that_may_still_start_it_is_waited_for(given_up, flags, final):
    web1 = [stopped("vm-web1")]
    assert given_up("vm-web1", NAMES[:2], web1, "vms", flags=flags)[0] is final


def test_a_node_that_constraints_forbid_is_not_waited_for(given_up):
    assert given_up("vm-web1", NAMES[:2], [stopped("vm-web1")], "vms", allowed=NAMES[:2])[0]


@pytest.mark.parametrize("role", ["Starting", "Stopping", "Migrating"])
def test_a_cluster_at_work_is_waited_for(given_up, role):
    at_work = resource("vm-web2", ["ha-host2"], role=role)
    assert not given_up("dlm", NAMES, [*DLM, at_work], "storage")[0]


def test_what_is_blocked_starts_on_no_other_node(given_up):
    blocked = resource("vm-web1", ["ha-host1"], failed=True, blocked=True, managed=False)
    assert given_up("vm-web1", NAMES[:1], [blocked], "vms")[0]


def test_a_fencing_device_that_was_given_up_everywhere_ends_its_gate(given_up):
    final, (line, *_) = given_up("fencing-sbd", NAMES, [stopped("fencing-sbd")], "fencing")
    assert final
    assert line.startswith("failed: fencing-sbd_start_0 on ha-host1")


def test_a_gate_that_needs_no_resource_is_not_ended_by_one(given_up):
    assert given_up("dlm", NAMES, DLM, "quorate") == (False, [])


@pytest.mark.parametrize("gate", ["fencing", "storage", "vms", "validated"])
def test_a_vm_that_runs_and_can_still_move_is_a_note(spec, healthy, given_up, gate):
    runs = [resource("vm-web1", ["ha-host1"])]
    assert given_up("vm-web1", ["ha-host2"], runs, gate) == (False, [])
    (note,) = problems_vms.past_failures(combined(spec, snapshot_from(spec, healthy, 0.0)))
    assert note.text() == (
        "vm-web1 is running, but is banned from the node where it failed:"
        " vm-web1_start_0 on ha-host2: not running"
        " (hint: to lift the ban, run on a node: crm_resource --cleanup --resource vm-web1)"
    )


def test_a_vm_that_runs_and_has_nowhere_to_go_fails_the_gate_at_once(given_up):
    final, lines = given_up("vm-web1", NAMES[1:], [resource("vm-web1", ["ha-host1"])], "vms")
    assert final
    assert lines == [
        f"failed: vm-web1_start_0 on {node}: not running; it runs on ha-host1, but cannot fail over"
        f" (hint: {MENDED} --resource vm-web1)"
        for node in NAMES[1:]
    ]
