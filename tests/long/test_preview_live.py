"""A preview on nodes that have nothing yet, for a pillar that wants everything."""

from __future__ import annotations

import pytest

pytestmark = pytest.mark.lab


def test_a_preview_of_bare_nodes_tells_all_that_would_be_made_and_makes_nothing(story):
    before = story.fingerprint()
    found = story.deploy("test=True")
    assert found["problems"] == found["refused"] == []
    for told in (
        "vg:vg-vms",
        "gfs2:/dev/",
        "ocfs2:/dev/",
        "cib:primitive/vm-db1",
        "domain:db1",
    ):
        assert any(told in line for line in found["changed"]), told
    assert story.fingerprint() == before
