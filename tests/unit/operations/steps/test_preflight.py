"""What preflight names of hosts that a cluster cannot be made of."""

from __future__ import annotations

import pytest

from kvmha import __version__
from kvmha.core.errors import Problem, texts
from kvmha.observing.problems.grouping import grouped
from kvmha.operations.steps import preflight
from kvmha.stack.pillar import load
from tests.support.seen import NAMES, SBD, STORE, change, hosts


def test_right_hosts_pass_preflight(spec, facts):
    assert preflight.check(spec, hosts(facts), window=1.0) == []


AMISS = [
    (("version",), "0.1.0", f"ha-host2: has kvmha 0.1.0, but the master has {__version__}"),
    (("hostname",), "localhost", "ha-host2: the host name is localhost"),
    (("addresses",), [], "ha-host2: has no address 192.168.56.102 for link 0"),
    (("time",), 1010.0, "clocks:"),
    (("hidden",), {"/srv/vms": "/srv/vms/a"}, "mounting /srv/vms would hide local files"),
    (("linked",), {"/srv/vms": "/data/vms"}, "(hint: set mount: /data/vms)"),
    (("path_problems",), ["/dev/a is a path (hint: use b)"], "ha-host2: /dev/a is a path"),
    (("corosync",), 2, "ha-host2 has 2"),
    (
        ("watchdog_module",),
        False,
        "ha-host2: has no /dev/watchdog and no kernel module softdog",
    ),
    (("devices", SBD, "kind"), "missing", f"ha-host2: has no {SBD}"),
    (("devices", SBD, "kind"), "other", "is not a block device"),
    (("devices", STORE, "size"), 5, f"{STORE} is not the same disk on all nodes"),
]


@pytest.mark.parametrize(("path", "value", "text"), AMISS)
def test_preflight_names_what_is_amiss(spec, facts, path, value, text):
    change(facts, "ha-host2", path, value)
    problems = texts(preflight.check(spec, hosts(facts), window=1.0))
    assert len(problems) == 1
    assert text in problems[0]
    assert "hint" in problems[0] or "not a block device" in problems[0]


def test_a_note_about_paths_is_told_once_for_all_its_nodes(spec, facts):
    for name in NAMES[:2]:
        change(facts, name, ("path_notes",), ["it queues"])
    assert "ha-host1, ha-host2: it queues" in preflight.notes(spec, hosts(facts))


def test_preflight_tells_everything_at_once(spec, facts):
    facts["ha-host1"]["hostname"] = "other"
    facts["ha-host2"]["addresses"] = []
    codes = [problem.code for problem in preflight.check(spec, hosts(facts), window=1.0)]
    assert codes == ["HOSTNAME_DIFFERS", "LINK_ADDRESS_MISSING"]


def test_what_several_nodes_have_is_said_once_and_each_nodes_lines_are_together():
    problems = [
        Problem("b", "no KVM"),
        Problem("clocks", "b is late"),
        Problem("a", "no disk", "map it"),
        Problem("b", "no disk", "map it"),
        Problem("b", "no address"),
        Problem("a", "cold"),
        Problem("", "a: is no place"),
    ]
    assert grouped(problems, ("a", "b")) == [
        "b: no KVM",
        "b: no address",
        "clocks: b is late",
        "a: is no place",
        "a, b: no disk (hint: map it)",
        "a: cold",
    ]


def test_clocks_within_the_window_of_asking_are_no_skew(spec, facts):
    facts["ha-host2"]["time"] = 1004.0
    assert preflight.check(spec, hosts(facts), window=3.0) == []


def test_two_disks_under_one_name_are_told_by_their_serials(spec, facts):
    for name, serial in zip(NAMES, ("s1", "s1", "s2"), strict=True):
        facts[name]["devices"][SBD]["serial"] = serial
    problems = texts(preflight.check(spec, hosts(facts), window=1.0))
    assert len(problems) == 1
    assert "ha-host3: s2 (serial numbers)" in problems[0]


def test_node_without_watchdog_needs_a_module_for_one(example, changed, facts):
    spec = load(changed(example("lab"), {"fencing.sbd.watchdog_module": None}))
    problems = texts(preflight.check(spec, hosts(facts), window=1.0))
    assert len(problems) == 3
    assert all("softdog" in line for line in problems)


def test_module_is_not_asked_for_where_the_watchdog_is_there(spec, facts):
    for answer in facts.values():
        answer.update(watchdog=True, watchdog_module=False)
    assert preflight.check(spec, hosts(facts), window=1.0) == []


def test_vm_that_is_larger_than_every_host_is_told(example, changed, facts):
    spec = load(changed(example("lab"), {"vms[0].memory": "5GiB"}))
    (problem,) = texts(preflight.check(spec, hosts(facts), window=1.0))
    assert problem.startswith("web1: needs 5GiB of memory, but the largest host")
    facts["ha-host3"] = None
    assert not any(
        "web1" in line for line in texts(preflight.check(spec, hosts(facts), window=1.0))
    )


def test_memory_without_one_host_is_a_note(example, changed, facts):
    spec = load(changed(example("lab"), {"vms[0].memory": "3GiB"}))
    assert preflight.notes(spec, hosts(facts)) == []
    facts["ha-host2"]["memory"] = facts["ha-host3"]["memory"] = 2 << 30
    (note,) = preflight.notes(spec, hosts(facts))
    assert note.startswith("if ha-host1 fails, there may not be enough memory for web1 (3GiB)")
    assert preflight.check(spec, hosts(facts), window=1.0) == []
    facts["ha-host2"]["memory"] = 0  # its kernel does not tell
    assert preflight.notes(spec, hosts(facts)) == []


def test_kvm_guest_needs_dev_kvm(example, changed, facts):
    spec = load(changed(example("lab"), {"vms[0].type": "kvm"}))
    assert all(
        "has no /dev/kvm, required by web1" in line
        for line in texts(preflight.check(spec, hosts(facts), window=1.0))
    )
