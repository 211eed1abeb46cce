"""Where virtual machines run: the words of ``placement`` and ``nodes[].capacity``."""

from __future__ import annotations

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field, parts

# What `placement-strategy` of Pacemaker can be (Pacemaker Explained, Utilization).
STRATEGIES = ("default", "utilization", "minimal", "balanced")


@immutable
class Capacity:
    """``nodes[].capacity``: memory and CPUs that a host offers to VMs."""

    memory: int = field(
        "size", "Memory available to VMs: the total minus the host's own needs.", example="56GiB"
    )
    cpus: int = field(
        "integer",
        "Number of virtual CPUs allowed on the host, including any overcommit. With 0, CPUs are "
        "not counted.",
        default=0,
        minimum=0,
        example=32,
    )


@immutable
class Company:
    """``placement.together[]`` and ``placement.apart[]``: an affinity or anti-affinity rule."""

    vms: tuple[str, ...] = field("name", "VM names.", many=True, example=["db1", "ap1"])
    strict: bool = field(
        "boolean",
        "Leave a VM stopped rather than break the rule. Otherwise the rule is a preference.",
        default=False,
        example=True,
    )


@immutable
class Placement:
    """``placement``: VM placement by affinity and host capacity."""

    strategy: str = field(
        "text",
        "Placement strategy. `default` ignores capacity. `utilization` starts a VM only on a "
        "host with enough memory and CPUs. `minimal` also packs VMs onto few hosts; `balanced` "
        "spreads them evenly. If empty, a new cluster uses `utilization`, and an existing one "
        "keeps its setting.",
        default="",
        choices=("", *STRATEGIES),
        example="balanced",
    )
    together: tuple[Company, ...] = parts("VMs to keep on the same host.", Company)
    apart: tuple[Company, ...] = parts("VMs to keep on different hosts.", Company)

    @property
    def counts(self) -> bool:
        """Tell whether what VMs need is counted against what hosts have."""
        return self.strategy not in ("", "default")
