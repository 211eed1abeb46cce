"""libvirt's ``qemu.conf`` and its other files: one ``key = value`` a statement, where a value is
a quoted string, a number or a list of strings in brackets, which may span lines.

Source: the comments in the file that libvirt ships, and src/util/virconf.c.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from kvmha.core import settings_file
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Disruption, differences
from kvmha.core.secrets import HIDDEN, is_secret
from kvmha.core.settings_file import Statement, split_lines

Scalar = str | int
Value = Scalar | tuple[str, ...]

_KEY = re.compile(r"\s*([A-Za-z_][A-Za-z0-9_.]*)\s*=\s*(.*)$", re.DOTALL)
_STRING = re.compile(r"\"\"\"(.*?)\"\"\"|\"([^\"\n]*)\"|'([^'\n]*)'", re.DOTALL)
_NUMBER = re.compile(r"[+-]?\d{1,20}")
_LONGEST_LIST = 1000  # lines


def parse(text: str) -> dict[str, Value]:
    """Return the settings of a qemu.conf; the last of equal keys wins, as in libvirt.

    Raises KvmhaError with the line that cannot be read.
    """
    return {item.key: item.value for item in _statements(split_lines(text))}


def edit(text: str, settings: Mapping[str, str | int | bool]) -> str:
    """Return ``text`` with ``settings``; everything else stays as it is."""
    desired = {key: scalar(value) for key, value in settings.items()}
    return settings_file.text_of(
        settings_file.edit(split_lines(text), desired, _statements, _setting)
    )


def diff(
    text: str, settings: Mapping[str, str | int | bool], name: str = "qemu.conf"
) -> list[Change]:
    """Return the changes that ``edit`` makes, in the file called ``name``.

    The daemon reads the file when it starts; running domains survive its restart, hence RELOAD.
    Passwords, such as ``vnc_password``, are not said.
    """
    desired = {key: scalar(value) for key, value in settings.items()}
    changes = differences(f"{name}:", parse(text), desired, Disruption.RELOAD)
    return [
        replace(change, **{side: _shown(change, getattr(change, side)) for side in ("old", "new")})
        for change in changes
    ]


def _shown(change: Change, value: Any) -> Any:
    text = ", ".join(value) if isinstance(value, tuple) else value
    return text if text is None or not is_secret(change.address.rpartition(":")[2]) else HIDDEN


def scalar(value: str | int | bool) -> Scalar:
    """Return a pillar value as qemu.conf has it: yes and no are 1 and 0."""
    return int(value) if isinstance(value, bool | int) else value


def _statements(lines: Sequence[str]) -> Iterator[Statement]:
    at = 0
    while at < len(lines):
        first = at
        text = lines[at]
        at += 1
        if not text.strip() or text.lstrip().startswith("#"):
            continue
        match = _KEY.match(text)
        if not match:
            raise KvmhaError(
                f"qemu.conf line {first + 1}: expected a setting, found {text.strip()!r}"
            )
        value = _value(match.group(2))
        while value is None and at < min(len(lines), first + _LONGEST_LIST):
            text += "\n" + lines[at]
            at += 1
            value = _value(text.split("=", 1)[1].strip())
        if value is None:
            raise KvmhaError(
                f"qemu.conf line {first + 1}: libvirt cannot read the value of {match.group(1)}",
                hint='write text as "text", a number as 1, a list as [ "a", "b" ]',
            )
        yield Statement(match.group(1), value, first, at)


def _value(text: str) -> Value | None:
    """Return the value that ``text`` holds, or None when it is incomplete or none at all."""
    text = text.strip()
    string = _STRING.match(text)
    if string and _is_rest(text[string.end() :]):
        return _unquoted(string)
    number = _NUMBER.match(text)
    if number and _is_rest(text[number.end() :]):
        return int(number.group(0))
    if not text.startswith("["):
        return None
    body = re.sub(r"^[ \t]*#.*$", "", text[1:], flags=re.MULTILINE)
    items: list[str] = []
    at = 0
    while True:
        at += len(body[at:]) - len(body[at:].lstrip(" \t\r\n,"))
        if body[at : at + 1] == "]":
            return tuple(items) if _is_rest(body[at + 1 :]) else None
        string = _STRING.match(body, at)
        if not string:
            return None
        items.append(_unquoted(string))
        at = string.end()


def _is_rest(text: str) -> bool:
    """Tell whether ``text`` is nothing, or a comment behind a value."""
    return not text.strip() or text.strip().startswith("#")


def _unquoted(match: re.Match[str]) -> str:
    return next(text for text in match.groups() if text is not None)


def _setting(key: str, value: Scalar) -> str:
    if isinstance(value, int):
        return f"{key} = {value}"
    return f"{key} = '{value}'" if '"' in value else f'{key} = "{value}"'  # without escapes
