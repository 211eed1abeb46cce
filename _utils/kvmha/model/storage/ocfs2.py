"""Pillar keys of ``storage.ocfs2``: the OCFS2 cluster stack and its timeouts."""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field


@immutable
class Ocfs2:
    """``storage.ocfs2``: the OCFS2 cluster stack. All keys except ``stack`` apply to ``o2cb``.

    Defaults and minimum values are those of ocfs2-tools (o2cb.sysconfig(5)).
    """

    stack: str = field(
        "text",
        "Cluster stack: `pcmk` is part of Pacemaker, `o2cb` is OCFS2's own.",
        default="pcmk",
        choices=("pcmk", "o2cb"),
        example="pcmk",
    )
    port: int = field(
        "integer",
        "TCP port for the communication between the nodes.",
        default=7777,
        minimum=1,
        maximum=65535,
        example=7777,
    )
    heartbeat_threshold: int = field(
        "integer",
        "Missed heartbeats after which a node is declared dead: (threshold - 1) * 2 seconds.",
        default=31,
        minimum=7,
        example=31,
    )
    idle_timeout: timedelta = field(
        "duration",
        "How long a connection may be silent before it is declared dead.",
        default=timedelta(seconds=30),
        minimum=timedelta(seconds=5),
        example="30s",
    )
    keepalive_delay: timedelta = field(
        "duration",
        "How long a connection may be silent before a keepalive packet is sent.",
        default=timedelta(seconds=2),
        minimum=timedelta(seconds=1),
        example="2s",
    )
    reconnect_delay: timedelta = field(
        "duration",
        "Time between two attempts to connect.",
        default=timedelta(seconds=2),
        minimum=timedelta(seconds=2),
        example="2s",
    )

    @property
    def dead_seconds(self) -> int:
        """The seconds without a disk heartbeat after which o2cb declares a node dead."""
        return (self.heartbeat_threshold - 1) * 2
