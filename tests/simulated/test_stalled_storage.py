"""No command stops or moves a VM whose storage hangs."""

from __future__ import annotations

import pytest

STOP = "stop_vm web1 confirm=web1"


def host_of(site, vm):
    return next(name for name, host in site.cluster.hosts.items() if vm in host.domains)


@pytest.mark.parametrize(
    "command",
    [
        "stop_vm web1 test=True",
        STOP,
        f"{STOP} force=True",
        "restart_vm web1 test=True",
        "maintenance HOST confirm=HOST allow=resource_restart",
        "stop confirm=alpha",
    ],
)
def test_a_command_that_would_stop_it_is_refused(site_with, command):
    site = site_with()
    host = host_of(site, "web1")
    site.cluster.storage_reports[host] = "90,stalled:fs-vmstore,hangs:fs-vmstore"
    outcome = site.type(command.replace("HOST", host))
    assert f"web1 cannot stop or move while storage fs-vmstore stalls on {host}" in str(outcome)
    assert outcome.status == 1 and not site.cluster.stopped


def test_a_filesystem_that_hangs_on_another_host_counts(site_with):
    site = site_with()
    other = next(name for name in site.cluster.hosts if name != host_of(site, "web1"))
    site.cluster.storage_reports[other] = "90,stalled:fs-vmstore,hangs:fs-vmstore"
    assert f"stalls on {other}" in str(site.type(STOP))


@pytest.mark.parametrize("report", ["90,stalled:fs-vmstore", "90,stalled:fs-fast,hangs:fs-fast"])
def test_errors_and_other_storage_hold_no_stop_back(site_with, report):
    site = site_with()
    site.cluster.storage_reports[host_of(site, "web1")] = report
    assert site.type(STOP).status == 0
    assert site.cluster.stopped == ["web1"]
