"""Notifications in the lab, with a real mail server and web server beside its master."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from kvmha.core import files
from kvmha.core.wait import eventually, pause
from lab import control
from lab.model import MASTER_ADDRESS
from lab.shell import PATIENCE
from tests.cluster.storage_loss import recover
from tests.cluster.story import RUNNING_VMS, Story
from tests.long.day_two import edited, set_secrets
from tests.support import receivers
from tests.support.receivers import Receivers

pytestmark = pytest.mark.lab

QUIET = 20  # seconds: four looks of each watcher, in which a duplicate would arrive


@pytest.fixture(scope="module")
def servers(story: Story) -> Iterator[Receivers]:
    folder = story.lab.paths.root / "receivers"
    files.make_folder(folder)
    with receivers.started(folder, MASTER_ADDRESS, control.inside(story.lab.paths)) as started:
        mail = {"server": MASTER_ADDRESS, "port": started.smtp, "starttls": False}
        mail |= {"sender": "kvmha@example.com", "to": ["ops@example.com"]}
        set_secrets(story, {"hook": started.url})
        with edited(story) as pillar:
            pillar["notifications"] = {"mail": mail, "webhook": "secret:hook"}
        story.deploy()
        yield started


@pytest.fixture(autouse=True)
def _empty_mailboxes(servers: Receivers) -> None:
    for name in ("mail.jsonl", "webhook.jsonl", "down"):
        files.remove(servers.folder / name)


def heard(servers: Receivers, *kinds: str) -> dict[str, list[str]]:
    """Wait for a message of each kind, and some more; return all sentences by kind."""

    def missing() -> str:
        got = [{item["kind"] for item in servers.got(by)} for by in ("mail", "webhook")]
        return "" if all(each >= {*kinds} for each in got) else f"only {servers.got('webhook')}"

    eventually(missing, timeout=PATIENCE)
    pause(QUIET)
    mails, posts = (
        Counter((item["kind"], item["sentence"]) for item in servers.got(by))
        for by in ("mail", "webhook")
    )
    assert mails == posts
    sentences: dict[str, list[str]] = {}
    for kind, sentence in mails.elements():
        sentences.setdefault(kind, []).append(sentence)
    print(json.dumps(sentences, indent=1))
    return sentences


def ended(story: Story, servers: Receivers, kind: str) -> list[str]:
    """Wait for a message about the end of a problem of ``kind``; return all of them."""

    def ends() -> list[str]:
        return [item["sentence"] for item in servers.got("webhook") if item["resolves"] == kind]

    story.until(lambda: bool(ends()))
    return ends()


def a_running_vm(story: Story) -> tuple[str, str]:
    """Return a VM and its host."""
    for host, processes in story.everywhere(RUNNING_VMS).items():
        if found := re.search(r"guest=([^,]+)", processes):
            return found[1], host
    raise AssertionError("no VM runs in the lab")


@contextmanager
def without_master(story: Story) -> Iterator[None]:
    story.lab.master.off()
    try:
        yield
    finally:
        story.lab.master.on()


def test_each_node_delivers_a_test_and_the_master_keeps_no_secret(story, servers):
    done = story.lab.master.run("salt-run --no-color kvmha.notify")
    print(done.stdout)
    assert done.stdout.count(": delivered") == 2 * len(story.nodes)
    expected = [f"This is a test from {node.name}." for node in story.nodes]
    assert sorted(item["sentence"] for item in servers.got("mail")) == expected
    assert sorted(item["sentence"] for item in servers.got("webhook")) == expected
    salt = story.lab.paths.salt
    kept = [salt / "master.log", *filter(Path.is_file, (salt / "cache/jobs").rglob("*"))]
    assert not [path for path in kept if receivers.HOOK.encode() in path.read_bytes()]


@pytest.mark.disrupts(hosts=1)
def test_a_power_cut_is_one_fencing_and_one_failover_without_the_master(story, servers):
    vm, host = a_running_vm(story)
    try:
        with without_master(story):
            story.lab.off(host)
            heard(servers, "fencing", "failover")
    finally:
        recover(story)
    sentences = heard(servers)  # the host that is back repeats nothing
    (fencing,), (failover,) = sentences.pop("fencing"), sentences.pop("failover")
    assert fencing.startswith(f"Host {host} was fenced")
    assert failover.startswith(f"Failover from {host}: restarted") and f" {vm} on " in failover
    assert "vm_failed" not in sentences and "quorum_lost" not in sentences


@pytest.mark.disrupts(vms=["web1"])
def test_a_killed_qemu_is_one_message_that_waits_for_the_servers(story, servers):
    vm, host = a_running_vm(story)
    (servers.folder / "down").touch()
    story.lab.node(host).run(f"kill -KILL $(cat /run/libvirt/qemu/{vm}.pid)")
    refused = "grep -rls 451.4.3.0 /var/lib/kvmha/notifications/outbox"
    story.until(lambda: any(story.everywhere(refused).values()))
    (servers.folder / "down").unlink()
    (failure,) = heard(servers, "vm_failed")["vm_failed"]
    (end,) = ended(story, servers, "vm_failed")
    assert end.startswith(f"VM {vm} runs again on ")
    assert failure.startswith(f"A VM has failed: {vm} on {host} (monitor: ")
    story.until(lambda: story.host_of(vm) is not None)
    story.nodes[0].run(f"crm_resource --cleanup --resource vm-{vm}")


@pytest.mark.disrupts(hosts=2, vms=["web1"])
def test_lost_storage_is_one_message_before_its_host_is_fenced(story, servers):
    host = story.nodes[-1].name
    try:
        story.lab.disk_hang(host, "vmstore")
        sentences = heard(servers, "storage_lost", "fencing")
    finally:
        story.lab.off(host)  # a boot ends the hang
        recover(story)
    assert sentences["storage_lost"] == [f"Storage fs-vmstore is unreachable from {host}."]
    assert len(sentences["fencing"]) == 1
    (end,) = ended(story, servers, "storage_lost")
    assert "fs-vmstore" in end


@pytest.mark.disrupts(hosts=4, vms=["web1"])  # both are fenced when quorum returns
def test_lost_quorum_is_one_message_from_the_last_host(story, servers):
    last, *others = (node.name for node in story.nodes)
    try:
        for name in others:
            story.lab.off(name)
        sentences = heard(servers, "quorum_lost")
    finally:
        recover(story)
    assert sentences["quorum_lost"] == [f"Quorum is lost on {last} without {', '.join(others)}."]
    # The fencing of both may cost the quorum once more.
    assert set(ended(story, servers, "quorum_lost")) == {f"Host {last} has quorum again."}
