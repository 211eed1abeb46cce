"""Bare hosts become a cluster by the highstates of docs/how-to/deploy.md, without a form."""

from __future__ import annotations

import json

import pytest

from tests.long.day_two import edited
from tests.long.pages import Page, typed

pytestmark = pytest.mark.lab
STEPS = "With a highstate"


def test_two_highstates_build_a_cluster_whose_vm_migrates(story):
    srv = story.lab.paths.salt / "srv"
    page = Page("how-to/deploy.md", {"/srv/pillar": f"{srv}/pillar"})
    (srv / "pillar/kvmha_secrets.sls").write_text("")
    page.follow(story, STEPS)
    with edited(story) as pillar:
        pillar.update(libvirt={"locking": "virtlockd"}, vm_defaults={"cpu": "Westmere"})
        pillar["vms"][0]["migrate"] = True
    (srv / "salt/top.sls").write_text(json.dumps(page.pillar(STEPS)))
    for _ in range(2):
        page.follow(story, STEPS, 1)
    assert not any(story.highstate_changes().values())
    other = next(it.name for it in story.nodes if it.name != story.host_of("web1"))
    typed(story, f"kvmha move-vm web1 --to {other}")
    typed(story, "kvmha status")
    assert story.host_of("web1") == other
