"""The one table of a deployment's stages and steps, in order.

The plan, the orchestration, the nodes' SLS files, the highstate and drift are derived from it:
docs/adr/0050-one-table-of-steps.md.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import KW_ONLY, field
from typing import Any, Protocol

from kvmha.core.immutable import immutable
from kvmha.model.cluster import ClusterSpec
from kvmha.operations.plans.cluster_plan import Part
from kvmha.stack.handlers import Handler, StepContext
from kvmha.stack.stages import node_steps
from kvmha.stack.stages.node_steps import VMS_RUN
from kvmha.stack.stages.steps import Cause, Kind, NodeSls, NodeStep, Trigger

VALIDATED = "The cluster is validated"


class MasterPlanner(Protocol):
    """The interface that plans the master's steps. Nodes must not import its implementation."""

    def former_nodes(self) -> Part:
        """Plan to stop the nodes that have left the pillar."""

    def corosync_key(self) -> Part:
        """Plan corosync's key on the master."""

    def qdevice(self) -> Part:
        """Plan qnetd and the nodes' certificates."""

    def cluster_wide(self) -> Part:
        """Plan the changes that all nodes make at once."""

    def new_sbd_disks(self) -> Part:
        """Plan the start of a change of SBD disks."""

    def restarts(self) -> Part:
        """Plan the rolling restart of the cluster services."""

    def old_sbd_disks(self) -> Part | None:
        """Plan the end of a change of SBD disks; None if the deployment is already refused."""

    def former_filesystems(self) -> Part:
        """Plan to unmount the filesystems that have left the pillar."""

    def growth(self, kind: str) -> Part:
        """Plan the growth of each ``pv`` or each ``filesystem``."""

    def migration_keys(self) -> Part | None:
        """Plan to collect the nodes' public keys; None unless all nodes have answered."""

    def failover(self) -> Part:
        """Plan the failover test."""


@immutable
class MasterStep:
    """A deployment step that runs on the master, as the Salt state ``state`` with ``options``.

    ``plan`` is the function that plans the step; it is None if the step only checks or records
    something. ``on_nodes`` is a node step whose plans that function may use.

    The step runs in any of these cases: ``is_always`` is set, its plan has changes, the deployment
    sets off a trigger listed in ``due_with``, or the health check named by ``gate`` fails.
    """

    id: str
    state: str
    options: Mapping[str, Any] = field(default_factory=dict)
    _: KW_ONLY
    plan: Callable[[MasterPlanner], Part | None] | None = None
    on_nodes: NodeStep | None = None
    gate: str = ""
    due_with: tuple[Trigger, ...] = ()
    is_always: bool = False
    affects_all: bool = False
    is_used: bool = True
    is_foreseen: bool = False


@immutable
class Stage:
    """A deployment stage: steps (``rows``) that run in order, announced by ``name`` and ``text``.

    The first and the last stage have no name or text.
    """

    name: str
    text: str
    rows: tuple[NodeSls | MasterStep, ...]


def stages(spec: ClusterSpec) -> tuple[Stage, ...]:
    """Return all stages of a deployment of ``spec``, including the steps that it does not use."""
    return (
        Stage("", "", _preparation()),
        Stage("packages", "installing missing packages", _packages()),
        Stage(
            "configuration",
            "host names, time, SAN disks, corosync and its key, SBD, libvirt",
            _configuration(spec),
        ),
        Stage("cluster", "corosync, SBD and Pacemaker", _cluster()),
        Stage("fencing", "properties and the fencing resource", _fencing()),
        Stage("storage", "the shared filesystems and their locks", _storage(spec)),
        Stage("vms", "disks, domains and resources of the virtual machines", _vms(spec)),
        Stage("validation", "planning again, and checking the cluster", _validation()),
        Stage(
            "failover",
            "one test, if the plan announced it; otherwise no host is fenced",
            _failover(spec),
        ),
        # Last, because it takes hours and gives up the cluster's lock.
        Stage("", "", (MasterStep("Disks are copied", "kvmha.disks_copied", is_always=True),)),
    )


def rows(spec: ClusterSpec) -> Iterator[NodeSls | MasterStep]:
    """Yield the node SLS files and master steps that a deployment of ``spec`` uses, in order."""
    return (row for stage in stages(spec) for row in stage.rows if row.is_used)


def steps(spec: ClusterSpec) -> tuple[NodeStep, ...]:
    """Return the steps that the nodes plan, in the order in which they report the plans."""
    listed: list[NodeStep] = []
    for row in rows(spec):
        if isinstance(row, NodeSls):
            listed += row.steps
        elif row.on_nodes:
            listed.append(row.on_nodes)
    return tuple(step for step in listed if step.handler)


