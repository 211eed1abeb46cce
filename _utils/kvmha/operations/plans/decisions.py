"""The decisions of a deployment's plan, kept for its later steps."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING

from kvmha.core.immutable import immutable
from kvmha.core.plan import Plan

if TYPE_CHECKING:  # many commands load this file, and few need these
    from kvmha.core.allowance import Allowance
    from kvmha.jobs.run_record import Run
    from kvmha.operations.plans.cluster_plan import ClusterPlan
    from kvmha.operations.plans.due_steps import Due
    from kvmha.stack.stages.steps import NodeStep
from collections.abc import Sequence
from dataclasses import dataclass, field


@immutable
class Move:
    """A planned move of the VM's ``resource`` by Pacemaker: a live migration, or a restart.

    If ``after_jobs`` is set, the move begins only when the VM's running jobs, such as a backup,
    have ended.
    """

    vm: str
    resource: str
    source: str
    target: str
    is_live: bool
    after_jobs: bool = False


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
    expected: Sequence[tuple[NodeStep, str, Plan]] = ()  # with the node that planned the changes
    unreported: set[str] = field(default_factory=set)  # addresses that no node has changed yet
    copies: Mapping[str, str] = field(default_factory=dict)  # VM with disks to copy -> its node
    installations: dict[str, str] = field(default_factory=dict)  # deferred and due -> its node
    growth: set[str] | None = None  # addresses of the storage that may grow


def decisions(run: Run) -> Deployment:
    """Return the deployment decisions stored in ``run``; the defaults if it has none yet."""
    found: Deployment = run.records.setdefault(Deployment, Deployment())
    return found


def decide_anew(run: Run, decided: Deployment) -> Deployment:
    """Replace all deployment decisions of ``run`` with ``decided``, and return ``decided``."""
    run.idle, run.deferred, run.records[Deployment] = {}, (), decided
    return decided
