"""What keeps a gate closed, judged from what the nodes see."""

from __future__ import annotations

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.observing.problems import gates, guests
from tests.support.observed import snapshot_from
from tests.support.seen import SBD, STORE, change, lines, problems

ALL = list(gates.GATES)


@pytest.mark.parametrize("name", ALL)
def test_every_gate_is_open_for_a_healthy_cluster(name, spec, healthy):
    assert lines(spec, healthy, name) == []


@pytest.mark.parametrize("name", ALL)
def test_every_gate_is_closed_by_a_silent_node(name, spec, healthy):
    healthy["ha-host3"] = None
    assert "ha-host3: no response over Salt" in lines(spec, healthy, name)


@pytest.mark.parametrize("name", ALL)
def test_every_gate_passes_on_the_words_of_a_node_that_failed(name, spec, healthy):
    healthy["ha-host2"] = {"error": "'kvmha_observe.node' is not available."}
    text = "ha-host2: cannot check the node: 'kvmha_observe.node' is not available."
    assert text in lines(spec, healthy, name)


@pytest.mark.parametrize("name", ALL)
def test_every_gate_is_closed_where_the_pillar_is_another_one(name, spec, healthy):
    healthy["ha-host2"]["errors"] = {"pillar": "it differs", "log": "no such file"}
    assert lines(spec, healthy, name) == ["ha-host2: cannot check pillar: it differs"]


@pytest.mark.parametrize("name", ALL)
def test_a_node_that_talks_nonsense_hides_no_other(name, spec, healthy):
    healthy["ha-host3"] = None
    for key, nonsense in [("members", 5), ("disks", {SBD: 5}), ("votes", "x"), ("faults", [[]])]:
        answers = healthy | {"ha-host2": healthy["ha-host2"] | {key: nonsense}}
        found = lines(spec, answers, name)
        assert "ha-host3: no response over Salt" in found
        assert any("ha-host2: cannot check the node: invalid response" in line for line in found)


def test_unknown_gate_is_refused_naming_those_there_are():
    with pytest.raises(KvmhaError, match="quorate"):
        gates.gate("quorat")


@pytest.mark.parametrize("flag", ["standby", "maintenance"])
@pytest.mark.parametrize("name", ALL)
def test_a_node_that_an_operator_has_parked_closes_no_gate(name, flag, spec, healthy):
    for answer in healthy.values():
        answer["flags"] = {"ha-host3": [flag]}
    healthy["ha-host3"] |= {"mounts": [], "test_files": {}}
    assert lines(spec, healthy, name) == []


@pytest.mark.parametrize("name", ["vms", "validated"])
def test_a_vm_that_an_operator_has_stopped_closes_no_gate(name, spec, healthy):
    for answer in healthy.values():
        answer["resources"]["vm-web1"] = []
    healthy["ha-host1"]["domains"] = {}
    (problem,) = problems(spec, healthy, name)
    assert problem.code == "VM_DOWN"
    healthy["ha-host1"]["marks"] = [{"about": "vm-web1", "code": "STOPPED", "text": "stopped"}]
    assert lines(spec, healthy, name) == []


