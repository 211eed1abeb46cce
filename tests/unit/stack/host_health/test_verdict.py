"""When a host is sick, restarts a daemon, and refuses VMs."""

from __future__ import annotations

import pytest

from kvmha.stack.agents.state import SICK
from kvmha.stack.host_health.verdict import Fault, Verdict
from tests.cluster.daemon_matrix import table
from tests.conftest import ROOT

FULL, HUNG = Fault("/", "disk", "full"), Fault("libvirt", "hung", "hung")


def after(seconds, *faults):
    verdict = Verdict()
    verdict.see(0, faults)
    verdict.see(seconds, faults)
    return verdict


def test_a_daemon_that_waits_for_a_fencing_is_no_sickness_and_is_never_restarted():
    blocked = Fault("virtlogd", "blocked", "waits")
    assert not after(200, blocked).reason
    assert after(999, blocked).reason and not after(999, blocked).to_restart(999)


def test_libvirt_is_restarted_only_with_its_helpers_and_a_disk():
    helper = Fault("virtlockd", "hung", "hung")
    assert after(60, HUNG).to_restart(60) == [HUNG]
    assert after(60, HUNG, helper).to_restart(60) == [helper]
    assert after(60, HUNG, FULL).to_restart(60) == []


@pytest.mark.parametrize("other", [{}, {SICK: "full"}, {"standby": True}, {"online": False}])
def test_without_a_well_host_only_a_start_that_would_hang_is_refused(other):
    status = {"nodes": {"here": {"online": True}, "other": {"online": True} | other}}
    assert after(60, FULL).refuses_vms(status, "here") == (not other)
    assert after(60, HUNG).refuses_vms(status, "here")


def test_the_page_of_failures_has_the_matrix_of_the_lab():
    assert table() in (ROOT / "docs/reference/failures.md").read_text(), table()
