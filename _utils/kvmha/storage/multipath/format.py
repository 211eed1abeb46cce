"""``multipath.conf``: sections in braces, ``key value`` a line.

What is not ours is kept, comments and order too. Source: multipath.conf(5): the opening brace is on
the line of the section's name, the closing one alone; values with blanks are in double quotes.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import partial

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Disruption, differences
from kvmha.core.settings_file import text_of

_OPEN = re.compile(r"([\w-]+)\s*\{\s*(?:[#!].*)?\Z")
_SETTING = re.compile(r'([\w-]+)\s+("(?:[^"]|"")*"|[^\s"#!]+)')
_FILE = "multipath.conf"
_GONE = "removed: another disk gets this alias"
Scalar = str | int | bool


@dataclass(frozen=True)
class Line:
    """A setting (``key`` and ``value``) or a section's begin, by the line's number.

    ``section`` holds the numbers of the lines that open the sections around it.
    """

    number: int
    key: str
    value: str
    section: tuple[int, ...]


@dataclass(frozen=True)
class DesiredConf:
    """What the pillar says of the file; ``aliases`` is WWID -> settings, ``alias`` among them."""

    defaults: Mapping[str, Scalar]
    blacklist: tuple[tuple[str, str], ...]
    aliases: Mapping[str, Mapping[str, Scalar]]


class Conf:
    """A parsed file. Raises KvmhaError, naming the line, where braces do not match."""

    def __init__(self, text: str) -> None:
        self.lines = text.splitlines()
        self.settings: list[Line] = []
        self.opened: dict[int, tuple[str, tuple[int, ...]]] = {}
        self.closed: dict[int, int] = {}
        self._parse()

    def sections(self, name: str, within: tuple[int, ...] = ()) -> list[tuple[int, ...]]:
        """Return the sections called ``name`` that are directly within another."""
        return [
            (*outer, number)
            for number, (title, outer) in self.opened.items()
            if title == name and outer == within
        ]

    def settings_in(self, section: tuple[int, ...]) -> Iterator[Line]:
        """Yield the settings that are directly in ``section``."""
        return (line for line in self.settings if line.section == section)

    def values(self, section: tuple[int, ...]) -> dict[str, str]:
        """Return the settings of ``section``; the last of equal keys counts."""
        return {line.key: line.value for line in self.settings_in(section)}

    def disk(self, wwid: str) -> tuple[int, ...] | None:
        """Return the section ``multipath`` of the disk ``wwid``, or None."""
        for outer in self.sections("multipaths"):
            for section in self.sections("multipath", outer):
                if self.values(section).get("wwid") == wwid:
                    return section
        return None

    def aliases(self) -> dict[str, str]:
        """Return WWID -> alias of all disks that have one."""
        sections = (s for o in self.sections("multipaths") for s in self.sections("multipath", o))
        disks = (self.values(section) for section in sections)
        return {disk["wwid"]: disk["alias"] for disk in disks if {"wwid", "alias"} <= disk.keys()}

    def _parse(self) -> None:
        around: tuple[int, ...] = ()
        for number, raw in enumerate(self.lines):
            text = raw.strip()
            if not text or text[0] in "#!":
                continue
            if match := _OPEN.match(text):
                self.opened[number] = (match[1], around)
                around = (*around, number)
            elif text[0] == "}":
                if not around:
                    raise KvmhaError(f"{_FILE}:{number + 1}: unmatched closing brace", hint=text)
                self.closed[around[-1]] = number
                around = around[:-1]
            elif match := _SETTING.match(text):
                self.settings.append(Line(number, match[1], _unquoted(match[2]), around))
        if around:
            raise KvmhaError(
                f"{_FILE}:{around[-1] + 1}: this section is never closed",
                hint="add the closing brace",
            )


def diff(text: str, desired: DesiredConf) -> tuple[Change, ...]:
    """Return what differs; addresses are ``multipath.conf:SECTION.KEY``. Needs a reload."""
    conf, compare = Conf(text), partial(differences, disruption=Disruption.RELOAD)
    defaults: dict[str, str] = {}
    for section in conf.sections("defaults"):
        defaults |= conf.values(section)
    changes = [*compare(f"{_FILE}:defaults.", defaults, _texts(desired.defaults))]
    lists = (
        {f"{key}[{value}]": value for key, value in side}
        for side in (_blacklist(conf), desired.blacklist)
    )
    changes += compare(f"{_FILE}:blacklist.", *lists)
    for wwid, settings in desired.aliases.items():
        disk = conf.disk(wwid)
        current = conf.values(disk) if disk else {}
        changes += compare(f"{_FILE}:multipaths[{wwid}].", current, _texts(settings))
    for wwid, alias in conf.aliases().items():
        if wwid not in desired.aliases and alias in _names(desired):
            changes += compare(f"{_FILE}:multipaths[{wwid}].", {"alias": alias}, {"alias": _GONE})
    return tuple(changes)


def edit(text: str, desired: DesiredConf) -> str:
    """Return ``text`` with everything of ``desired`` in it. An alias leaves its former disk."""
    for wwid, alias in Conf(text).aliases().items():
        if wwid not in desired.aliases and alias in _names(desired):
            text = without(text, alias)
    for key, value in desired.defaults.items():
        text = _put(text, ("defaults",), key, _text(value))
    for key, value in desired.blacklist:
        if (key, value) not in _blacklist(Conf(text)):
            text = _insert(text, ("blacklist",), [f'{key} "{value}"'])
    for wwid, settings in desired.aliases.items():
        if Conf(text).disk(wwid) is None:
            lines = ["multipath {", f'\twwid "{wwid}"', "}"]
            text = _insert(text, ("multipaths",), lines)
        for key, value in settings.items():
            text = _put_at(text, Conf(text).disk(wwid) or (), key, _text(value))
    return text


def without(text: str, alias: str) -> str:
    """Return ``text`` without the sections of disks that are called ``alias``."""
    conf = Conf(text)
    gone: set[int] = set()
    for outer in conf.sections("multipaths"):
        for section in conf.sections("multipath", outer):
            if conf.values(section).get("alias") == alias:
                gone.update(range(section[-1], conf.closed[section[-1]] + 1))
    return text_of(line for n, line in enumerate(conf.lines) if n not in gone)


def _names(desired: DesiredConf) -> set[str]:
    return {str(settings.get("alias")) for settings in desired.aliases.values()}


def _blacklist(conf: Conf) -> set[tuple[str, str]]:
    sections = conf.sections("blacklist")
    return {(line.key, line.value) for section in sections for line in conf.settings_in(section)}


def _put(text: str, names: tuple[str], key: str, value: str) -> str:
    conf = Conf(text)
    for section in reversed(conf.sections(*names)):
        if key in conf.values(section):
            return _put_at(text, section, key, value)
    return _insert(text, names, [f'{key} "{value}"'])


def _put_at(text: str, section: tuple[int, ...], key: str, value: str) -> str:
    conf = Conf(text)
    settings = [line for line in conf.settings_in(section) if line.key == key]
    lines = list(conf.lines)
    indent = "\t" * len(section)
    if not settings:
        lines.insert(conf.closed[section[-1]], f'{indent}{key} "{value}"')
    elif settings[-1].value != value:
        old = lines[settings[-1].number]
        lines[settings[-1].number] = f'{old[: len(old) - len(old.lstrip())]}{key} "{value}"'
    return text_of(lines)


def _insert(text: str, names: tuple[str], new: list[str]) -> str:
    """Put lines at the end of the last section of a name; make it where there is none."""
    conf = Conf(text)
    indented = [f"\t{line}" for line in new]
    lines = list(conf.lines)
    sections = conf.sections(*names)
    if sections:
        at = conf.closed[sections[-1][-1]]
        lines[at:at] = indented
    else:
        lines += [f"{names[0]} {{", *indented, "}"]
    return text_of(lines)


def _texts(settings: Mapping[str, Scalar]) -> dict[str, str]:
    return {key: _text(value) for key, value in settings.items()}


def _text(value: Scalar) -> str:
    return ("yes" if value else "no") if isinstance(value, bool) else str(value)


def _unquoted(value: str) -> str:
    return value[1:-1].replace('""', '"') if value.startswith('"') else value
