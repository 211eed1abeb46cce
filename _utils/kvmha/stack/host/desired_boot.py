"""The services that bring a host back after a boot: docs/adr/0065-waiting-at-boot.md."""

from __future__ import annotations

from kvmha.stack.agents.scripts import script
from kvmha.stack.agents.state import RUN

PROGRAM = "/usr/local/sbin/kvmha-boot"
UNITS = ("kvmha-boot.service", "kvmha-san.service")
REASON = f"{RUN}/boot/reason"  # continues "the cluster services ..."
HOLD = f"{RUN}/boot/hold"  # while it exists, sbd and corosync refuse to start
MOUNT = "run-kvmha.mount"
# mount ignores the context where SELinux is off.
MOUNT_OPTIONS = "size=256m,mode=0755,nosuid,nodev,rootcontext=system_u:object_r:var_run_t:s0"
PURPOSE = (
    f"mount a tmpfs on {RUN}; "
    "after a boot, wait for network and SAN, log in again, and start the cluster"
)
HINT = (
    "they start by themselves once the cause is gone; on the node, see "
    "journalctl -b -u kvmha-boot -u kvmha-san -u sbd -u corosync"
)

SCRIPT = script("kvmha-boot")

_UNIT = """\
# Managed by kvmha.
[Unit]
{unit}
After=network-online.target iscsi.service multipathd.service

[Service]
{service}
# A read from a disk that hangs must not delay a shutdown.
TimeoutStopSec=5

[Install]
WantedBy=multi-user.target
"""
_BOOT = _UNIT.format(
    unit="""\
Description=Start of the cluster services once network and disks are there
ConditionKernelCommandLine=!nocluster
# Whoever stops the cluster services also ends the attempts to start them.
PartOf=corosync.service pacemaker.service
Before=sbd.service corosync.service""",
    service=f"""\
RuntimeDirectory=kvmha/boot
ExecStartPre=-{PROGRAM} check
ExecStart={PROGRAM} cluster
TimeoutStartSec=5min""",
)
_SAN = _UNIT.format(
    unit="Description=Search for SAN disks that were missing at boot",
    service=f"ExecStart={PROGRAM} san",
)
_MOUNT = f"""\
# Managed by kvmha.
[Unit]
Description=State of kvmha's agents, safe from a full /run
# It stays mounted during a shutdown, for kvmha poweroff.
DefaultDependencies=no
Before=local-fs.target

[Mount]
What=kvmha
Where={RUN}
Type=tmpfs
Options={MOUNT_OPTIONS}

[Install]
WantedBy=local-fs.target multi-user.target
"""
_HELD = f"# Managed by kvmha. See: systemctl status kvmha-boot\n[Unit]\nAssertPathExists=!{HOLD}\n"
_GUESTS = """\
# Managed by kvmha. At a shutdown, the cluster moves its own VMs away first.
[Unit]
Before=pacemaker.service
"""

FILES = {
    PROGRAM: SCRIPT,
    f"/etc/systemd/system/{MOUNT}": _MOUNT,
    "/etc/systemd/system/kvmha-boot.service": _BOOT,
    "/etc/systemd/system/kvmha-san.service": _SAN,
    "/etc/systemd/system/libvirt-guests.service.d/kvmha-boot.conf": _GUESTS,
    "/etc/systemd/system/sbd.service.d/kvmha-boot.conf": _HELD,
    "/etc/systemd/system/corosync.service.d/kvmha-boot.conf": _HELD,
}
