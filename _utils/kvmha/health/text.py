"""The status of a cluster for a terminal: compact, aligned, partitions side by side."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from textwrap import wrap
from typing import Any

from kvmha.core import serialize
from kvmha.core.printable import short
from kvmha.core.values import age, utc
from kvmha.corosync.quorum import Partition
from kvmha.health.fencing_history import NodeFencing
from kvmha.health.problems_vms import is_hidden
from kvmha.health.snapshot import ObservedNode
from kvmha.health.status import LinkState, Place, Status

WIDTH = 96  # salt-run indents by four
_MOST_PLACES = 12  # VMs with a line each; above that a line for each host
_SILENT = "no response"
_OUT = "out of service"


def text(status: Status) -> str:
    """Return the whole status as lines of at most 96 characters, but for words of others."""
    parts = [
        [_title(status)],
        _bulleted("Problems", status.problems, "!"),
        _nodes(status),
        _partitions(status) if len(status.partitions) > 1 else [],
        [*_links(status), *_fencing(status), *_storage(status)],
        _places(status),
        _backups(status),
        _bulleted("Drift from the pillar", _drift(status), "-"),
        _bulleted("Notes", status.notes, "-"),
    ]
    return "\n".join("\n".join(lines) for lines in parts if lines) + "\n"


def of_data(data: Mapping[str, Any]) -> str:
    """Return the text of a status that comes as plain data."""
    return text(serialize.from_dict(Status, data))


def table(rows: Iterable[Sequence[str]], gap: str = "  ") -> list[str]:
    """Return ``rows`` as lines with their columns aligned."""
    listed = [list(row) for row in rows]
    widths = [max(map(len, column)) for column in zip(*listed, strict=True)]
    return [
        gap.join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)).rstrip()
        for row in listed
    ]


def _title(status: Status) -> str:
    nodes = status.snapshot.nodes
    answered = sum(node.answered for node in nodes)
    count = len(status.problems)
    verdict = "healthy" if not count else f"{count} problem{'s' * (count != 1)}"
    return (
        f"cluster {status.cluster}: {verdict}   {answered} of {len(nodes)} nodes respond   "
        f"{utc(status.snapshot.time)}"
    )


def wrapped(sentence: str, first: str, indent: str) -> list[str]:
    """Return ``sentence`` as lines, the first after ``first``; names and commands stay whole."""
    return wrap(
        sentence,
        WIDTH,
        initial_indent=first,
        subsequent_indent=indent,
        break_long_words=False,
        break_on_hyphens=False,
    )


def _bulleted(title: str, items: Sequence[str], mark: str) -> list[str]:
    lines = [line for item in items for line in wrapped(item, f"  {mark} ", "    ")]
    return ["", title, *lines] if items else []


def _nodes(status: Status) -> list[str]:
    rows: list[Sequence[str]] = [("", "members seen", "quorum", "DC", "state", "uptime")]
    rows += [_node(status, node) for node in status.snapshot.nodes]
    return ["", *table(rows)]


def _node(status: Status, node: ObservedNode) -> tuple[str, ...]:
    if not node.answered:
        is_out = node.name in status.snapshot.out_of_service
        return (node.name, _SILENT, "", "", _OUT * is_out, "")
    names = {other.name for other in status.snapshot.nodes}
    is_complete = names <= set(node.members)
    members = f"all {len(names)}" if is_complete else ", ".join(node.members) or "none"
    stopped = "unknown" if node.is_unobserved("corosync") else "corosync is not running"
    quorum = status.quorum.get(node.name, stopped)
    dc = node.dc or ("unknown" if node.is_unobserved("pacemaker") else "none")
    return (node.name, members, quorum, dc, _state(status, node), age(node.uptime))


def _state(status: Status, node: ObservedNode) -> str:
    """Return what the others' Pacemaker, or its own, says of a node."""
    if node.name in status.snapshot.out_of_service:
        return _OUT
    if not node.pacemaker:
        return "unknown" if node.is_unobserved("pacemaker") else "stopped"
    views = [other for other in status.snapshot.nodes if other.pacemaker and other.dc == other.name]
    view = next((other for other in views if node.name in other.online), node)
    flags = view.flags.get(node.name, ())
    return ", ".join(flags) or ("online" if node.name in view.online else "offline")


def _partitions(status: Status) -> list[str]:
    """Return the partitions side by side: who is in each, and what runs there."""
    columns = [_column(status, part) for part in status.partitions]
    heads = ("partitions", "members", "votes", "DC", "VMs", "addresses")
    rows = [(head, *(column[place] for column in columns)) for place, head in enumerate(heads)]
    return ["", *table(rows, gap=" | ")]


def _column(status: Status, part: Partition) -> tuple[str, ...]:
    first = next((n for n in status.snapshot.nodes if n.name in part.members and n.corosync), None)
    return (
        "quorate" if part.quorate else "no quorum",
        ", ".join(part.members),
        f"{first.votes} of {first.expected_votes}" if first else "",
        part.dc or "none",
        _within(status.vms, part) or "none",
        _within(status.addresses, part) or "none",
    )


def _within(places: Sequence[Place], part: Partition) -> str:
    inside = [place for place in places if set(place.nodes) & set(part.members)]
    return ", ".join(place.address or place.name for place in inside)


