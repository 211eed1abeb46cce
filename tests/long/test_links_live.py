"""Two links between the nodes: one is lost, nobody leaves, and shared storage goes on."""

from __future__ import annotations

import pytest

from lab.api import Lab
from tests.cluster.drilling import assert_nothing_left, assert_passed, drill
from tests.cluster.story import Story
from tests.pieces.pillars import SECOND_LINK

pytestmark = pytest.mark.lab

PROTOCOL = "cat /sys/kernel/config/dlm/cluster/protocol"
CHANGE = """set -e
crm_resource --resource dlm-clone --meta --set-parameter target-role --parameter-value Stopped
crm_resource --wait
crm_resource --resource dlm --set-parameter args --parameter-value="-s 0 -r {}"
crm_resource --resource dlm-clone --meta --delete-parameter target-role
crm_resource --wait
"""


def connect(lab: Lab) -> None:
    """Give each node an address in a second network, a VLAN on its only card."""
    card = "$(ip -o -4 address show to 192.168.56.0/24 | cut -d' ' -f2)"
    for number, node in enumerate(lab.nodes, 1):
        node.run(
            f"ip link add link {card} name second type vlan id 7 && ip link set second up"
            f" && ip address add {SECOND_LINK}{number}/24 dev second"
        )


@pytest.mark.disrupts(vms=["web1"])
def test_one_of_two_links_is_enough(story):
    connect(story.lab)
    story.deploy()
    assert set(story.everywhere(PROTOCOL).values()) == {"1"}, "DLM does not speak SCTP"
    storage_goes_on(story)
    story.nodes[0].run(CHANGE.format("tcp"))
    storage_stands_still(story)


def storage_goes_on(story: Story) -> None:
    """Over SCTP locks take the other link, and the guest goes on."""
    lost = drill(story, "lose_link", "confirm=alpha")
    assert_passed(lost)
    before, after = (bytes_written(step) for step in lost["record"]["steps"][:2])
    assert after > before
    assert_nothing_left(story)


def storage_stands_still(story: Story) -> None:
    """Over TCP they do not: the drill says so, and all is well after it."""
    lost = drill(story, "lose_link", "confirm=alpha")
    step = lost["record"]["steps"][1]
    assert (lost["record"]["verdict"], step["verdict"]) == ("failed", "not predicted")
    assert "filesystem /srv/vmstore: no response since" in step["why"][0]
    assert lost["record"]["healed"], lost["record"]["problems"]
    assert_nothing_left(story)


def bytes_written(step) -> int:
    """Return how many bytes the guest had written by the end of a step."""
    return max(node["heartbeats"].get("web1", 0) for node in step["snapshot"]["nodes"])
