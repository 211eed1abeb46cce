"""The report of a drill, for people and for CI."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.operations.drills import report as drill_report
from kvmha.operations.drills import store
from kvmha.operations.drills.report import junit as drill_junit
from kvmha.operations.drills.report import text


def report_drill(folder: Path, drill: str, *, path: str, junit: str) -> dict[str, Any]:
    """Write a drill's report as HTML to ``path``, and as JUnit XML to ``junit``.

    A file is skipped if its path is empty. ``drill`` is the ID of a record in ``folder``; if it is
    empty, the newest record is used. The result has the terminal report under the key ``text``, the
    verdict, and the paths of the files written.
    """
    record = store.read(folder, drill)
    makers = {path: drill_report.html, junit: drill_junit.of_record}
    targets = {target: make for target, make in makers.items() if target}
    for target, make in targets.items():
        files.write(target, make(record))
    return {
        "text": text.of_record(record),
        "drill": record.id,
        "verdict": record.verdict,
        "healed": record.healed,
        "written": list(targets),
    }
