"""The systemd drop-ins that let Pacemaker move the VMs of a host that shuts down."""

from __future__ import annotations

from kvmha.core.typed_values import duration_of
from kvmha.core.values import MINUTE, ZERO
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.resources import migration_time

# libvirt orders each QEMU's scope before this target, which counts only while it is active.
GUESTS = "virt-guest-shutdown.target"
ORDER = "/etc/systemd/system/resource-agents-deps.target.d/kvmha-libvirt.conf"
_LIMITS = {
    f"/etc/systemd/system/{unit}.d/kvmha-shutdown.conf": setting
    for unit, setting in (
        ("pacemaker.service", "[Service]\nTimeoutStopSec"),
        ("reboot.target", "[Unit]\nJobTimeoutSec"),
        ("poweroff.target", "[Unit]\nJobTimeoutSec"),
    )
}
PATHS = (ORDER, *_LIMITS)
_HELPERS = ("log", "lock", "proxy", "network", "nwfilter", "nodedev", "secret", "storage")
_NEEDED = (
    *(f"virt{name}d.service" for name in _HELPERS),
    "systemd-machined.service",
    GUESTS,
    "remote-fs.target",  # stops before systemd unmounts cluster filesystems and logs out of iSCSI
    "blk-availability.service",  # its stop deactivates volumes and multipath maps
)
_REST_MINUTES = 10  # as shipped: systemd waits for 30 minutes, and Pacemaker for 20


def order(service: str) -> dict[str, str]:
    """Return the drop-in that stops the cluster before libvirt's ``service`` and its helpers.

    The distribution's VirtualDomain agent sets a stop order too, but an incomplete one. It covers
    only the guests and libvirtd.service (resource-agents issue 2081). The agent also sets no order
    when it finds a VM already running.
    """
    return {ORDER: f"[Unit]\nWants={GUESTS}\nAfter={service}.service {' '.join(_NEEDED)}\n"}


def drop_ins(spec: ClusterSpec, service: str) -> dict[str, str]:
    """Return the systemd drop-ins by path: the stop order, and longer timeouts if needed."""
    texts = order(service)
    own = duration_of(str(spec.cib.property("shutdown-escalation") or 0)) or ZERO
    minutes = max(migration_time.shutdown_minutes(spec), own // MINUTE)
    if minutes > migration_time.SHUTDOWN_STEPS[0]:
        texts |= {path: f"{key}={minutes + _REST_MINUTES}min\n" for path, key in _LIMITS.items()}
    return texts
