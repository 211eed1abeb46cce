"""The acceptance test fails on a cluster whose fencing does not work, and passes after the repair.

The agent is broken as in life: its monitor succeeds, and only the reset fails.
"""

from __future__ import annotations

import json
import shlex
from contextlib import contextmanager

import pytest

from kvmha.stack.pillar.acceptance_vm import NAME
from tests.cluster.drilling import acceptance_test, assert_nothing_left

pytestmark = [pytest.mark.lab, pytest.mark.sequence]

FENCINGS = ["fencing-ha-host1", "fencing-ha-host2", "fencing-ha-host3"]
AGENT = "/usr/lib/stonith/plugins/external/sbd"
BROKEN = f"""#!/bin/sh
case "$1" in reset|off) echo "the pill was not delivered" >&2; exit 1;; esac
exec {AGENT}.real "$@"
"""
TRACES = (
    f"ls -d /srv/vmstore/{NAME} /srv/vmstore/.{NAME}.unused /srv/fast/alpha/{NAME}/*Z;"
    f" cibadmin --query --scope configuration | grep {NAME}; virsh list --all --name | grep {NAME}"
)


def assert_as_before(story):
    assert set(story.everywhere(TRACES).values()) == {""}
    assert_nothing_left(story)
    plan = json.loads(story.lab.master.run(["salt-run", "--out=json", "kvmha.plan"]).stdout)
    assert (plan["changes"], plan["kept"]) == (0, [])


def assert_anonymous(story, answer):
    page = story.lab.master.run(["cat", answer["anonymous_page"]]).stdout
    names = ("ha-host", "alpha", "web1", "db1", "192.168.", "/srv", "/dev/", "scsi-lab")
    assert "NODE1" in page
    assert [name for name in names if name in page] == []


@contextmanager
def broken_fencing(story):
    for node in story.nodes:
        node.run(
            f"cp -p {AGENT} {AGENT}.real && printf %s {shlex.quote(BROKEN)} > {AGENT}.new"
            f" && chmod 755 {AGENT}.new && mv {AGENT}.new {AGENT}"
        )
    try:
        yield
    finally:
        for node in story.nodes:
            node.run(f"mv {AGENT}.real {AGENT} && sync")
        story.nodes[0].run("stonith_admin --cleanup --history '*'")


@pytest.mark.disrupts(vms=[NAME])
def test_it_fails_where_fencing_does_not_work(story):
    assert acceptance_test(story, "allow=resource_restart", "test=True")["retcode"] == 0
    with broken_fencing(story):
        answer = acceptance_test(story, "allow=resource_restart", "confirm=alpha")
    assert (answer["retcode"], answer["failed"]) == (1, FENCINGS[:1])
    assert answer["not run"] == [*FENCINGS[1:], "lose_san", "lose_network"]
    harmless = ["plan", "maintenance", "vm", "migration", "snapshot", "backup", "clean-up"]
    assert answer["passed"] == harmless
    assert_anonymous(story, answer)
    assert_as_before(story)


@pytest.mark.disrupts(hosts=4, vms=["*"], reverts=[NAME])  # the new VM counts from zero
def test_it_continues_and_passes_after_the_repair(story):
    answer = acceptance_test(story, "allow=resource_restart", "confirm=alpha")
    assert (answer["retcode"], answer["skipped"]) == (0, ["lose_link", "fast_failover"])
    assert {*FENCINGS, "lose_san", "lose_network"} <= {*answer["passed"]}
    faults = [it for it in answer["checks"] if it["name"] in (*FENCINGS, "lose_san")]
    assert all(it["downtimes"][NAME] > 0 for it in faults)
    assert "pacemaker" in answer["versions"]
    assert_anonymous(story, answer)
    assert_as_before(story)
