"""The HTML report of the cluster's current status."""

from __future__ import annotations

from typing import Any

from kvmha.core import files, serialize
from kvmha.jobs.salt_adapter.master import Master
from kvmha.observing.problems.status import Status
from kvmha.observing.views.page import needing_drawsvg, wording
from kvmha.observing.views.page.overview import Overview
from kvmha.operations.status.on_master import host_figures, status


def report_cluster(master: Master, path: str) -> dict[str, Any]:
    """Return the cluster's status as ``text``; also write it as HTML to ``path``, if given."""
    found = serialize.from_dict(Status, status(master, drift=False))
    if path:
        with needing_drawsvg():
            from kvmha.observing.views.page import html  # noqa: PLC0415 - an optional library
        overview = Overview(master.cluster(None)[1], found, host_figures(master))
        files.write(path, html.of_cluster(overview))
    return {"text": wording.of_cluster(found), "written": [path] if path else []}
