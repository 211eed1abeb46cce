"""All node attributes and marker files of the code that runs unattended.

``agents/names.sh`` and the reference are generated from this table.
"""

from __future__ import annotations

from typing import Literal, NamedTuple

JOURNAL_TAG = "kvmha-agent"
RUN = "/run/kvmha"

# The agents get each text constant of this file. One that ends with a dash is a prefix.
KEEP, ARRIVING = "kvmha-keep-", "arriving"
PROGRESS = "kvmha-progress-"
CANCEL = "kvmha-cancel-"
UNCHECKED = "kvmha-unchecked-"
STORAGE_REPORT = "kvmha-storage"
STORAGE_LOST = "kvmha-lost-"
UPLINK_REPORT = "kvmha-uplinks"
NO_UPLINK = "kvmha-no-uplink-"
HAS_UPLINK = "kvmha-has-uplink-"
SICK = "kvmha-sick"
POWEROFF = "kvmha-poweroff"
USED = "kvmha-used-"


class Entry(NamedTuple):
    """A private attribute is not in the CIB. The name of a file is relative to ``RUN``."""

    kind: Literal["attribute", "private attribute", "file"]
    name: str
    meaning: str
    writer: str
    reader: str
    cleared: str
    if_deleted: str
