"""``ocf:kvmha:VirtualDomain``: the distribution's agent, checked against QEMU's process.

See ADR 38.
"""

from __future__ import annotations

from kvmha.stack.agents.scripts import script

AGENT = "ocf:kvmha:VirtualDomain"
STOCK = "ocf:heartbeat:VirtualDomain"
OWN_PARAMS = ("shutdown_timeout", "reboot_timeout", "storage")
# Parameters that a running VM does not depend on: they change without a restart.
LIVE_PARAMS = (
    *OWN_PARAMS,
    *("migration_transport", "migration_user", "migration_downtime", "migration_speed"),
    *("migration_network_suffix", "migrateuri", "migrate_options", "migrateport", "remoteuri"),
    *("monitor_scripts", "force_stop", "shutdown_mode"),
)

SCRIPT = script("VirtualDomain")
