"""Tags need no deployment, and selectors find the VMs of a real cluster."""

from __future__ import annotations

import pytest

from tests.long.day_two import edited, run

pytestmark = pytest.mark.lab


def test_vms_are_selected_by_tag_and_by_host(story):
    labels = {"tags": ["shop"], "description": "Ask Kim"}
    with edited(story) as pillar:
        next(vm for vm in pillar["vms"] if vm["name"] == "ocfs1").update(labels)
    try:
        listed = run(story, "vms tag:shop")
        assert "Ask Kim" in listed and "gfs1" not in listed
        host = story.host_of("ocfs1")
        listed = run(story, f"vms host:{host}")
        assert "ocfs1" in listed
        assert ("gfs1" in listed) == (story.host_of("gfs1") == host)
    finally:
        with edited(story) as pillar:
            for key in labels:
                del next(vm for vm in pillar["vms"] if vm["name"] == "ocfs1")[key]
