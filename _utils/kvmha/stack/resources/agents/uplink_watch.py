"""``ocf:kvmha:UplinkWatch``: finds the host that lacks an uplink which another host has.

See docs/adr/0068-vms-follow-the-uplink.md.
"""

from __future__ import annotations

from kvmha.stack.agents.scripts import script

AGENT = "ocf:kvmha:UplinkWatch"

SCRIPT = script("UplinkWatch")
