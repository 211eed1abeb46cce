"""Values as people write them: units, sizes, words for yes and no, and which are equal."""

from __future__ import annotations

from datetime import timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kvmha.core.values import (
    MILLISECOND,
    SECOND,
    age,
    boolean,
    canonical,
    duration,
    parse_duration,
    size_bytes,
    timestamp,
    utc,
)
from tests.support.check_all import check_all


@check_all(
    ("text", "expected"),
    [("5s", 5000), ("500ms", 500), ("2min", 120_000), ("1.5 s", 1500), ("1h", 3_600_000), ("0", 0)],
)
def test_durations_are_read_with_their_unit(text, expected):
    assert parse_duration(text) == expected * MILLISECOND


@check_all("text", ["5", 5, "soon", "", "5 apples", "-5s", "s", "9" * 400 + "s"])
def test_a_duration_without_unit_or_sense_is_refused(text):
    with pytest.raises(ValueError, match=r"has no unit|is not a duration"):
        parse_duration(text)


@check_all("text", ["1w", "1h30m", "2 days"])
def test_a_programs_duration_has_one_number_and_a_short_unit(text):
    with pytest.raises(ValueError, match="is not a duration"):
        parse_duration(text, unit="s")


def test_a_bare_number_takes_the_unit_of_its_file():
    assert parse_duration("5", unit="s") == 5 * SECOND
    assert parse_duration("5", unit="ms") == 5 * MILLISECOND
    assert parse_duration("5s", unit="ms") == 5 * SECOND


@given(st.integers(0, 10**12))
def test_a_written_duration_is_read_as_itself(ms):
    assert parse_duration(duration(ms * MILLISECOND)) == ms * MILLISECOND


def test_an_absurd_duration_is_cut_so_that_sums_do_not_overflow():
    assert 100 * parse_duration("9" * 15 + "d") == timedelta(days=36_500_000)


@check_all(
    ("text", "expected"),
    [("2GiB", 2 * 1024**3), ("512M", 512 * 1024**2), ("1.5k", 1536), ("7B", 7), ("1 TiB", 1024**4)],
)
def test_sizes_are_binary(text, expected):
    assert size_bytes(text) == expected


@check_all("text", ["2048", 2048, "big", "", "-1GiB", "1GiBit", "9" * 400 + "G"])
def test_a_size_without_unit_or_sense_is_refused(text):
    with pytest.raises(ValueError, match="is not a size"):
        size_bytes(text)


@check_all("text", ["yes", "True", True, "on", 1, "Y"])
def test_words_for_yes(text):
    assert boolean(text) is True


@check_all("text", ["no", "False", False, "off", 0, "n"])
def test_words_for_no(text):
    assert boolean(text) is False


@check_all("text", ["", "maybe", 2])
def test_other_words_are_neither(text):
    with pytest.raises(ValueError, match="neither true nor false"):
        boolean(text)


@check_all(
    ("value", "other"),
    [
        ("10", "10s"),
        ("10s", "10000ms"),
        ("yes", "true"),
        (True, "on"),
        ("2min", "120"),
        ("5m", "5min"),
        ("1500ms", "1.5s"),
        (" 10s ", 10),
    ],
)
def test_equal_values_are_equal(value, other):
    assert canonical(value) == canonical(other)


@check_all(
    ("value", "other"),
    [
        ("10", "10ms"),
        ("1", "true"),
        ("0", "false"),
        ("a", "A"),
        ("500us", "0"),
        ("1500us", "2ms"),
        ("10s", "10m"),
        ("INFINITY", "true"),
    ],
)
def test_different_values_differ(value, other):
    assert canonical(value) != canonical(other)


@given(st.text())
def test_canonical_is_its_own_canonical(text):
    assert canonical(canonical(text)) == canonical(text)


@check_all(
    ("seconds", "text"),
    [
        (-5, "0 s"),
        (0.9, "0 s"),
        (59, "59 s"),
        (61, "1 min 1 s"),
        (3600, "1 h"),
        (11_520, "3 h 12 min"),
        (86_400 + 59, "1 d"),
        (200_000, "2 d 7 h"),
    ],
)
def test_an_age_is_told_in_its_two_largest_units(seconds, text):
    assert age(seconds) == text


@pytest.mark.parametrize(
    "written",
    [
        "2026-11-24 18:00:00Z",
        "2026-11-24T18:00:00Z",
        "2026-11-24 18:00:00 +00:00",
        "2026-11-24 19:00:00.250000 +01:00",
    ],
)
def test_times_of_pacemaker_are_read_in_every_form(written):
    assert int(timestamp(written)) == 1795543200
    assert utc(timestamp(written)) == "2026-11-24 18:00:00 UTC"


@pytest.mark.parametrize("written", ["Tue Nov 24 18:00:00 2026", "Nov 24 18:00:00 2026"])
def test_a_time_without_a_zone_is_local(written):
    assert timestamp(written) == timestamp("2026-11-24 18:00:00")
    assert timestamp("Tue Nov  3 18:00:00 2026") == timestamp("2026-11-03 18:00:00")


@pytest.mark.parametrize(
    "written", ["soon", "", None, "Feb 29 18:00:00 2026", "Nox 1 18:00:00 2026"]
)
def test_what_is_no_time_is_none(written):
    assert timestamp(written) is None
