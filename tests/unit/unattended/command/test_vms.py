"""``kvmha vms`` with stand-ins for Pacemaker and libvirt."""

from __future__ import annotations

from types import SimpleNamespace

from kvmha.core.runner import Runner
from kvmha.unattended.command import vms


def test_only_a_vm_that_is_known_to_run_is_called_running(monkeypatch):
    hosts = {"vm-a": "here", "vm-b": "here", "vm-c": "there"}
    resources = [
        {"id": it, "nodes": [hosts[it]], "role": "Started", "failed": False} for it in hosts
    ]
    status = {"resources": resources, "quorate": True, "failures": []}
    states = {"a": "running", "b": "paused"}
    domains = {vm: SimpleNamespace(state=state, active=True) for vm, state in states.items()}
    monkeypatch.setattr(vms, "require_status", lambda _: status)
    monkeypatch.setattr(vms, "_configs", lambda _: hosts)
    monkeypatch.setattr(vms, "obstacle", lambda *_: "")
    monkeypatch.setattr(vms.Libvirt, "domains", lambda _: domains)
    rows = vms.listing(Runner(), "here")[1:]
    assert [row.split()[1] for row in rows] == ["running", "paused", "started"]
