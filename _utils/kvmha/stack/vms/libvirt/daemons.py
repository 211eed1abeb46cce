"""Which libvirt this host runs: the monolithic daemon, or one daemon for each driver.

Some platforms have both, and an upgraded host keeps the one it had. They must never run side by
side: https://libvirt.org/daemons.html.
"""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host import platforms, services
from kvmha.stack.host.desired_packages import uses_network_filters

UNITS = (Path("/usr/lib/systemd/system"), Path("/lib/systemd/system"))
_OTHER = {"libvirtd": "virtqemud", "virtqemud": "libvirtd"}
# virtqemud asks these for a domain's networks, host devices, filters, secrets and volumes.
_DRIVERS = ("virtnetworkd", "virtnodedevd", "virtnwfilterd", "virtsecretd", "virtstoraged")


def service(runner: Runner, grains: Mapping[str, Any]) -> str:
    """Return the daemon that runs domains here; the platform's own unless the other one is in use.

    Starts no program where the other one is not installed.
    """
    return in_use(runner, platforms.for_grains(grains).libvirt_service)


def in_use(runner: Runner, usual: str = "") -> str:
    """Do the same, given the ``usual`` daemon; by default one that is installed."""
    usual = usual or max(_OTHER, key=_is_installed)
    names = (usual, _OTHER[usual])
    if not _is_installed(names[1]):
        return usual
    units = services.show(runner, [unit for name in names for unit in (name, f"{name}.socket")])

    def use(name: str) -> tuple[bool, ...]:
        (load, daemon, at_boot), (_, socket, socket_at_boot) = units[name], units[f"{name}.socket"]
        is_enabled = "enabled" in (at_boot, socket_at_boot)
        return daemon == "active", socket == "active", is_enabled, load != "masked"

    return max(names, key=use)


def sockets(runner: Runner, spec: ClusterSpec, grains: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the sockets of the daemons that ``spec`` needs, and of each unmasked driver.

    SUSE's packages start none of them. Until libvirt is installed, all drivers are expected.
    """
    names = [service(runner, grains)]
    if names == ["virtqemud"]:
        needed = {
            "virtnetworkd": spec.libvirt.networks,
            "virtnwfilterd": uses_network_filters(spec),
            "virtstoraged": spec.libvirt.pools,
        }
        is_bare = not _is_installed("virtqemud")
        names += [name for name in _DRIVERS if is_bare or needed.get(name) or _is_usable(name)]
    return tuple(f"{name}.socket" for name in names)


def _is_usable(daemon: str) -> bool:
    return _is_installed(daemon) and not any(map(services.is_masked, (daemon, f"{daemon}.socket")))


def _is_installed(daemon: str) -> bool:
    return any((folder / f"{daemon}.service").exists() for folder in UNITS)
