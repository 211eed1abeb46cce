"""What commands say of a guest that takes a minute to shut down, and of one that never does."""

from __future__ import annotations

import pytest

from lab.shell import PATIENCE
from tests.cluster.story import background
from tests.long.day_two import edited, log, run

pytestmark = [pytest.mark.lab, pytest.mark.sequence]


def vm_in(pillar, name):
    return next(vm for vm in pillar["vms"] if vm["name"] == name)


@pytest.fixture(scope="module", autouse=True)
def restored_pillar(story):
    yield
    with edited(story) as pillar:
        vm_in(pillar, "vol1").pop("avoid", None)
        vm_in(pillar, "lun1").pop("stop_timeout", None)
    story.deploy()


@pytest.mark.disrupts(vms=["vol1"])
def test_a_deployment_waits_for_a_slow_guest_and_the_status_says_stopping(story):
    guest, host = story.guest("vol1"), story.host_of("vol1")
    before = guest.wait()
    guest.delay_shutdown(60)
    with edited(story) as pillar:
        vm_in(pillar, "vol1").update(avoid=[host], migrate=False)
        vm_in(pillar, "lun1")["stop_timeout"] = "20s"
    with background(story.start("kvmha.deploy", "allow=resource_restart")) as deployment:
        story.until(lambda: "shutdown in 60 s" in story.serial("vol1"), during=deployment)
        status = story.lab.master.run("salt-run kvmha.status silent=20 2>&1", check=False).stdout
        assert deployment.wait(PATIENCE) == 0, log(story)
    new_host, now = story.host_of("vol1"), guest.status()
    print(status, log(story))
    assert f"vol1 is stopping on {host} since" in status
    assert new_host not in (None, host) and now.boot != before.boot
    assert f"vol1 runs on {new_host}" in log(story)
    assert "did not shut down" not in log(story)


@pytest.mark.disrupts(vms=["lun1"])
def test_a_restart_announces_and_reports_that_the_power_is_cut(story):
    guest = story.guest("lun1")
    before = guest.wait()
    guest.ignore_shutdown()
    assert "up to 20 s, then its power is cut" in run(story, "restart_vm lun1 test=True")
    assert "did not shut down: its power was cut" in run(story, "restart_vm lun1 confirm=lun1")
    guest.wait(after=before)
    assert guest.losses(before) == []
