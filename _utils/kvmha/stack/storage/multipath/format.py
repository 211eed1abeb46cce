"""``multipath.conf``: sections in braces, ``key value`` a line.

What is not ours is kept, comments and order too. The file is read as multipath's parser.c reads it,
which is more lenient than multipath.conf(5): a section begins at its name, with or without a brace,
and ends at a line that starts with a closing brace, or with the file.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import partial

from kvmha.core.immutable import immutable
from kvmha.core.plan import Change, Disruption, differences
from kvmha.core.settings_file import split_lines, text_of

_TOKEN = re.compile(r'"(?P<quoted>(?:[^"]|"")*)"?|[#!].*|[{}]|[^\s"#!{}]+')
# The sections that each section can have; "" is the file.
_SECTIONS = {
    "": ("defaults", "blacklist", "blacklist_exceptions", "devices", "multipaths", "overrides"),
    "blacklist": ("device",),
    "blacklist_exceptions": ("device",),
    "devices": ("device",),
    "multipaths": ("multipath",),
}
_FILE = "multipath.conf"
_GONE = "removed: another disk gets this alias"
Scalar = str | int | bool


@immutable
class Line:
    """A setting (``key`` and ``value``) or a section's begin, by the line's number.

    ``section`` holds the numbers of the lines that open the sections around it.
    """

    number: int
    key: str
    value: str
    section: tuple[int, ...]


@immutable
class DesiredConf:
    """What the pillar says of the file; ``disks`` is WWID -> settings, such as ``alias``.

    ``exceptions`` are the WWIDs that need an entry in ``blacklist_exceptions``.
    """

    defaults: Mapping[str, Scalar]
    blacklist: tuple[tuple[str, str], ...]
    disks: Mapping[str, Mapping[str, Scalar]]
    exceptions: tuple[str, ...] = ()


class Conf:
    """A parsed file. ``lines`` has the closing braces that are missing at its end."""

    def __init__(self, text: str) -> None:
        self.lines = split_lines(text)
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

    def defaults(self) -> dict[str, str]:
        """Return the settings of all sections ``defaults``."""
        return self._merged(self.sections("defaults"))

    def entries(self, wwid: str) -> list[tuple[int, ...]]:
        """Return the sections ``multipath`` of the disk ``wwid``; multipath merges them."""
        return [section for section in self._entries() if self.values(section).get("wwid") == wwid]

    def disk(self, wwid: str) -> dict[str, str]:
        """Return the settings of the disk ``wwid``."""
        return self._merged(self.entries(wwid))

    def aliases(self) -> dict[str, str]:
        """Return WWID -> alias of all disks that have one."""
        disks = (self.values(section) for section in self._entries())
        return {disk["wwid"]: disk["alias"] for disk in disks if {"wwid", "alias"} <= disk.keys()}

    def listed(self, name: str) -> list[tuple[str, str]]:
        """Return key and value of each line in the sections ``name``, such as ``blacklist``."""
        lines = (line for section in self.sections(name) for line in self.settings_in(section))
        return [(line.key, line.value) for line in lines]

    def _entries(self) -> list[tuple[int, ...]]:
        outers = self.sections("multipaths")
        return [section for outer in outers for section in self.sections("multipath", outer)]

    def _merged(self, sections: list[tuple[int, ...]]) -> dict[str, str]:
        return {key: value for section in sections for key, value in self.values(section).items()}

    def _parse(self) -> None:
        around: tuple[int, ...] = ()
        for number, line in enumerate(self.lines):
            key, *rest = _tokens(line) or [""]
            if key == "}" and around:
                self.closed[around[-1]] = number
                around = around[:-1]
            elif key in _SECTIONS.get(self.opened[around[-1]][0] if around else "", ()):
                self.opened[number] = (key, around)
                around = (*around, number)
            elif rest and key not in ("{", "}"):
                self.settings.append(Line(number, key, rest[0], around))
        for number in reversed(around):
            self.closed[number] = len(self.lines)
            self.lines.append("}")


def _tokens(line: str) -> list[str]:
    words = (match for match in _TOKEN.finditer(line) if match[0][0] not in "#!")
    return [
        word[0] if word["quoted"] is None else word["quoted"].replace('""', '"') for word in words
    ]


def diff(text: str, desired: DesiredConf) -> tuple[Change, ...]:
    """Return what differs; addresses are ``multipath.conf:SECTION.KEY``. Needs a reload."""
    conf, compare = Conf(text), partial(differences, disruption=Disruption.RELOAD)
    changes = [*compare(f"{_FILE}:defaults.", conf.defaults(), _texts(desired.defaults))]
    lists = (
        {f"{key}[{value}]": value for key, value in side}
        for side in (conf.listed("blacklist"), desired.blacklist)
    )
    changes += compare(f"{_FILE}:blacklist.", *lists)
    exceptions = {f"wwid[{wwid}]": _exactly(wwid) for wwid in desired.exceptions}
    changes += compare(f"{_FILE}:blacklist_exceptions.", {}, exceptions)
    for wwid, settings in desired.disks.items():
        changes += compare(f"{_FILE}:multipaths[{wwid}].", conf.disk(wwid), _texts(settings))
    for wwid, alias in _passed_on(conf, desired):
        changes += compare(f"{_FILE}:multipaths[{wwid}].", {"alias": alias}, {"alias": _GONE})
    return tuple(changes)


def edit(text: str, desired: DesiredConf) -> str:
    """Return ``text`` with everything of ``desired`` in it. An alias leaves its former disk."""
    for _, alias in _passed_on(Conf(text), desired):
        text = without(text, alias)
    for key, value in desired.defaults.items():
        text = _put(text, ("defaults",), key, _text(value))
    for key, value in desired.blacklist:
        if (key, value) not in Conf(text).listed("blacklist"):
            text = _insert(text, ("blacklist",), [f'{key} "{value}"'])
    for wwid in desired.exceptions:
        text = _insert(text, ("blacklist_exceptions",), [f'wwid "{_exactly(wwid)}"'])
    for wwid, settings in desired.disks.items():
        if not Conf(text).entries(wwid):
            lines = ["multipath {", f'\twwid "{wwid}"', "}"]
            text = _insert(text, ("multipaths",), lines)
        for key, value in settings.items():
            text = _put_at(text, Conf(text).entries(wwid)[-1], key, _text(value))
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


def overridden(text: str, desired: DesiredConf) -> list[str]:
    """Return the settings of ``desired`` that ``text``, a file read later, changes."""
    conf = Conf(text)
    parts = [("defaults.", conf.defaults(), desired.defaults)]
    parts += [(f"multipaths[{wwid}].", conf.disk(wwid), own) for wwid, own in desired.disks.items()]
    return [
        f"{prefix}{key}"
        for prefix, later, own in parts
        for key, value in _texts(own).items()
        if later.get(key, value) != value
    ]


def _passed_on(conf: Conf, desired: DesiredConf) -> list[tuple[str, str]]:
    """Return WWID and alias of the disks whose alias goes to another disk."""
    names = {wwid: str(own["alias"]) for wwid, own in desired.disks.items() if "alias" in own}
    aliases = conf.aliases().items()
    return [
        (wwid, alias) for wwid, alias in aliases if wwid not in names and alias in names.values()
    ]


def _exactly(wwid: str) -> str:
    return "^" + re.sub(r"[.\[\\()*+?{|^$]", r"\\\g<0>", wwid) + "$"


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
