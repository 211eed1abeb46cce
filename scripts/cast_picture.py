"""A terminal recording (asciicast v2, one line per event) as an SVG picture that plays once."""

from __future__ import annotations

import json
import textwrap

import drawsvg

_CELL, _LINE, _MARGIN = 7.9, 17, 12  # pixels
_SECONDS = 15  # of the whole replay, at most
_STYLE = """
text{fill:#e6edf3;font-family:monospace;white-space:pre;animation:show 1ms backwards}
@keyframes show{from{opacity:0}}
@media (prefers-reduced-motion),print{text{animation:none}}
"""


def drawn(cast: str) -> str:
    """Return the picture; without animation it shows the whole output."""
    header, *events = map(json.loads, cast.splitlines())
    rows = [
        (seconds, row)
        for seconds, _, line in events
        for row in textwrap.wrap(line.rstrip(), header["width"], subsequent_indent=" " * 15) or [""]
    ]
    width, height = round(header["width"] * _CELL), len(rows) * _LINE
    drawing = drawsvg.Drawing(width + 2 * _MARGIN, height + 2 * _MARGIN, role="img")
    drawing.append_title(header["title"])
    drawing.append_css(_STYLE)
    drawing.append(drawsvg.Rectangle(0, 0, "100%", "100%", rx=6, fill="#161b22"))
    speed = max(1, rows[-1][0] / _SECONDS)
    for number, (seconds, row) in enumerate(rows):
        delay = f"animation-delay:{seconds / speed:.2f}s"
        drawing.append(drawsvg.Text(row, 13, _MARGIN, 2 * _MARGIN + number * _LINE, style=delay))
    return f"{drawing.as_svg()}\n"
