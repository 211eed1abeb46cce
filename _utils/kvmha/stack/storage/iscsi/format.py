"""A node record of open-iscsi: what it knows of one portal of one target, ``key = value`` a line.

Source: usr/idbm.c of open-iscsi. Records lie below the folder ``nodes`` as
``IQN/ADDRESS,PORT`` where iscsiadm was told of them, as ``IQN/ADDRESS,PORT,GROUP/INTERFACE``
where they were discovered.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from kvmha.core.settings_file import Statement, split_lines, text_of
from kvmha.core.settings_file import edit as edit_lines

NONE = "<empty>"  # how iscsiadm shows an unset value, and how a person may have written it


def parse(text: str) -> dict[str, str]:
    """Return the settings of a record; those that are unset are left out."""
    return {item.key: item.value for item in _statements(split_lines(text)) if item.value != NONE}


def edit(text: str, desired: Mapping[str, str | None]) -> str:
    """Return ``text`` with the settings of ``desired``; None unsets one, the rest is kept.

    A new setting comes before the record's end.
    """
    lines = edit_lines(split_lines(text), desired, _statements, "{} = {}".format, _end)
    return text_of(lines)


def _end(lines: Sequence[str], _key: str) -> int:
    return next((n for n, line in enumerate(lines) if line.startswith("# END")), len(lines))


def _statements(lines: Sequence[str]) -> Iterator[Statement]:
    for number, line in enumerate(lines):
        key, equals, value = line.partition(" = ")
        if equals and not line.startswith("#"):
            yield Statement(key.strip(), value, number, number + 1)
