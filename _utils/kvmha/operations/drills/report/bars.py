"""A bar chart of the downtime of each VM and address, beside the limit that timeouts imply."""

from __future__ import annotations

from collections.abc import Iterator

import drawsvg as draw

from kvmha.observing.views.page.shapes import Element, Nested, percent, picture, text
from kvmha.operations.drills.record import Absence, DrillRecord
from kvmha.operations.drills.report import facts

_ROW = 58.0


def drawn(record: DrillRecord, name: str) -> Element:
    """Return the SVG chart of each downtime and its limit; ``name`` is the prefix of its IDs."""
    height = max(_ROW * len(record.absences), 1)
    description = " ".join(f"{absence.name}: {facts.away(absence)}." for absence in record.absences)
    drawing = picture(
        "100%", height, name, "Downtime and its limit, in seconds", description, viewBox=None
    )
    longest = max([1.0, *(max(absence.seconds, absence.worst) for absence in record.absences)])
    for row, absence in enumerate(record.absences):
        drawing.extend(_bar(absence, longest * 1.01, row * _ROW))
    return drawing


def _bar(absence: Absence, longest: float, y: float) -> Iterator[Element]:
    yield text(absence.name, 11.5, 0, y + 12, "lane-name")
    kind = "bad" if facts.is_over(absence) else "soft"
    yield text(facts.away(absence), 11.5, "100%", y + 12, kind, text_anchor="end")
    yield draw.Rectangle(0, y + 17, "100%", 16, class_="lane")
    bar = draw.Rectangle(
        0,
        y + 17,
        percent(absence.seconds, longest),
        16,
        class_="over" if facts.is_over(absence) else "was",
    )
    bar.append_title(f"{absence.name} was down for {absence.seconds:.1f} s")
    yield bar
    at = 0.0
    for place, (part, seconds) in enumerate(absence.parts.items()):
        box = Nested(x=percent(at, longest), y=y + 36, width=percent(seconds, longest), height=14)
        box.append_title(f"{part} {seconds:.1f} s")
        box.append(draw.Rectangle(0, 0, "100%", "100%", class_=f"piece piece{place % 2}"))
        box.append(text(f"{part} {seconds:g}", 10, 4, 10.5, "on-bar"))
        yield box
        at += seconds
    if absence.worst:
        limit = draw.Rectangle(percent(absence.worst, longest), y + 14, 2.5, 36, class_="limit")
        limit.append_title(f"limit {absence.worst:.1f} s")
        yield limit
