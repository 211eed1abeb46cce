"""Two nodes with a Linux guest on iSCSI and multipath lose one path, then all paths of one host."""

from __future__ import annotations

import pytest

from lab import san
from tests.cluster.storage_loss import fail_over

pytestmark = pytest.mark.lab


def test_the_loss_of_one_path_is_reported_and_disturbs_nothing(story):
    guest = story.guest("web1")
    guest.wait()
    host = story.lab.node(story.host_of("web1"))
    for portal in san.PORTALS:  # one of them is in use
        rule = f"OUTPUT -p tcp -d {portal.partition(':')[0]} --dport 3260 -j DROP"
        host.run(f"iptables -A {rule}")
        goal = guest.status().acknowledged + 45
        story.until(lambda: guest.status().acknowledged > goal)  # noqa: B023
        assert "path" in story.lab.master.run("salt-run kvmha.status silent=20", check=False).stdout
        host.run(f"iptables -D {rule}")
        both = "multipath -ll vmstore | grep -c 'active ready running' | grep -x 2"
        story.until(lambda: story.succeeds(host.name, both))  # noqa: B023
    assert guest.status().disk_errors == 0


@pytest.mark.disrupts(hosts=1, vms=["web1"])
def test_a_host_that_queues_without_a_path_is_fenced(story):
    cut = "iptables -A OUTPUT -p tcp --dport 3260 -j DROP"
    result = fail_over(story, "web1", lambda host: story.lab.node(host).run(cut))
    assert result.fenced == [result.host]
