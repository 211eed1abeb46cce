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
    """Write the record of ``drill`` as an HTML page and as JUnit XML, where paths are given.

    ``folder`` has the records; without ``drill`` it is the newest. Returns the report as ``text``,
    with the verdict and the files written.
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
