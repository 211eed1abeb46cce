"""One test for many cases hides none of them."""

from __future__ import annotations

import pytest

from tests.support.check_all import check_all


@pytest.fixture
def limit():
    return 3


@check_all("number", {"one": 1, "two": 2})
def test_cases_get_the_fixtures_too(number, limit):
    assert number < limit


def test_every_case_that_fails_is_listed():
    @check_all(("text", "number"), [("1", 1), ("2", 3), ("x", 4)])
    def check(text, number):
        assert int(text) == number

    with pytest.raises(AssertionError) as caught:
        check()
    heading, *failed = str(caught.value).splitlines()
    assert heading == "2 of 3 cases failed:"
    assert failed[0].startswith("('2', 3): assert 2 == 3")
    assert failed[1].startswith("('x', 4): ValueError: invalid literal")


def test_no_cases_are_no_success():
    with pytest.raises(AssertionError, match="no cases"):
        check_all("number", [])(lambda number: number)()
