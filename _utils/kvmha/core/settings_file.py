"""Settings in files that people write, too: changed where they stand, all else kept.

A format says how its settings are read and how one is written; where they go is the same for all.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from kvmha.core.immutable import immutable


@immutable
class Statement:
    """A setting, and the lines (from ``first`` up to, not with, ``last``) it stands on."""

    key: str
    value: Any
    first: int
    last: int


Reader = Callable[[Sequence[str]], Iterable[Statement]]


def below_default(lines: Sequence[str], key: str) -> int:
    """Return the line below the last commented-out ``key`` (its whole list), or the end."""
    commented = re.compile(rf"\s*[#;]\s?{re.escape(key)}\s*=")
    places = [number for number, line in enumerate(lines) if commented.match(line)]
    if not places:
        return len(lines)
    at = places[-1]
    if lines[at].partition("=")[2].lstrip().startswith("["):
        while at + 1 < len(lines) and lines[at].startswith("#") and "]" not in lines[at]:
            at += 1
    return at + 1


def edit(
    lines: Sequence[str],
    desired: Mapping[str, Any],
    read: Reader,
    write: Callable[[str, Any], str],
    place: Callable[[Sequence[str], str], int] = below_default,
) -> list[str]:
    """Return ``lines`` with the settings of ``desired``; None takes one out.

    Of equal keys the last counts. One that has its value already is left as it is written.
    ``place`` returns the number of the line that a missing one gets.
    """
    edited = list(lines)
    for key, value in desired.items():
        statements = [statement for statement in read(edited) if statement.key == key]
        if value is None:
            for statement in reversed(statements):
                del edited[statement.first : statement.last]
        elif not statements:
            at = place(edited, key)  # which may be a comment within a list
            at = next((other.last for other in read(edited) if other.first < at < other.last), at)
            edited.insert(at, write(key, value))
        elif statements[-1].value != value:
            edited[statements[-1].first : statements[-1].last] = [write(key, value)]
    return edited


def split_lines(text: str) -> list[str]:
    """Return a file's lines. ``str.splitlines`` would also end a comment at a form feed."""
    lines = re.split(r"\r\n?|\n", text)
    return lines if lines[-1] else lines[:-1]


def text_of(lines: Iterable[str]) -> str:
    """Return a file's text; it ends with a newline unless it is empty."""
    return "".join(f"{line}\n" for line in lines)
