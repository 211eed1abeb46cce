"""A timeline chart of a drill: one lane for each VM and address, in the colour of its host.

The width is 100 % and all places along it are in per cent: the picture fits a phone and a sheet
of paper alike, and its text keeps its size on both.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

import drawsvg as draw

from kvmha.core.immutable import immutable
from kvmha.observing.facts import timeline
from kvmha.observing.views.page import palette
from kvmha.observing.views.page.shapes import Element, Nested, percent, picture, shortened, text
from kvmha.operations.drills.record import DrillRecord
from kvmha.operations.drills.report import facts
from kvmha.stack.corosync.quorum import Cut

_AXIS = 34.0
_LANE = 42.0
_BAR = 18.0
_WIDE = 80.0  # maximum width of a host's name in a bar
_FEW = 3  # up to this many cuts are listed by name
_TICKS = (1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 86400)


@immutable
class Span:
    """A period from ``begin`` to ``end``, in seconds, with one ``value`` such as a host."""

    begin: float
    end: float
    value: str

    def text(self) -> str:
        """Return the span as text: ``host1, 0.0 to 12.5 s``."""
        return f"{self.value}, {self.begin:.1f} to {self.end:.1f} s"


def drawn(record: DrillRecord, name: str) -> Element:
    """Return the SVG timeline of ``record``; ``name`` is the prefix of its IDs."""
    long = length(record)
    names = watched(record)
    cuts = _cuts(record, long)
    lanes = len(names) + bool(cuts)
    height = _AXIS + _LANE * lanes + 22
    title = "Location of each VM and address over time"
    drawing = picture("100%", height, name, title, described(record), viewBox=None)
    drawing.extend(_axis(long, height))
    y = _AXIS
    if cuts:
        for span in cuts:
            drawing.extend(_span(span, long, y + 16, ["cut-bar"], tooltip=f"cut: {span.text()}"))
        y += _LANE
    for resource in names:
        drawing.extend(_lane(record, resource, long, y))
        y += _LANE
    drawing.extend(_steps(record, long, height))
    drawing.extend(_names(record, bool(cuts)))
    return drawing


def described(record: DrillRecord) -> str:
    """Return a text description of the timeline, for screen readers."""
    lines = []
    for name in watched(record):
        places = [
            f"{' and '.join(timeline.hosts_of(span.value))} from {span.begin:.1f} s"
            for span in spans(
                {sample.time: sample.where.get(name) for sample in record.watched}, 0.0
            )
        ]
        gone = [gap.text() for gap in facts.gaps(record, name)]
        lines.append(
            f"{name}: {', then '.join(places) or 'nowhere'}; "
            f"{'down ' + ', '.join(gone) if gone else 'no downtime'}."
        )
    return " ".join(lines) or "Nothing was monitored."


def watched(record: DrillRecord) -> list[str]:
    """Return the names of the VMs, and then the addresses, that get a lane."""
    names = {name for sample in record.watched for name in sample.where}
    return sorted(names, key=lambda name: (facts.is_address(name), name))


def length(record: DrillRecord) -> float:
    """Return how many seconds the lanes show."""
    last = [sample.time for sample in record.watched[-1:]] + [step.at for step in record.steps]
    return max([record.seconds, *last, 1.0])


def spans(values: Mapping[float, str | None], end: float) -> list[Span]:
    """Merge samples (time -> value) into spans of equal value up to ``end``, omitting None."""
    if not values:
        return []
    times = list(values)
    changes: list[Span] = []
    for begin, following in zip(times, [*times[1:], max(end, times[-1])], strict=True):
        value = values[begin] or ""
        if changes and changes[-1].value == value:
            begin = changes.pop().begin  # noqa: PLW2901
        changes.append(Span(begin, following, value))
    return [span for span in changes if span.value]


def _lane(record: DrillRecord, name: str, long: float, y: float) -> Iterator[Element]:
    hosts = facts.hosts(record)
    yield draw.Rectangle(0, y + 16, "100%", _BAR, class_="lane")
    for gap in facts.gaps(record, name):
        span = Span(gap.begin, long if gap.end is None else gap.end, "away")
        yield from _span(span, long, y + 16, ["gap"], tooltip=f"{name} down {gap.text()}")
    for span in spans({sample.time: sample.where.get(name) for sample in record.watched}, long):
        places = timeline.hosts_of(span.value)
        kinds = [palette.host(hosts.index(place)) for place in places]
        label = ", ".join(_short(place, hosts) for place in places)
        yield from _span(span, long, y + 16, kinds, tooltip=f"{name} on {span.text()}", label=label)


def _span(
    span: Span, long: float, y: float, kinds: Sequence[str], *, tooltip: str, label: str = ""
) -> Iterator[Element]:
    """Yield a labelled bar for ``span``, split into rows if the resource was on several hosts."""
    box = Nested(x=percent(span.begin, long), y=round(y, 1), width=_width(span, long), height=_BAR)
    box.append_title(tooltip)
    tall = _BAR / len(kinds)
    for row, kind in enumerate(kinds):
        box.append(draw.Rectangle(0, row * tall, "100%", tall, class_=kind))
    if len(kinds) > 1:
        box.append(draw.Rectangle(0, 0, "100%", "100%", class_="twice-frame"))
    box.append(text(label or span.value, 11, 5, _BAR / 2 + 4, "on-bar"))
    yield box


def _names(record: DrillRecord, are_cuts: bool) -> Iterator[Element]:
    """Yield each lane's name and total downtime, to be drawn on top of the steps' lines."""
    long = length(record)
    for row, name in enumerate(["active cuts"] * are_cuts + watched(record)):
        y = _AXIS + row * _LANE + 11
        yield text(name, 11.5, 0, y, "lane-name")
        gaps = facts.gaps(record, name)
        away = sum((long if gap.end is None else gap.end) - gap.begin for gap in gaps)
        if gaps:
            yield text(f"down {away:.1f} s", 11.5, "100%", y, "bad away", text_anchor="end")


def _axis(long: float, height: float) -> Iterator[Element]:
    apart = next((tick for tick in _TICKS if long / tick <= 8), _TICKS[-1])
    for number in range(int(long / apart) + 1):
        time = number * apart
        yield draw.Rectangle(percent(time, long), _AXIS - 6, 1, height - _AXIS - 12, class_="tick")
        anchor = "start" if not number else "end" if time / long > 0.94 else "middle"
        yield text(f"{time} s", 10, percent(time, long), height - 6, "soft", text_anchor=anchor)


def _steps(record: DrillRecord, long: float, height: float) -> Iterator[Element]:
    """Yield a vertical line with a flag for the start of each step, and for each violation."""
    before = -1.0
    row = 0
    for number, step in enumerate(record.steps, 1):
        share = step.at / long
        row = 1 - row if before >= 0 and share - before < 0.06 else 0
        before = share
        line = draw.Rectangle(percent(step.at, long), 14, 1.5, height - 34, class_="step-line")
        line.append_title(f"step {number}: {step.name}, at {step.at:.1f} s")
        yield line
        yield _flag(f"{number}", share, 10 + row * 14, "step-flag")
    for breach in record.breaches:
        line = draw.Rectangle(percent(breach.at, long), 14, 2.5, height - 34, class_="breach-line")
        line.append_title(f"{breach.invariant}: {breach.evidence}")
        yield line
        yield _flag("!", breach.at / long, 24, "breach-flag")


def _flag(label: str, share: float, y: float, kind: str) -> Element:
    """Return ``label`` in a box at ``share`` of the width, kept inside the picture."""
    wide = 8.0 + 7 * len(label)
    back = -wide if share > 0.94 else 0.0
    box = draw.Group(class_=kind, transform=f"translate({back} {y - 8})")
    inner = Nested(x=f"{share * 100:.2f}%", y=0, width=wide, height=16, class_="free")
    inner.append(draw.Rectangle(0, 0, wide, 15, rx=3))
    inner.append(text(label, 10.5, wide / 2, 11, "flag-ink", text_anchor="middle"))
    box.append(inner)
    return box


def _cuts(record: DrillRecord, long: float) -> list[Span]:
    ends = [*(step.at for step in record.steps[1:]), long]
    return [
        Span(step.at, end, _cuts_text(step.cuts, facts.hosts(record)))
        for step, end in zip(record.steps, ends, strict=False)
        if step.cuts
    ]


def _cuts_text(cuts: Sequence[Cut], hosts: Sequence[str]) -> str:
    if len(cuts) > _FEW:
        return f"{len(cuts)} pairs of nodes"
    pairs = ", ".join(f"{_short(node, hosts)} | {_short(peer, hosts)}" for node, peer in cuts)
    return f"{len(cuts)} pairs: {pairs}" if len(cuts) > 1 else pairs


def _short(name: str, hosts: Sequence[str]) -> str:
    return shortened(name, 11, _WIDE, hosts)


def _width(span: Span, long: float) -> str:
    return f"{max((span.end - span.begin) / long * 100, 0.15):.2f}%"


def legend(names: Iterable[str]) -> list[dict[str, Any]]:
    """Return each host's name with the CSS class of its bars."""
    return [{"name": name, "kind": palette.host(place)} for place, name in enumerate(names)]
