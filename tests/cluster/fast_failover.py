"""The fast failover in a lab with ``lab.array``: its state, and the phases of a failover."""

from __future__ import annotations

import re
import shlex
import time
from dataclasses import dataclass

from kvmha.stack.services.network_wait import UNIT
from tests.cluster.network_outage import on_members
from tests.cluster.story import Story


@dataclass(frozen=True)
class Phases:
    """Seconds from the death of a host, by the journals of the others."""

    by_reservation: bool
    token_lost: float
    new_membership: float
    fenced: float
    start_issued: float
    agent_called: float
    journal_replayed: float


def states(story: Story) -> dict[str, str]:
    return {
        host: it.strip() for host, it in on_members(story, "cat /run/kvmha/fast-failover").items()
    }


def until_ready(story: Story) -> None:
    """Wait until all hosts are ready, and have released what an earlier fencing has reserved."""
    story.until(lambda: set(states(story).values()) == {"ready"} and not is_reserved(story))


def is_reserved(story: Story) -> bool:
    holders = "cat /sys/kernel/config/target/core/*/*/pr/res_holder"
    return "Initiator" in story.lab.node("nas").run(holders).stdout


def keys(story: Story, lun: str) -> list[int]:
    """Return the node ID of each key on ``lun``, as the array itself lists them."""
    listed = f"cat /sys/kernel/config/target/core/*/{lun}/pr/res_pr_registered_i_pts"
    found = re.findall(r"Key: 0x\w{8}(\w{8})", story.lab.node("nas").run(listed).stdout)
    return sorted(int(key, 16) for key in found)


def others(story: Story, host: str) -> list[str]:
    return [node.name for node in story.nodes if node.name != host]


def logged(story: Story, hosts: list[str], since: float, pattern: str) -> float | None:
    """Return how long after ``since`` one of ``hosts`` first logged ``pattern``."""
    search = f"journalctl -b -o short-unix --since=@{int(since)} | grep -E {shlex.quote(pattern)}"
    texts = (story.lab.node(host).run(search, check=False).stdout for host in hosts)
    times = [float(line.split()[0]) - since for text in texts for line in text.splitlines()]
    return round(min(later), 2) if (later := [it for it in times if it > 0]) else None


def phases(story: Story, host: str, vm: str, died: float) -> Phases:
    """Wait until Pacemaker has issued the start of ``vm``, which is on OCFS2."""
    survivors, issued = others(story, host), f"Initiating start operation vm-{vm}_start_0"
    # Quietly at first: the questions would take the cores from the hosts.
    time.sleep(max(died + 15 - time.time(), 0))
    last = (issued, f"execution of start operation for vm-{vm} ", "ocfs2: End replay journal")
    story.until(lambda: all(logged(story, survivors, died, it) for it in last))
    patterns = ("A processor failed", f"{host}.* state is now lost", f"targeting {host} .*: OK")
    times = [logged(story, survivors, died, pattern) for pattern in (*patterns, *last)]
    found = [it for it in times if it is not None]
    assert len(found) == len(times), times
    by_reservation = logged(story, survivors, died, f"the array has shut {host} out") is not None
    return Phases(by_reservation, *found)


def print_journals(story: Story, hosts: list[str], since: float) -> None:
    for host in hosts:
        command = f"journalctl -u {UNIT} -o short-precise -S @{int(since)}"
        print(story.lab.node(host).run(command).stdout, flush=True)
