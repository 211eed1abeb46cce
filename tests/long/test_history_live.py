"""Commands and a fencing are in the history of every host, also of one that lost its copy."""

from __future__ import annotations

import pytest

from kvmha.stack.history.store import FOLDER
from tests.cluster.storage_loss import recover
from tests.long.day_two import run

pytestmark = pytest.mark.lab

VM = "ocfs1"


def until_all_list(story, *patterns: str) -> None:
    for pattern in patterns:
        command = f"/usr/local/sbin/kvmha history {VM} | grep -E '{pattern}'"
        print(command, flush=True)
        story.until(lambda it=command: all(story.succeeds(node.name, it) for node in story.nodes))


@pytest.mark.disrupts(vms=[VM])
def test_each_host_knows_who_stopped_and_started_a_vm(story):
    story.lab.master.run(f"SUDO_USER=alice salt-run kvmha.stop_vm {VM} force=True confirm={VM}")
    try:
        until_all_list(story, "sudo_alice +stop_vm .*: done", f"VM {VM} has stopped on")
    finally:
        story.nodes[-1].run(f"SUDO_USER=bob /usr/local/sbin/kvmha start-vm {VM}")
    until_all_list(story, "sudo_bob +kvmha start-vm .*: done", f"VM {VM} has started on")
    assert story.succeeds(story.nodes[-1].name, "journalctl -t kvmha | grep user=sudo_bob")
    assert run(story, f"history {VM}").count("sudo_alice") == 1


@pytest.mark.disrupts(hosts=1)
def test_a_host_that_was_lost_with_its_history_gets_all_of_it(story):
    host = story.host_of(VM)
    other = next(node for node in story.nodes if node.name != host)
    story.lab.node(host).run(f"SUDO_USER=carol /usr/local/sbin/kvmha start-vm {VM}")
    until_all_list(story, "sudo_carol .*: done")
    story.lab.node(host).run(f"systemctl stop kvmha-notifications; rm -r {FOLDER}; sync")
    cause = f"has started on .*after the loss of {host}"
    try:
        story.lab.off(host)
        story.until(
            lambda: bool(story.running(VM, [it.name for it in story.nodes if it.name != host]))
        )
        listed = f"/usr/local/sbin/kvmha history {VM} | grep '{cause}'"
        story.until(lambda: story.succeeds(other.name, listed))
        assert f"The last entries of {host} may be missing" in run(story, f"history {VM}")
    finally:
        recover(story)
    until_all_list(story, "sudo_carol .*: done", f"Host {host} was fenced", cause)
