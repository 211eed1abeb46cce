"""Pillar keys of ``storage.iscsi``: initiator names and targets."""

from __future__ import annotations

import ipaddress
from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field

PORT = 3260


@immutable
class IscsiTarget:
    """``storage.iscsi.targets[]``: an iSCSI target that every node logs in to.

    Passwords are stored under the pillar key ``kvmha_secrets`` and referenced here by name.
    """

    iqn: str = field(
        "text", "iSCSI qualified name (IQN) of the target.", example="iqn.2026-11.com.example:san1"
    )
    portals: tuple[str, ...] = field(
        "text",
        "Addresses of the target, with or without a port. Each one is a separate path "
        "to the disks. Write IPv6 addresses in brackets if they have a port.",
        many=True,
        example=["192.168.56.1:3260", "192.168.57.1:3260"],
    )
    user: str = field(
        "text",
        "CHAP user name of the nodes. Empty: no CHAP.",
        default="",
        example="kvm-hosts",
    )
    secret: str = field(
        "text",
        "Name of the nodes' CHAP password in the pillar `kvmha_secrets`.",
        default="",
        example="san1",
    )
    mutual_user: str = field(
        "text",
        "CHAP user name of the target, for mutual authentication.",
        default="",
        example="san1",
    )
    mutual_secret: str = field(
        "text",
        "Name of the target's CHAP password in the pillar `kvmha_secrets`.",
        default="",
        example="san1.back",
    )
    startup: str = field(
        "text",
        "Whether the nodes log in when they boot.",
        default="automatic",
        choices=("automatic", "manual"),
        example="automatic",
    )
    replacement_timeout: timedelta | None = field(
        "duration",
        "Time after which requests to a lost connection fail. Default: 5s with several "
        "portals or only SBD disks, otherwise no limit.",
        default=None,
        minimum=timedelta(0),
        example="5s",
    )
    noop_interval: timedelta = field(
        "duration",
        "Time between two checks of a connection.",
        default=timedelta(seconds=5),
        minimum=timedelta(0),
        example="5s",
    )
    noop_timeout: timedelta = field(
        "duration",
        "How long the target may take to respond to a check before the connection is declared "
        "lost.",
        default=timedelta(seconds=5),
        minimum=timedelta(0),
        example="5s",
    )


@immutable
class Iscsi:
    """``storage.iscsi``: iSCSI initiator names and targets."""

    initiator_prefix: str = field(
        "text",
        "First part of the nodes' initiator names, before a colon and the node's name. "
        "Default: each node keeps its initiator name.",
        default="",
        example="iqn.2026-11.com.example",
    )
    targets: tuple[IscsiTarget, ...] = field(
        "object", "iSCSI targets that all nodes log in to.", many=True, of=IscsiTarget, default=()
    )


def portal(text: str) -> tuple[str, int]:
    """Parse an iSCSI portal into IP address and port; raise ValueError if it is invalid.

    Host names are rejected, because open-iscsi stores its node records under the IP address.
    """
    head, colon, tail = text.rpartition(":")
    bare = text.startswith("[") and text.endswith("]")
    if bare or not colon or (":" in head and not head.startswith("[")):
        head, tail = text, str(PORT)
    address = ipaddress.ip_address(head.removeprefix("[").removesuffix("]"))
    if not tail.isdecimal() or not 0 < int(tail) < 65536:
        raise ValueError(f"{tail!r} is not a valid port")
    return str(address), int(tail)
