"""Reports of a drill: an HTML page, text for a terminal, and JUnit XML for CI.

All are pure: the same record gives the same bytes. Pages need drawsvg, an extra of kvmha: it is
imported when one is asked for.
"""

from __future__ import annotations

from kvmha.observing.views.page import needing_drawsvg
from kvmha.operations.drills.record import DrillRecord


def html(record: DrillRecord) -> str:
    """Return the report of a drill as a self-contained HTML page, without scripts.

    Raises KvmhaError when drawsvg is not installed.
    """
    with needing_drawsvg():
        from kvmha.operations.drills.report import page  # noqa: PLC0415 - an optional library
    return page.of_record(record)
