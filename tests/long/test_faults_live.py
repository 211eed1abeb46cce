"""Every fault made and healed once on real nodes; what a timer and a reboot heal alone.

The node that is cut off has left the cluster before, so that nobody fences it: what heals it is
then what the test says.
"""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from itertools import pairwise
from typing import Any

import pytest

from kvmha.core.wait import eventually
from lab.shell import PATIENCE
from tests.cluster.story import RUNNING_VMS, Story

pytestmark = pytest.mark.lab

MEMBER, OTHER, VICTIM = "ha-host1", "ha-host2", "ha-host3"
MASTER = "192.168.56.1"
DRILL = "live"
RULES = "iptables -S"
DISK = "/dev/disk/by-id/scsi-lab-sbd"
READ = "dd of=/dev/null bs=4k count=1 iflag=direct if="


def call(story: Story, node: str, function: str, *words: str) -> Any:
    """Return what ``kvmha_fault.FUNCTION`` returns on a node; None when it cannot answer."""
    if function in ("arm", "inject"):
        words = (*words, f"confirm={story.spec['cluster']['name']}")
    argv = ["salt", "--out=json", "--static", "-l", "quiet", "-t", "300", node]
    done = story.lab.master.run([*argv, f"kvmha_fault.{function}", *words], check=False)
    return json.loads(done.stdout or "{}").get(node)


def inject(story: Story, node: str, fault: str, *words: str, seconds: int = 600) -> dict[str, Any]:
    """Arm a node, make a fault on it and return what that tells."""
    call(story, node, "arm", DRILL, str(seconds))
    told = call(story, node, "inject", DRILL, fault, *words)
    assert isinstance(told, dict), told
    return told


def heal(story: Story, node: str) -> None:
    told = call(story, node, "heal", DRILL)
    assert isinstance(told, dict) and "not healed" not in told["said"], told
    status = call(story, node, "status")
    assert (status["faults"], status["armed"]) == ([], False)


def pings(story: Story, node: str, address: str) -> bool:
    return story.succeeds(node, f"ping -q -c 1 -W 1 {address}")


@pytest.fixture
def leaver(story) -> Iterator[Story]:
    """Yield the cluster while the victim's daemons are down in good order."""
    story.until(story.is_whole)
    node = story.lab.node(VICTIM)
    node.run("systemctl stop pacemaker corosync")
    yield story
    node.wait()
    node.run("systemctl start corosync pacemaker")
    story.until(story.is_whole)


@pytest.fixture
def vm(story) -> str:
    """Return the name of a VM that runs, whichever the lab has."""
    found: list[str] = []

    def running() -> bool:
        found[:] = re.findall(r"guest=([^,]+)", " ".join(story.everywhere(RUNNING_VMS).values()))
        return bool(found)

    story.until(running)
    return min(found)


def test_a_look_at_every_fault_changes_nothing(story, vm):
    node = story.host_of(vm)
    peer = OTHER if node != OTHER else MEMBER
    before = story.lab.node(node).run(f"{RULES}; dmsetup table; ls /run/kvmha", check=False).stdout
    for words in (
        *(["cut", f"peers={peer}"], ["isolate"], ["link_down", "links=0"], ["sbd_disk_loss"]),
        *(["san_loss"], ["kill", "daemon=corosync"], ["freeze"], ["power_off"], ["crash"]),
        ["san_hang"],
        *(["fill"], ["clock_jump", "seconds=-90s"], ["restart"], ["kill_guest", f"vm={vm}"]),
    ):
        told = call(story, node, "inject", DRILL, *words, "test=True")
        assert isinstance(told, dict) and told["does"], told
        assert call(story, node, "inject", DRILL, *words).startswith("ERROR: no timer is armed")
    after = story.lab.node(node).run(f"{RULES}; dmsetup table; ls /run/kvmha", check=False).stdout
    assert re.sub(r"^drill$\n?", "", after, flags=re.M) == re.sub(
        r"^drill$\n?", "", before, flags=re.M
    )


