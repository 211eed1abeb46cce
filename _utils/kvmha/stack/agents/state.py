"""The names that the agents share with the library; ``state_table`` explains them."""

from __future__ import annotations

JOURNAL_TAG = "kvmha-agent"
RUN = "/run/kvmha"

# ``agents/names.sh`` gets each text constant of this file. One that ends with a dash is a prefix.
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
NO_STARTS = "kvmha-no-starts"
POWEROFF = "kvmha-poweroff"
USED = "kvmha-used-"
HISTORY_NOTICE = "kvmha-history"
ROUTES = "/etc/kvmha/migration-routes"
OCFS2_OPTIONS = "sync,barrier=1"  # see ``storage.ocfs2.desired_flushes``
TLS_NAME = "migration.kvmha"  # in the certificate of every node
