"""A migration that fails or is cancelled fails its command, and costs no VM anything."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.stack.pacemaker.cib import document
from kvmha.stack.pacemaker.cib.marks import marks
from tests.contract.stack.resources.test_migration_targets import UNDER_WAY, migrating
from tests.simulated.cluster_model import REFUSAL
from tests.simulated.simulated_node import Node


def host_of(site, vm="db1"):
    (host,) = (host.name for host in site.cluster.hosts.values() if vm in host.domains)
    return host


def put_on(site, host):
    assert site.type(f"move_vm db1 to={host}").status == 0


@pytest.fixture
def site(site_with):
    """Return a cluster with db1 on the host whose turn is first."""
    made = site_with()
    put_on(made, "ha-host1")
    return made


def move(site, changed):
    return "move_vm db1 to=ha-host2"


def maintenance(site, changed):
    """web1 cannot migrate: it must not be shut down for a maintenance that does not begin."""
    assert site.type("move_vm web1 to=ha-host1 confirm=web1").status == 0
    return "maintenance ha-host1 confirm=ha-host1 allow=resource_restart"


def patch(site, changed):
    for host in site.cluster.hosts.values():
        host.updates.append("openssl")
    return "patch confirm=alpha allow=resource_restart"


def rolling_restart(site, changed):
    site.document = changed(site.document, {"corosync.system.priority": "max"})
    return "deploy allow=cluster_stop"


def node_removal(site, changed):
    put_on(site, "ha-host3")
    site.document = changed(site.document, {"nodes[2]": None})
    return "deploy allow=cluster_stop"


def restore(site, changed):
    before = site.copy().cluster
    site.fault("ban", "vm-db1", "ha-host1")
    assert site.type("backup").status == 0
    site.cluster.cib, site.cluster.hosts = before.cib, before.hosts
    return "restore BACKUP confirm=alpha"


def deployment(site, changed):
    site.document = changed(site.document, {"vms[1].avoid": ["ha-host1"]})
    return "deploy"


@pytest.mark.parametrize(
    "prepare", [move, maintenance, patch, rolling_restart, node_removal, restore, deployment]
)
def test_a_command_fails_with_the_reason_and_succeeds_when_repeated(site, changed, prepare):
    command, cluster = prepare(site, changed), site.cluster
    source, before = host_of(site), site.state()
    cluster.stopped.clear()
    cluster.log.clear()
    cluster.hosts[source].migrations_fail = True
    failed = site.type(command)
    cluster.pass_time(600)
    assert failed.status == 1
    assert str(failed.problems).count(f"db1 did not migrate from {source} to ") == 1
    assert REFUSAL in str(failed.problems)
    assert str(cluster.log).count("fails to migrate") == 1
    assert (host_of(site), cluster.stopped) == (source, [])
    assert all(host.pacemaker and not host.held for host in cluster.hosts.values())
    assert not list(marks(document.parse(cluster.cib)))
    assert site.state()["cib"] == before["cib"]

    cluster.hosts[source].migrations_fail = False
    repeated = site.type(command)
    assert repeated.status == 0, repeated.problems
    assert f"db1 migrates from {source}" in str(cluster.log)
    assert "db1" not in cluster.stopped


@pytest.mark.parametrize("prepare", [move, maintenance, patch, restore])
def test_a_result_has_the_observed_places_and_no_forecast(site, changed, prepare):
    answer = site.type(prepare(site, changed)).answer
    assert answer["placement"]["vm-db1"] == {"before": ["ha-host1"], "after": [host_of(site)]}
    assert "migrat" not in str([answer["notes"], answer["impact"]])


@pytest.mark.parametrize("prepare", [move, maintenance, restore])
def test_a_preview_refuses_a_migration_that_would_fail(site, changed, monkeypatch, prepare):
    command, facts = prepare(site, changed), Node.migration__offer

    def unreachable(node, question):
        return replace(facts(node, question), peers=dict.fromkeys(question["targets"], REFUSAL))

    monkeypatch.setattr(Node, "migration__offer", unreachable)
    assert REFUSAL in str(site.type(f"{command} test=True").problems)


def test_cancel_shows_the_progress_and_leaves_the_vm_on_its_source(site_with):
    site = site_with()
    source, cluster = host_of(site), site.cluster
    target = next(name for name in cluster.hosts if name != source)
    cluster.cib = migrating(cluster.cib, "vm-db1", source, target, UNDER_WAY)
    (progress,) = site.type("cancel db1 test=True").answer["notes"]
    assert progress.startswith(f"db1 is migrating from {source} to {target}: 40 %")
    notes = site.type("cancel db1,web1").answer["notes"]
    assert notes == [f"db1 stays on {source}", "web1 is not migrating"]
    assert (host_of(site), cluster.stopped) == (source, [])
    assert site.type("cancel db1").answer["notes"] == ["db1 is not migrating"]
    assert "db11" in str(site.type("cancel db11").problems)
    put_on(site, target)
