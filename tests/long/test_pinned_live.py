"""A VM that is pinned to its host stops for that host's maintenance, and starts after it."""

from __future__ import annotations

import pytest

from tests.long.day_two import edited, run, starts

pytestmark = pytest.mark.lab
VM = "ocfs1"


@pytest.mark.disrupts(vms=["*"])  # other VMs of that host may be unable to migrate
def test_maintenance_stops_and_starts_a_pinned_vm(story):
    host, boots = story.host_of(VM), starts(story, VM)
    with edited(story) as pillar:
        before = {"vms": pillar["vms"], "validate": pillar.pop("validate", {})}
        pin = {"pinned_to": host, "prefer": [], "avoid": []}
        pillar["vms"] = [vm | pin if vm["name"] == VM else vm for vm in pillar["vms"]]
    run(story, "deploy")
    maintenance = f"maintenance {host} confirm={host}"
    assert "resource_restart" in run(story, maintenance, status=1)
    assert starts(story, VM) == boots

    run(story, f"{maintenance} allow=resource_restart")
    assert story.host_of(VM) is None
    status = story.lab.master.run("salt-run kvmha.status", check=False).stdout
    assert f"{VM} is pinned to {host}, and starts" in status
    assert f"{VM} is not running" not in status
    run(story, f"{maintenance} end=True allow=resource_restart")
    assert story.host_of(VM) == host
    story.until(lambda: starts(story, VM) == boots + 1)

    with edited(story) as pillar:
        pillar.update(before)
    run(story, "deploy")
