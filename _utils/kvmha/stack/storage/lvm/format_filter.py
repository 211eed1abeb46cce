"""Device filters of lvm.conf: lists of ``a|REGEX|`` and ``r|REGEX|``.

Source: lvm.conf(5), ``devices/filter``, and lib/filters/filter-regex.c.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

_CLOSING = {"(": ")", "[": "]", "{": "}"}
_STRING_OR_COMMENT = re.compile(r""""((?:\\.|[^"\\])*)"|'([^']*)'|#[^\n]*""")
# Matches the partitions of a disk. This ending also marks a pattern as written by kvmha.
_ENDING = "([-_]part[0-9]+)?$|"
# Matches no device. When udev runs pvscan, LVM applies the filter to a disk's symbolic links only
# if an accepting pattern contains /dev/disk/ (_filter_contains_symlink in filter-regex.c).
MATCH_LINKS = "a|^/dev/disk/kvmha-match-links$|"
_OURS = re.compile(rf'"(?:r\|\^[^"]*{re.escape(_ENDING)}|{re.escape(MATCH_LINKS)})"\s*,?')


def parse(value: str) -> list[str]:
    """Return the patterns of a filter, given as it is written in lvm.conf."""
    strings = (double or single for double, single in _STRING_OR_COMMENT.findall(value))
    return [string for string in strings if string]


def render(patterns: Iterable[str]) -> str:
    """Return ``patterns`` as a value for lvm.conf."""
    return "[ " + ", ".join(f'"{pattern}"' for pattern in patterns) + " ]"


def hiding(device: str) -> str:
    """Return the pattern that rejects ``device`` and its partitions."""
    literal = re.sub(r"[.+*?()$]", r"[\g<0>]", device)
    literal = re.sub(r'[\\|^"]', ".", literal)
    # udev names a partition of dm-uuid-mpath-WWID dm-uuid-part1-mpath-WWID.
    return f"r|^{literal.replace('/dm-uuid-', '/dm-uuid-(part[0-9]+-)?')}{_ENDING}"


def is_ours(pattern: str) -> bool:
    """Return True for a pattern made by ``hiding``, and for MATCH_LINKS."""
    return bool(_OURS.fullmatch(f'"{pattern}"'))


def with_ours(value: str, ours: Sequence[str]) -> str | None:
    """Return the filter ``value`` with ``ours`` first, in place of kvmha's earlier patterns.

    The other patterns and their comments are kept as written. None if no pattern is left.
    """
    rest = _OURS.sub("", value).removeprefix("[").removesuffix("]").strip(" ")
    if not parse(rest):
        return render(ours) if ours else None
    return "[ " + "".join(f'"{pattern}", ' for pattern in ours) + f"{rest} ]"


def regex(pattern: str) -> re.Pattern[str] | None:
    """Return the regular expression of ``pattern``; None if LVM could not read the pattern."""
    if len(pattern) < 4 or pattern[0] not in "ar" or '"' in pattern.replace('\\"', ""):
        return None
    if pattern[-1] != _CLOSING.get(pattern[1], pattern[1]):
        return None
    # LVM's expressions have no counted repeats, and no classes such as \d.
    text = pattern[2:-1].replace("\\\\", "\\")
    text = re.sub(r"\\(.)|([{}])", lambda match: re.escape(match[1] or match[2]), text)
    try:
        return re.compile(text)
    except (re.error, RecursionError):
        return None


def accepts(patterns: Sequence[str], names: Iterable[str]) -> bool:
    """Return True if LVM scans the device that has these ``names``.

    The first pattern that matches decides for each name. One accepted name is enough; without
    one, one rejected name hides the device.
    """
    verdicts = {_verdict(patterns, name) for name in names}
    return "a" in verdicts or "r" not in verdicts


def _verdict(patterns: Sequence[str], name: str) -> str:
    for pattern in patterns:
        if (compiled := regex(pattern)) and compiled.search(name):
            return pattern[0]
    return ""
