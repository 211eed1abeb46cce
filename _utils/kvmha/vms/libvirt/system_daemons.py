"""Which libvirt this host runs: the monolithic daemon, or one daemon for each driver.

Some platforms have both, and an upgraded host keeps the one it had. They must never run side by
side: https://libvirt.org/daemons.html.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.runner import Runner
from kvmha.host import platforms
from kvmha.host import system_services as services
from kvmha.spec.cluster import ClusterSpec

UNITS = (Path("/usr/lib/systemd/system"), Path("/lib/systemd/system"))
_OTHER = {"libvirtd": "virtqemud", "virtqemud": "libvirtd"}


def service(runner: Runner, grains: Mapping[str, Any]) -> str:
    """Return the daemon that runs domains here; the platform's own unless the other one is in use.

    Starts no program where the other one is not installed.
    """
    usual = platforms.for_grains(grains).libvirt_service
    names = (usual, _OTHER[usual])
    if not any((folder / f"{names[1]}.service").exists() for folder in UNITS):
        return usual
    units = services.show(runner, [unit for name in names for unit in (name, f"{name}.socket")])

    def use(name: str) -> tuple[bool, ...]:
        (load, daemon, at_boot), (_, socket, socket_at_boot) = units[name], units[f"{name}.socket"]
        is_enabled = "enabled" in (at_boot, socket_at_boot)
        return daemon == "active", socket == "active", is_enabled, load != "masked"

    return max(names, key=use)


def sockets(runner: Runner, spec: ClusterSpec, grains: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the sockets on which this host's daemons are asked for what ``spec`` has."""
    return platforms.libvirt_sockets(service(runner, grains), spec)
