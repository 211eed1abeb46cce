"""Pillar keys of ``corosync.quorum`` and ``qdevice``."""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.corosync.parts import Free, more
from kvmha.model.schema.fields import Removable, field, optional_field, reloadable_field, state


@immutable
class DeviceNet:
    """``corosync.quorum.device.net``: the connection to the qnetd server."""

    host: str | None = optional_field(
        "text", "Name or address of the qnetd server.", "qnetd.example.org"
    )
    port: int | None = optional_field(
        "integer", "Port of the qnetd server.", 5403, minimum=1, maximum=65535
    )
    algorithm: str | None = optional_field(
        "text",
        "Algorithm that assigns the vote: ffsplit (fifty-fifty split) or lms (last man standing).",
        "ffsplit",
        choices=("ffsplit", "lms", "2nodelms", "test"),
    )
    tie_breaker: str | None = optional_field(
        "word", "Node whose partition wins a tie: lowest, highest or a node id.", "lowest"
    )
    tls: str | None = optional_field(
        "text", "Whether to use TLS with the qnetd server.", "on", choices=("on", "off", "required")
    )
    connect_timeout: timedelta | None = optional_field(
        "duration", "Connection timeout.", "8s", minimum=timedelta(0)
    )
    force_ip_version: int | None = optional_field("integer", "IP version: 4, 6, or 0 for both.", 0)
    keep_active_partition_tie_breaker: bool | None = optional_field(
        "boolean", "In a tie, prefer the partition that had quorum (ffsplit).", True
    )
    more: Free = more()


@immutable
class Heuristics:
    """``corosync.quorum.device.heuristics``: commands that check a node's health."""

    mode: str | None = optional_field(
        "text", "When to run the heuristics.", "sync", choices=("on", "sync", "off")
    )
    interval: timedelta | None = optional_field("duration", "Time between runs.", "30s")
    timeout: timedelta | None = optional_field("duration", "Timeout for one run.", "5s")
    sync_timeout: timedelta | None = optional_field(
        "duration", "Timeout for one run during a membership change.", "15s"
    )
    exec: Free = optional_field(
        "scalars", "Commands by name.", {"ping": "/bin/ping -q -c 1 192.168.56.1"}, key="exec_*"
    )
    more: Free = more()


@immutable
class Device:
    """``corosync.quorum.device``: a quorum device (qdevice), which provides extra votes."""

    model: str | None = optional_field(
        "text", "Quorum device model.", "net", choices=("net", "disk")
    )
    votes: int | None = optional_field("integer", "Number of votes of the device.", 1, minimum=0)
    timeout: timedelta | None = optional_field(
        "duration",
        "How long the device may be silent before its votes are dropped. Default: 10s, "
        "or 5s if kvmha shortens `sync_timeout`.",
        "10s",
    )
    sync_timeout: timedelta | None = optional_field(
        "duration",
        "Device timeout during a membership change. Default: 30s; with SBD, 5s less than "
        "`watchdog_timeout`, between 10s and 30s.",
        "30s",
    )
    master_wins: bool | None = optional_field(
        "boolean", "Let the node with the device's vote keep quorum alone.", False
    )
    net: DeviceNet = optional_field("object", "Options for the model net.", of=DeviceNet)
    disk: Free = optional_field(
        "scalars", "Options for the model disk.", {"path": "/dev/vdc"}, key="disk.*"
    )
    heuristics: Heuristics = optional_field(
        "object", "Commands that check a node's health.", of=Heuristics
    )
    more: Free = more()


@immutable
class Quorum:
    """``corosync.quorum``: votes and quorum options."""

    provider: str | None = optional_field(
        "text", "Quorum provider. Default with `nodes`: corosync_votequorum.", "corosync_votequorum"
    )
    expected_votes: int | None = reloadable_field(
        "integer",
        "Total votes. Default: the votes of the nodelist and the quorum device.",
        3,
        minimum=0,
    )
    votes: int | None = reloadable_field(
        "integer", "Votes of each node, without a nodelist.", 1, minimum=0
    )
    two_node: bool | None = reloadable_field(
        "boolean",
        "Keep quorum with one of two votes. Default with `nodes`: enabled if there are two votes "
        "and no qdevice.",
        True,
    )
    wait_for_all: bool | None = optional_field(
        "boolean", "After startup, grant quorum only once all nodes have joined.", True
    )
    last_man_standing: bool | None = optional_field(
        "boolean", "Recalculate expected votes after nodes are lost.", False
    )
    last_man_standing_window: timedelta | None = optional_field(
        "duration", "Delay before expected votes are recalculated.", "10s", minimum=timedelta(0)
    )
    auto_tie_breaker: bool | None = optional_field(
        "boolean", "Let one partition keep quorum in an even split.", False
    )
    auto_tie_breaker_node: str | None = optional_field(
        "word",
        "Node whose partition wins an even split: lowest, highest or a list of node ids.",
        "lowest",
    )
    allow_downscale: bool | None = optional_field(
        "boolean", "Lower expected votes when a node stops cleanly.", False
    )
    expected_votes_tracking: bool | None = optional_field(
        "boolean", "Use the highest expected votes ever seen as the minimum.", False
    )
    leaving_timeout: timedelta | None = optional_field(
        "duration", "Time allowed for a node to leave.", "10s", minimum=timedelta(0)
    )
    cancel_wait_for_all: bool | None = optional_field(
        "boolean", "Stop waiting for all, once.", False
    )
    device: Device = optional_field("object", "Quorum device (qdevice).", of=Device)
    more: Free = more({"quorumdev_poll": "10000"})


@immutable
class Qdevice(Removable):
    """``qdevice``: deployment options for the device in `corosync.quorum.device`."""

    minion: str = field(
        "text",
        "Salt minion of the qnetd server. Deployments set up the server and issue the nodes' "
        "certificates. The server's pillar must list the cluster under `kvmha_qnetd`.",
        default="",
        example="qnetd.example.org",
    )
    state: str = state("`absent` removes the qdevice from the cluster.", example="present")
