"""The running corosync: its members, whether its token goes round, and its consensus timeout."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from datetime import timedelta

from kvmha.core.errors import CommandFailed
from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.core.values import MILLISECOND
from kvmha.stack.corosync import format_cmap as corosync_cmap
from kvmha.stack.corosync.desired_network_wait import ANNOUNCED_WAIT, WAIT
from kvmha.stack.corosync.format_cmap import NORMAL

_CONSENSUS, _IN_USE = "totem.consensus", "runtime.config.totem.consensus"
_TOKEN = "runtime.config.totem.token"
_OWN_ID, _QNETD = "runtime.votequorum.this_node_id", "quorum.device.net.host"
_OLD_COUNTERS = "runtime.totem.pg.mrp.srp."  # of corosync 2, which has its members there too
_KEYS = (
    *(_CONSENSUS, NORMAL, _IN_USE, _TOKEN, _OWN_ID, _QNETD),
    *("nodelist.node.", "runtime.members.", _OLD_COUNTERS),
)
_STATUS = re.compile(r"(runtime\..*members\.(\d+)\.)status")
_LISTED = re.compile(r"(nodelist\.node\.\d+\.)ring0_addr")
_LINKS = 8
_SECONDS = 3.0  # for an answer from corosync
_LONG = {str(wait // MILLISECOND) for wait in (WAIT, ANNOUNCED_WAIT)}


@immutable
class Member:
    """Another host of the current membership, with its address on each link."""

    node_id: int
    name: str
    addresses: tuple[str, ...]


@immutable
class Ring:
    """The membership as this host knows it; during a wait, that from before the outage."""

    node_id: int
    others: tuple[Member, ...]
    node_count: int
    qnetd: str
    keys: Mapping[str, str]

    @property
    def token(self) -> timedelta:
        """The token timeout in use."""
        return int(self.keys[_TOKEN]) * MILLISECOND

    @property
    def is_changed(self) -> bool:
        """Whether this service has changed the consensus timeout."""
        return NORMAL in self.keys or self.is_long

    @property
    def is_long(self) -> bool:
        """Whether the consensus timeout is that of a wait."""
        return self.keys[_IN_USE] in _LONG


def read(runner: Runner) -> Ring | None:
    """Return None if corosync does not run, or does not respond."""
    keys = _query(runner, *_KEYS)
    return parse(keys) if keys.keys() >= {_IN_USE, _TOKEN, _OWN_ID} else None


def parse(keys: Mapping[str, str]) -> Ring:
    """Return the ring that corosync's map describes."""
    own, others = int(keys[_OWN_ID]), []
    listed = [match[1] for match in map(_LISTED.fullmatch, keys) if match]
    entries = {keys.get(f"{entry}nodeid"): entry for entry in listed}
    for match in map(_STATUS.fullmatch, keys):
        if match and keys[match[0]] == "joined" and int(match[2]) != own:
            entry = entries.get(match[2])
            # The first are from the time of its joining, and the second may be names.
            at_join = re.findall(r"ip\((.*?)\)", keys.get(f"{match[1]}ip", ""))
            current = [keys.get(f"{entry}ring{link}_addr", "") for link in range(_LINKS)]
            addresses = tuple(dict.fromkeys(_numeric([*at_join, *current])))
            name = keys.get(f"{entry}name", f"node {match[2]}")
            others.append(Member(int(match[2]), name, addresses))
    return Ring(own, tuple(others), len(listed), keys.get(_QNETD, ""), keys)


def set_timeout(runner: Runner, ring: Ring, wait: timedelta) -> None:
    """Set the consensus timeout, which corosync reads when it next loses the token.

    The normal value is kept in the map itself, for a restart of this service and for plans.
    """
    milliseconds = str(wait // MILLISECOND)
    if NORMAL not in ring.keys:  # a reload deletes it
        normal = ring.keys.get(_CONSENSUS, "")
        _change(runner, "-s", NORMAL, "str", f"consensus={'' if normal in _LONG else normal}")
    if ring.keys[_IN_USE] != milliseconds:
        _change(runner, "-s", _CONSENSUS, "u32", milliseconds)


def restore(runner: Runner, ring: Ring) -> None:
    """Restore the normal consensus timeout. A wait that has begun keeps its length."""
    if normal := ring.keys.get(NORMAL, "").removeprefix("consensus="):
        _change(runner, "-s", _CONSENSUS, "u32", normal)
    elif _CONSENSUS in ring.keys:
        _change(runner, "-d", _CONSENSUS)
    if NORMAL in ring.keys:
        _change(runner, "-d", NORMAL)


class Token:
    """Proves that corosync is not waiting: throughout a wait, it sends join messages."""

    def __init__(self) -> None:
        self._last: tuple[str, str] | None = None

    def goes_round(self, runner: Runner, ring: Ring) -> bool:
        """Return True if a token has come since the last call, and no join message was sent."""
        prefix, keys = _OLD_COUNTERS, ring.keys
        if f"{prefix}orf_token_rx" not in keys:
            prefix = "stats.srp."
            keys = _query(runner, "-m", "stats", prefix)
        tokens, joins = keys.get(f"{prefix}orf_token_rx"), keys.get(f"{prefix}memb_join_tx")
        if tokens is None or joins is None:
            return False
        last, self._last = self._last, (tokens, joins)
        return last is not None and tokens != last[0] and joins == last[1]


def _query(runner: Runner, *arguments: str) -> dict[str, str]:
    try:
        result = runner.run(["corosync-cmapctl", *arguments], timeout=_SECONDS)
    except CommandFailed:
        return {}
    return corosync_cmap.values(result.stdout)


def _change(runner: Runner, *arguments: str) -> None:
    runner.run(["corosync-cmapctl", *arguments], timeout=_SECONDS)


def _numeric(addresses: Iterable[str]) -> Iterator[str]:
    for address in addresses:
        with suppress(ValueError):
            yield str(ipaddress.ip_address(address))
