"""How fast the network cards behind this host's addresses are."""

from __future__ import annotations

import ipaddress
import json
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.runner import Runner


def speeds(runner: Runner, addresses: Sequence[str], root: Path) -> tuple[int, ...]:
    """Return the Mbit/s of each address, or 0 if that is unknown.

    Below a bond, a bridge or a VLAN, the slowest card counts: any one may carry all traffic.
    """
    listed = runner.attempt(["ip", "-json", "address", "show"], ok=(0,))
    devices = {
        ipaddress.ip_address(entry["local"]): device["ifname"]
        for device in json.loads((listed and listed.stdout) or "[]")
        for entry in device.get("addr_info", ())
        if "local" in entry
    }
    names = (devices.get(ipaddress.ip_address(address)) for address in addresses)
    net = files.below(root, "/sys/class/net")
    return tuple(min(_of_cards(net, name), default=0) if name else 0 for name in names)


def _of_cards(net: Path, name: str) -> Iterator[int]:
    if (net / name / "device").exists():
        with suppress(OSError, ValueError):  # a card that is down has no speed
            if (speed := int(files.read(net / name / "speed") or "")) > 0:
                yield speed
    for lower in (net / name).glob("lower_*"):
        yield from _of_cards(net, lower.name.removeprefix("lower_"))
