"""Causes of an outage that end without an administrator, on the site ``catalog.UNATTENDED``.

Nothing here repairs anything: ``survive`` ends the cause, and waits.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from itertools import combinations

from kvmha.core import files
from kvmha.core.wait import pause
from kvmha.stack.notifications.desired import UNIT
from kvmha.stack.notifications.state_file import STATE
from lab import control
from lab.model import MASTER_ADDRESS
from tests.cluster import uplinks
from tests.cluster.promises import Disruptions
from tests.cluster.story import Story
from tests.pieces.pillars import WEBHOOK_PORT
from tests.support import receivers

DISKS = ("sbd", "vmstore")
PARTS = ("ha-host1", "ha-host2", "ha-host3", "switch", "san")  # that a blackout takes
_IMAGE, _BALLAST = "/srv/vmstore/web1/disk0.raw", "/srv/vmstore/ballast"
_NO_ISCSI = """add table ip san
add chain ip san input { type filter hook input priority 0; }
add rule ip san input tcp dport 3260 drop
"""
# OCFS2 keeps some space for each node, which only small writes get.
_FILL = f"""fallocate -l $(($(df --output=avail /srv/vmstore | tail -1) - 30000))K {_BALLAST}1"""
_FILL_UP = f"for size in 1M 4k; do dd if=/dev/zero of={_BALLAST}$size bs=$size; done; true"


@dataclass
class Night:
    """The cluster, and the webhook at which its messages arrive."""

    story: Story
    servers: receivers.Receivers
    earlier: int = 0  # messages from before this outage

    def messages(self, kind: str = "", resolves: str = "") -> list[str]:
        """Return the sentences of this outage that have this kind, or that end it."""
        got = self.servers.got("webhook")[self.earlier :]
        key, value = ("resolves", resolves) if resolves else ("kind", kind)
        return [item["sentence"] for item in got if item[key] == value]

    def until_told(self, kind: str) -> None:
        """Wait for a message; none is due about a problem that an earlier outage has left open."""
        earlier = self.servers.got("webhook")[: self.earlier]
        last = [item["kind"] for item in earlier if kind in (item["kind"], item["resolves"])][-1:]
        is_open = last == [kind] and kind not in ("blackout", "powering_off")
        self.story.until(lambda: is_open or bool(self.messages(kind)))

    def until_resolved(self, *kinds: str) -> None:
        self.story.until(lambda: all(self.messages(resolves=kind) for kind in kinds))

    def forget_problems(self, node) -> None:
        """A problem that returns within an hour stays open for long, and is not told again."""
        node.run(f"systemctl stop {UNIT} && rm -f {STATE} && systemctl start {UNIT}")
        self.story.until(lambda: self.story.succeeds(node.name, f"test -e {STATE}"))

    def print_messages(self) -> None:
        for item in self.servers.got("webhook")[self.earlier :]:
            print(f"# {item['kind']} from {item['node']}: {item['text']}", flush=True)

    @property
    def host(self):
        """The node of the Linux guest."""
        return self.story.lab.node(str(self.story.host_of("web1")))


@contextmanager
def night_of(story: Story) -> Iterator[Night]:
    files.make_folder(folder := story.lab.paths.root / "receivers")
    inside = control.inside(story.lab.paths)
    with receivers.started(folder, MASTER_ADDRESS, inside, WEBHOOK_PORT) as servers:
        yield Night(story, servers)


@dataclass(frozen=True)
class Outage:
    """``cause`` returns when it has ended. ``told`` is the kind of its message."""

    name: str
    cause: Callable[[Night], None]
    told: str
    disrupts: Disruptions = field(default_factory=Disruptions)


def survive(night: Night, outage: Outage) -> None:
    """Fail unless all VMs come back, the Linux guest with every write, and somebody is told."""
    story, guest = night.story, night.story.guest("web1")
    before, night.earlier = guest.wait(), len(night.servers.got("webhook"))
    print(f"# {time.strftime('%T')} {outage.name}", flush=True)
    outage.cause(night)
    ended, reboots = time.monotonic(), outage.disrupts != Disruptions()
    first = guest.wait(after=before if reboots else None)
    story.until(lambda: guest.status().acknowledged > first.acknowledged)
    print(f"# the guest answered {time.monotonic() - ended:.0f} s after the cause", flush=True)
    assert reboots or first.boot == before.boot
    assert not guest.losses(before) and not guest.status().disk_errors
    story.until(lambda: story.host_of("db1") is not None)
    night.until_told(outage.told)


def blackout(order: Sequence[str], gaps: Sequence[float], awaited: str = "") -> Outage:
    """The PARTS return in ``order``, each after its gap. Cuts stand in for the switch.

    The SAN also waits for a message of the kind ``awaited``.
    """

    def cause(night: Night) -> None:
        lab = night.story.lab
        for node in lab.nodes:
            lab.off(node.name)
        for node, peer in combinations(lab.nodes, 2):
            lab.cut(node.name, peer.name)
        lab.master.run("nft -f -", text=_NO_ISCSI)
        _all_disks(night, lab.disk_fail)
        for part, gap in zip(order, gaps, strict=True):
            pause(gap)
            if awaited and part == "san":
                night.until_told(awaited)
            print(f"# {time.strftime('%T')} {part} returns", flush=True)
            if part == "switch":
                lab.heal()
            elif part == "san":
                lab.master.run("nft delete table ip san")
                _all_disks(night, lab.disk_heal)
            else:
                lab.on(part, wait=False)

    # The last host may be fenced once, for being absent when the others have quorum.
    return Outage("a blackout", cause, "blackout", Disruptions(hosts=4))


def _all_disks(night: Night, switch: Callable[[str, str], None]) -> None:
    for node in night.story.nodes:
        if node.state()["power"] == "on":
            node.wait()
        for disk in DISKS:
            switch(node.name, disk)


def battery(host: str, seconds: int) -> Outage:
    """A UPS has ``host`` shut everything down; then power returns."""

    def cause(night: Night) -> None:
        lab, began = night.story.lab, time.monotonic()
        command = f"/usr/local/sbin/kvmha poweroff --within {seconds}s --yes"
        print(lab.node(host).run(command).stdout, flush=True)

        def all_off() -> bool:
            off = [node.name for node in lab.nodes if node.state()["power"] == "off"]
            for name in off:
                lab.off(name)  # or it would boot again
            return len(off) == len(lab.nodes)

        night.story.until(all_off)
        print(f"# all hosts were off after {time.monotonic() - began:.0f} s", flush=True)
        assert not night.messages("fencing")
        for node in lab.nodes:
            lab.on(node.name, wait=False)

    return Outage("on battery", cause, "powering_off", Disruptions(hosts=4, vms=["*"]))


def missing_disk(seconds: float) -> Outage:
    def cause(night: Night) -> None:
        host = night.host
        host.run(f"mv {_IMAGE} {_IMAGE}.away && kill -KILL $(cat /run/libvirt/qemu/web1.pid)")
        pause(seconds)
        night.until_told("vm_failed")
        host.run(f"mv {_IMAGE}.away {_IMAGE}")

    return Outage("a missing disk", cause, "vm_failed", Disruptions(vms=["web1"]))


def full_filesystem(seconds: float) -> Outage:
    def cause(night: Night) -> None:
        host, guest = night.host, night.story.guest("web1")
        # libvirt closes a log that cannot grow, and the lab's watch reads them.
        reserve = "fallocate -n -o $(stat -c %s $log) -l 4M $log"
        host.run(f"for log in /srv/vmstore/*/serial.log; do {reserve}; done")
        host.run(_FILL)
        night.until_told("filesystem_filling")
        # An earlier boot may have written there.
        host.run(f"fallocate --punch-hole --offset 32M --length 1G {_IMAGE}; {_FILL_UP}")
        guest.grow(24)
        night.story.until(lambda: "I/O error" in host.run("virsh domstate --reason web1").stdout)
        pause(seconds)
        night.until_told("vm_paused")
        host.run(f"rm {_BALLAST}*")

    return Outage("a full filesystem", cause, "vm_paused")


def panic() -> Outage:
    def cause(night: Night) -> None:
        night.host.run("virsh inject-nmi web1")

    return Outage("a panic", cause, "vm_failed", Disruptions(vms=["web1"]))


def lost_uplink() -> Outage:
    """It lasts until the guest answers from another host."""

    def cause(night: Night) -> None:
        host, began = night.host, time.monotonic()
        uplinks.cut(host)
        night.story.guest("web1").wait()
        print(f"# the guest answered {time.monotonic() - began:.0f} s after the cut", flush=True)
        night.story.until(lambda: not night.story.succeeds(host.name, "pgrep -f '[g]uest=web1,'"))
        night.until_told("uplink_lost")
        uplinks.heal(host)

    return Outage("one host loses its uplink", cause, "uplink_lost")


def switch_reboot(seconds: float) -> Outage:
    """All hosts lose the uplink, and the guest's host is the last to get it back."""

    def cause(night: Night) -> None:
        host, process = night.host, "cat /run/libvirt/qemu/web1.pid"
        before = host.run(process).stdout
        for node in night.story.nodes:
            uplinks.cut(node)
        pause(seconds)
        night.until_told("uplink_lost")
        for node in sorted(night.story.nodes, key=lambda node: node.name == host.name):
            pause(10)
            uplinks.heal(node)
        assert host.run(process).stdout == before

    return Outage("all hosts lose the uplink", cause, "uplink_lost")
