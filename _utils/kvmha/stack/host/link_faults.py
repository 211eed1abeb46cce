"""The lost uplinks and bond members that the hosts report through uplink-watch."""

from __future__ import annotations

import re
from dataclasses import dataclass

from kvmha.stack.pacemaker import format_tools

_FAULT = re.compile(r",(down|member|tap)=([^,=]+)(?:=([^,]+))?")
WATCH = "uplink-watch"
CLONE = f"{WATCH}-clone"


@dataclass(frozen=True, order=True)
class LinkFault:
    """``device`` has lost its uplink; with ``member``, it is a bond that has lost that one.

    With ``vm``, it is a bridge that has lost the tap of that VM.
    """

    device: str
    member: str = ""
    vm: str = ""

    @property
    def link(self) -> str:
        """The link that is down, for a sentence."""
        if self.vm:
            return f"the link between {self.vm} and {self.device}"
        if self.member:
            return f"the member {self.member} of {self.device}"
        return f"the uplink of {self.device.replace(':', ' ')}"

    @property
    def hint(self) -> str:
        """The next step."""
        if self.vm:
            return "move the VM to another host, or see journalctl -t kvmha-agent on the node"
        return "check cable and switch port, and run ip link on the node"


def faults(reports: str) -> dict[str, tuple[LinkFault, ...]]:
    """Return the faults of each host in the output of ``attrd_updater --query --all``."""
    return {
        host: tuple(sorted(_fault(*fault) for fault in _FAULT.findall(report)))
        for host, report in format_tools.reports(reports).items()
    }


def _fault(kind: str, device: str, part: str) -> LinkFault:
    return LinkFault(device, vm=part) if kind == "tap" else LinkFault(device, member=part)
