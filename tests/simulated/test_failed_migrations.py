"""Each command that migrates a VM says so when the migration fails, and restarts no others."""

from __future__ import annotations

import pytest

from kvmha.core.errors import KvmhaError
from tests.simulated import real_modules, simulated_world
from tests.simulated.simulated_node import Node

MAINTENANCE = "maintenance ha-host1 confirm=ha-host1 allow=resource_restart"
PATCH = "patch confirm=alpha allow=resource_restart"


@pytest.fixture
def site(site_with):
    """Return a cluster with db1 on the host whose turn is first, and where migrations fail."""
    made = site_with()
    assert made.type("move_vm db1 to=ha-host1").status == 0
    for host in made.cluster.hosts.values():
        host.migrations_fail = True
    return made


def told(site, command, host="ha-host1"):
    """Return the exit status, and how often the restart of db1 is reported."""
    text = f"db1 was restarted, because its live migration failed on {host};"
    outcome = site.type(command)
    return outcome.status, str(outcome.problems or outcome.answer).count(text)


def test_a_move_fails_and_leaves_nothing_to_repeat(site):
    (problem,) = site.type("move_vm db1 to=ha-host2").problems
    assert problem.startswith("db1 was restarted") and "repeat" not in problem
    assert site.type("move_vm db1 to=ha-host2").status == 0


@pytest.mark.parametrize(
    ("command", "status"), [("move_vm db1 to=ha-host1", 1), (f"{MAINTENANCE} end=True", 0)]
)
def test_a_command_with_nothing_left_tells_what_failed_while_it_waited(
    site, monkeypatch, command, status
):
    look, host = Node.kvmha_observe__node, site.cluster.hosts["ha-host1"]

    def busy(node, **options):
        return look(node, **options) | {"busy": [] if host.failed_migrations else ["kvmha_job.act"]}

    def activity(_node):
        host.failed_migrations["db1"] = 60
        return {"busy": []}

    monkeypatch.setattr(simulated_world, "_ANSWERS", {})
    monkeypatch.setattr(Node, "kvmha_observe__node", busy)
    monkeypatch.setattr(Node, "kvmha_maintenance__activity", activity)
    assert told(site, command) == (status, 1)


def test_maintenance_tells_it_and_the_next_command_does_not(site):
    assert told(site, MAINTENANCE) == (0, 1)
    assert told(site, f"{MAINTENANCE} end=True") == (0, 0)


def test_a_later_error_does_not_hide_it(site, monkeypatch):
    def hold(*_, **__):
        raise KvmhaError("corosync does not stop")

    monkeypatch.setattr(Node, "kvmha_maintenance__hold", hold)
    assert told(site, MAINTENANCE) == (1, 1)


def test_an_error_of_the_same_step_does_not_hide_it(site, monkeypatch):
    call = real_modules.call

    def times_out(node, function, **arguments):
        answer = call(node, function, **arguments)
        if function.endswith("standby_apply"):
            raise KvmhaError("db1 does not start")
        return answer

    monkeypatch.setattr(real_modules, "call", times_out)
    assert told(site, MAINTENANCE) == (1, 1)


def test_updates_stop_before_the_next_host_and_continue_when_repeated(site):
    for host in site.cluster.hosts.values():
        host.updates.append("openssl")
    assert told(site, PATCH) == (1, 1)
    assert site.cluster.stopped.count("db1") == 1
    for host in site.cluster.hosts.values():
        host.migrations_fail = False
    assert site.type(PATCH).status == 0
    assert not any(host.updates for host in site.cluster.hosts.values())


def test_a_rolling_restart_stops_before_the_next_host(site, changed):
    site.document = changed(site.document, {"corosync.system.priority": "max"})
    assert told(site, "deploy allow=cluster_stop") == (1, 1)
    assert site.cluster.stopped.count("db1") == 1


def test_the_removal_of_a_node_tells_it(site, changed):
    site.cluster.hosts["ha-host1"].migrations_fail = False
    assert site.type("move_vm db1 to=ha-host3").status == 0
    site.document = changed(site.document, {"nodes[2]": None})
    assert told(site, "deploy allow=cluster_stop", "ha-host3") == (0, 1)


def test_a_restore_tells_it(site):
    site.cluster.hosts["ha-host1"].migrations_fail = False
    site.fault("ban", "vm-db1", "ha-host1")
    assert site.type("backup").status == 0
    site.cluster.cib = site.cluster.cib.replace("-INFINITY", "-1")
    for host in site.cluster.hosts.values():
        host.migrations_fail = False
    assert site.type("move_vm db1 to=ha-host1").status == 0
    site.cluster.hosts["ha-host1"].migrations_fail = True
    assert told(site, "restore BACKUP confirm=alpha") == (0, 1)
