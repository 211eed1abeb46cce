"""Validation and conversion of a single value from the pillar, YAML or a Uyuni form."""

from __future__ import annotations

import ipaddress
import math
import re
import unicodedata
from collections.abc import Callable, Mapping, Sequence
from datetime import timedelta
from typing import Any, TypeVar, cast

from kvmha.core import values
from kvmha.model.schema.fields import Meta

_Amount = TypeVar("_Amount", int, timedelta)

MASK = "**********"
# The error code for text that needs quotes, because YAML reads it as another type.
UNQUOTED = "UNQUOTED"
# A number with a unit whose point may separate thousands: 8.192MiB.
THOUSANDS = re.compile(r"\s*[1-9]\d{0,2}\.\d{3}\s*([A-Za-z])")
_COMMA = re.compile(r"\d,(\d+)")
_MONTHS = re.compile(r"\d\s*(mo|y)", re.IGNORECASE)
_PER_SECOND = re.compile(r"\s*(/s(ec)?|(?<=B)ps)\s*\Z")
_BITS = re.compile(r"\s*(\d{1,15}(?:\.\d{1,9})?)\s*([kKmMgG])i?(b|[bB]its?|bps)\s*\Z")
_TIME_OF_DAY = re.compile(r"\s*([01]?\d|2[0-3]):([0-5]\d)\s*\Z")
_BASE_60 = range(60, 24 * 60)  # YAML reads 1:00 to 23:59 as these numbers
_NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]*\Z")
_ATTRIBUTE = re.compile(r"(\{[^{}\s]+\})?[A-Za-z_][\w.-]*\Z")
_NOT_XML = re.compile(r"[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
_WHOLE = re.compile(r"[+-]?\d{1,15}(\.0*)?\Z")
_VISIBLE = re.compile(r"[ -~]*\Z")
# Unicode categories that are invisible, or that some programs treat as the end of a line.
_HIDDEN = ("Cc", "Cf", "Zl", "Zp", "Zs")
_EXACT = 2**53  # larger integers lose digits if JSON stores them as floats
_BOOLEAN_SPELLINGS = (("on", "off"), ("yes", "no"))
_QUOTES = "put it in quotes, exactly as it is written in the pillar"
_UNITS = ("ms", "s", "min")
_ALIKE = 3  # a hint offers each unit that fits the typical value within this factor of the best


class Unreadable(Exception):
    """A value is invalid for its type. The caller adds the key to make a Problem of it."""

    def __init__(self, message: str, hint: str = "", code: str = "WRONG_KIND") -> None:
        super().__init__(message)
        self.message = message
        self.hint = hint
        self.code = code


def read(value: Any, meta: Meta) -> Any:
    """Convert ``value`` to the type that ``meta`` declares; raise Unreadable if it is invalid."""
    parsed = _READERS[meta.kind](value, meta)
    if meta.choices and not isinstance(parsed, dict) and parsed not in meta.choices:
        raise _choice_error(parsed, meta)
    return parsed


def is_list(value: Any) -> bool:
    """Return True if ``value`` is a sequence other than a string or bytes."""
    return isinstance(value, Sequence) and not isinstance(value, (str, bytes))


def is_masked(value: Any) -> bool:
    """Return True if ``value`` is the placeholder with which Salt 3008's ``pillar.get`` hides data.

    The result is also True for a mapping that has this placeholder among its values.
    """
    if isinstance(value, str):
        return value == MASK
    return isinstance(value, Mapping) and MASK in value.values()


def example(meta: Meta) -> str:
    """Return the hint ``for example ...``, with one item for a list; empty without an example."""
    shown = meta.example[0] if meta.many and is_list(meta.example) else meta.example
    return f"for example {shown}" if shown is not None else ""


def described(value: Any, meta: Meta | None = None) -> str:
    """Describe ``value`` for an error message, such as ``a list`` or ``a string of 8 characters``.

    The value itself is shown only if it is a boolean, or if ``meta`` shows that it cannot be a
    password. Even a key that expects a mapping can leak one: by mistake, the whole content of the
    mapping may have been written as one string.
    """
    if value is None:
        return "nothing"
    if isinstance(value, Mapping):
        return "a mapping"
    if is_list(value):
        return "a list"
    if isinstance(value, bool) or (meta and meta.is_quotable):
        return f"{value!r}" if isinstance(value, (str, int, float)) else f"'{value}'"
    if isinstance(value, str):
        return f"a string of {len(value)} characters"
    return "a number" if isinstance(value, (int, float)) else "a date"


def one_line(text: str) -> str:
    """Return ``text``; raise Unreadable if it contains a line break or an invisible character.

    This is the only guard for all generated files that have one value per line. No-break spaces and
    Unicode line separators come with text that is copied from a web page.
    """
    if _VISIBLE.match(text):
        return text
    for char in text:
        if char != " " and unicodedata.category(char) in _HIDDEN:
            hint = "type it on one line, with ordinary spaces"
            raise Unreadable(f"contains {_character(char)}", hint, "HIDDEN_CHARACTER")
    return text


def _character(char: str) -> str:
    """Name a character for a message: ``a line break``, ``U+00A0 NO-BREAK SPACE``."""
    if char in "\r\n":
        return "a line break"
    return f"U+{ord(char):04X} {unicodedata.name(char, 'control character')}"


def _choice_error(value: Any, meta: Meta) -> Unreadable:
    """Return the error for a value that is not among its field's choices.

    The hint does not suggest YAML quotes, because they would not make the value valid.
    """
    text = ("yes" if value else "no") if isinstance(value, bool) else str(value)
    listed, description = ", ".join(filter(None, meta.choices)), described(value, meta)
    message = f"expected one of {listed}, found {description}"
    if isinstance(value, str):
        message = f"{description} is not one of {listed}"
    hint = values.nearest(text, meta.choices) or "use one of these values"
    return Unreadable(message, hint, "NOT_A_CHOICE")


def _not_text_error(value: Any, meta: Meta, expected: str = "text") -> Unreadable:
    """Return the error for a value that should be text, but that YAML has read as another type.

    The original spelling is lost: YAML reads ``no`` like ``off``, and ``007`` like ``7``. The hint
    does not suggest quotes for a path or an address, because they would not make it valid.
    """
    if meta.choices:
        return _choice_error(value, meta)
    message = f"expected {expected}, found {described(value, meta)}"
    if _is_compound(value) or meta.kind in ("address", "path", "device") or ":" in meta.xml:
        return Unreadable(message, example(meta))
    return Unreadable(message, _QUOTES, UNQUOTED)


def _read_text(value: Any, meta: Meta) -> str:
    if isinstance(value, bool):  # YAML takes a bare on, off, yes and no for booleans
        spellings = ("on", "yes") if value else ("off", "no")
        value = next((spelling for spelling in spellings if spelling in meta.choices), value)
    if not isinstance(value, str):
        raise _not_text_error(value, meta)
    return _check_xml_characters(one_line(value.strip()))


def _read_word(value: Any, meta: Meta) -> str:
    if isinstance(value, bool):
        return _boolean_text(value, meta)
    if isinstance(value, float) and value.is_integer() and abs(value) < _EXACT:
        value = int(value)
    lost = isinstance(value, float) and (abs(value) >= _EXACT or not math.isfinite(value))
    if lost or not isinstance(value, (str, int, float)):
        raise _not_text_error(value, meta, "a single value")
    text = _check_xml_characters(str(value))
    if not (meta.xml or meta.lines):
        text = one_line(text.strip())
    if meta.one_line and "\n" in (text := text.rstrip("\r\n")):
        raise Unreadable("contains a line break", "type it on one line", "HIDDEN_CHARACTER")
    if ":" in meta.xml and text.count(":") not in (1, 2):
        raise Unreadable("is not a valid agent name", example(meta), "BAD_AGENT")
    return text


def _boolean_text(value: bool, meta: Meta) -> str:
    """Return a YAML boolean as text in its field's spelling, such as ``on`` or ``true``.

    Raises Unreadable if the field takes no boolean: ``id: no`` is a name that YAML has misread.
    """
    if holds_truths(meta):
        return str(value).lower()
    for spellings in _BOOLEAN_SPELLINGS:
        if meta.example in spellings:
            return spellings[0] if value else spellings[1]
    raise _not_text_error(value, meta)


def holds_truths(meta: Meta) -> bool:
    """Return True if a field of the kind ``word`` accepts true and false as values."""
    return isinstance(meta.example, bool) or meta.xml.endswith("@value")


def _is_compound(value: Any) -> bool:
    return value is None or isinstance(value, Mapping) or is_list(value)


def _check_xml_characters(text: str) -> str:
    if bad := _NOT_XML.search(text):
        raise Unreadable(f"contains {bad[0]!r}, which XML does not allow", "remove it")
    return text


def _read_name(value: Any, meta: Meta) -> str:
    text = _read_text(value, meta)
    foreign = next((char for char in text if char.isalnum() and not char.isascii()), "")
    if foreign:
        hint = "retype it with ASCII letters and digits"
        raise Unreadable(f"{text!r} contains {_character(foreign)}", hint, "BAD_NAME")
    if not _NAME.match(text):
        raise Unreadable(
            f"{text!r} cannot be part of an id in Pacemaker's configuration",
            "use letters, digits, '.', '-' and '_', and start with a letter or digit",
            "BAD_NAME",
        )
    return text


def _read_integer(value: Any, meta: Meta) -> int:
    whole = not isinstance(value, bool) and isinstance(value, (int, float, str))
    if not whole or not _WHOLE.match(str(value).strip()):
        raise Unreadable(f"expected an integer, found {described(value, meta)}", example(meta))
    return _within(int(str(value).strip().partition(".")[0]), meta)


def _read_hour(value: Any, meta: Meta) -> int:
    if isinstance(value, str) and (time := _TIME_OF_DAY.match(value)):
        hour, minute = int(time[1]), int(time[2])
    elif isinstance(value, int) and value in _BASE_60:
        hour, minute = divmod(value, 60)
        if value % 100 == 0:
            message = f"is ambiguous: YAML reads {hour}:{minute:02} and {value:04} alike"
            raise Unreadable(message, f"write {hour} or {value // 100}")
    else:
        return _read_integer(value, meta)
    if minute:
        raise Unreadable(f"{hour}:{minute:02} is not a whole hour", f"write {hour}")
    return hour


def _read_boolean(value: Any, meta: Meta) -> bool:
    try:
        return values.boolean(value)
    except ValueError:
        raise Unreadable(
            f"expected true or false, found {described(value, meta)}", "write true or false"
        ) from None


def _read_duration(value: Any, meta: Meta) -> timedelta:
    is_number = isinstance(value, (int, float)) and not isinstance(value, bool)
    text = f"{value:.15g}" if is_number else value
    try:
        time = values.parse_duration(text)
    except values.NoUnit:
        hint = _unit_hint(text.strip(), meta) or example(meta)
        raise Unreadable(f"{text!r} has no unit", hint, "BAD_DURATION") from None
    except ValueError:
        _refuse_comma(value, "BAD_DURATION")
        if isinstance(value, str) and _MONTHS.search(value):
            message = f"{value!r} is not exact, because months and years differ in length"
            raise Unreadable(message, "write 30d or 365d for each", "BAD_DURATION") from None
        message = f"expected a duration, found {described(value, meta)}"
        raise Unreadable(message, example(meta), "BAD_DURATION") from None
    if not time and meta.minimum != values.ZERO:
        raise Unreadable(f"{value!r} is not a positive duration", example(meta), "OUT_OF_RANGE")
    return _within(time, meta, values.duration)


def _refuse_comma(value: Any, code: str) -> None:
    """Raise Unreadable for a number with a comma, which may be decimal or separate thousands."""
    if isinstance(value, str) and (comma := _COMMA.search(value)):
        hint = f"write {value.replace('.', '').replace(',', '.')}"
        if len(comma[1]) == len("000"):
            hint = f"if it separates thousands, write {value.replace(',', '')}; else use a point"
        raise Unreadable(f"{value!r} has a comma in its number", hint, code)


def _unit_hint(number: str, meta: Meta) -> str:
    """Return a hint that suggests the units which bring ``number`` close to the typical value.

    The hint is empty if the number rounds to zero in every unit.
    """
    usual = usual_time(meta)
    times = {f"{number}{unit}": values.parse_duration(f"{number}{unit}") for unit in _UNITS}
    apart = {text: max(time / usual, usual / time) for text, time in times.items() if time}
    offered = [text for text in apart if apart[text] <= _ALIKE * min(apart.values())]
    return f"write {' or '.join(offered)}" if offered else ""


def usual_time(meta: Meta) -> timedelta:
    """Return the typical value of a duration field, which is its example."""
    return values.parse_duration(meta.example)


def is_bare_size(value: Any, meta: Meta) -> bool:
    """Return True if ``value`` has no unit, and this field reads it as MiB."""
    return isinstance(value, int) and value in meta.bare_mib


def _read_size(value: Any, meta: Meta) -> int:
    if is_bare_size(value, meta):
        return int(value) * values.MIB
    try:
        size = values.size_bytes(value)
    except ValueError:
        _refuse_comma(value, "BAD_SIZE")
        message = f"expected a size with a unit, found {described(value, meta)}"
        raise Unreadable(message, example(meta), "BAD_SIZE") from None
    if size <= 0:
        raise Unreadable(f"{value!r} is not a positive size", example(meta), "OUT_OF_RANGE")
    # Nobody means thousandths of a MiB. Those of a GiB may be meant.
    if (point := THOUSANDS.match(value)) and point[1] in "bBkKmM" and size % 1024:
        hint = f"if the point separates thousands, write {value.replace('.', '')}"
        raise Unreadable(f"{value!r} is not a whole number of KiB", hint, "BAD_SIZE")
    return _within(values.rounded_up(size, meta.step), meta)


def _read_rate(value: Any, meta: Meta) -> int:
    amount = _PER_SECOND.sub("", value) if isinstance(value, str) else value
    if isinstance(amount, str) and (bits := _BITS.match(amount)):
        number, power = bits[1], bits[2].upper()
        count = float(number) * 1000 ** (values.POWERS.index(power) + 1) / 8
        size = f"{count / values.MIB:.0f}MiB" if count >= values.MIB else f"{count:.0f}B"
        hint = f"for bits, write {size}; for bytes, write {number}{power}iB"
        raise Unreadable(f"{value!r} looks like bits, but a rate counts bytes", hint, "BAD_SIZE")
    return _read_size(amount, meta)


def _read_address(value: Any, meta: Meta) -> str:
    try:
        return str(ipaddress.ip_address(_read_text(value, meta)))
    except ValueError:
        bare = str(value).partition("/")[0]
        hint = f"omit the prefix length: {bare}" if "/" in str(value) else example(meta)
        raise Unreadable(f"{value!r} is not an IP address", hint, "BAD_ADDRESS") from None


def _read_path(value: Any, meta: Meta) -> str:
    text = _read_text(value, meta)
    if not text.startswith("/") or ".." in text.split("/") or re.search(r"[\s;]", text):
        raise Unreadable(
            f"{text!r} is not an absolute path",
            f"start with '/', and avoid '..', spaces and ';'; {example(meta)}".rstrip("; "),
            "BAD_PATH",
        )
    return re.sub(r"/(\.?/)+", "/", f"{text}/").rstrip("/") or "/"


def comma_hint(key: Any) -> str:
    """Return the hint for a ``key`` without a value: YAML reads ``{a: b, c}`` as two keys."""
    is_number = str(key)[:1].isdigit()
    cure = "write numbers without a comma" if is_number else "put the whole value in quotes"
    return f"in braces, a comma ends a value: {cure}"


def _read_scalars(value: Any, meta: Meta) -> dict[str, str | int | bool]:
    if not isinstance(value, Mapping):
        raise Unreadable(f"expected a mapping, found {described(value)}", example(meta))
    scalars: dict[str, str | int | bool] = {}
    for key, item in value.items():
        if isinstance(item, float) and math.isfinite(item) and abs(item) < _EXACT:
            item = int(item) if item.is_integer() else str(item)  # noqa: PLW2901
        if not isinstance(item, (str, int)):
            hint = example(meta) if _is_compound(item) else _QUOTES
            message = f"{key} must be a string, number or boolean, not {described(item)}"
            raise Unreadable(message, f"set a value; {comma_hint(key)}" if item is None else hint)
        if not isinstance(key, (str, int)) or isinstance(key, bool):
            raise Unreadable(f"the key {key} is not a string", _QUOTES)
        if meta.xml.endswith(("@*", "*#")) and not _ATTRIBUTE.match(str(key)):
            part = "element" if meta.xml.endswith("#") else "attribute"
            raise Unreadable(f"{key!r} is not a valid XML {part} name", example(meta))
        for text in (str(key), str(item)):
            _check_mapping_text(text, meta)
        scalars[str(key)] = item
    return scalars


def _check_mapping_text(text: str, meta: Meta) -> None:
    """Raise Unreadable if a key or value of a free mapping is invalid in its target file."""
    if not meta.key:  # values for corosync.conf do not go into XML
        _check_xml_characters(text)
    if not (meta.xml or meta.key or meta.lines):
        one_line(text)


def _within(number: _Amount, meta: Meta, shown: Callable[[_Amount], str] = str) -> _Amount:
    low, high = cast("tuple[_Amount | None, _Amount | None]", (meta.minimum, meta.maximum))
    if (low is not None and number < low) or (high is not None and number > high):
        least = f"at least {shown(low)}" if low is not None else ""
        most = f"at most {shown(high)}" if high is not None else ""
        limits = " and ".join(filter(None, (least, most)))
        raise Unreadable(f"{shown(number)} is out of range", f"{limits}", "OUT_OF_RANGE")
    return number


def _read_permission(value: Any, meta: Meta) -> str | dict[str, tuple[str, ...]]:
    """Read a disruption level, or a mapping {level: VM or node names}."""
    if not isinstance(value, Mapping):
        return _read_text(value, meta)
    for level, names in value.items():
        if level not in meta.choices:
            raise _choice_error(level, meta)
        if not is_list(names) or not all(isinstance(name, str) for name in names):
            raise Unreadable(f"{level}: expected a list of names", f"{level}: [db1]")
    return {str(level): tuple(names) for level, names in value.items()}


_READERS: dict[str, Callable[[Any, Meta], Any]] = {
    "text": _read_text,
    "name": _read_name,
    "word": _read_word,
    "integer": _read_integer,
    "hour": _read_hour,
    "boolean": _read_boolean,
    "duration": _read_duration,
    "size": _read_size,
    "rate": _read_rate,
    "address": _read_address,
    "path": _read_path,
    "device": _read_path,
    "scalars": _read_scalars,
    "permission": _read_permission,
}
