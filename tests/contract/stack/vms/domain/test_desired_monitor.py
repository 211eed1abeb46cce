"""A real guest agent in a real Linux: its VM is up when it answers, and hung when it does not."""

from __future__ import annotations

import subprocess
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from kvmha.core.wait import eventually
from kvmha.model.cluster import monitor_path
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain import desired, desired_monitor
from tests.contract.agents.test_guest_monitor_agent import resource_agent
from tests.contract.stack.vms.libvirt.test_client import private_libvirtd, virsh
from tests.support.real import agent_guest
from tests.support.real.libvirtd import as_system

__all__ = ["private_libvirtd", "resource_agent"]  # fixtures
pytestmark = pytest.mark.slow


@pytest.fixture(name="spec")
def asked_by_agent(example, changed, tmp_path):
    boot = agent_guest.boot()
    boot["cmdline"] += " module_blacklist=pvpanic"  # so that only the check notices the panic
    changes = {
        "storage.filesystems[0].mount": str(tmp_path / "vmstore"),
        "vms[0].memory": "128MiB",
        "vms[0].monitor": {"guest_agent": True, "timeout": "2min"},
        "vms[0].monitor_timeout": "4min",
        "vms[0].domain": {"os": boot},
    }
    return load(changed(example("lab"), changes))


@pytest.fixture
def ask(spec, tmp_path, monkeypatch):
    """Return a function that runs the program which asks the guest: its end and its words."""
    monkeypatch.setenv("KVMHA_RUN", str(tmp_path))

    def run():
        done = subprocess.run(
            [*as_system(tmp_path), monitor_path(spec, spec.vms[0])],
            capture_output=True, text=True, check=False, timeout=120,
        )  # fmt: skip
        return done.returncode, (done.stdout + done.stderr).strip()

    return run


def test_guest_is_up_while_its_agent_answers_and_not_after_a_panic(spec, libvirt, agent, ask):
    log = Path(desired.serial_log(spec, spec.vms[0]))
    code, output = agent("start")
    assert code == 0, output
    assert "the guest agent starts" in log.read_text(), "it was up before its agent"
    assert ask() == (0, "")
    assert agent("monitor")[0] == 0

    virsh(libvirt, "inject-nmi", "web1")
    eventually(
        lambda: "" if "Kernel panic" in log.read_text() else "it lives", timeout=120, interval=0.1
    )
    impatient = replace(
        spec.vms[0], monitor=replace(spec.vms[0].monitor, timeout=timedelta(seconds=3))
    )
    Path(monitor_path(spec, impatient)).write_text(desired_monitor.script(spec, impatient))
    assert ask() == (1, "the guest agent does not answer")
    code, output = agent("monitor")
    assert code == 1
    assert "the guest agent does not answer" in output
    assert libvirt.domains()["web1"].active, "its process lives"
