"""Types of agent parameters and Pacemaker options, and validation and comparison of values."""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import timedelta

from kvmha.core import values
from kvmha.core.errors import Problem
from kvmha.core.immutable import immutable

INFINITY = 1_000_000  # Pacemaker's numeric value of INFINITY (scores.h)
_INTEGER = re.compile(r"[+-]?\d{1,18}")
_PERCENTAGE = re.compile(r"(\d{1,9})(?:\.0*)?%")
_ISO_8601 = re.compile(r"P(?:(\d{1,9})D)?(?:T(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,9})S)?)?")
# Synonyms in Pacemaker: old and new names of roles, of fencing, of a policy.
_SYNONYMS = {
    "master": "promoted",
    "slave": "unpromoted",
    "poweroff": "off",
    "suicide": "fence",
}
# Type names in agent metadata -> ours. Any other type is a string.
_TYPES = {
    **dict.fromkeys(("integer", "int", "number", "numeric", "nonnegative_integer"), "integer"),
    **dict.fromkeys(("epoch_time", "long", "uint"), "integer"),
    **dict.fromkeys(("boolean", "bool"), "boolean"),
    **dict.fromkeys(("duration", "time", "second", "seconds", "timeout"), "duration"),
    **dict.fromkeys(("select", "enum", "enumeration", "list"), "select"),
    **{same: same for same in ("score", "percentage", "port")},
}


@immutable
class Parameter:
    """The metadata of one agent parameter or Pacemaker option.

    ``type`` is one of string, integer, boolean, duration, timeout (a duration that may be
    negative), score, percentage, port, select (one of ``choices``, case-sensitive) and enumeration
    (one of ``choices``, case-insensitive like Pacemaker's own options). ``unique`` names a group of
    parameters whose combined values must differ between resources. ``obsoletes`` is the parameter's
    older name. ``default`` is None if it is unknown.
    """

    type: str = "string"
    required: bool = False
    unique: str | None = None
    reloadable: bool = False
    default: str | None = None
    choices: tuple[str, ...] = ()
    deprecated: bool = False
    obsoletes: str | None = None


def type_of(name: str | None) -> str:
    """Map a type name from agent metadata to a ``Parameter.type``; unknown ones to string."""
    return _TYPES.get((name or "").strip().lower(), "string")


def same(kind: Parameter | str, value: str, other: str) -> bool:
    """Return True if two values are equivalent for ``kind``, a parameter or a type name.

    ``10``, ``10s`` and ``10000ms`` are the same duration, ``yes`` and ``1`` the same boolean,
    ``INFINITY`` and ``1000000`` the same score. Invalid values are compared as text.
    """
    return canonical(kind, value) == canonical(kind, other)


def canonical(kind: Parameter | str, text: str) -> str:
    """Normalize ``text`` for comparison by its type; return an invalid value unchanged."""
    read = _READERS.get(kind if isinstance(kind, str) else kind.type)
    try:
        return read(text.strip()) if read else text
    except ValueError:
        return text


def fits(parameter: Parameter, text: str) -> bool:
    """Return True if ``text`` is valid for the parameter's type, and among its choices if any."""
    try:
        _READERS.get(parameter.type, str)(text.strip())
    except ValueError:
        return False
    if not parameter.choices:
        return True
    return canonical(parameter, text) in {
        canonical(parameter, choice) for choice in parameter.choices
    }


def problem(parameter: Parameter, text: str, place: str) -> Problem | None:
    """Return a Problem if ``text`` is not a valid value of ``parameter``, otherwise None.

    These are not checked: an empty value (unset, to most agents), a placeholder (``$name``), and a
    reference to a secret (``lrm://``). The message does not quote the value, because any parameter
    may hold a password.
    """
    if not text.strip() or text.startswith(("$", "lrm://")) or fits(parameter, text):
        return None
    if parameter.choices:
        message = f"is not one of {', '.join(parameter.choices)}"
        return Problem(place, message, values.nearest(text, parameter.choices), "NOT_A_CHOICE")
    description, example = _TYPE_DESCRIPTIONS[parameter.type]
    if parameter.default and fits(parameter, parameter.default):
        example = parameter.default
    return Problem(place, f"is not a valid {description}", f"for example {example}", "WRONG_KIND")


def parse_duration(text: str) -> timedelta:
    """Parse a duration as Pacemaker does: with a unit, as bare seconds, or in ISO 8601.

    Raises ValueError for anything else.
    """
    match = _ISO_8601.fullmatch(text.strip().upper())
    if match and any(match.groups()):
        days, hours, minutes, seconds = (int(part or 0) for part in match.groups())
        return values.span(((days * 24 + hours) * 60 + minutes) * 60 + seconds, values.SECOND)
    return values.parse_duration(text, unit="s")


def duration_of(value: str | int | bool | None) -> timedelta | None:
    """Return the value of a Pacemaker option as a duration; None if it is not one."""
    try:
        return None if value is None else parse_duration(str(value))
    except ValueError:
        return None


def score(text: str) -> int:
    """Parse a score as Pacemaker does: values beyond a million are clamped to +/-INFINITY.

    Raises ValueError if ``text`` is not a score. Source: Pacemaker Explained, "Scores".
    """
    normalized = text.strip().upper().removeprefix("+")
    number = {"INFINITY": INFINITY, "-INFINITY": -INFINITY}.get(normalized)
    return max(-INFINITY, min(INFINITY, int(normalized) if number is None else number))


def score_text(score: int) -> str:
    """Return a score as Pacemaker writes it."""
    if abs(score) >= INFINITY:
        return "INFINITY" if score > 0 else "-INFINITY"
    return str(score)


def _integer(text: str) -> str:
    if not _INTEGER.fullmatch(text):
        raise ValueError(f"{text!r} is not an integer")
    return str(int(text))


def _port(text: str) -> str:
    number = _integer(text)
    if not 0 < int(number) < 65536:
        raise ValueError(f"{text!r} is not a port number")
    return number


def _boolean(text: str) -> str:
    # "ja" is true to agents: ocf_is_true of ocf-shellfuncs.
    return "true" if text.lower() == "ja" or values.boolean(text) else "false"


def _duration(text: str) -> str:
    return f"{parse_duration(text) // values.MILLISECOND}ms"


def _timeout(text: str) -> str:
    """Normalize a timeout. All negative ones mean "calculate it" (stonith-watchdog-timeout)."""
    return "-1" if text.startswith("-") and parse_duration(text[1:]) else _duration(text)


def _score(text: str) -> str:
    return str(score(text))


def _percentage(text: str) -> str:
    match = _PERCENTAGE.fullmatch(text)
    if not match:
        raise ValueError(f"{text!r} is not a percentage")
    return f"{int(match.group(1))}%"


def _enumeration(text: str) -> str:
    return _SYNONYMS.get(text.lower(), text.lower())


_READERS: dict[str, Callable[[str], str]] = {
    "integer": _integer,
    "port": _port,
    "boolean": _boolean,
    "duration": _duration,
    "timeout": _timeout,
    "score": _score,
    "percentage": _percentage,
    "enumeration": _enumeration,
}
# The name of each type in messages, and an example value.
_TYPE_DESCRIPTIONS = {
    "integer": ("integer", "5"),
    "port": ("port number", "3121"),
    "boolean": ("boolean", "true or false"),
    "duration": ("duration", "30s"),
    "timeout": ("duration", "30s"),
    "score": ("score", "100 or INFINITY"),
    "percentage": ("percentage", "80%"),
}
