"""Checks of many small declarations: one test that lists all failures."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import pytest

Check = Callable[..., None]
MOST_CHARACTERS = 100  # of a case that has no name


def check_all(names: str | tuple[str, ...], cases: Mapping[str, Any] | Iterable[Any]) -> Any:
    """Run a test with every case, and fail once, with a line for each case that failed.

    Takes the names of arguments and their values as ``pytest.mark.parametrize`` does. The keys of a
    mapping name its cases. Fixtures are made once: a test must not change them.
    """
    if isinstance(cases, Mapping):
        labelled = list(cases.items())
    else:
        labelled = [(repr(case)[:MOST_CHARACTERS], case) for case in cases]
    own = (names,) if isinstance(names, str) else names

    def decorate(check: Check) -> Check:
        @functools.wraps(check)
        def test(**fixtures: Any) -> None:
            errors = []
            for label, case in labelled:
                values = (case,) if isinstance(names, str) else case
                try:
                    check(**dict(zip(own, values, strict=True)), **fixtures)
                except (Exception, pytest.fail.Exception) as error:
                    errors.append((label, error))
            assert labelled, "there are no cases"
            if errors:
                lines = "\n".join(f"{label}: {_line(error)}" for label, error in errors)
                summary = f"{len(errors)} of {len(labelled)} cases failed:\n{lines}"
                raise AssertionError(summary) from errors[0][1]

        parameters = inspect.signature(check).parameters.values()
        fixtures = [parameter for parameter in parameters if parameter.name not in own]
        test.__signature__ = inspect.Signature(fixtures)  # type: ignore[attr-defined]
        return test

    return decorate


def _line(error: BaseException) -> str:
    kind = "" if isinstance(error, AssertionError) else f"{type(error).__name__}: "
    return f"{kind}{error}".partition("\n")[0]
