"""The status of a cluster for a terminal: compact, aligned, partitions side by side."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from textwrap import wrap
from typing import Any

from kvmha.core import serialize
from kvmha.core.printable import counted, short, table
from kvmha.core.values import age, utc
from kvmha.observing.facts.aspects import Aspect, Crm, Membership, SbdDisks, Storage, known
from kvmha.observing.facts.fencing_history import NodeFencing
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.problems.status import LinkState, Place, Status
from kvmha.observing.problems.vms import is_hidden
from kvmha.stack.corosync.quorum import Partition

WIDTH = 96  # salt-run indents by four
_MOST_PLACES = 12  # VMs with a line each; above that a line for each host
_SILENT = "no response"
_UNKNOWN = "unknown"  # the reason is among the problems
_OUT = "out of service"


def text(status: Status) -> str:
    """Return the whole status as lines of at most 96 characters, except for quoted text."""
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
    """Format a serialized ``Status`` for a terminal."""
    return text(serialize.from_dict(Status, data))


def _title(status: Status) -> str:
    nodes = status.snapshot.nodes
    answered = sum(node.answered for node in nodes)
    count = len(status.problems)
    verdict = "healthy" if not count else counted(count, "problem")
    return (
        f"cluster {status.cluster}: {verdict}   {answered} of {len(nodes)} nodes respond   "
        f"{utc(status.snapshot.time)}"
    )


def wrapped(sentence: str, first: str, indent: str) -> list[str]:
    """Wrap ``sentence``, prefixing line one with ``first`` and the others with ``indent``.

    Lines do not break inside a word or at a hyphen, so that names and commands stay whole.
    """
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
        return (node.name, _SILENT, "", "", _state(status, node), "")
    names = {other.name for other in status.snapshot.nodes}
    members = quorum = _UNKNOWN
    if own := known(node.membership):
        is_complete = names <= set(own.members)
        members = f"all {len(names)}" if is_complete else ", ".join(own.members) or "none"
        quorum = status.quorum.get(node.name, "corosync is not running")
    dc = (crm.dc or "none") if (crm := known(node.crm)) else _UNKNOWN
    uptime = age(host.uptime) if (host := known(node.host)) else _UNKNOWN
    return (node.name, members, quorum, dc, _state(status, node), uptime)


def _state(status: Status, node: ObservedNode) -> str:
    """Return the state of ``node`` as text, such as "online" or "stopped".

    Pacemaker's view is taken from a DC that sees the node online. Without such a DC, the node's own
    view is used, and failing that, the view of a node with quorum.
    """
    snapshot, own = status.snapshot, known(node.crm)
    if node.name in snapshot.out_of_service:
        return _OUT
    if own and not own.running:
        return "stopped"
    dcs = (crm for name, crm in snapshot.each(Crm).items() if crm.dc == name)
    view = next((crm for crm in dcs if node.name in crm.online), own or snapshot.quorate_view)
    if view is None:
        return _UNKNOWN
    flags = view.flags.get(node.name, ())
    return ", ".join(flags) or ("online" if node.name in view.online else "offline")


def _partitions(status: Status) -> list[str]:
    """Return the partitions side by side: the nodes and the VMs of each."""
    columns = [_column(status, part) for part in status.partitions]
    heads = ("partitions", "members", "votes", "DC", "VMs", "addresses")
    rows = [(head, *(column[place] for column in columns)) for place, head in enumerate(heads)]
    return ["", *table(rows, gap=" | ")]


def _column(status: Status, part: Partition) -> tuple[str, ...]:
    each = status.snapshot.each(Membership)
    first = next((it for name, it in each.items() if name in part.members and it.running), None)
    return (
        "quorate" if part.quorate else "no quorum",
        ", ".join(part.members),
        f"{first.votes} of {first.expected_votes}" if first else "",
        part.dc or ("none" if status.snapshot.knows_dc(part) else _UNKNOWN),
        _within(status, status.vms, part),
        _within(status, status.addresses, part),
    )


def _within(status: Status, places: Sequence[Place], part: Partition) -> str:
    inside = [place for place in places if set(place.nodes) & set(part.members)]
    is_hidden_there = any(
        status.snapshot.cannot_tell(part.members, is_address=bool(it.address)) for it in places[:1]
    )
    return ", ".join(it.address or it.name for it in inside) or (
        _UNKNOWN if is_hidden_there else "none"
    )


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
    """Yield the table lines for the fencing devices, and for each node's last fencing."""
    rows = [("fencing", "active on", "fences")]
    every = {node.name for node in status.snapshot.nodes}
    for device in status.devices:
        fences = f"all {len(every)}" if every <= set(device.fences) else ", ".join(device.fences)
        rows.append((f"  {device.name}", _hosts_by_pacemaker(status, device.nodes), fences))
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
        blind = [name for name in store.unknown if name not in status.snapshot.offline]
        where = _hosts(store.nodes, is_known=not blind)
        if list(store.nodes) == every:
            where = f"all {len(every)}"
        elif store.nodes and blind:
            where += f"; unknown on {', '.join(blind)}"
        rows.append((f"  {store.name}", store.kind, where))
    spaces = {
        name: len(it.lockspaces)
        for name, it in status.snapshot.each(Storage).items()
        if it.lockspaces
    }
    if spaces:
        counts = ", ".join(f"{name} {count}" for name, count in spaces.items())
        rows.append(("  lockspaces", "DLM", counts))
    rows += _slots(status)
    if len(rows) > 1:
        yield from ["", *table(rows)]


def _slots(status: Status) -> Iterator[tuple[str, str, str]]:
    read = status.snapshot.each(SbdDisks).values()
    for disk in sorted({disk for it in read for disk in it.slots}):
        views = [it.slots[disk] for it in read if disk in it.slots]
        states = {state for view in views for state in view.items()}
        bad = sorted(f"{name} {message}" for name, message in states if message != "clear")
        listed = ", ".join(bad) or f"{max(map(len, views))} slots clear"
        yield f"  {disk.rpartition('/')[2]}", "SBD", f"{listed}, read by {len(views)}"


def _places(status: Status) -> list[str]:
    lines: list[str] = []
    if len(status.vms) > _MOST_PLACES:
        for node in status.snapshot.nodes:
            by = " (by Pacemaker)" if node.unknown(Aspect.HYPERVISOR) else ""
            here = (vm for vm in status.vms if node.name in (vm.believed if by else vm.nodes))
            names = ", ".join(vm.name for vm in here)
            lines += wrapped(f"{node.name}{by}: {names}", "  ", "    ") if names else []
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
    """Return a table with the age of each VM's last good backup and last good boot test.

    If there are many VMs, only those with the oldest backups are listed.
    """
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
    snapshot = status.snapshot
    is_seen = not snapshot.unknown(Aspect.HOST if place.address else Aspect.HYPERVISOR)
    is_known = (is_seen or bool(snapshot.views)) and not is_hidden(status, place)
    return (
        f"  {name}",
        _hosts(place.nodes, is_known=is_known),
        _hosts_by_pacemaker(status, place.believed),
    )


def _hosts_by_pacemaker(status: Status, nodes: Sequence[str]) -> str:
    snapshot = status.snapshot
    return _hosts(nodes, is_known=bool(snapshot.views) or not snapshot.unknown(Aspect.CRM))


def _hosts(nodes: Sequence[str], *, is_known: bool) -> str:
    return ", ".join(nodes) or ("nowhere" if is_known else _UNKNOWN)


def _drift(status: Status) -> list[str]:
    return [
        f"{where}: {short(change)}" for where, changes in status.drift.items() for change in changes
    ]
