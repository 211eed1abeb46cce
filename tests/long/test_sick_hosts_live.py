"""A sick host says so, takes no new VM, keeps those that run, and returns by itself."""

from __future__ import annotations

import re
from contextlib import contextmanager
from itertools import pairwise

import pytest

from tests.cluster.daemon_matrix import until_well
from tests.cluster.outages import night_of
from tests.long.day_two import run
from tests.long.upgrading import lives

pytestmark = pytest.mark.lab

LIBVIRT = "libvirtd.service libvirtd.socket libvirtd-ro.socket libvirtd-admin.socket"
FILL = "fallocate -l $(($(df --output=avail / | tail -1) - 50000))K /ballast"
FILL_UP = """for size in 64M 1M 4K; do
while fallocate -o $(stat -c %s /ballast) -l $size /ballast; do :; done; sync; done"""


@pytest.fixture(scope="module")
def listening(story):
    with night_of(story) as night:
        yield night


@pytest.fixture
def night(story, listening):
    """Both VMs run on one host."""
    if story.host_of("db1") != listening.host.name:
        for step in (f"--move --node {listening.host.name}", "--wait", "--clear"):
            story.nodes[0].run(f"crm_resource --resource vm-db1 {step}")
    listening.earlier = len(listening.servers.got("webhook"))
    listening.forget_problems(listening.host)
    yield listening
    listening.print_messages()


@contextmanager
def damaged(story, nodes, damage, end):
    try:
        for node in nodes:
            node.run(damage)
        yield
    finally:
        for node in nodes:
            node.run(end)
    until_well(story)


def until_told(night, words):
    night.story.until(lambda: any(words in text for text in night.messages("host_sick")))


def crash_db1(story):
    """Return the host on which it runs again."""
    host, pid = before = lives(story)["db1"]
    story.lab.node(host).run(f"kill -KILL {pid}")
    hosts = [node.name for node in story.nodes]
    story.until(lambda: bool(story.running("db1", hosts)) and lives(story)["db1"] != before)
    return story.host_of("db1")


@pytest.mark.disrupts(vms=["db1"])
def test_after_restarts_of_all_daemons_the_host_has_its_vms_and_starts_one(story, night):
    before = lives(story)
    night.host.run("systemctl reload virtlockd virtlogd")
    night.host.run("systemctl restart virtlockd.socket virtlogd.socket libvirtd")
    night.host.run("systemctl restart virtlockd virtlogd")
    until_well(story)
    assert lives(story) == before
    assert crash_db1(story) == night.host.name


@pytest.mark.disrupts(vms=["db1"])
def test_without_libvirt_a_crashed_vm_starts_elsewhere_and_the_other_runs_on(story, night):
    host, mask = night.host, f"systemctl mask --runtime --now {LIBVIRT}"
    with damaged(story, [host], mask, f"systemctl unmask --runtime {LIBVIRT}"):
        assert "the host is sick: libvirt is not running" in run(story, "status", 1)
        until_told(night, "libvirt is not running")
        assert crash_db1(story) != host.name
    night.until_resolved("host_sick")
    assert night.host.name == host.name


def test_a_full_system_disk_is_announced_and_a_vm_leaves_without_the_minion(story, night):
    host = night.host
    other = next(node.name for node in story.nodes if node.name != host.name)
    with damaged(story, [host], FILL, "rm /ballast"):
        night.until_told("system_disk_filling")
        host.run(FILL_UP)
        until_told(night, "the filesystem / is full")
        text = run(story, f"move_vm web1 to={other}")
        times = map(float, re.findall(r"^\[ *([\d.]+) s\]", text, re.MULTILINE))
        assert max(later - earlier for earlier, later in pairwise(times)) < 30
        assert story.host_of("web1") == other
        assert f"{host.name}: the host is sick" in run(story, "status silent=10", 1)


def test_with_a_full_run_a_restart_of_libvirt_waits_for_room(story, night):
    host, before = night.host, lives(story)
    with damaged(story, [host], "cat /dev/zero > /run/ballast; true", "rm /run/ballast"):
        until_told(night, "the filesystem /run is full")
        assert not story.succeeds(host.name, "systemctl restart libvirtd")
    assert lives(story) == before


@pytest.mark.disrupts(vms=["db1"])
def test_if_all_hosts_are_sick_nothing_stops_and_a_crashed_vm_returns(story, night):
    before, mount = lives(story), "mount -o bind,ro /var/cache /var/cache"
    with damaged(story, story.nodes, mount, "umount --lazy /var/cache"):
        until_told(night, "the filesystem /var/cache is read-only")
        story.until(lambda: night.host.run("crm_mon -1A").stdout.count("kvmha-sick") == 3)
        assert lives(story) == before
        crash_db1(story)
