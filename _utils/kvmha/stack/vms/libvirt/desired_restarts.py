"""The systemd drop-ins with which a restart of libvirt's daemons ends no VM. See ADR 86."""

from __future__ import annotations

_PATH = "/etc/systemd/system/{}.service.d/kvmha-restart.conf"
PATHS = tuple(map(_PATH.format, ("virtlockd", "libvirtd", "virtqemud")))

# On SIGTERM, virtlockd kills each QEMU that has a lease: virLockDaemonClientFree.
_VIRTLOCKD = "[Service]\nKillSignal=SIGKILL\nSuccessExitStatus=SIGKILL\n"
# At its start, libvirt kills each QEMU whose status file it cannot write: qemuProcessReconnect.
_LIBVIRT = (
    "[Service]\nExecStartPre=/bin/sh -c "
    "'trap \"rm -f /run/kvmha-room\" EXIT; head -c 4M /dev/zero > /run/kvmha-room'\n"
)


def drop_ins(service: str) -> dict[str, str]:
    """Return the texts by their paths, for a host whose libvirt daemon is ``service``."""
    return {_PATH.format("virtlockd"): _VIRTLOCKD, _PATH.format(service): _LIBVIRT}