# gate that it closes, and all that come after it; who sees it; what; the beginning of the line
CLOSED = [
    ("disks", "ha-host3", ("disks", STORE, "kind"), "missing", f"ha-host3: has no {STORE}"),
    (
        "disks",
        "ha-host3",
        ("disks", STORE, "size"),
        2,
        f"{STORE} is not the same disk on all nodes",
    ),
    ("quorate", "ha-host1", ("corosync",), False, "ha-host1: corosync is not running"),
    ("quorate", "ha-host1", ("quorate",), False, "ha-host1: 3 of 3 votes, 0 needed: no quorum"),
    ("quorate", "ha-host3", ("members",), ["ha-host3"], "2 memberships overlap"),
    ("quorate", "ha-host1", ("online",), ["ha-host1", "ha-host2"], "ha-host3 offline in Pacemaker"),
    ("quorate", "ha-host2", ("pacemaker",), False, "ha-host2: Pacemaker is not running"),
    (
        "quorate",
        "ha-host2",
        ("errors", "pacemaker"),
        "no crm_mon",
        "ha-host2: cannot check pacemaker",
    ),
    (
        "fencing",
        "ha-host1",
        ("flags", "ha-host3"),
        ["unclean"],
        "ha-host3 unclean, reported by ha-host1",
    ),
    ("fencing", "ha-host1", ("slots", SBD, "ha-host2"), "reset", f"SBD slot of ha-host2 on {SBD}"),
    ("fencing", "ha-host1", ("slots", SBD), {}, f"ha-host1 has no slot on SBD disk {SBD}"),
    (
        "fencing",
        "ha-host1",
        ("errors", f"slots of {SBD}"),
        "no header",
        f"ha-host1: SBD disk {SBD}",
    ),
    ("fencing", "ha-host1", ("sbd",), False, "ha-host1: sbd is not running"),
    ("storage", "ha-host3", ("mounts",), [], "/srv/vmstore (ocfs2) is not mounted on ha-host3"),
    (
        "storage",
        "ha-host3",
        ("errors", "storage at /srv/vmstore"),
        "no response since noon",
        "ha-host3: filesystem /srv/vmstore: no response since noon",
    ),
    (
        "vms",
        "ha-host1",
        ("domains",),
        {},
        "web1 is not running, but Pacemaker reports it on ha-host1",
    ),
    ("vms", "ha-host1", ("domains", "web1"), "paused", "web1 is paused on ha-host1"),
    ("vms", "ha-host2", ("domains", "web1"), "running", "web1 RUNS ON ha-host1 AND ha-host2"),
    ("validated", "ha-host2", ("faults", "crm_verify"), ["no fencing"], "ha-host2: crm_verify: no"),
    ("validated", "ha-host2", ("files", "/etc/corosync/corosync.conf"), "22", "/etc/corosync/coro"),
    (
        "validated",
        "ha-host2",
        ("files", "/etc/corosync/corosync.conf"),
        "",
        "ha-host2: has no /etc",
    ),
    (
        "validated",
        "ha-host2",
        ("test_files", "vmstore", "ha-host1"),
        "bb",
        "ha-host2: the test file on vmstore differs from what ha-host1 wrote",
    ),
    (
        "validated",
        "ha-host3",
        ("test_files", "vmstore"),
        {"ha-host3": "aa"},
        "ha-host3: vmstore lacks the file that ha-host1 wrote",
    ),
]


@pytest.mark.parametrize("case", CLOSED, ids=lambda case: f"{case[0]}: {case[-1]}")
def test_gate_is_closed_and_says_why(spec, healthy, case):
    first, node, path, value, text = case
    change(healthy, node, path, value)
    closed = [
        name for name in ALL if any(line.startswith(text) for line in lines(spec, healthy, name))
    ]
    after = ALL[ALL.index(first) :]
    assert closed == [name for name in after if first != "disks" or name not in BEFORE_DISKS]


BEFORE_DISKS = ("quorate", "fencing")  # a node that has lost a disk can be a member


@pytest.mark.parametrize(
    ("before", "after", "count"),
    [
        ({"web1": 5}, {"web1": 6}, 0),
        ({"web1": 5}, {"web1": 5}, 1),
        ({"web1": 5}, {}, 1),
        ({}, {"web1": 5}, 1),
    ],
)
def test_heartbeat_must_go_on(spec, before, after, count):
    looks = [
        snapshot_from(spec, {"ha-host1": {"heartbeats": beats}}, 0.0) for beats in (before, after)
    ]
    assert len(list(guests.standing(spec, *looks))) == count


def test_a_heartbeat_that_cannot_be_read_is_not_blamed_on_the_guest(spec):
    """Chaos, seed 193: the filesystem was slow, and both guests were said to stand still."""
    answer = {"domains": {"web1": "running"}, "errors": {"heartbeats": "no response"}}
    look = snapshot_from(spec, {"ha-host1": answer}, 0.0)
    (problem,) = guests.standing(spec, look, look)
    assert problem.message == "the heartbeat cannot be read on ha-host1: no response"


@pytest.mark.parametrize("first", [{}, {"ha-host1": {"errors": {"heartbeats": "no response"}}}])
def test_one_value_does_not_show_that_a_heartbeat_advances(spec, first):
    second = {"ha-host1": {"domains": {"web1": "running"}, "heartbeats": {"web1": 5}}}
    looks = [snapshot_from(spec, answers, 0.0) for answers in (first, second)]
    (problem,) = guests.standing(spec, *looks)
    assert problem.message == "the heartbeat cannot be read on ha-host1: no response"


def test_vm_that_moves_live_does_not_run_twice(spec, healthy):
    healthy["ha-host2"]["domains"] = {"web1": "paused"}
    assert lines(spec, healthy, "vms") == []