def _links(status: Status) -> list[str]:
    rows: list[str] = []
    for number in sorted({link.number for link in status.links}):
        numbered = [link for link in status.links if link.number == number]
        down = [link for link in numbered if link.broken]
        listed = ", ".join(map(_pair, down))
        up = f"{len(numbered) - len(down)} of {len(numbered)} connections up"
        rows.append(f"link {number}: {up}" + (f"; down: {listed}" if down else ""))
    return ["", *rows] if rows else []


def _pair(link: LinkState) -> str:
    return " - ".join(filter(None, link.nodes))


def _fencing(status: Status) -> Iterator[str]:
    """Yield the devices, and when each node was last fenced."""
    rows = [("fencing", "active on", "fences")]
    every = {node.name for node in status.snapshot.nodes}
    for device in status.devices:
        fences = f"all {len(every)}" if every <= set(device.fences) else ", ".join(device.fences)
        rows.append((f"  {device.name}", _hosts(status, device.nodes), fences))
    yield from ["", *table(rows)]
    now = status.snapshot.time
    proofs = [("  last fenced", "", "")]
    for proof in status.ledger:
        ago = f"{age(now - proof.time)} ago" if proof.time else "no record"
        proofs.append((f"    {proof.node}", ago, _devices(proof, now)))
    yield from table(proofs)


def _devices(proof: NodeFencing, now: float) -> str:
    """Return which devices are known to have fenced a node, and which are not."""
    if not proof.time:
        return f"by {' or '.join(proof.devices) or 'nothing'}"
    known = [
        f"{device} {age(now - proof.proven[device])} ago"
        if device in proof.proven
        else f"{device} (no record)"
        for device in proof.devices
    ]
    by = known if len(known) > 1 else proof.devices
    return f"by {', '.join(by)}" + (f", from {proof.delegate}" if proof.delegate else "")


def _storage(status: Status) -> Iterator[str]:
    every = [node.name for node in status.snapshot.nodes]
    rows = [("storage", "", "")]
    for store in status.stores:
        where = f"all {len(every)}" if list(store.nodes) == every else _hosts(status, store.nodes)
        rows.append((f"  {store.name}", store.kind, where))
    spaces = {node.name: len(node.lockspaces) for node in status.snapshot.nodes if node.lockspaces}
    if spaces:
        counts = ", ".join(f"{name} {count}" for name, count in spaces.items())
        rows.append(("  lockspaces", "DLM", counts))
    rows += _slots(status)
    if len(rows) > 1:
        yield from ["", *table(rows)]


def _slots(status: Status) -> Iterator[tuple[str, str, str]]:
    for disk in sorted({disk for node in status.snapshot.nodes for disk in node.slots}):
        views = [node.slots[disk] for node in status.snapshot.nodes if disk in node.slots]
        states = {state for view in views for state in view.items()}
        bad = sorted(f"{name} {message}" for name, message in states if message != "clear")
        listed = ", ".join(bad) or f"{max(map(len, views))} slots clear"
        yield f"  {disk.rpartition('/')[2]}", "SBD", f"{listed}, read by {len(views)}"


def _places(status: Status) -> list[str]:
    lines: list[str] = []
    if len(status.vms) > _MOST_PLACES:
        for node in status.snapshot.nodes:
            names = ", ".join(vm.name for vm in status.vms if node.name in vm.nodes)
            lines += wrapped(f"{node.name}: {names}", "  ", "    ") if names else []
        lines = [f"{len(status.vms)} VMs", *lines]
    elif status.vms:
        rows = [("VM", "host (libvirt)", "host (Pacemaker)", "state")]
        rows += [(*_row(status, vm, vm.name), vm.state) for vm in status.vms]
        lines = table(rows)
    if status.addresses:
        rows = [("address", "host", "host (Pacemaker)", "tier")]
        rows += [(*_row(status, place, place.address), place.name) for place in status.addresses]
        lines += table(rows)
    return ["", *lines] if lines else []


def _backups(status: Status) -> list[str]:
    """Return the age of the last good backup and proof; of many VMs, those with the oldest."""
    now, found = (
        status.snapshot.time,
        map(status.snapshot.backups_of, (vm.name for vm in status.vms)),
    )
    times = sorted(
        (history.backups.good.time, history.proofs.good.time, vm.name)
        for vm, history in zip(status.vms, found, strict=True)
        if history
    )
    rows = [
        (f"  {vm}", *(f"{age(now - time)} ago" if time else "never" for time in pair))
        for *pair, vm in times[:_MOST_PLACES]
    ]
    more = [f"  and {len(times) - len(rows)} VMs with later backups"] if times[len(rows) :] else []
    return ["", *table([("VM", "last backup", "last proof"), *rows]), *more] if rows else []


def _row(status: Status, place: Place, name: str) -> tuple[str, str, str]:
    hidden = not place.nodes and is_hidden(status, place)
    seen = "unknown" if hidden else _hosts(status, place.nodes)
    return f"  {name}", seen, _hosts(status, place.believed)


def _hosts(status: Status, nodes: Sequence[str]) -> str:
    """Return where something is active. Only Pacemaker can tell that of a silent node."""
    is_known = status.snapshot.trusted or all(node.answered for node in status.snapshot.nodes)
    return ", ".join(nodes) or ("nowhere" if is_known else "unknown")


def _drift(status: Status) -> list[str]:
    return [
        f"{where}: {short(change)}" for where, changes in status.drift.items() for change in changes
    ]
