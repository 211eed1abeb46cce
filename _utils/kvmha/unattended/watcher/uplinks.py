"""Lost uplinks and bond members: one condition for all hosts that lack the same link."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.runner import Runner
from kvmha.stack.agents.state import UPLINK_REPORT
from kvmha.stack.host.link_faults import CLONE, LinkFault, faults
from kvmha.stack.host.uplinks import reported
from kvmha.stack.notifications.condition import Condition

UPLINK_LOST, BOND_MEMBER_LOST = "uplink_lost", "bond_member_lost"
_ALL_REPORTED = 15.0  # seconds until the other hosts on the same switch have reported, too


def conditions(runner: Runner, root: Path, status: Mapping[str, Any]) -> list[Condition]:
    """Return the links that are down. Only a host that is out of service has to ask Pacemaker."""
    if not any(item["clone"] == CLONE for item in status["resources"]):
        return []
    hosts = reported(root) or _queried(runner)
    lost = {fault for of_host in hosts.values() for fault in of_host}
    return [_condition(fault, hosts) for fault in sorted(lost)]


def _queried(runner: Runner) -> dict[str, tuple[LinkFault, ...]]:
    argv = ["attrd_updater", "--name", UPLINK_REPORT, "--query", "--all"]
    return faults(runner.run(argv, ok=None, timeout=10).stdout)


def _condition(fault: LinkFault, hosts: Mapping[str, tuple[LinkFault, ...]]) -> Condition:
    without = sorted(host for host in hosts if fault in hosts[host])
    sentence = f"{', '.join(without)} lost {fault.link}."
    if fault.vm:
        sentence += f" The guest is cut off: {fault.hint}."
    elif not fault.member:
        is_everywhere = len(without) == len(hosts)
        sentence += (
            " No host has it, so no VM moves."
            if is_everywhere
            else " VMs that use it are cut off until they run on another host."
        )
    return Condition(
        BOND_MEMBER_LOST if fault.member else UPLINK_LOST,
        f"{fault.device} {fault.member or fault.vm}".strip(),
        sentence,
        f"No host in service lacks {fault.link} any more.",
        after=_ALL_REPORTED,
    )
