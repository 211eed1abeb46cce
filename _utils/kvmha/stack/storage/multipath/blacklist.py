"""Which disks multipath's blacklist hides.

Source: multipath's blacklist.c. Each kind of entry is judged by itself: an exception for a WWID
does not bring back a disk that is hidden by its device name or its vendor.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping

from kvmha.core.immutable import immutable
from kvmha.stack.storage.multipath.format import Conf

_CLASSES = {
    "[:alnum:]": "a-zA-Z0-9",
    "[:alpha:]": "a-zA-Z",
    "[:blank:]": r" \t",
    "[:digit:]": "0-9",
    "[:lower:]": "a-z",
    "[:space:]": r"\s",
    "[:upper:]": "A-Z",
    "[:xdigit:]": "0-9a-fA-F",
}


@immutable
class DiskPath:
    """One path to a disk: the kernel's name (``sdb``), and what the disk says of itself."""

    devnode: str
    vendor: str
    product: str


def hiding(files: Mapping[str, Conf], facts: Mapping[str, str]) -> str:
    """Return file and entry that hide a disk with these ``facts`` of one kind; empty if none does.

    The kinds are ``wwid``, ``devnode``, and ``vendor`` with ``product``.
    """
    if any(_matching(files, "blacklist_exceptions", facts)):
        return ""
    return next(_matching(files, "blacklist", facts), "")


def hiding_all(files: Mapping[str, Conf], paths: Iterable[DiskPath]) -> str:
    """Return file and entry that hide the first of ``paths``, if all of them are hidden."""
    entries = [
        hiding(files, {"devnode": path.devnode})
        or hiding(files, {"vendor": path.vendor, "product": path.product})
        for path in paths
    ]
    return entries[0] if entries and all(entries) else ""


def _matching(files: Mapping[str, Conf], name: str, facts: Mapping[str, str]) -> Iterator[str]:
    for file, conf in files.items():
        devices = (
            inner for outer in conf.sections(name) for inner in conf.sections("device", outer)
        )
        for entry in (
            *({key: value} for key, value in conf.listed(name)),
            *map(conf.values, devices),
        ):
            if entry and all(key in facts and _matches(entry[key], facts[key]) for key in entry):
                yield f"{file}: " + ", ".join(f'{key} "{value}"' for key, value in entry.items())


def _matches(pattern: str, text: str) -> bool:
    """Match a POSIX regular expression; a leading ``!`` inverts it."""
    is_inverted = pattern.startswith("!")
    for name, characters in _CLASSES.items():
        pattern = pattern.replace(name, characters)
    try:
        return bool(re.search(pattern.removeprefix("!"), text)) != is_inverted
    except re.error:  # multipath reports it when the file is written
        return False
