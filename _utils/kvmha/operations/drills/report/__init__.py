"""The record of a drill as a page to read, as words for a terminal, and as JUnit XML for CI.

All are pure: the same record gives the same bytes. Pages need drawsvg, an extra of kvmha: it is
imported when one is asked for.
"""

from __future__ import annotations

from kvmha.observing.views.page import needing_drawsvg
from kvmha.operations.drills.record import DrillRecord


def html(record: DrillRecord) -> str:
    """Return the page of a drill: one file, without script, that loads nothing.

    Raises KvmhaError when drawsvg is not installed.
    """
    with needing_drawsvg():
        from kvmha.operations.drills.report import page  # noqa: PLC0415 - an optional library
    return page.of_record(record)
