"""Pillar keys of ``fencing``: SBD, fencing devices and fencing levels."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import Scalar, field

SBD = "sbd"  # the device name of SBD in ``fencing.levels``
RESERVATION = "reservation"  # that of the device which fences by SCSI reservations
OK, DEGRADED, LOST = "ok", "degraded", "lost"


@immutable
class Sbd:
    """``fencing.sbd``: fencing with a watchdog on every node and messages on shared disks."""

    devices: tuple[str, ...] = field(
        "device",
        "Persistent device paths of one to three small shared disks. With none: SBD uses only "
        "the watchdog.",
        many=True,
        default=(),
        example=["/dev/disk/by-id/scsi-sbd"],
    )
    watchdog_timeout: timedelta = field(
        "duration",
        "Time after which the watchdog resets a node that has lost its SBD disks or, "
        "without disks, quorum.",
        default=timedelta(seconds=15),
        example="15s",
    )
    watchdog_device: str = field(
        "path",
        "Watchdog device. On a host with several watchdogs, `watchdog_module` overrides a name "
        "that the kernel numbers, such as `/dev/watchdog` or `/dev/watchdog1`.",
        default="/dev/watchdog",
        example="/dev/watchdog",
    )
    watchdog_module: str = field(
        "text",
        "Kernel module of the watchdog that SBD uses. Use `softdog` on hosts without a hardware "
        "watchdog.",
        default="",
        example="softdog",
    )
    delay_max: timedelta | None = field(
        "duration",
        "Maximum random delay before a node is fenced. Default: 30s with two nodes, otherwise "
        "none. With two nodes and `fast_failover`, it is a fixed delay for the first node.",
        default=None,
        minimum=timedelta(0),
        example="30s",
    )


@immutable
class FencingDevice:
    """``fencing.devices[]``: a fencing device, with its agent and parameters."""

    name: str = field(
        "name", "Name of the device. Its Pacemaker resource is `fencing-<name>`.", example="ipmi1"
    )
    agent: str = field("text", "Name of the fence agent.", example="fence_ipmilan")
    params: Mapping[str, Scalar] = field(
        "scalars",
        "Parameters of the agent.",
        default=dict,
        example={"ip": "10.0.0.11", "lanplus": True},
    )
    secrets: Mapping[str, Scalar] = field(
        "scalars",
        "Secret parameters of the agent. Each value is the name of a key in the pillar "
        "`kvmha_secrets`.",
        default=dict,
        example={"password": "ipmi1"},
    )
    nodes: tuple[str, ...] = field(
        "name", "Nodes that the device can fence.", many=True, default=(), example=["ha-host1"]
    )
    ports: Mapping[str, Scalar] = field(
        "scalars",
        "Port of each node on the device, such as an outlet or a libvirt domain. Use instead of "
        "`nodes`.",
        default=dict,
        example={"ha-host1": "outlet-7"},
    )
    delay: timedelta | None = field(
        "duration",
        "Fixed delay before the device fences. Default: with two nodes, 15s for a device that "
        "fences only the first node.",
        default=None,
        minimum=timedelta(0),
        example="15s",
    )
    delay_max: timedelta | None = field(
        "duration",
        "Maximum random delay before the device fences. Default: with two nodes, 30s for a "
        "device that fences both.",
        default=None,
        minimum=timedelta(0),
        example="30s",
    )

    @property
    def targets(self) -> tuple[str, ...]:
        """The nodes that the device can fence, from both ``nodes`` and ``ports``."""
        return (*self.nodes, *(name for name in self.ports if name not in self.nodes))


@immutable
class Level:
    """``fencing.levels[]``: a fencing level, whose devices fence a node together."""

    nodes: tuple[str, ...] = field(
        "name",
        "Nodes that the level applies to. With none: all nodes.",
        many=True,
        default=(),
        example=["ha-host1"],
    )
    level: int = field(
        "integer",
        "Number of the level. Lower levels are tried first.",
        minimum=1,
        maximum=9,
        example=1,
    )
    devices: tuple[str, ...] = field(
        "name",
        "Names of the devices at this level. Use `sbd` for SBD.",
        many=True,
        example=["ipmi1"],
    )


@immutable
class Fencing:
    """``fencing``: how a failed node is powered off before its VMs start elsewhere."""

    sbd: Sbd | None = field(
        "object",
        "SBD (storage-based fencing). Optional if `devices` is set.",
        of=Sbd,
        default=None,
    )
    devices: tuple[FencingDevice, ...] = field(
        "object", "Fencing devices other than SBD.", of=FencingDevice, many=True, default=()
    )
    levels: tuple[Level, ...] = field(
        "object",
        "Fencing topology: the order in which devices are tried. Default for a node with SBD "
        "disks and a management board: SBD first, and the board last. Otherwise any device that "
        "can fence the node is used.",
        of=Level,
        many=True,
        default=(),
    )
    fast_failover: bool = field(
        "boolean",
        "Start a dead host's VMs within ten seconds, by fencing it with SCSI persistent "
        "reservations. A host that freezes wholly for four seconds is then fenced too.",
        default=False,
        example=True,
    )
    priority_delay: timedelta | None = field(
        "duration",
        "Delay before fencing the node whose resources have the higher priority, so that it wins "
        "a fencing race. Default: 60s with two nodes and no `fast_failover`, otherwise none.",
        default=None,
        minimum=timedelta(0),
        example="60s",
    )

    @property
    def disks(self) -> tuple[str, ...]:
        """The SBD disks; empty if SBD is diskless or not used."""
        return self.sbd.devices if self.sbd else ()

    @property
    def diskless(self) -> bool:
        """Whether SBD is used with the watchdog alone."""
        return self.sbd is not None and not self.sbd.devices

    def level(self, readable: int) -> str:
        """Return the health of SBD if ``readable`` of its disks can be read: ok, degraded or lost.

        ``degraded``: some disks are gone, but fencing still works. ``lost``: it does not, since sbd
        must write the poison pill to more than half of the disks (sbd(8)); so with two disks, both
        are needed. Diskless SBD is always ok.
        """
        if readable == len(self.disks):
            return OK
        return DEGRADED if 2 * readable > len(self.disks) else LOST
