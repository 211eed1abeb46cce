"""A plain reboot of a host moves its Linux guest live."""

from __future__ import annotations

import pytest

from tests.long.day_two import boots, edited

pytestmark = pytest.mark.lab


@pytest.mark.disrupts(hosts=1)
def test_the_guest_leaves_a_host_that_reboots_and_does_not_boot_again(story):
    if story.spec["vms"][0].get("migrate") is False:
        with edited(story) as pillar:
            del pillar["vms"][0]["migrate"]
        story.deploy()
    guest, booted = story.guest("web1"), boots(story)
    before, host = guest.wait(), story.lab.node(story.host_of("web1"))
    # The lab's deadlines are longer than the limits that systemd ships.
    for unit, limit in (("pacemaker", "TimeoutStopUSec"), ("reboot.target", "JobTimeoutUSec")):
        assert host.run(f"systemctl show --value -p {limit} {unit}").stdout.strip() != "30min"

    host.run("systemctl reboot", check=False)
    story.until(lambda: boots(story) != booted)

    assert guest.wait().boot == before.boot and not guest.losses(before)
    story.lab.wait_minions()
    story.until(story.is_whole)
