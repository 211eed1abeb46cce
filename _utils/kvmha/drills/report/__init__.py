"""The record of a drill as a page to read, as words for a terminal, and as JUnit XML for CI.

All are pure: the same record gives the same bytes. Pages need drawsvg, an extra of kvmha: it is
imported when one is asked for.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kvmha.core.errors import KvmhaError
from kvmha.drills.record import Record
from kvmha.drills.report.overview import Overview

if TYPE_CHECKING:
    from types import ModuleType


def html(record: Record) -> str:
    """Return the page of a drill: one file, without script, that loads nothing.

    Raises KvmhaError when drawsvg is not installed.
    """
    return str(_page().of_record(record))


def html_of_cluster(overview: Overview) -> str:
    """Return the page of a cluster as it is now.

    Raises KvmhaError when drawsvg is not installed.
    """
    return str(_page().of_cluster(overview))


def _page() -> ModuleType:
    try:
        from kvmha.drills.report import page  # noqa: PLC0415 - wants an optional library
    except ModuleNotFoundError as error:
        if error.name != "drawsvg":
            raise
        raise KvmhaError(
            "cannot draw the diagrams: drawsvg is not installed",
            hint="on the master: salt-pip install drawsvg",
        ) from error
    return page
