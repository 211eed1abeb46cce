"""The master's side of kvmha.cdrom and of installations; tests/contract has that of the nodes."""

from __future__ import annotations

from unittest.mock import patch

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Plan
from kvmha.operations.deployment import installations
from kvmha.operations.vm.cdrom import on_node
from kvmha.stack.handlers import waiting_vms
from kvmha.stack.handlers.domain import Domain
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import PLANNED
from kvmha.stack.vms.actions import cdrom_boot
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain.desired import complete
from kvmha.stack.vms.domain.desired_installer import task_changes
from kvmha.stack.vms.files.tasks.record import INSTALLATION, INTERRUPTED, TaskRecord
from tests.simulated import real_modules
from tests.simulated.cluster_model import files_of
from tests.simulated.simulated_clones import NodeWithClones
from tests.simulated.simulated_vms import NodeWithVms

DISK, XML = "/srv/vmstore/app1/disk0.raw", "/srv/vmstore/app1/app1.xml"
APP = {"name": "app1", "type": "qemu", "memory": "32MiB", "heartbeat": "serial"}
APP |= {"disks": [{"file": "disk0.raw", "size": "1MiB"}]}
APP |= {"install": {"iso": "/srv/a.iso", "cmdline": "auto"}}


@pytest.fixture
def failures(monkeypatch):
    """Let the nodes install app1; return the errors that its installer has yet to meet."""
    errors, usual = [], NodeWithVms.libvirt_domain__plan

    def plan(node, vm, **_):
        if vm != "app1" or XML in node.cluster.files:
            return usual(node, vm)
        if any(vm in host.tasks for host in node.cluster.hosts.values()):
            return Plan().to_dict()
        due = [] if DISK in node.cluster.files else [f"file:{DISK}"]
        if vm not in node.pillar.get(PLANNED, {}).get("deferred", ()):
            due += sorted(task_changes(node.spec.vms[-1]))
        return Plan(tuple(Change(Action.CREATE, it, None, "new") for it in due)).to_dict()

    def install(node, vm, allow):
        def apply(*_):
            if errors:
                raise errors.pop()
            node.cluster.log.append(f"installed on {node.host.name}")
            node.host.domains.discard(vm)
            done = plan(node, vm)
            node.cluster.files.append(XML)
            return Plan.from_dict(done)

        stand_ins = {"plan": lambda _: Plan.from_dict(plan(node, vm)), "apply": apply}
        with real_modules.shared_storage(node), patch.multiple(Domain, **stand_ins):
            return installations.install(real_modules.context(node), vm, allow)

    def awaits(_spec, vm):
        read = waiting_vms.files.read
        return vm.name == "app1" and read(DISK) is not None and read(XML) is None

    monkeypatch.setattr(NodeWithVms, "libvirt_domain__plan", plan)
    monkeypatch.setattr(NodeWithVms, "deployment__install", install, raising=False)
    monkeypatch.setattr(waiting_vms, "awaits_installer", awaits)
    return errors


def test_an_installation_comes_last_without_the_lock_and_is_repeated(site_with, failures):
    site = site_with({})
    site.document = site.document | {"vms": [*site.document["vms"], APP]}
    failures.append(KvmhaError("no such repository"))
    assert "no such repository" in str(site.type("deploy").problems)
    outcome = site.type("deploy")
    assert outcome.status == 0, outcome.problems
    assert any("app1" in host.domains for host in site.cluster.hosts.values())


def test_a_running_installer_holds_up_no_deployment_and_is_resumed_on_its_host(site_with, failures):
    site = site_with({})
    site.document = site.document | {"vms": [*site.document["vms"], APP]}
    host = site.cluster.hosts["ha-host2"]
    site.cluster.files.append(DISK)
    host.domains.add("app1")
    host.tasks["app1"] = INSTALLATION
    site.cluster.files.remove(files_of(spec := load(site.document), spec.vms[0])[0])  # other work
    outcome = site.type("deploy")
    assert outcome.status == 0 and XML not in site.cluster.files, outcome.problems
    host.tasks.clear()
    outcome = site.type("deploy")
    assert outcome.status == 0 and "installed on ha-host2" in site.cluster.log, outcome.problems


def test_a_pinned_vm_is_installed_on_its_host(site_with, failures):
    site, pinned = site_with({}), APP | {"pinned_to": "ha-host2"}
    site.document = site.document | {"vms": [*site.document["vms"], pinned]}
    outcome = site.type("deploy")
    assert outcome.status == 0 and "installed on ha-host2" in site.cluster.log, outcome.problems


def test_cancel_ends_an_interrupted_installer_on_its_host(site_with, monkeypatch):
    site, killed = (
        site_with({}),
        TaskRecord("app1", INSTALLATION, "ha-host2", 0.0, state=INTERRUPTED),
    )
    (domains := site.cluster.hosts["ha-host2"].domains).add("app1")
    calls = {
        "listed": lambda _, mount: (killed,) if DISK.startswith(f"{mount}/") else (),
        "end_installer": lambda node, vm, **_: node.host.domains.remove(vm),
    }
    for name, call in calls.items():
        monkeypatch.setattr(NodeWithClones, f"vm_tasks__{name}", call, raising=False)
    assert site.type("cancel app1 test=True").answer["changes"] and "app1" in domains
    assert site.type("cancel app1").status == 0 and "app1" not in domains


def test_a_boot_from_the_cd_needs_a_confirmation_only_for_a_running_vm(site_with, monkeypatch):
    site, requests = site_with({}), []

    def stored(machine):
        on_node.cdrom.override(root := complete(machine.cluster, machine.vm, None, {}), __file__)
        return root

    def running(machine):
        runs = any(machine.vm.name in host.domains for host in site.cluster.hosts.values())
        return stored(machine) if runs else None

    def says(command, status=0):
        with patch.multiple(Machine, stored=stored, running=running):
            outcome = site.type(command)
        assert outcome.status == status, outcome.problems
        return f"{outcome.answer} {outcome.problems}"

    monkeypatch.setattr(on_node.answers, "before_reading", lambda *_: None)
    monkeypatch.setattr(cdrom_boot, "request", lambda _, vm, *__: requests.append(vm.name))
    monkeypatch.setattr(cdrom_boot, "withdraw", lambda *_: False)
    assert "in its drive" in says("cdrom db1")
    assert "exclude each other" in says("cdrom db1 eject=True boot=True", 1)
    assert "once from" in says("cdrom db1 boot=True test=True")
    assert "confirm=db1" in says("cdrom db1 boot=True", 1)
    assert not requests
    assert "kvmha.console db1" in says("cdrom db1 boot=True confirm=db1")
    says("stop_vm db1 confirm=db1")
    assert "start on" in says("cdrom db1 boot=True")
    assert requests == ["db1", "db1"]
