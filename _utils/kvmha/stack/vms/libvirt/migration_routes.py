"""The addresses, limits and encryption with which the agent sends VMs to each node. See ADR 110."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from kvmha.core.immutable import immutable
from kvmha.core.plan import Change
from kvmha.model.cluster import ClusterSpec, Node
from kvmha.model.vms.migration import is_tunnelled
from kvmha.stack.resources import migration_time

LAST_PORT = 49215  # libvirt's own (qemu.conf, migration_port_max)
TLS, PLAIN = "tls", "plain"
ANY_ADDRESS = "-"  # libvirt on the target chooses
_SHARE = 0.8  # of a link's speed, for all migrations together; headers take another 5 %
_ASSUMED = 1000  # Mbit/s of a link whose speed is unknown
_HEADER = (
    "# Written by kvmha for ocf:kvmha:VirtualDomain, which takes a node's first address that\n"
    "# responds on the port. All migrations share the MiB/s; 0 means no limit.\n"
    "# node address port MiB/s migrations encryption\n"
)


@immutable
class Route:
    """One way to ``node``. Up to ``at_once`` migrations share ``limit`` MiB/s."""

    node: str
    address: str
    port: int
    limit: int
    at_once: int
    encryption: str


def links(spec: ClusterSpec) -> list[int]:
    """Return the links that migrations may use, best first: corosync's own is the last resort."""
    migration = spec.libvirt.migration
    first, *others = _by_priority(spec)
    usable = [*reversed(others), first] if migration.link is None else [migration.link]
    if is_tunnelled(migration.options):  # it follows the host's name, and takes the last limit
        return [*filter(None, usable), 0]
    return usable


def probed_port(spec: ClusterSpec) -> int:
    """Return the port that tests a link: libvirt uses it last, so no migration is disturbed."""
    return spec.libvirt.migration.port_max or LAST_PORT


def to_peer(
    spec: ClusterSpec,
    peer: Node,
    speeds: Sequence[Sequence[int]],
    encryption: str,
    own_address: str = "",
) -> Iterator[Route]:
    """Yield the routes to ``peer``. ``speeds`` has the Mbit/s of each link, for both ends.

    ``own_address`` is one that somebody has chosen for this node in qemu.conf.
    """
    port, at_once = probed_port(spec), migration_time.at_once(spec)
    usable = links(spec)
    if own_address and spec.libvirt.migration.link is None:
        own = (node.links.index(own_address) for node in spec.nodes if own_address in node.links)
        usable = list(own)
    if not usable:
        yield Route(peer.name, ANY_ADDRESS, port, 0, at_once, encryption)
    for link in usable:
        unknown = _ASSUMED if _carries_corosync(spec, link) else 0
        ends = (end[link] or unknown for end in speeds if len(end) > link)
        megabits = min(filter(None, ends), default=unknown)
        limit = max(int(megabits * 1e6 / 8 * _SHARE) >> 20, 1) if megabits else 0
        if spec.libvirt.migration.bandwidth:
            limit = 0
        yield Route(peer.name, peer.links[link], port, limit, at_once, encryption)


def text(routes: Sequence[Route]) -> str:
    """Return the agent's file."""
    return _HEADER + "".join(
        f"{it.node} {it.address} {it.port} {it.limit} {it.at_once} {it.encryption}\n"
        for it in routes
    )


def parse(content: str) -> list[Route]:
    """Return the routes in the agent's file; lines that it cannot use are left out."""
    rows = (line.split() for line in content.splitlines() if not line.startswith("#"))
    return [
        Route(row[0], row[1], int(row[2]), int(row[3]), int(row[4]), row[5])
        for row in rows
        if len(row) == 6 and all(map(str.isdecimal, row[2:5]))
    ]


def changes(old: Sequence[Route], new: Sequence[Route], plain: Mapping[str, str]) -> list[Change]:
    """Return a change for each node whose routes differ; ``plain`` describes those without TLS."""
    found = []
    for node in dict.fromkeys(route.node for route in (*old, *new)):
        before, after = ([it for it in routes if it.node == node] for routes in (old, new))
        if before != after:
            shown = (_describe(before, "no TLS"), _describe(after, plain.get(node, "")))
            found.append(Change.between(f"migration:{node}", *shown))
    return found


def _describe(routes: Sequence[Route], plain: str) -> str | None:
    if not routes:
        return None
    ways = (
        ("the address in qemu.conf" if it.address == ANY_ADDRESS else it.address)
        + (f" at up to {it.limit} MiB/s" if it.limit else "")
        for it in routes
    )
    first = routes[0]
    return (
        f"{'encrypted' if first.encryption == TLS else plain}, over {' or else '.join(ways)}; "
        f"{first.at_once} at a time, on ports up to {first.port}"
    )


def _by_priority(spec: ClusterSpec) -> list[int]:
    """Return the links in the order in which knet's passive mode chooses them."""
    given = {it.linknumber or 0: it.knet_link_priority for it in spec.corosync.interfaces}
    numbers = range(min(len(node.links) for node in spec.nodes))
    return sorted(numbers, key=lambda link: -(1 if (it := given.get(link)) is None else it))


def _carries_corosync(spec: ClusterSpec, link: int) -> bool:
    totem = spec.corosync.totem
    is_passive = spec.corosync.knet and not (totem and totem.link_mode in ("active", "rr"))
    return link == _by_priority(spec)[0] or not is_passive
