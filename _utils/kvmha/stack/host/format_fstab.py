"""Edits single lines of /etc/fstab (fstab(5)), and parses the kernel's mount tables."""

from __future__ import annotations

import re

from kvmha.core.immutable import immutable
from kvmha.core.plan import Change
from kvmha.core.settings_file import split_lines, text_of

_OCTAL = re.compile(r"\\([0-7]{3})")
# The kernel escapes only space, tab, newline and backslash: a name may have any other blank.
_MOUNTED = re.compile(r"^([^ \n]*) ([^ \n]+) ([^ \n]+) ([^ \n]+)", re.MULTILINE)
_MOUNTINFO = re.compile(r"^(\d+) \d+ (\d+:\d+) [^ ]+ ([^ ]+) .*? - [^ ]+ ([^ ]*) ", re.MULTILINE)


@immutable
class Mount:
    """A line of /proc/self/mountinfo (proc(5)). ``number`` is the device's, as ``MAJOR:MINOR``."""

    id: str
    number: str
    point: str
    source: str


def diff(text: str, mount: str, desired: str | None) -> tuple[Change, ...]:
    """Return the change that makes ``desired`` the line for ``mount``; None removes the line."""
    old = next((line for line in split_lines(text) if _mount(line) == mount), None)
    if (old.split() if old else None) == (desired.split() if desired else None):
        return ()
    return (Change.between(f"fstab:{mount}", old, desired),)


def changed(text: str, mount: str, desired: str | None) -> str:
    """Return the fstab ``text`` with ``desired`` as the line for ``mount``; None removes it."""
    lines = split_lines(text)
    place = next((n for n, line in enumerate(lines) if _mount(line) == mount), len(lines))
    rest = (line for line in lines[place:] if _mount(line) != mount)
    return text_of([*lines[:place], *([] if desired is None else [desired]), *rest])


def mounts(text: str) -> dict[str, dict[str, str]]:
    """Return mount point -> ``device`` and ``type``, from /proc/self/mounts."""
    return {
        unescape(point): {"device": unescape(source), "type": kind}
        for source, point, kind, _ in _MOUNTED.findall(text)
    }


def mountinfo(text: str) -> list[Mount]:
    """Return the mounts in /proc/self/mountinfo, the oldest first."""
    return [Mount(*map(unescape, fields)) for fields in _MOUNTINFO.findall(text)]


def options(text: str, mount: str) -> list[str]:
    """Return the options of the filesystem at ``mount``, from /proc/self/mounts."""
    table = {unescape(row[2]): row[4] for row in _MOUNTED.finditer(text)}
    return str(table.get(mount, "")).split(",")


def unescape(text: str) -> str:
    """Decode the kernel's octal escapes in a path, such as the one for a space."""
    return _OCTAL.sub(lambda match: chr(int(match[1], 8)), text)


def _mount(line: str) -> str:
    fields = line.split()
    return fields[1] if len(fields) > 1 and not fields[0].startswith("#") else ""
