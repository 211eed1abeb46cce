"""No job stops a VM in order to start it again, if that start is known to fail."""

from __future__ import annotations

from dataclasses import replace

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.observing.facts.aspects import Restarts
from kvmha.operations.status import on_master
from tests.simulated import simulated_world
from tests.simulated.simulated_node import Node

REASON = "per-device boot elements cannot be used together with os/boot elements"


@pytest.fixture
def refusing(monkeypatch):
    """Return the hosts whose libvirt refuses the XML of web1, at first all."""
    hosts, real = {"ha-host1", "ha-host2", "ha-host3"}, Node.migration__offer

    def offer(node, question):
        found, reason = real(node, question), REASON if node.host.name in hosts else ""
        web1 = replace(found.starts["web1"], refusal=reason)
        return replace(found, starts={**found.starts, "web1": web1})

    monkeypatch.setattr(Node, "migration__offer", offer)
    return hosts


def host_of(site):
    return next(name for name, host in site.cluster.hosts.items() if "web1" in host.domains)


@pytest.mark.usefixtures("refusing")
@pytest.mark.parametrize(
    ("command", "edit"),
    [
        ("restart_vm web1 confirm=web1", {}),
        ("restart_vm db1,web1 confirm=db1,web1", {}),
        ("maintenance HOST confirm=HOST allow=resource_restart", {}),
        ("patch confirm=alpha allow=resource_restart", {}),
        ("prove_failover confirm=alpha", {"validate.vm": "web1"}),
        ("deploy allow=cluster_stop", {"corosync.crypto_cipher": "aes128"}),
        ("deploy allow=cluster_stop", {"corosync.system.priority": "max"}),
    ],
)
def test_the_vm_keeps_running(site_with, changed, command, edit):
    site = site_with()
    site.document = changed(site.document, edit)
    site.fault("updates", host_of(site), "kernel")
    outcome = site.type(command.replace("HOST", host_of(site)))
    assert REASON in str(outcome)
    assert "web1 shuts down" not in str(site.cluster.log)


@pytest.mark.usefixtures("refusing")
@pytest.mark.parametrize("is_repaired", [False, True])
def test_a_deployment_restarts_it_only_with_new_xml(site_with, monkeypatch, is_repaired):
    site, cost = site_with(), Disruption.RESOURCE_RESTART
    restart = Change(Action.UPDATE, "cib:primitive/vm-web1:param/a", "1", "2", cost, ("web1",))
    repair = Change(Action.DELETE, "domain:web1:os.boot", "hd")
    plans = {"pacemaker": (restart,), "libvirt_domain": (repair,) if is_repaired else ()}
    for module, changes in plans.items():
        plan = Plan(changes).to_dict()
        name = f"{module}__plan"
        monkeypatch.setattr(
            simulated_world.Minion, name, lambda _, it=plan, **__: it, raising=False
        )
    assert (REASON in str(site.type("plan"))) is not is_repaired


@pytest.mark.usefixtures("refusing")
@pytest.mark.parametrize("command", ["patch confirm=alpha", "deploy"])
def test_a_pinned_vm_keeps_running_too(site_with, changed, command):
    site = site_with({"vms[0].pinned_to": "ha-host2", "vms[0].prefer": []})
    site.document = changed(site.document, {"corosync.system.priority": "max"})
    site.fault("updates", "ha-host2", "kernel")
    assert REASON in str(site.type(f"{command} allow=cluster_stop"))
    assert not site.cluster.stopped


@pytest.mark.parametrize("other_disks", [{}, {"web1": ("vda is b.raw, but a.raw in its XML",)}])
def test_the_status_advises_no_restart_onto_stale_disks(site_with, monkeypatch, other_disks):
    offer, observe = Node.migration__offer, on_master._reports

    def with_other_disks(node, question):
        return replace(offer(node, question), other_disks=other_disks)

    def with_pending_restart(nodes, **options):
        (seen, offers), pending = observe(nodes, **options), Restarts({"web1": ("disk[vda]",)})
        changed = tuple(replace(it, restarts=pending) for it in seen.nodes)
        return replace(seen, nodes=changed), offers

    monkeypatch.setattr(Node, "migration__offer", with_other_disks)
    monkeypatch.setattr(on_master, "_reports", with_pending_restart)
    status = str(site_with().type("status"))
    assert "restart pending" in status
    assert ("kvmha.restart_vm web1" in status) is (not other_disks)


def test_only_the_target_of_a_restart_counts(site_with, refusing):
    site = site_with()
    target = min(refusing - {host_of(site)})
    refusing.remove(target)
    assert site.type(f"restart_vm web1 confirm=web1 to={target}").status == 0
    assert "web1 shuts down" in str(site.cluster.log)


def test_a_host_that_cannot_tell_prevents_no_restart(site_with, monkeypatch):
    def offer(*_, **__):
        raise KvmhaError("virsh timed out")

    site = site_with()
    monkeypatch.setattr(Node, "migration__offer", offer)
    assert site.type("restart_vm web1 confirm=web1").status == 0


def test_the_status_is_content_with_one_other_host(site_with, refusing):
    site = site_with()
    refusing.remove(host_of(site))
    assert REASON in str(site.type("status"))
    refusing.pop()
    simulated_world._ANSWERS.clear()
    assert REASON not in str(site.type("status"))
