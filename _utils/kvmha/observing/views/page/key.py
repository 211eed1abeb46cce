"""The key to the pictures: each sign small, beside its meaning."""

from __future__ import annotations

from typing import Any

import drawsvg as draw
from markupsafe import Markup

from kvmha.observing.views.page.shapes import Element, badge, cross, curve, icon, pill, svg


def key() -> list[dict[str, Any]]:
    """Return the signs and their meanings."""
    line = ((1.0, 9.0), (13.0, 9.0), (27.0, 9.0))
    return [
        _entry("partition with quorum", 28, badge(0, 14, 9, 7)),
        _entry("hollow: without quorum", 28, badge(1, 14, 9, 7, full=False)),
        _entry("DC", 28, pill("DC", 14, 9, "dc")),
        _entry("running VM", 14, [icon("vm", 7, 9)]),
        _entry("address", 14, [icon("vip", 7, 9)]),
        _entry("link up", 28, [curve(line, "link up")]),
        _entry("link down", 28, [curve(line, "link down"), cross(14, 9, "down-sign")]),
        _entry("link state unknown", 28, [curve(line, "link unknown")]),
        _entry("cut by the drill (a cross in large clusters)", 32, pill("cut", 16, 9, "cut-sign")),
        _entry("silent", 28, [draw.Rectangle(2, 3, 24, 13, rx=4, class_="card lost")]),
        _entry("fenced", 14, [icon("bolt", 7, 9)]),
    ]


def _entry(meaning: str, wide: int, elements: list[Element]) -> dict[str, Any]:
    drawing = draw.Drawing(wide, 18)
    drawing.svg_args |= {"class": "picture", "style": "display:inline", "aria-hidden": "true"}
    drawing.extend(elements)
    return {"picture": Markup(svg(drawing)), "meaning": meaning}
