"""Applications that several virtual machines run: the words of ``tiers``."""

from __future__ import annotations

from collections.abc import Iterable

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field, part


@immutable
class Vip:
    """``tiers[].vip``: the virtual IP address of a tier."""

    address: str = field("text", "Address with its prefix length.", example="192.168.56.200/24")
    nic: str = field(
        "text",
        "Host interface for the address, such as a bridge. Default: the interface in the same "
        "subnet.",
        default="",
        example="br0",
    )


@immutable
class Tier:
    """``tiers[]``: a group of VMs that run the same application."""

    name: str = field("name", "Tier name.", example="db")
    after: str = field(
        "name",
        "Tier that must have at least one member up before this tier starts.",
        default="",
        example="db",
    )
    spread: bool = field(
        "boolean",
        "Keep the members on different hosts where possible.",
        default=True,
        example=True,
    )
    strict: bool = field(
        "boolean",
        "Never run two members on the same host, even if one must stay stopped.",
        default=False,
        example=True,
    )
    vip: Vip | None = part("Virtual IP address, placed on a host where a member is up.", Vip)


def circle(tier: Tier, tiers: Iterable[Tier]) -> list[str]:
    """Return the names on the way from ``tier`` by ``after`` back to itself; none without one."""
    after = {other.name: other.after for other in tiers}
    path = [tier.name]
    while after.get(path[-1]) and after[path[-1]] not in path:
        path.append(after[path[-1]])
    return path if after.get(path[-1]) == tier.name else []