def migrates_over_ssh(spec: ClusterSpec) -> bool:
    """Return True if the master has to collect and distribute the nodes' public keys."""
    return bool(spec.moves) and spec.libvirt.migration.transport == "ssh"


def _former_nodes(here: StepContext) -> Handler:
    from kvmha.operations.steps.former_nodes_handler import FormerNodes  # noqa: PLC0415 - ADR 80

    return FormerNodes(here)


def _disks(here: StepContext) -> Handler:
    from kvmha.operations.vm.relocation.handler import Disks  # noqa: PLC0415 - ADR 80

    return Disks(here)


# The handlers of these two steps are operations, which ``node_steps`` cannot import.
_FORMER_NODES = NodeStep(
    "Former nodes are removed from Pacemaker and SBD",
    "kvmha_maintenance.nodes_forgotten",
    _former_nodes,
    is_once=True,
    needs=(node_steps.FENCING.id,),
)
# It runs on all nodes or none, since a VM may move between the plan and the step.
_DISKS = NodeStep(
    "Disks of running VMs are up to date",
    "libvirt_disk.current",
    _disks,
    kind=Kind.DISKS,
    reads_storage=True,
    due_with=(Kind.DISKS, Kind.RESCAN, *node_steps.VOLUMES.due_with, Cause.RUNNING_VM),
)
_Rows = tuple[NodeSls | MasterStep, ...]


def _preparation() -> _Rows:
    return (
        MasterStep(
            "The cluster is backed up before it changes", "kvmha_backup.taken", is_always=True
        ),
        MasterStep(
            "Nodes that left the pillar have stopped",
            "kvmha_maintenance.nodes_retired",
            plan=lambda master: master.former_nodes(),
            affects_all=True,
        ),
        MasterStep(
            "corosync has a key",
            "kvmha.authkey_made",
            plan=lambda master: master.corosync_key(),
            affects_all=True,
        ),
    )


def _packages() -> _Rows:
    return (
        NodeSls("Packages are on all nodes", "packages", (node_steps.PACKAGES,), is_foreseen=True),
        # Before any corosync.conf names them.
        MasterStep("New hosts can run the virtual machines", "kvmha_join.possible"),
    )


def _configuration(spec: ClusterSpec) -> _Rows:
    return (
        MasterStep(
            "All nodes have a qdevice certificate",
            "kvmha_maintenance.qdevice_certified",
            plan=lambda master: master.qdevice(),
            affects_all=True,
        ),
        MasterStep(
            "New fencing devices respond",
            "kvmha_fencing.devices_tested",
            due_with=("fencing",),
            is_used=bool(spec.fencing.devices),
        ),
        MasterStep(
            "Cluster-wide settings are changed on all nodes at once",
            "kvmha_maintenance.changed_together",
            plan=lambda master: master.cluster_wide(),
            affects_all=True,
        ),
        MasterStep(
            "SBD reaches nodes with old and new disks",
            "kvmha_fencing.disks_switched",
            plan=lambda master: master.new_sbd_disks(),
            is_foreseen=True,
        ),
        NodeSls(
            "All nodes are configured",
            "configured",
            tuple(node_steps.configured(spec)),
            needs=("packages",),
        ),
        _gate("The SAN's disks are the same on all nodes", "disks", is_used=spec.storage.has_san),
    )


def _cluster() -> _Rows:
    return (
        NodeSls(
            "The cluster runs on all nodes", "running", node_steps.RUNNING, needs=("configured",)
        ),
        _gate("All nodes are members", "quorate", "cluster"),
        MasterStep(
            node_steps.RESTART.id,
            node_steps.RESTART.state,
            plan=lambda master: master.restarts(),
            on_nodes=node_steps.RESTART,
        ),
        MasterStep(
            "The old SBD disks are released",
            "kvmha_fencing.disks_switched",
            {"ending": True},
            plan=lambda master: master.old_sbd_disks(),
            is_foreseen=True,
        ),
    )


def _fencing() -> _Rows:
    joined = (node_steps.JOINED,)
    return (
        # Before the first resource, by which the hosts know that the cluster is not new.
        NodeSls("The hosts' memory is known", "memory", (node_steps.MEMORY,), needs=joined),
        NodeSls(
            "Pacemaker can fence",
            "fencing",
            (node_steps.FENCING, _FORMER_NODES),
            needs=(*joined, "memory"),
        ),
        _gate("Fencing is ready", "fencing", "fencing"),
    )


