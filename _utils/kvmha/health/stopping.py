"""Why the cluster services of a host cannot be stopped."""

from __future__ import annotations

from collections.abc import Collection

from kvmha.health.snapshot import Snapshot


def resets(snapshot: Snapshot, names: Collection[str]) -> list[str]:
    """Return a sentence for each of the hosts ``names`` that would reset once SBD has stopped."""
    nodes = (node for node in snapshot.nodes if node.name in names and node.nowayout)
    return [reset(node.name, node.nowayout) for node in nodes]


def reset(name: str, driver: str) -> str:
    """Return that sentence for a host whose watchdog has this ``driver``."""
    return (
        f"{name} would be reset when SBD stops, because its watchdog is set to nowayout "
        f"(hint: on that host: echo 'options {driver} nowayout=0' "
        ">/etc/modprobe.d/nowayout.conf; then reboot it, which moves or restarts its VMs)"
    )
