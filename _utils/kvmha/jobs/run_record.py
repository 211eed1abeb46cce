"""The findings that one command or orchestration keeps in memory for its later steps."""

from __future__ import annotations

from collections.abc import Collection, Mapping, MutableMapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from kvmha.core.plan import Plan

if TYPE_CHECKING:  # every command loads this file, and few need these
    from kvmha.core.allowance import Allowance
    from kvmha.deployment.cluster_plan import ClusterPlan
    from kvmha.deployment.due import Due
    from kvmha.deployment.steps import Step
    from kvmha.observing.facts.snapshot import Snapshot
    from kvmha.spec.cluster import ClusterSpec
    from kvmha.vms.schema import Vm

PowerCuts = set[tuple[str, int]]  # VM and time


@dataclass(frozen=True)
class Move:
    """Pacemaker moves ``resource``, which runs the domain ``vm``: live, or by a restart.

    A move that comes ``after_jobs`` begins when the jobs on the VM have ended.
    """

    vm: str
    resource: str
    source: str
    target: str
    is_live: bool
    after_jobs: bool = False


@dataclass(frozen=True)
class Excused:
    """The last ``job`` that has not ended well, and the resources that it does not wait for."""

    job: str
    pillar: str
    began: float
    excused: tuple[str, ...]


@dataclass
class Excuses:
    """``blamed`` are the resources that have become sick since an earlier run of the job began."""

    cluster: ClusterSpec
    record: Excused
    blamed: Collection[str]
    is_kept: bool = False


@dataclass
class Deployment:
    """The decisions of a deployment's plan. With the defaults, every step runs."""

    leader: str | None = None  # runs the steps that are done once for the cluster
    due: Due | None = None
    plan: ClusterPlan | None = None  # only if every step could be planned
    limit: Allowance | None = None  # the disruption that nodes may cause
    cluster_wide: Plan = field(default_factory=Plan)  # changes that all nodes make together
    # The members, and the new hosts that were still bare.
    joining: tuple[Collection[str], Collection[str]] = ((), ())
    moves: Sequence[Move] = ()
    held: Sequence[str] | None = None  # why some moves are left out; None until they are checked
    targets: Mapping[str, str] | None = None  # if a move is left out: see ``staying``
    expected: Sequence[tuple[Step, str, Plan]] = ()  # with the node that planned the changes
    unreported: set[str] = field(default_factory=set)  # addresses that no node has changed yet
    copies: Mapping[str, str] = field(default_factory=dict)  # VM with disks to copy -> its node
    deferred: Sequence[Vm] = ()  # new VMs whose unattended installation comes last
    installations: dict[str, str] = field(default_factory=dict)  # those that are due -> their node
    growth: set[str] | None = None  # addresses of the storage that may grow


@dataclass
class Run:
    """One command, or one orchestration with all its states."""

    began: float | None = None  # progress lines count from here
    out: tuple[str, ...] = ()  # nodes that take no part
    absent: set[str] = field(default_factory=set)  # offline or former nodes, asked in vain
    in_use: Sequence[str] = ("they were not checked when this run began",)  # why hosts are not new
    is_new: bool = False  # Pacemaker has never run on any of the hosts
    skips_fenced: bool = False  # a fenced host gets no time to show that it is up again
    latest: Snapshot | None = None
    earlier: Snapshot | None = None  # the snapshot before the latest
    is_unjudged: bool = False  # a validation may begin with the latest snapshot
    # Node -> those in its first answer, and all since.
    power_cuts: dict[str, tuple[PowerCuts, PowerCuts]] = field(default_factory=dict)
    excuses: Excuses | None = None
    deployment: Deployment = field(default_factory=Deployment)


def run_of(context: MutableMapping[str, Any]) -> Run:
    """Return the record that the states of an orchestration share in Salt's ``__context__``."""
    run: Run = context.setdefault("kvmha_run", Run())
    return run
