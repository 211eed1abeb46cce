"""The cluster as one HTML page. It needs drawsvg, an extra of kvmha, which is imported late."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from kvmha.core.errors import KvmhaError


@contextmanager
def needing_drawsvg() -> Iterator[None]:
    """Turn a failed import of drawsvg into a KvmhaError."""
    try:
        yield
    except ModuleNotFoundError as error:
        if error.name != "drawsvg":
            raise
        raise KvmhaError(
            "cannot draw the diagrams: drawsvg is not installed",
            hint="on the master: salt-pip install drawsvg",
        ) from error
