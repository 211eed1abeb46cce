"""Arguments as Salt reads them from commands and SLS files, for functions that name types."""

from __future__ import annotations

import inspect
from typing import Any

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.jobs.salt_adapter.arguments import by_name
from tests.support.check_all import check_all


def read(annotation, value):
    kind = inspect.Parameter.POSITIONAL_OR_KEYWORD
    parameter = inspect.Parameter("value", kind, annotation=annotation)
    return by_name(inspect.Signature([parameter]), (value,), {})["value"]


@check_all(
    ("annotation", "value", "meaning"),
    [
        (str, "web1", "web1"),
        (str, 1234567890123456, "1234567890123456"),  # a digest without a letter
        (str | None, None, None),
        (list[str], "web1", ["web1"]),
        (list[str] | None, ["web1", 7], ["web1", "7"]),
        (float, "600", 600.0),
        (float, 5, 5),
        (int, "60", 60),
        (bool, "no", False),
        (bool | str, "all", "all"),
        (dict[str, Any], {"name": "web1"}, {"name": "web1"}),
        (Any, [1], [1]),
    ],
)
def test_what_has_one_meaning_is_taken(annotation, value, meaning):
    result = read(annotation, value)
    assert (type(result), result) == (type(meaning), meaning)


@check_all(
    ("annotation", "value"),
    [
        *((str, value) for value in (False, None, ["web1"], {"name": "web1"})),
        *((list[str], value) for value in (False, None, "", {"web1": 1}, [["web1"]])),
        *((float, value) for value in (True, "soon", "", "nan", float("inf"), 10**400, [5])),
        *((int, value) for value in (True, 3.7, "1e3")),
        *((dict[str, Any] | None, value) for value in (False, 16, "web1", [])),
        (bool, "perhaps"),
    ],
)
def test_what_has_none_is_refused_and_not_quoted(annotation, value):
    with pytest.raises(
        KvmhaError, match=r"^(each item of )?value must be [a-z ]+( \(hint: .+\))?$"
    ):
        read(annotation, value)


def test_a_default_that_is_given_is_as_good_as_none():
    def function(vm: str, allow: str = "data_loss", **more: Any) -> None: ...

    given = by_name(inspect.signature(function), ("web1", "data_loss"), {"peers": "ha-host3"})
    assert given == {"vm": "web1", "peers": "ha-host3"}
