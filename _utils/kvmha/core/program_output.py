"""Output of a program that is cut short, or has another form than expected."""

from __future__ import annotations

import struct
from collections.abc import Iterator
from contextlib import contextmanager

from kvmha.core.errors import KvmhaError

_UNEXPECTED = (
    LookupError,
    ValueError,
    ArithmeticError,
    TypeError,
    AttributeError,
    RecursionError,
    struct.error,
)


@contextmanager
def output_of(program: str) -> Iterator[None]:
    """Decorate a parser: a missing field, or a value of another type, becomes a KvmhaError."""
    try:
        yield
    except _UNEXPECTED as error:
        raise KvmhaError(
            f"cannot read the output of {program}: {type(error).__name__}: {str(error)[:200]}",
            hint=f"check that {program} works on this host",
        ) from error
