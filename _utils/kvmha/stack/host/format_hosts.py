"""``/etc/hosts``: the addresses of the cluster's nodes, in a block of our own (hosts(5))."""

from __future__ import annotations

from collections.abc import Mapping

from kvmha.core import marked_block
from kvmha.core.settings_file import split_lines


def block(desired: Mapping[str, str]) -> list[str]:
    """Return the lines of a block that says name -> address of ``desired``."""
    return [f"{address} {name}" for name, address in desired.items()]


def contradictions(text: str, desired: Mapping[str, str]) -> list[str]:
    """Return lines outside our block that give a name of ``desired`` another address.

    Debian's installer writes ``127.0.1.1 <own name>``, which precedes our block and makes a
    node tell others its loopback address.
    """
    theirs = marked_block.replace(text, [])
    return [line for line in split_lines(theirs) if _contradicts(line, desired)]


def _contradicts(line: str, desired: Mapping[str, str]) -> bool:
    address, *names = line.partition("#")[0].split() or [""]
    return any(desired.get(name, address) != address for name in names)
