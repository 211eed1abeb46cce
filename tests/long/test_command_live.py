"""The command ``kvmha`` on the lab's master and on a host."""

from __future__ import annotations

import os

import pytest

from lab import control, saltmaster
from lab.model import CHECKOUT
from tests.cluster.story import Story
from tests.long.day_two import edited
from tests.support.terminal import Terminal

pytestmark = pytest.mark.lab
KVMHA, OF_HOST, VM = str(CHECKOUT / "_bin/kvmha"), "/usr/local/sbin/kvmha", "ocfs1"


def agree_to(story: Story, *words: str) -> str:
    """Type the command on a terminal, and answer its question with yes; return the preview."""
    known = saltmaster.environment(story.lab.spec).items()
    env = {key: value for key, value in known if os.environ.get(key) != value}
    with Terminal(*control.inside(story.lab.paths), KVMHA, *words, env=env) as terminal:
        story.until(lambda: "[y/N]" in terminal.read() or terminal.process.poll() is not None)
        preview = terminal.read()
        assert "[y/N]" in preview, preview
        terminal.type("y\n")
        story.until(lambda: terminal.read() and terminal.process.poll() is not None)
        print(terminal.read())
        assert terminal.process.returncode == 0
    return preview


@pytest.mark.disrupts(vms=[VM])
def test_a_vm_is_stopped_and_started_from_both_sides(story):
    host, master = story.nodes[0], story.lab.master
    assert f"vm:{VM}: shut down" in agree_to(story, "stop-vm", VM)
    assert not story.host_of(VM)
    host.run(f"{OF_HOST} start-vm {VM}")
    host.run(f"{OF_HOST} stop-vm {VM} --yes")
    assert not story.host_of(VM)
    master.run(f"{KVMHA} start-vm {VM}")
    assert story.host_of(VM)
    assert "would power off" in master.run(f"{KVMHA} poweroff --within 5min --test").stdout
    refused = master.run(f"{KVMHA} continue-without {host.name} --yes", check=False)
    assert "is a member of the cluster" in refused.stdout


def test_a_deployment_asks(story):
    with edited(story) as pillar:
        next(vm for vm in pillar["vms"] if vm["name"] == VM)["priority"] = 7
    assert "would be made" in agree_to(story, "deploy")
    query = f"crm_resource --resource vm-{VM} --meta --get-parameter priority"
    assert story.nodes[0].run(query).stdout.strip() == "7"