@pytest.mark.disrupts(vms=["*"])
def test_the_timer_heals_a_node_whose_minion_is_dead_and_whose_master_is_away(leaver):
    node = leaver.lab.node(VICTIM)
    inject(leaver, VICTIM, "isolate", seconds=120)
    assert not pings(leaver, VICTIM, "192.168.56.101")
    assert not pings(leaver, MEMBER, "192.168.56.103")
    assert pings(leaver, MEMBER, "192.168.56.102")
    assert call(leaver, VICTIM, "status")["faults"][0]["in_force"] is True
    foreign = "INPUT -p tcp -m tcp --sport 4505:4506 -j DROP"
    node.run(f"iptables -A {foreign}; systemctl kill -s KILL salt-minion")
    node.run("systemctl stop salt-minion")
    try:
        leaver.until(lambda: "KVMHA" not in node.run(RULES).stdout)
        assert pings(leaver, VICTIM, "192.168.56.101")
        assert f"-A {foreign}" in node.run(RULES).stdout
    finally:
        node.run(f"iptables -D {foreign}; systemctl start salt-minion")
        leaver.lab.wait_minions()
    status = call(leaver, VICTIM, "status")
    assert (status["drill"], status["faults"], status["healed"]) == ("", [], DRILL)


@pytest.mark.disrupts(hosts=1, vms=["*"])
def test_a_reboot_in_the_middle_heals(leaver):
    node = leaver.lab.node(VICTIM)
    boots = node.state()["boots"]
    inject(leaver, VICTIM, "isolate")
    call(leaver, VICTIM, "inject", DRILL, "crash")
    leaver.until(lambda: node.state()["boots"] > boots)
    node.wait()
    assert "KVMHA" not in node.run(RULES).stdout
    assert pings(leaver, VICTIM, "192.168.56.101")
    leaver.lab.wait_minions()
    assert call(leaver, VICTIM, "status")["faults"] == []


@pytest.mark.disrupts(vms=["*"])
def test_disks_fail_and_come_back(leaver):
    node = leaver.lab.node(VICTIM)
    table = node.run("dmsetup table lab-sbd").stdout
    for fault in ("sbd_disk_loss", "san_loss"):
        assert inject(leaver, VICTIM, fault)["in_force"] is True
        assert not leaver.succeeds(VICTIM, READ + DISK)
        heal(leaver, VICTIM)
        assert leaver.succeeds(VICTIM, READ + DISK)
        assert node.run("dmsetup table lab-sbd").stdout == table


@pytest.mark.disrupts(vms=["*"])
def test_disks_hang_while_the_node_responds_and_healing_completes_the_read(leaver):
    node = leaver.lab.node(VICTIM)
    assert inject(leaver, VICTIM, "san_hang")["in_force"] is True
    try:
        node.run(["systemd-run", "--unit=reader", "sh", "-c", f"{READ}{DISK} && touch /run/read"])
        argv = ["salt", "--out=json", "--static", VICTIM, "kvmha_observe.node", "seconds=5"]
        seen = json.loads(leaver.lab.master.run(argv).stdout)[VICTIM]
        assert "no response" in seen["errors"][f"slots of {DISK}"]
        assert not leaver.succeeds(VICTIM, "test -e /run/read")
    finally:
        heal(leaver, VICTIM)
    leaver.until(lambda: leaver.succeeds(VICTIM, "rm /run/read"))


@pytest.mark.disrupts(vms=["*"])
def test_only_the_disks_of_one_vm_fail(leaver):
    for vm, disk in (("raw1", "raw"), ("lv1", "lvm")):
        path = f"/dev/disk/by-id/scsi-lab-{disk}"
        assert inject(leaver, VICTIM, "vm_disk_loss", f"vm={vm}")["in_force"] is True
        assert not leaver.succeeds(VICTIM, READ + path)
        assert leaver.succeeds(VICTIM, READ + DISK)
        heal(leaver, VICTIM)
        assert leaver.succeeds(VICTIM, READ + path)


