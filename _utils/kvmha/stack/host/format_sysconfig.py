"""Files of ``KEY=value`` lines, as in /etc/sysconfig and /etc/default.

They are read by shells and by systemd's EnvironmentFile= alike, so values are written in the
form that both understand: bare words, or double quotes (systemd.exec(5), EnvironmentFile).
What is not ours (comments, order, other keys, lines of shell) is kept byte for byte.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import chain

from kvmha.core import settings_file
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Disruption, differences
from kvmha.core.settings_file import Statement, split_lines

_ASSIGNMENT = re.compile(r"^\s*(?:export\s+)?([A-Za-z_]\w*)=(.*)$")
_BARE = re.compile(r"^[\w./:,@%+=-]+$", re.ASCII)


def parse(text: str) -> dict[str, str]:
    """Return the values in force, those of the last assignments, by their keys."""
    return {statement.key: statement.value for statement in _statements(split_lines(text))}


def diff(
    path: str,
    text: str | None,
    desired: Mapping[str, str],
    *,
    disruption: Disruption = Disruption.NONE,
    same: Callable[[str, str, str], bool] = lambda _key, old, new: old == new,
) -> tuple[Change, ...]:
    """Return what differs between ``text`` (None: no such file) and ``desired``.

    Addresses are ``sysconfig:PATH:KEY``. ``same`` gets key, old and new value, and tells
    whether they mean the same. Keys that ``desired`` does not name are not looked at.
    """
    return differences(f"sysconfig:{path}:", parse(text or ""), desired, disruption, same)


def edit(text: str | None, path: str, changes: Sequence[Change]) -> str:
    """Return ``text`` with those of ``changes`` done that ``diff`` made for ``path``."""
    ours = f"sysconfig:{path}:"
    desired = {
        change.address.removeprefix(ours): str(change.new)
        for change in changes
        if change.address.startswith(ours)
    }
    lines = split_lines(text or "")
    edited = settings_file.text_of(settings_file.edit(lines, desired, _statements, _assignment))
    if parse(edited) != parse(text or "") | desired:
        message = f"{path} has a quote that is not closed, or ends with a backslash"
        raise KvmhaError(message, hint=f"repair the file; see: sh -n {path}")
    return edited


def _assignment(key: str, value: str) -> str:
    if _BARE.match(value):
        return f"{key}={value}"
    return f'{key}="' + re.sub(r'([\\"$`])', r"\\\1", value) + '"'


def _statements(lines: Sequence[str]) -> Iterator[Statement]:
    """Yield the assignments; quotes may span lines, and one that never closes is kept as it is."""
    at = 0
    while at < len(lines):
        first, match = at, _ASSIGNMENT.match(lines[at])
        at += 1
        if not match:
            continue
        following = (f"\n{lines[number]}" for number in range(at, len(lines)))
        value, more = _read_word(chain([match[2]], following)) or (match[2].strip(), 0)
        at += more
        yield Statement(match[1], value, first, at)


def _read_word(lines: Iterable[str]) -> tuple[str, int] | None:
    """Return the first word as a shell reads it, and how many further lines it takes.

    None when a quote stays open.
    """
    value, quote, escaped = "", "", False
    for more, line in enumerate(lines):
        for char in line:
            if escaped:
                is_literal = quote == '"' and char not in '\\"$`\n'
                value += f"\\{char}" if is_literal else "" if char == "\n" else char
                escaped = False
            elif char == "\\" and quote != "'":
                escaped = True
            elif quote:
                value, quote = (value, "") if char == quote else (value + char, quote)
            elif char in "\"'":
                quote = char
            elif char.isspace():
                break
            else:
                value += char
        if not (quote or escaped):
            return value, more
    return None
