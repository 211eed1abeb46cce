"""``ocf:kvmha:StorageWatch``: finds the host that cannot reach a disk that another host can."""

from __future__ import annotations

from kvmha.agents.scripts import script

AGENT = "ocf:kvmha:StorageWatch"
LOST_PREFIX = "kvmha-lost-"  # of the node attribute that is 1 while the host has lost that storage
REPORT = "kvmha-storage"  # the private node attribute in which each host reports

SCRIPT = script("StorageWatch")
