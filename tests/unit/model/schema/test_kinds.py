"""Line breaks and YAML's special words, in every field that holds text."""

from __future__ import annotations

import datetime
import math

import pytest

from kvmha.core.errors import InvalidInput
from kvmha.core.values import MILLISECOND, SECOND, ZERO
from kvmha.model.cluster import ClusterSpec
from kvmha.model.schema.fields import classes_of, fields_of
from kvmha.model.schema.kinds import UNQUOTED, Unreadable, read, usual_time
from kvmha.stack.pillar import load
from tests.support.check_all import check_all

TEXTS = ("text", "name", "word", "path", "device", "address")
FIELDS = [
    (f"{cls.__name__}.{name}", meta)
    for cls in classes_of(ClusterSpec)
    for name, meta in fields_of(cls)
    if meta.kind in TEXTS
]
# What YAML makes of a bare no, 2026-12-18, .nan and 12345678901234567890.5.
FOREIGN = (False, datetime.date(2026, 12, 18), math.nan, 12345678901234567890.5)


def taken(value, meta):
    try:
        return read(value, meta)
    except Unreadable as refused:
        assert refused.hint
        return None


def test_no_value_brings_a_second_line_into_a_file():
    """A file with a line for each value would take it for a setting of its own."""
    for start in ("", "/", "salt://"):
        wrong = [
            name
            for name, meta in FIELDS
            if not (meta.xml or meta.lines) and taken(f"{start}a\nSBD_DEVICE=/dev/x", meta)
        ]
        assert not wrong, "\n".join(wrong)


def test_what_yaml_made_of_a_word_is_never_a_text():
    """``name: no`` is no VM called False."""
    wrong = [
        f"{name}: {value} became {text!r}"
        for name, meta in FIELDS
        for value in FOREIGN
        if (text := taken(value, meta)) and text not in ("false", "off", "no", *meta.choices)
    ]
    assert not wrong, "\n".join(wrong)


def test_who_follows_a_hint_is_not_told_the_next_mistake():
    """Quotes help where any text will do; no quotes make a path, or one of three words, of it."""
    wrong = []
    for name, meta in FIELDS:
        for value, typed in ((False, "no"), (7, "007"), (FOREIGN[1], "2026-12-18")):
            try:
                read(value, meta)
            except Unreadable as refused:
                if refused.code == UNQUOTED and taken(typed, meta) is None:
                    wrong.append(f"{name}: {value}: {refused.hint}")
                if not all(choice in refused.message for choice in meta.choices):
                    wrong.append(f"{name}: {value}: {refused.message}")
    assert not wrong, "\n".join(wrong)


def test_a_time_without_unit_is_offered_with_the_one_that_was_meant():
    """``token: 5000`` is corosync's way to say 5 s, and 5000 s are 83 minutes."""
    wrong = []
    for cls in classes_of(ClusterSpec):
        for name, meta in fields_of(cls):
            usual = usual_time(meta) if meta.kind == "duration" else ZERO
            for number, unit in ((usual // MILLISECOND, "ms"), (usual // SECOND, "s")):
                if number:
                    with pytest.raises(Unreadable) as caught:
                        read(number, meta)
                    if caught.value.hint != f"write {number}{unit}":
                        wrong.append(f"{cls.__name__}.{name}: {number}: {caught.value.hint}")
    assert not wrong, "\n".join(wrong)


@check_all(
    ("place", "value", "message"),
    [
        ("nodes[0].name", False, "put it in quotes, exactly as it is written"),
        ("unmanaged", False, "expected one of keep, report, remove, found False"),
        ("corosync.token", "0.000000001", "for example 5s"),
        ("vms[0].monitor_interval", 600, "write 600ms or 600s"),
        ("cluster.name", "alpha\u00a0two", "U+00A0 NO-BREAK SPACE"),
        ("nodes[0].name", "h\u0430-host1", "CYRILLIC SMALL LETTER A"),
    ],
)
def test_the_mistake_is_named_as_it_was_typed(place, value, message, example, changed):
    with pytest.raises(InvalidInput) as caught:
        load(changed(example("lab"), {place: value}))
    assert message in str(caught.value)