@pytest.mark.disrupts(vms=["*"])
def test_the_clock_jumps_and_is_set_right(leaver):
    node = leaver.lab.node(VICTIM)

    def ahead() -> float:
        return float(node.run("date +%s").stdout) - time.time()

    for seconds in (3600, -90):
        inject(leaver, VICTIM, "clock_jump", f"seconds={seconds}")
        assert abs(ahead() - seconds) < 10
        heal(leaver, VICTIM)
        assert abs(ahead()) < 10


@pytest.mark.disrupts(vms=["*"])
def test_a_frozen_node_stands_still_and_goes_on(leaver):
    node = leaver.lab.node(VICTIM)
    stamps = "while :; do cut -d' ' -f1 /proc/uptime; sleep 0.2; done >/tmp/stamps"
    node.run(["systemd-run", "--unit=stamps", "sh", "-c", stamps])
    inject(leaver, VICTIM, "freeze", "seconds=10")

    def has_stood_still() -> bool:
        seen = [float(line) for line in node.run("cat /tmp/stamps").stdout.split()]
        return any(later - sooner > 9 for sooner, later in pairwise(seen))

    leaver.until(has_stood_still)
    leaver.until(lambda: pings(leaver, VICTIM, MASTER))
    node.run("systemctl stop stamps", check=False)
    heal(leaver, VICTIM)


def test_the_filesystem_is_filled_but_for_its_headroom(story):
    story.until(story.is_whole)
    node = story.lab.node(MEMBER)

    def free() -> int:
        return int(node.run("stat -f -c %a /srv/vmstore").stdout) * 4096 >> 20

    before = free()
    inject(story, MEMBER, "fill", "filesystem=vmstore", "headroom=64MiB")
    assert free() <= 66
    assert "kvmha-drill" not in node.run("ls -a /srv/vmstore").stdout
    heal(story, MEMBER)
    story.until(lambda: free() > before - 16)


def test_libvirt_is_killed_and_restarted(story):
    pid = "systemctl show --value --property=MainPID libvirtd"
    node = story.lab.node(MEMBER)
    node.run("virsh -q -c qemu:///system list")  # it ends when idle
    before = node.run(pid).stdout
    inject(story, MEMBER, "restart")
    between = node.run(pid).stdout
    inject(story, MEMBER, "kill", "daemon=libvirtd")
    heal(story, MEMBER)
    node.run("virsh -q -c qemu:///system list")
    assert len({before, between, node.run(pid).stdout}) == 3


@pytest.mark.disrupts(vms=["*"])
def test_a_killed_guest_is_started_again(story, vm):
    host = story.host_of(vm)
    pid = story.lab.node(host).run(f"cat /run/libvirt/qemu/{vm}.pid").stdout
    inject(story, host, "kill_guest", f"vm={vm}")
    assert not story.succeeds(host, f"grep -q guest={vm} /proc/{pid.strip()}/cmdline")
    story.until(lambda: story.host_of(vm) is not None)
    heal(story, host)


@pytest.mark.parametrize("words", [["kill", "daemon=corosync"], ["power_off"]], ids="-".join)
@pytest.mark.disrupts(hosts=2, vms=["*"])
def test_the_cluster_is_whole_after_a_node_lost(story, words):
    """The lab's firmware boots a node that is off; fencing or the watchdog may do it before."""
    story.until(story.is_whole)
    node = story.lab.node(OTHER)
    call(story, OTHER, "arm", DRILL, "600")
    call(story, OTHER, "inject", DRILL, *words)
    if words[0] == "power_off":
        eventually(
            lambda: "" if not story.succeeds(OTHER, "true") else "it is still on", timeout=PATIENCE
        )
    node.wait()
    story.lab.wait_minions()
    call(story, OTHER, "heal")
    story.until(story.is_whole)
    story.lab.wait_minions()
    assert call(story, OTHER, "status")["faults"] == []
