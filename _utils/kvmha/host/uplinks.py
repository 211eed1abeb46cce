"""The lost uplinks and bond members that the hosts report through uplink-watch."""

from __future__ import annotations

import re
from dataclasses import dataclass

from kvmha.pacemaker import format_attrd as attrd

_FAULT = re.compile(r",(?:down|member)=([^,=]+)(?:=([^,]+))?")


@dataclass(frozen=True, order=True)
class LinkFault:
    """``device`` has lost its uplink; with ``member``, it is a bond that has lost that one."""

    device: str
    member: str = ""

    @property
    def link(self) -> str:
        """The link that is down, for a sentence."""
        if self.member:
            return f"the member {self.member} of {self.device}"
        return f"the uplink of {self.device.replace(':', ' ')}"


def faults(reports: str) -> dict[str, tuple[LinkFault, ...]]:
    """Return the faults of each host in the output of ``attrd_updater --query --all``."""
    return {
        host: tuple(sorted(LinkFault(*fault) for fault in _FAULT.findall(report)))
        for host, report in attrd.reports(reports).items()
    }
