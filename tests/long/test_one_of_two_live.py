"""After a blackout, one of two hosts waits until it is told to go on alone."""

from __future__ import annotations

import re

import pytest

from tests.cluster.storage_loss import recover

pytestmark = pytest.mark.lab


@pytest.mark.disrupts(hosts=2)
def test_the_named_command_starts_the_vms_and_the_peer_joins_later(story):
    guest, (first, second) = story.guest("web1"), story.nodes
    before = guest.wait()
    story.lab.master.off()
    for node in story.nodes:
        story.lab.off(node.name)
    story.lab.on(first.name)
    story.until(lambda: "continue-without" in first.run("kvmha vms").stdout)
    assert story.host_of("web1") is None

    command = re.search(r"kvmha continue-without [\w-]+", first.run("kvmha vms").stdout)[0]
    assert command.endswith(second.name)
    print(first.run(command).stdout)

    alone = guest.wait(after=before)
    assert not guest.losses(before)
    story.lab.master.on()
    recover(story)
    assert guest.status().boot == alone.boot
