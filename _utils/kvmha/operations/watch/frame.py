"""The full-screen view of a cluster snapshot. All layout with the rich library is here."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import field

from rich.console import Console, ConsoleOptions, RenderResult
from rich.table import Table
from rich.text import Text

from kvmha.core.immutable import immutable
from kvmha.observing.facts.aspects import Membership, Network, known
from kvmha.observing.facts.snapshot import ObservedNode, Snapshot

Place = tuple[tuple[str, ...], str]
_LEAST_LOG = 6
_HEIGHT = 24  # if the terminal does not report its height


@immutable
class Line:
    """A line of the event log; ``clock`` is the time of day, and a ``bad`` line is red."""

    clock: str
    name: str
    what: str
    bad: bool = False


@immutable
class Frame:
    """One screen of ``kvmha.watch``, laid out for the terminal's size each time it is drawn.

    ``places`` maps each VM and virtual IP address to (hosts, state). ``drill`` describes the
    running drill, a deliberate failure that tests the cluster; it is empty if none runs.
    """

    title: str
    snapshot: Snapshot
    places: Mapping[str, Place] = field(default_factory=dict)
    log: Sequence[Line] = ()
    drill: str = ""

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Yield nodes, VMs and the end of the log, so that all of it fits the screen."""
        height = options.height or options.size.height or _HEIGHT
        head = [_cut(Text(self.title, style="bold"))]
        head += [_cut(Text(f"drill: {self.drill}", style="bold magenta"))] if self.drill else []
        least = min(_LEAST_LOG, height // 4)
        nodes = _nodes(self.snapshot, height - len(head) - least - 3)
        used = len(head) + nodes.row_count + 1
        places = _places(self.places, max(height - used - least - 1, 1))
        used += places.row_count + 1
        lines = [_line(line) for line in self.log[-max(height - used - 1, 1) :]]
        yield from head
        yield nodes
        yield places
        yield Text("events", style="bold underline")
        yield from lines


def _nodes(snapshot: Snapshot, most: int) -> Table:
    """Return the table of nodes. They are numbered to keep the members and links columns short."""
    table = _table("node", "state", "quorum", "DC", "sees", "links")
    numbers = {node.name: str(number) for number, node in enumerate(snapshot.nodes, 1)}
    for node in snapshot.nodes[: max(most, 1)]:
        table.add_row(f"{numbers[node.name]} {node.name}", *_cells(node, numbers))
    return table


def _cells(node: ObservedNode, numbers: Mapping[str, str]) -> tuple[Text, ...]:
    own, crm, network = known(node.membership), known(node.crm), known(node.network)
    unknown = Text("?", style="dim")  # the log has the reason
    return (
        _state(node) if node.answered else Text("silent", style="bold red"),
        _quorum(own) if own else unknown,
        Text(crm.dc or "none") if crm else unknown,
        Text(" ".join(sorted(numbers.get(it, it) for it in own.members))) if own else unknown,
        _links(network, numbers) if network else unknown,
    )


def _state(node: ObservedNode) -> Text:
    if known(node.membership) and not node.runs_corosync:
        return Text("no corosync", style="red")
    if not (crm := known(node.crm)):
        return Text("unknown", style="yellow")
    if not crm.running:
        return Text("no pacemaker", style="red")
    flags = crm.flags.get(node.name, ())
    if node.name not in crm.online:
        flags = ("offline", *flags)
    return Text(", ".join(flags), style="yellow") if flags else Text("online", style="green")


def _quorum(own: Membership) -> Text:
    """Return the quorum cell: yes or no, with the present, expected and required votes."""
    votes = f"{own.votes} of {own.expected_votes}"
    votes += f", needs {own.needed}" if own.needed else ""
    return Text(f"yes, {votes}", style="green") if own.quorate else Text(f"NO, {votes}", "red")


def _links(network: Network, numbers: Mapping[str, str]) -> Text:
    down = [
        f"{link.number} to {numbers.get(link.peer, link.peer)}"
        for link in network.links
        if not link.connected
    ]
    if down:
        return Text(f"down: {', '.join(down)}", style="red")
    return Text(f"{len(network.links)} up", style="green" if network.links else "dim")


def _places(places: Mapping[str, Place], most: int) -> Table:
    table = _table("VM or address", "host", "state")
    shown = list(places.items())
    if len(shown) > most:
        shown = shown[: most - 1]
    for name, (hosts, alive) in shown:
        where = Text(" and ".join(hosts) or "nowhere", style="" if hosts else "bold red")
        if len(hosts) > 1:
            where.stylize("bold white on red")
        table.add_row(name, where, alive)
    if len(places) > len(shown):
        table.add_row(Text(f"and {len(places) - len(shown)} more", style="dim"), "", "")
    return table


def _line(line: Line) -> Text:
    style = "red" if line.bad else ""
    return _cut(Text.assemble((line.clock, "dim"), f" {line.name:<12} ", (line.what, style)))


def _table(*columns: str) -> Table:
    table = Table(box=None, pad_edge=False, expand=True, header_style="bold underline")
    for column in columns:
        table.add_column(column, no_wrap=True, overflow="ellipsis")
    return table


def _cut(text: Text) -> Text:
    text.no_wrap, text.overflow = True, "ellipsis"
    return text
