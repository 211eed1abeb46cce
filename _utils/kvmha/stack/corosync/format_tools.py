"""What corosync's own tools print of links, votes and members."""

from __future__ import annotations

import re
from collections.abc import Mapping

from kvmha.core.errors import output_of
from kvmha.core.immutable import immutable

_LINK = re.compile(r"LINK ID (\d+)")
# corosync 3.1 has `nodeid:  2:  connected`; 3.0 `nodeid  2:  link enabled:1  link connected:1`.
_PEER = re.compile(r"\s*nodeid:?\s*(\d+):\s*(.+)")
_RING = re.compile(r"RING ID (\d+)")
_RING_STATUS = re.compile(r"\s*status\s*=\s*(.+)")
_WHOLE = ("active with no faults",)
_FIELD = re.compile(r"^([\w ]+?):[ \t]+(.*?)[ \t]*$", re.MULTILINE)
# With a qdevice there is a column more, and a row with the id 0.
_MEMBER = re.compile(r"^ *(\d+) +\d+ +(?:.* )?(\S+)$", re.MULTILINE)


@immutable
class Quorum:
    """What corosync-quorumtool tells of this node's partition.

    ``needed`` are the votes that make quorum. ``flags`` are votequorum's, without ``Quorate``.
    """

    quorate: bool
    votes: int
    expected_votes: int
    needed: int
    flags: tuple[str, ...]
    members: tuple[str, ...]


def states(text: str) -> dict[str, dict[str, str]]:
    """Return {link: {node id: state}} from ``corosync-cfgtool -s``, whichever version wrote it.

    A state is ``connected``, ``disconnected`` or ``localhost``. corosync 2 tells of its rings only
    whether they have a fault: a ring has one state, and no node id.
    """
    link_states: dict[str, dict[str, str]] = {}
    peers: dict[str, str] = {}
    for line in text.splitlines():
        if begun := _LINK.match(line) or _RING.match(line):
            peers = link_states.setdefault(begun[1], {})
        elif peer := _PEER.match(line):
            state = peer[2].strip()
            peers[peer[1]] = _state("link connected:1" in state) if "link " in state else state
        elif ring := _RING_STATUS.match(line):
            peers[""] = _state(ring[1].strip().endswith(_WHOLE))
    return link_states


@output_of("corosync-cfgtool")
def links(text: str, names: Mapping[str, str]) -> list[tuple[int, str, bool]]:
    """Return (link, peer, connected) of the same; ``names`` are the nodes' by their ids.

    A node's link to itself is left out. A ring of corosync 2 has the peer "".
    """
    return [
        (int(number), names.get(peer, peer), state == "connected")
        for number, peers in states(text).items()
        for peer, state in peers.items()
        if state != "localhost"
    ]


def _state(connected: bool) -> str:
    return "connected" if connected else "disconnected"


@output_of("corosync-quorumtool")
def quorum(text: str, names: Mapping[str, str]) -> Quorum | None:
    """Return what ``corosync-quorumtool -s`` prints; None where corosync does not run.

    Members are told by ``names``, the nodes' by their ids, or else as the tool names them.
    """
    fields = dict(_FIELD.findall(text))
    if "Quorate" not in fields:
        return None
    rows = _MEMBER.findall(text.replace(" (local)", ""))
    return Quorum(
        quorate=fields["Quorate"] == "Yes",
        votes=_number(fields.get("Total votes", "")),
        expected_votes=_number(fields.get("Expected votes", "")),
        needed=_number(fields.get("Quorum", "")),
        flags=tuple(flag for flag in fields.get("Flags", "").split() if flag != "Quorate"),
        members=tuple(names.get(node, name) for node, name in rows if node != "0"),
    )


def _number(text: str) -> int:
    """Return the number that a field begins with: ``2 Activity blocked``."""
    match = re.match(r"\d+", text)
    return int(match[0]) if match else 0
