"""corosync.conf's section ``quorum`` as the pillar says it."""

from __future__ import annotations

from kvmha.corosync.schema_parts import Free, more
from kvmha.schema.classes import vocabulary
from kvmha.schema.fields import Removable, field, optional_field, reloadable_field, state


@vocabulary(frozen=True)
class DeviceNet:
    """``corosync.quorum.device.net``: the qnetd server that a qdevice asks."""

    host: str | None = optional_field("text", "Name or address of the server.", "qnetd.example.org")
    port: int | None = optional_field("integer", "Its port.", 5403, minimum=1, maximum=65535)
    algorithm: str | None = optional_field(
        "text",
        "Who gets the vote: ffsplit (half of an even number), lms (last man standing).",
        "ffsplit",
        choices=("ffsplit", "lms", "2nodelms", "test"),
    )
    tie_breaker: str | None = optional_field(
        "word", "Who wins among equals: lowest, highest or a nodeid.", "lowest"
    )
    tls: str | None = optional_field(
        "text", "Encryption of the communication.", "on", choices=("on", "off", "required")
    )
    connect_timeout: int | None = optional_field("duration", "Time to connect.", "8s", minimum=0)
    force_ip_version: int | None = optional_field("integer", "4, 6, or 0 for both.", 0)
    keep_active_partition_tie_breaker: bool | None = optional_field(
        "boolean", "Among equals, prefer who had quorum (ffsplit).", True
    )
    more: Free = more()


@vocabulary(frozen=True)
class Heuristics:
    """``corosync.quorum.device.heuristics``: commands that tell whether a node is of use."""

    mode: str | None = optional_field(
        "text", "When they run.", "sync", choices=("on", "sync", "off")
    )
    interval: int | None = optional_field("duration", "Time between runs.", "30s")
    timeout: int | None = optional_field("duration", "Time for a run.", "5s")
    sync_timeout: int | None = optional_field(
        "duration", "Time for a run while members change.", "15s"
    )
    exec: Free = optional_field(
        "scalars", "Commands by name.", {"ping": "/bin/ping -q -c 1 192.168.56.1"}, key="exec_*"
    )
    more: Free = more()


@vocabulary(frozen=True)
class Device:
    """``corosync.quorum.device``: a qdevice, which gives votes beside the nodes."""

    model: str | None = optional_field("text", "Kind of device.", "net", choices=("net", "disk"))
    votes: int | None = optional_field("integer", "Its votes.", 1, minimum=0)
    timeout: int | None = optional_field(
        "duration", "Silence after which its votes are gone.", "10s"
    )
    sync_timeout: int | None = optional_field("duration", "The same while members change.", "30s")
    master_wins: bool | None = optional_field("boolean", "Its node keeps quorum alone.", False)
    net: DeviceNet = optional_field("object", "The server of model net.", of=DeviceNet)
    disk: Free = optional_field(
        "scalars", "Keys of model disk.", {"path": "/dev/vdc"}, key="disk.*"
    )
    heuristics: Heuristics = optional_field("object", "Commands that weigh a node.", of=Heuristics)
    more: Free = more()


@vocabulary(frozen=True)
class Quorum:
    """``corosync.quorum``: votes and who has quorum."""

    provider: str | None = optional_field(
        "text", "Algorithm; beside `nodes`, corosync_votequorum unless said.", "corosync_votequorum"
    )
    expected_votes: int | None = reloadable_field(
        "integer", "All votes; default: those of the nodelist and its device.", 3, minimum=0
    )
    votes: int | None = reloadable_field(
        "integer", "Votes of each node, without a nodelist.", 1, minimum=0
    )
    two_node: bool | None = reloadable_field(
        "boolean",
        "One of two votes is enough; beside `nodes`, for two votes without a qdevice unless said.",
        True,
    )
    wait_for_all: bool | None = optional_field("boolean", "See all nodes once before quorum.", True)
    last_man_standing: bool | None = optional_field(
        "boolean", "Reckon expected votes anew after a loss.", False
    )
    last_man_standing_window: int | None = optional_field(
        "duration", "Wait before that.", "10s", minimum=0
    )
    auto_tie_breaker: bool | None = optional_field(
        "boolean", "Half of the votes can be enough.", False
    )
    auto_tie_breaker_node: str | None = optional_field(
        "word", "Which half: lowest, highest or a list of nodeids.", "lowest"
    )
    allow_downscale: bool | None = optional_field(
        "boolean", "A clean stop lowers expected votes.", False
    )
    expected_votes_tracking: bool | None = optional_field(
        "boolean", "Never reckon with fewer votes than ever seen.", False
    )
    leaving_timeout: int | None = optional_field(
        "duration", "Time a leaving node has.", "10s", minimum=0
    )
    cancel_wait_for_all: bool | None = optional_field(
        "boolean", "Stop waiting for all, once.", False
    )
    device: Device = optional_field("object", "A qdevice.", of=Device)
    more: Free = more({"quorumdev_poll": "10000"})


@vocabulary(frozen=True)
class Qdevice(Removable):
    """``qdevice``: what a quorum device needs beside `corosync.quorum.device`."""

    minion: str = field(
        "text",
        "Salt minion of the qnetd server: deployments set it up, and get the nodes their"
        " certificates. Its own pillar must list the cluster under `kvmha_qnetd`.",
        default="",
        example="qnetd.example.org",
    )
    state: str = state("`absent` removes the qdevice from the cluster.", example="present")
