"""Parsing and formatting of durations, times, sizes, booleans and option names."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable
from datetime import datetime, timedelta, timezone

# A duration is a ``timedelta`` of whole milliseconds. ``time // SECOND`` is a count, rounded down.
ZERO = timedelta(0)
MILLISECOND = timedelta(milliseconds=1)
SECOND = timedelta(seconds=1)
MINUTE = timedelta(minutes=1)
_LONGEST = timedelta(days=365_000)  # far enough below ``timedelta.max`` for sums of timeouts
# The units of durations, in milliseconds.
MS_PER = {
    "us": 0.001,
    "usec": 0.001,
    "ms": 1,
    "msec": 1,
    "s": 1000,
    "sec": 1000,
    "m": 60_000,
    "min": 60_000,
    "h": 3_600_000,
    "hr": 3_600_000,
    "d": 86_400_000,
}
# With the units that people write, but Pacemaker and corosync do not read.
TYPED_MS_PER = MS_PER | {
    **dict.fromkeys(("second", "seconds"), MS_PER["s"]),
    **dict.fromkeys(("minute", "minutes"), MS_PER["m"]),
    **dict.fromkeys(("hour", "hours"), MS_PER["h"]),
    **dict.fromkeys(("day", "days"), MS_PER["d"]),
    **dict.fromkeys(("w", "week", "weeks"), 7 * MS_PER["d"]),
}
_TERM = re.compile(rf"(\d{{1,15}}(?:\.\d{{1,9}})?)\s*({'|'.join(TYPED_MS_PER)})(?![a-z])\s*")
_TERMS = re.compile(f"(?:{_TERM.pattern})+")
_DURATION = re.compile(rf"^(\d{{1,15}}(?:\.\d{{1,9}})?)\s*({'|'.join(MS_PER)})?$")
# As ctime(3) writes it, the day of the week or not: Fri Nov 27 20:06:40 2026.
_CTIME = re.compile(r"(?:\w{3} )?(\w{3}) +(\d{1,2}) (\d\d:\d\d:\d\d) (\d{4})")
_MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")
MIB = 1024**2
SECTOR = 512
# The letters of sizes: each is 1024 times the one before.
POWERS = "KMGTP"
_SIZE = re.compile(
    rf"^(\d{{1,15}}(?:\.\d{{1,9}})?)\s*([{POWERS}]?)(i?B|(?<=[A-Z])i)?$", re.IGNORECASE
)
# Options of Pacemaker that were renamed: new names, and those that every release since 2.0 reads.
RENAMED_OPTIONS = {
    "fencing-enabled": "stonith-enabled",
    "fencing-action": "stonith-action",
    "fencing-timeout": "stonith-timeout",
    "fencing-watchdog-timeout": "stonith-watchdog-timeout",
    "fencing-max-attempts": "stonith-max-attempts",
    "fencing-reaction": "fence-reaction",
    "stop-removed-resources": "stop-orphan-resources",
    "cancel-removed-actions": "stop-orphan-actions",
    "crmd-integration-timeout": "join-integration-timeout",
    "crmd-finalization-timeout": "join-finalization-timeout",
    "crmd-transition-delay": "transition-delay",
    "master-max": "promoted-max",
    "master-node-max": "promoted-node-max",
}
_TRUE = {"true", "yes", "on", "y", "1"}
_FALSE = {"false", "no", "off", "n", "0"}


def is_file_name(text: str) -> bool:
    """Return True if ``text`` is a printable file name that cannot lead out of its folder."""
    return text not in ("", ".", "..") and text.isprintable() and not {"/", "\\"} & {*text}


class NoUnit(ValueError):
    """A duration was given as a bare number, but a unit is required."""


def parse_duration(text: str | int | float, *, unit: str | None = None) -> timedelta:
    """Parse a duration such as ``5s``, ``500ms`` or ``2min``, rounded to milliseconds.

    ``unit`` applies to a bare number. Without it, a bare number other than 0 raises NoUnit, since
    corosync reads it as milliseconds and Pacemaker as seconds. Other invalid text raises
    ValueError. ``1w``, ``2 days`` and ``1h30m`` are valid only without ``unit``, since no program
    reads them so.
    """
    lowered = str(text).strip().lower()
    if unit is None and _TERMS.fullmatch(lowered):
        terms = (float(number) * TYPED_MS_PER[name] for number, name in _TERM.findall(lowered))
        return span(round(sum(terms)), MILLISECOND)
    match = _DURATION.match(lowered)
    if not match:
        raise ValueError(f"{text!r} is not a duration such as 5s, 500ms or 2min")
    suffix = match.group(2) or unit
    if suffix is None:
        if float(match.group(1)) == 0:
            return ZERO
        raise NoUnit(f"{text!r} has no unit: write {text}s or {text}ms")
    return span(round(float(match.group(1)) * MS_PER[suffix]), MILLISECOND)


def span(count: int, unit: timedelta) -> timedelta:
    """Return ``count`` times ``unit``, clamped to a thousand years to prevent an overflow."""
    most = _LONGEST // unit
    return max(-most, min(count, most)) * unit


def duration(time: timedelta) -> str:
    """Format ``time`` in whole seconds, or else in milliseconds: ``5s``, ``1500ms``."""
    return f"{time // MILLISECOND}ms" if time % SECOND else f"{time // SECOND}s"


def whole_seconds(time: timedelta) -> int:
    """Return ``time`` in whole seconds, rounded up so that a timeout never gets shorter."""
    return -(-time // SECOND)


def rounded_down(time: timedelta, unit: timedelta) -> timedelta:
    """Return ``time`` rounded down to a multiple of ``unit``."""
    return time // unit * unit


def timestamp(text: str | None) -> float | None:
    """Return a time that Pacemaker wrote, in seconds since 1970; None for anything else.

    Its tools write ISO 8601, with a blank before the time and before the zone, or ctime(3).
    Without a zone it is local time (``crm_time_new``).
    """
    written = (text or "").strip()
    try:
        if match := _CTIME.fullmatch(written):
            month = _MONTHS.index(match[1]) + 1
            written = f"{match[4]}-{month:02}-{int(match[2]):02} {match[3]}"
        day, _, rest = written.replace("T", " ").partition(" ")
        clock = rest.replace(" ", "").replace("Z", "+00:00")
        return datetime.fromisoformat(f"{day} {clock}".strip()).timestamp()
    except ValueError:
        return None


def utc(seconds: float, form: str = "%Y-%m-%d %H:%M:%S UTC") -> str:
    """Return seconds since 1970 as a time in UTC; ``form`` is that of strftime(3)."""
    return datetime.fromtimestamp(seconds, timezone.utc).strftime(form)


def age(seconds: float) -> str:
    """Format a time span in its two largest units: ``12 s``, ``3 h 12 min``, ``2 d``.

    A negative span gives ``0 s``.
    """
    left = max(int(seconds), 0)
    parts = []
    for unit, length in (("d", 86_400), ("h", 3600), ("min", 60), ("s", 1)):
        count, left = divmod(left, length)
        parts.append(f"{count} {unit}" if count else "")
    first = next((place for place, part in enumerate(parts) if part), 3)
    return " ".join(filter(None, parts[first : first + 2])) or "0 s"


def size_bytes(text: str | int) -> int:
    """Return a size such as ``2GiB`` or ``512M`` in bytes; K, M, G, T, P are binary.

    Raises ValueError for anything else, a bare number included: its unit would be a guess.
    """
    match = _SIZE.match(str(text).strip())
    if not match or not (match.group(2) or match.group(3)):
        raise ValueError(f"{text!r} is not a size such as 512MiB or 20GiB")
    power = f" {POWERS}".index(match.group(2).upper() or " ")
    return int(float(match.group(1)) * 1024**power)


def size(count: int) -> str:
    """Return bytes in the largest unit that divides them: ``32MiB``, ``1000B``."""
    for power, unit in ((4, "TiB"), (3, "GiB"), (2, "MiB"), (1, "KiB")):
        if count and count % 1024**power == 0:
            return f"{count // 1024**power}{unit}"
    return f"{count}B"


def rounded_up(count: int, step: int = SECTOR) -> int:
    """Return bytes rounded up to a multiple of ``step``, as QEMU does with the size of a disk."""
    return -(-count // step) * step


def rounded_size(count: int) -> str:
    """Format bytes as a rounded size for display: ``15.6GiB``, ``700MiB``, ``21KiB``."""
    if count < MIB:
        return f"{-(-count // 1024)}KiB"
    return f"{count / 1024**3:.1f}GiB" if count >= 1024**3 else f"{count // MIB}MiB"


def boolean(text: str | bool | int) -> bool:
    """Parse a boolean as corosync, Pacemaker and YAML spell it; raise ValueError otherwise."""
    normalized = str(text).strip().lower()
    if normalized in _TRUE:
        return True
    if normalized in _FALSE:
        return False
    raise ValueError(f"{text!r} is neither true nor false")


def canonical(text: str | int | bool) -> str:
    """Normalize a value of the cluster's configuration, so that equivalent values compare equal.

    To Pacemaker, ``10``, ``10s`` and ``10000ms`` are the same, and so are ``yes`` and ``true``.
    """
    stripped = str(text).strip()
    lowered = stripped.lower()
    if lowered in (_TRUE | _FALSE) - {"1", "0"}:
        return "true" if lowered in _TRUE else "false"
    match = _DURATION.match(lowered)
    if match and match.group(2):
        us = round(float(match.group(1)) * MS_PER[match.group(2)] * 1000)
        if us % 1000:
            return f"{us}us"
        return str(us // 1_000_000) if us % 1_000_000 == 0 else f"{us // 1000}ms"
    return stripped


def canonical_name(name: str) -> str:
    """Map a renamed Pacemaker option to the name that every release since 2.0 accepts.

    For example, Pacemaker 3.0.2 renamed ``stonith-enabled`` to ``fencing-enabled``, and reads both
    names. Pacemaker 2 renamed the options of 1.1 that begin with ``crmd-``, and also reads both.
    """
    return RENAMED_OPTIONS.get(name, name)


def pairs(text: str, mark: str = "=") -> dict[str, str]:
    """Parse lines such as ``key=value`` into a dict; skip lines without the separator ``mark``."""
    parts = (line.partition(mark) for line in text.splitlines())
    return {key.strip(): value.strip() for key, sign, value in parts if sign}


def nearest(value: str, known: Iterable[str], cutoff: float = 0.6) -> str:
    """Return the hint ``did you mean ...`` with the closest ``known`` name, or an empty string."""
    lowered = {name.lower(): name for name in known}
    close = difflib.get_close_matches(value.lower(), lowered, n=1, cutoff=cutoff)
    return f"did you mean {lowered[close[0]]!r}?" if close else ""
