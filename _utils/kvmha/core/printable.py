"""Escapes untrusted text from the nodes as it reaches the master, and formats text for display.

A node's text could attack the master or a reader: a control character moves the cursor or sets the
title of a terminal, a bidirectional override disguises a line, and some characters make XML or YAML
parsers reject a file. Such characters become visible escapes (``\x1b``). The code that writes HTML,
XML or Prometheus metrics adds its own escaping.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

_LAYOUT = "\n\t"


def text(raw: str) -> str:
    """Escape all unprintable characters in ``raw``, except newlines and tabs."""
    if raw.isprintable():
        return raw
    return "".join(map(_escaped, raw))


def line(raw: str) -> str:
    """Escape ``raw`` and join its lines, so that a node cannot inject lines into the output."""
    return raw if raw.isprintable() else text(" ".join(raw.splitlines()))


def short(raw: str, most: int = 100) -> str:
    """Return the first line of ``raw``, cut where it is longer than ``most`` characters."""
    first = raw.splitlines()[0] if raw else ""
    return first if len(first) <= most else f"{first[: most - 3]}..."


def counted(number: int, noun: str) -> str:
    """Return ``1 disk`` or ``2 disks``."""
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


def some(names: Sequence[str], most: int) -> str:
    """List the first ``most`` of ``names`` and count the rest: ``a, b and 3 more``."""
    more = f" and {len(names) - most} more" if len(names) > most else ""
    return line(", ".join(names[:most]) + more)


def data(value: Any, clean: Callable[[str], str] = text) -> Any:
    """Return a copy of nested lists and dicts with ``clean`` applied to every string and key."""
    if isinstance(value, str):
        return clean(value)
    if isinstance(value, (list, tuple)):
        return [data(item, clean) for item in value]
    if isinstance(value, (dict, Mapping)):  # the first is much faster to check
        return {data(key, clean): data(item, clean) for key, item in value.items()}
    return value


def indented(block: str, width: int) -> str:
    """Return ``block`` with ``width`` blanks before each line but the first."""
    return block.replace("\n", f"\n{' ' * width}")


def table(rows: Iterable[Sequence[str]], gap: str = "  ") -> list[str]:
    """Return ``rows`` as lines with their columns aligned."""
    listed = [list(row) for row in rows]
    widths = [max(map(len, column)) for column in zip(*listed, strict=True)]
    return [
        gap.join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip()
        for row in listed
    ]


def _escaped(character: str) -> str:
    if character.isprintable() or character in _LAYOUT:
        return character
    return character.encode("unicode_escape").decode("ascii")
