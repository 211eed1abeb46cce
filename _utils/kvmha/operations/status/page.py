"""Write the page of the cluster as it is now."""

from __future__ import annotations

from typing import Any

from kvmha.core import files, serialize
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.problems.status import Status
from kvmha.observing.views.page import needing_drawsvg, wording
from kvmha.observing.views.page.overview import Overview
from kvmha.operations.status.on_master import host_figures, status


def report_cluster(master: Master, path: str) -> dict[str, Any]:
    """Write the cluster as it is now as an HTML page, if ``path`` is given; return ``text``."""
    found = serialize.from_dict(Status, status(master, drift=False))
    if path:
        with needing_drawsvg():
            from kvmha.observing.views.page import html  # noqa: PLC0415 - an optional library
        overview = Overview(master.cluster(None)[1], found, host_figures(master))
        files.write(path, html.of_cluster(overview))
    return {"text": wording.of_cluster(found), "written": [path] if path else []}
