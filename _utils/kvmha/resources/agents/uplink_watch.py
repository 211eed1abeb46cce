"""``ocf:kvmha:UplinkWatch``: finds the host that lacks an uplink which another host has.

See docs/adr/0068-vms-follow-the-uplink.md.
"""

from __future__ import annotations

from kvmha.agents.scripts import script

AGENT = "ocf:kvmha:UplinkWatch"
LOST_PREFIX = "kvmha-no-uplink-"  # of the private node attribute of a host that VMs should leave
LINKED_PREFIX = "kvmha-has-uplink-"  # of the public one that all other hosts have meanwhile
REPORT = "kvmha-uplinks"  # the private node attribute in which each host reports

SCRIPT = script("UplinkWatch")
