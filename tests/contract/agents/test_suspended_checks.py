"""Suspended guest checks, and the agents' part of the support report, on three Pacemakers."""
# ruff: noqa: F811 - the fixtures are imported

from __future__ import annotations

import pytest

from kvmha.core import files
from kvmha.observing.readers import agents
from kvmha.operations.vm.checks import on_node as checks
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources.agents.virtual_domain import SCRIPT
from tests.support.real.cluster_of_three import until
from tests.support.real.commands_on_three import site, spec, three  # noqa: F401
from tests.support.real.standin_vms import DISPATCH

pytestmark = [pytest.mark.timeout(900), pytest.mark.slow]

# Stand-ins for QEMU and libvirt. The guest fails its check, and has not been restarted before.
HUNG = """
find_qemu() { true; }; watch_for_reboots() { true; }
remove_files "$restarted"; monitor_guest
"""


def is_restarted(site, vm):
    env = {"OCF_RESOURCE_INSTANCE": f"vm-{vm}", "OCF_RESKEY_monitor_scripts": "/bin/false"}
    env["OCF_RESKEY_CRM_meta_on_node"] = "ha-host2"
    script = SCRIPT.partition(DISPATCH)[0] + HUNG
    return site.three.on("ha-host2").run(["bash"], stdin=script, env=env, ok=(0, 1)).returncode


def is_shown(site):
    return "CHECKS_SUSPENDED" in [mark["code"] for mark in resources.marks(site.runner, None)]


def test_a_suspension_holds_for_one_vm_on_all_hosts_until_it_is_ended_or_over(site):
    site.run("crm_resource -r vm-ap1 -p monitor_scripts -v /bin/false")
    todo = checks.plan(site.here, ("ap1", "db1"), 3600)
    assert todo.notes == ("db1 has no guest checks",) and is_restarted(site, "ap1")
    assert checks.apply(site.here, ("ap1", "db1"), 3600).changes == todo.changes
    assert (is_restarted(site, "ap1"), is_restarted(site, "db1"), is_shown(site)) == (0, 1, True)

    assert checks.apply(site.here, ("ap1",), 0) and not checks.plan(site.here, ("ap1",), 0)
    assert is_restarted(site, "ap1") and not is_shown(site)

    checks.apply(site.here, ("ap1",), 3)
    until(lambda: is_restarted(site, "ap1"), "the suspension does not expire")
    assert not is_shown(site)


def test_the_support_report_has_attributes_and_markers_but_no_cib(site, tmp_path, monkeypatch):
    monkeypatch.setattr(agents, "RUN", str(tmp_path))
    files.write(tmp_path / "vms/db1.migrating", "7\nno route\n8\n")
    files.write(tmp_path / "vms/db1.cib", "password")
    files.write(tmp_path / "host/lease-owners", b"db1".hex())  # could not be made anonymous
    site.run("attrd_updater -p -n kvmha-storage -U 1,no-sbd; attrd_updater -n kvmha-lost-x -U 1")
    until(lambda: "  kvmha-lost-x: 1" in agents.report(site.here), "no attribute")
    lines = agents.report(site.here)
    assert {"  kvmha-storage: 1,no-sbd", "  vms/db1.migrating: 7 | no route | 8"} <= set(lines)
    assert "password" not in "".join(lines) and b"db1".hex() not in "".join(lines)
