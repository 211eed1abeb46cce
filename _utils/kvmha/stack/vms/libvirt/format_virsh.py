"""What ``virsh`` prints where it has no XML to give."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterator
from contextlib import suppress

from kvmha.core import values
from kvmha.core.errors import output_of
from kvmha.core.immutable import immutable

_VOLUME = re.compile(r"\s?(.+?)\s{2,}(/.*?)\s*\Z")


@immutable
class Block:
    """A disk of a running domain; ``capacity`` is what the guest sees, in bytes, 0 if unknown."""

    target: str
    path: str
    capacity: int


@output_of("virsh domstats")
def domstats(text: str) -> dict[str, dict[str, int]]:
    """Return the domains of ``virsh domstats --raw``, and their numbers."""
    return {
        name: {key: int(value) for key, value in pairs.items() if value.isdecimal()}
        for name, pairs in _domains(text)
    }


@output_of("virsh domstats")
def blocks(text: str) -> dict[str, list[Block]]:
    """Return the disks of each domain in ``virsh domstats --block --raw``."""
    return {
        name: [
            Block(
                pairs[f"{disk}.name"],
                pairs.get(f"{disk}.path", ""),
                int(pairs.get(f"{disk}.capacity", 0)),
            )
            for disk in (f"block.{number}" for number in range(int(pairs.get("block.count", 0))))
        ]
        for name, pairs in _domains(text)
    }


def _domains(text: str) -> Iterator[tuple[str, dict[str, str]]]:
    for block in text.split("Domain: '")[1:]:
        head, _, lines = block.partition("\n")
        yield head.rstrip().removesuffix("'"), values.pairs(lines)


def addresses(text: str) -> tuple[str, ...]:
    """Return the addresses in ``virsh domifaddr`` that others can reach. The guest chooses them."""
    found = []
    for word in re.findall(r"ipv[46]\s+(\S+)/\d+", text):
        with suppress(ValueError):
            address = ipaddress.ip_address(word)
            found += [] if address.is_loopback or address.is_link_local else [str(address)]
    return tuple(found)


def volumes(text: str) -> dict[str, str]:
    """Return name -> path of ``virsh vol-list``."""
    return {match[1]: match[2] for match in map(_VOLUME.match, text.splitlines()) if match}


def info(text: str) -> dict[str, str]:
    """Return the properties of ``virsh dominfo``."""
    return values.pairs(text, ":")
