"""Each promise is broken on purpose, behind the cluster's back: the watch has to notice."""

from __future__ import annotations

import pytest

from lab import linux_guest
from tests.cluster.promises import Disruptions

pytestmark = pytest.mark.lab

# Without disks: leases and QEMU's locks would keep it from starting with them.
SECOND = """<domain type="qemu"><name>web1</name><memory unit="MiB">16</memory>
<os><type arch="x86_64">hvm</type></os></domain>"""
ERASE_JOURNAL = (
    "dd if=/dev/zero of=/srv/vmstore/web1/disk0.raw conv=notrunc,fsync bs=1M "
    f"seek={linux_guest.JOURNAL_OFFSET >> 20} count={linux_guest.SLOTS * linux_guest.SECTOR >> 20}"
)


@pytest.fixture
def broken(watched):
    """Return a function that takes the broken promises, before they fail the test."""
    return lambda: list(watched[1].take().beyond(Disruptions()))


@pytest.fixture
def host(story):
    return story.lab.node(story.host_of("web1"))


@pytest.fixture
def other(story, host):
    return next(node for node in story.nodes if node.name != host.name)


def test_a_vm_that_runs_twice(watched, host, other, broken):
    other.run("virsh create /dev/stdin", text=SECOND)
    found = broken()
    other.run("virsh destroy web1")
    watched[1].take()  # it ran until now
    assert found == [f"web1 ran twice: on {' and '.join(sorted([host.name, other.name]))}"]


def test_a_guest_that_reboots_in_the_same_qemu(host, broken):
    host.run("virsh reset web1")
    assert broken() == ["web1 stopped or rebooted unannounced"]


def test_lost_writes(host, broken):
    host.run(f"virsh suspend web1 && {ERASE_JOURNAL} && virsh reset web1 && virsh resume web1")
    lost, _ = broken()
    assert lost.startswith("web1 lost acknowledged writes: boot ") and " found 0 of " in lost


def test_a_fenced_host(host, other, broken):
    host.run(f"stonith_admin --reboot {other.name}")
    assert broken() == [f"hosts were reset: {other.name}; announced: 0"]