def _storage(spec: ClusterSpec) -> _Rows:
    is_empty = not (spec.storage.filesystems or spec.storage.volume_groups or spec.vms)
    return (
        MasterStep(
            "Filesystems that left the pillar are unmounted",
            "kvmha_maintenance.filesystems_removed",
            plan=lambda master: master.former_filesystems(),
        ),
        _growth("Physical volumes fill their disks", "pv", bool(spec.storage.volume_groups)),
        NodeSls(
            "Shared filesystems are in the cluster",
            "storage",
            tuple(node_steps.storage(spec)),
            needs=("fencing",),
            is_foreseen=is_empty,
        ),
        NodeSls(
            "Volumes are refreshed on all nodes",
            "volumes",
            (node_steps.VOLUMES,),
            needs=("running",),
            is_used=bool(spec.storage.volume_groups),
        ),
        _gate(
            "Shared filesystems are mounted everywhere", "storage", "storage", is_foreseen=is_empty
        ),
        _growth("Filesystems fill their devices", "filesystem", bool(spec.storage.filesystems)),
    )


def _growth(name: str, kind: str, is_used: bool) -> MasterStep:
    """Return a step that grows storage. That is irreversible, so it runs only if it was planned."""
    state = "kvmha_maintenance.storage_grown"
    return MasterStep(
        name,
        state,
        {"kind": kind},
        plan=lambda master: master.growth(kind),
        is_used=is_used,
        is_foreseen=True,
    )


def _vms(spec: ClusterSpec) -> _Rows:
    over_ssh = migrates_over_ssh(spec)
    return (
        NodeSls(
            "The hardware of all hosts is known",
            "hardware",
            node_steps.HARDWARE,
            needs=("running", "storage"),
            is_foreseen=not spec.storage.filesystems,
        ),
        MasterStep(
            "The nodes' public keys are known",
            "kvmha.migration_keys_known",
            plan=lambda master: master.migration_keys(),
            affects_all=True,
            due_with=(Kind.MIGRATION_KEYS,),
            is_used=over_ssh,
        ),
        NodeSls(
            "Nodes trust each other's keys",
            "migration",
            (node_steps.TRUST,),
            needs=(node_steps.JOINED,),
            is_used=over_ssh,
        ),
        MasterStep(
            "VMs whose migration would fail stay on their hosts",
            "kvmha.moves_possible",
            {"strict": False},
            is_always=True,
        ),
        NodeSls(
            "Virtual machines are in the cluster",
            "vms",
            tuple(node_steps.vms(spec)),
            needs=("storage", node_steps.LABELLED),
        ),
        # Before the gate: an interrupted move may have left its guest paused.
        NodeSls(
            "Disks of running VMs have grown",
            "disks",
            (_DISKS,),
            needs=("running",),
            is_foreseen=not spec.vms,
        ),
        _gate("Each virtual machine runs on one node", "vms", "vms", Cause.IMPACT),
        # After the gate: by now each VM has arrived on its host, and its volumes are active there.
        NodeSls(
            "Running VMs are changed",
            "live",
            (node_steps.LEASES, node_steps.RUNNING_VMS),
            needs=("running", VMS_RUN),
            is_foreseen=not spec.vms,
        ),
        MasterStep("The planned migrations can succeed", "kvmha.moves_possible", is_always=True),
        # Only a report: a VM that cannot migrate must not block the deployment that repairs it.
        MasterStep(
            "Virtual machines can migrate to every node",
            "kvmha.migration_possible",
            {"strict": False},
            due_with=("vms", Kind.LIBVIRT, Kind.MIGRATION_KEYS),
            is_used=bool(spec.moves),
        ),
    )


def _validation() -> _Rows:
    return (
        MasterStep("Nothing is left to do", "kvmha.completed", is_always=True),
        MasterStep("The guests respond", "kvmha.validated", {"thorough": False}, due_with=("vms",)),
        MasterStep(
            VALIDATED,
            "kvmha.validated",
            gate="validated",
            due_with=("cluster", "fencing", "storage"),
        ),
        MasterStep(
            "The result is backed up", "kvmha_backup.taken", {"deployed": True}, is_always=True
        ),
    )


def _failover(spec: ClusterSpec) -> _Rows:
    name = "A virtual machine survives the loss of its host"
    return (
        MasterStep(
            name,
            "kvmha.failover_proven",
            plan=lambda master: master.failover(),
            is_used=spec.validate.failover,
        ),
    )


def _gate(
    name: str, gate: str, *due_with: Trigger, is_used: bool = True, is_foreseen: bool = False
) -> MasterStep:
    options = {"gate": gate}
    return MasterStep(
        name,
        "kvmha.gate",
        options,
        gate=gate,
        due_with=due_with,
        is_used=is_used,
        is_foreseen=is_foreseen,
    )
