"""The findings that one command or orchestration keeps in memory for its later steps."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, MutableMapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from kvmha.core.immutable import immutable

if TYPE_CHECKING:  # every command loads this file, and few need these
    from kvmha.model.cluster import ClusterSpec
    from kvmha.model.vms import Vm
    from kvmha.observing.facts.snapshot import Snapshot

PowerCuts = set[tuple[str, int]]  # VM and time


@immutable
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
class Run:
    """One command, or one orchestration with all its states."""

    began: float | None = None  # progress lines count from here
    out: tuple[str, ...] = ()  # nodes that take no part
    absent: set[str] = field(default_factory=set)  # offline or former nodes, asked in vain
    in_use: Sequence[str] = ("they were not checked when this run began",)  # why hosts are not new
    is_new: bool = False  # Pacemaker has never run on any of the hosts
    begins_leases: bool = False  # the nodes have planned with the default of disk leases
    skips_fenced: bool = False  # a fenced host gets no time to show that it is up again
    latest: Snapshot | None = None
    earlier: Snapshot | None = None  # the snapshot before the latest
    is_unjudged: bool = False  # a validation may begin with the latest snapshot
    # Node -> those in its first answer, and all since.
    power_cuts: dict[str, tuple[PowerCuts, PowerCuts]] = field(default_factory=dict)
    excuses: Excuses | None = None
    # States of the master that have nothing to do, each with its notes.
    idle: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    deferred: Sequence[Vm] = ()  # new VMs whose unattended installation comes last
    # Set while the command can begin again: has another one changed the VMs since it was loaded?
    is_outdated: Callable[[], bool] = lambda: False
    vms: tuple[str, ...] | None = None  # all that it works on, unless that is the whole cluster
    records: dict[type, Any] = field(default_factory=dict)  # of the operations, by their class


def run_of(context: MutableMapping[str, Any]) -> Run:
    """Return the record that the states of an orchestration share in Salt's ``__context__``."""
    run: Run = context.setdefault("kvmha_run", Run())
    return run
