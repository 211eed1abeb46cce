"""A host loses its storage, on the demo's cluster.

Every other kind of storage is in ``tests/long/test_storage_loss_live.py``.
"""

from __future__ import annotations

import pytest

from tests.cluster.storage_loss import fail_over, hide_xml_and_move, recover
from tests.cluster.story import Story

pytestmark = pytest.mark.lab


@pytest.mark.disrupts(vms=["web1"])
def test_vm_whose_xml_is_unreadable_stops_before_it_starts_elsewhere(story: Story) -> None:
    hide_xml_and_move(story, "web1")


@pytest.mark.disrupts(hosts=1, vms=["web1"])
def test_host_whose_disks_hang_is_fenced_and_its_vm_runs_elsewhere(story: Story) -> None:
    def hang(host: str) -> None:
        for disk in ("vmstore", "sbd"):
            story.lab.disk_hang(host, disk)

    result = fail_over(story, "web1", hang)
    assert result.fenced == [result.host]
    recover(story)
