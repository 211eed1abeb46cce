"""Takes storage from the host of a Linux guest, and follows the guest to its next host."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass

from tests.cluster.story import Story


@dataclass(frozen=True)
class Failover:
    """Seconds from the fault until QEMU ran elsewhere and the guest answered; who was reset."""

    host: str
    running: float
    answered: float
    fenced: list[str]


def boots(story: Story) -> dict[str, int]:
    """Return the boots of each node; one that is still in its firmware has begun the next."""
    nodes = story.lab.status()["nodes"]
    return {node["name"]: node["boots"] + (node["power"] == "off") for node in nodes}


def reset_since(story: Story, before: dict[str, int]) -> list[str]:
    return [name for name, count in boots(story).items() if count != before[name]]


def fail_over(story: Story, vm: str, fault: Callable[[str], object]) -> Failover:
    """Do ``fault`` to the host of ``vm``; the guest must come back elsewhere with all it wrote."""
    guest, host, before = story.guest(vm), story.host_of(vm), boots(story)
    assert host
    others = [node.name for node in story.nodes if node.name != host]
    guest.wait()
    began = time.monotonic()
    fault(host)
    last = guest.status()

    def runs_elsewhere() -> bool:
        return any(story.succeeds(name, f"pgrep -f '[g]uest={vm},'") for name in others)

    story.until(runs_elsewhere)
    running = time.monotonic() - began
    guest.wait(after=last)
    result = Failover(host, running, time.monotonic() - began, reset_since(story, before))
    print(f"\n{vm}: {result}")
    assert guest.losses(last) == []
    for name in others:
        for filesystem in story.spec["storage"]["filesystems"]:
            probe = f"{filesystem['mount']}/.responds"
            story.lab.node(name).run(f"echo > {probe} && sync {probe} && rm {probe}")
    return result


def hide_xml_and_move(story: Story, vm: str) -> Failover:
    """Make the XML of ``vm`` unreadable on its host only, then have Pacemaker move the VM."""
    folder, resource = f"/srv/vmstore/{vm}", f"--resource vm-{vm}"
    host = story.lab.node(str(story.host_of(vm)))
    host.run(f"mount -t tmpfs empty {folder}")
    try:
        host.run(f"crm_resource --force-check {resource}")
        result = fail_over(
            story, vm, lambda name: host.run(f"crm_resource -B {resource} -N {name}")
        )
        assert story.host_of(vm) != host.name
    finally:
        host.run(f"umount {folder}; crm_resource --clear {resource}")
    return result


def recover(story: Story) -> None:
    """Wait until all hosts and their minions are back, and the cluster is idle."""
    for node in story.nodes:
        story.lab.on(node.name)  # skips the rest of its firmware
    story.until(story.is_whole)
    story.nodes[0].run("crm_resource --wait")
    story.lab.wait_minions()
