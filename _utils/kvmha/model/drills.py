"""Pillar keys of ``drills``: failure scenarios and what they prove."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import Scalar, field

# The description of each fault, for the manual. The module kvmha_fault injects them.
FAULTS = {
    "cut": "drops all packets between the node and its `peers`, on `links` (default: all)",
    "isolate": "drops all cluster traffic to and from the node",
    "link_down": "drops all cluster traffic on the node's `links`",
    "network_loss": "isolates all nodes at once for `wait` (default: one minute)",
    "sbd_disk_loss": "fails the node's I/O to the SBD disks",
    "san_loss": "fails the node's I/O to all shared disks",
    "san_hang": "holds the node's I/O to all shared disks, without an error",
    "array_hang": "holds the I/O of all nodes to all shared disks for `wait` (default: four times "
    "the storage timeout)",
    "array_return": "ends `array_hang` on the node, while the others go on hanging for `wait` "
    "(default: the storage timeout plus 30 s)",
    "vm_disk_loss": "fails the node's I/O to the first LUN or volume group of `vm`",
    "kill": "kills `daemon`",
    "freeze": "freezes the node for `seconds` (default: 30), then resumes it",
    "power_off": "powers the node off",
    "crash": "crashes the node, which then reboots",
    "fill": "fills `filesystem` (default: the first)",
    "clock_jump": "shifts the node's clock by `seconds`",
    "restart": "restarts the libvirt `unit` (default: the main daemon)",
    "kill_guest": "kills the QEMU process of `vm`",
    "migrate": "moves `vm` to the node",
    "abort_migration": "begins a live migration of `vm` from the node, and aborts it",
}
ARRAY_HANG = "array_hang"
NETWORK_LOSS = "network_loss"
# Faults that apply a single-node fault to all nodes at once, so their steps name no node.
EVERYWHERE = {ARRAY_HANG: "san_hang", NETWORK_LOSS: "isolate"}
ARRAY_RETURN = "array_return"
ARRAY_FAULTS = (ARRAY_HANG, ARRAY_RETURN)
ABORT_MIGRATION = "abort_migration"
SUDDEN_DEATHS = ("crash", "power_off")
# The arguments that each fault requires, besides its node.
NEEDED = {
    "cut": ("peers",),
    "link_down": ("links",),
    "vm_disk_loss": ("vm",),
    "kill": ("daemon",),
    "clock_jump": ("seconds",),
    "kill_guest": ("vm",),
    "migrate": ("vm",),
    ABORT_MIGRATION: ("vm",),
}


@immutable
class Selector:
    """A drill step's reference to a node.

    ``kind`` is ``dc``, ``host`` (of the VM ``value``), ``place`` (a position in ``nodes``) or
    ``name``. With ``negated``, it selects any other node.
    """

    kind: str
    value: str = ""
    negated: bool = False


def selector(text: str) -> Selector:
    """Parse a drill step's node reference: ``1``, ``dc``, ``not host-of:db1``, or a node name."""
    name = text.strip().removeprefix("not ").strip()
    negated = name != text.strip()
    if name == "dc":
        return Selector("dc", negated=negated)
    if name.startswith("host-of:"):
        return Selector("host", name.partition(":")[2], negated)
    return Selector("place" if name.isdecimal() else "name", name, negated)


@immutable
class DrillStep:
    """``drills[].steps[]``: one action or wait, followed by a check of the outcome."""

    name: str = field("text", "Name of the step in plans and reports.", example="cut 1 from 3")
    fault: str = field(
        "text",
        "Fault to inject. Empty means no fault.",
        default="",
        choices=("", *FAULTS),
        example="cut",
    )
    node: str = field(
        "word",
        "Target node: a node name, a position in `nodes` (`1`), `dc`, `not dc`, `host-of:VM` or "
        "`not host-of:VM`. A VM can also be specified by position (`host-of:1`).",
        default="",
        example="1",
    )
    peers: tuple[str, ...] = field(
        "word", "Nodes at the other end of a cut, specified like `node`.", many=True, default=(),
        example=["3"],
    )  # fmt: skip
    links: tuple[int, ...] = field(
        "integer", "Numbers of the affected links; none: all.", many=True, default=(), example=[0]
    )
    arguments: Mapping[str, Scalar] = field(
        "scalars",
        "Additional arguments of the fault.",
        default=dict,
        example={"daemon": "corosync"},
    )
    heal: bool = field("boolean", "Remove all faults.", default=False, example=True)
    leave: bool = field(
        "boolean",
        "Simulate a failed master: wait until the nodes have healed themselves.",
        default=False,
        example=True,
    )
    wait: timedelta | None = field(
        "duration",
        "Maximum time to wait for the cluster to settle, the deadline of a storage failover or "
        "of `abort_migration`, or the duration of `array_hang`, `array_return` or `network_loss`. "
        "Default: derived from the timeouts.",
        default=None,
        example="5min",
    )
    fast_failover: bool = field(
        "boolean",
        "With `crash` or `power_off`: require that a SCSI reservation fences the node, and that "
        "the first of its VMs starts elsewhere within ten seconds.",
        default=False,
        example=True,
    )


@immutable
class Drill:
    """``drills[]``: a custom drill, run with ``salt-run kvmha.drill NAME``."""

    name: str = field("name", "Name of the drill.", example="cut13")
    proves: str = field(
        "text",
        "Statement that a successful run proves, shown in plans and reports.",
        example="Two of three nodes keep running without the third.",
    )
    steps: tuple[DrillStep, ...] = field(
        "object", "Steps of the drill, in order.", many=True, of=DrillStep
    )
    fencing: str = field(
        "text",
        "`off` stops all resources first, then disables fencing until the drill ends.",
        default="on",
        choices=("on", "off"),
        example="on",
    )
    nodes: int = field("integer", "Minimum number of nodes.", default=2, minimum=2, example=3)
    needs: tuple[str, ...] = field(
        "text",
        "Cluster features that the drill requires.",
        many=True,
        default=(),
        choices=("links", "sbd", "san", "dlm", "vm", "migration", "block"),
        example=["links"],
    )
