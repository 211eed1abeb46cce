"""Plans and applies steps of the deployment's table for some VMs, without a Salt state run."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import field, replace
from functools import cached_property, partial
from pathlib import Path

from kvmha.core import files, records
from kvmha.core.allowance import Allowance
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.memo import query_cache
from kvmha.core.plan import Plan
from kvmha.model.cluster import ClusterSpec, xml_path
from kvmha.model.vms import Vm
from kvmha.operations.config_backup.on_node import sealed_objects
from kvmha.operations.deployment.single_vms.scope import without
from kvmha.operations.steps.node_plan import StepPlanner
from kvmha.operations.steps.stages import steps as steps_of
from kvmha.stack import handlers
from kvmha.stack.handlers import StepContext
from kvmha.stack.handlers.downloads import Downloads
from kvmha.stack.host.desired_timer import Settings
from kvmha.stack.monitoring.desired import METRICS, MetricsSettings
from kvmha.stack.node_calls import Minion, NodeContext, acts, looks
from kvmha.stack.pillar.document import FROM_MASTER, PLANNED, digest
from kvmha.stack.pillar.renewal import renew
from kvmha.stack.stages.steps import Kind, NodeStep
from kvmha.stack.vm_backup.desired import TIMER
from kvmha.stack.vms.actions.definition import definition, offers, vlans
from kvmha.stack.vms.files import pending_adoption
from kvmha.stack.vms.files.tasks.lock import refuse_busy
from kvmha.stack.vms.libvirt import processes, security_drivers

KVM = Path("/dev/kvm")


@immutable
class Request:
    """The ``vms`` of a deployment, and the IDs of the ``steps`` to plan or apply.

    Only the ``leader`` takes the steps that run once; if it is empty, a host of the VMs plans them.
    The VMs that are ``leaving`` are not in the document, and count as absent. Those that are
    ``new`` have no resource yet. The hosts' copies of the pillar may differ in the VMs of
    ``unfinished`` deployments.
    """

    vms: tuple[str, ...]
    steps: tuple[str, ...]
    leader: str
    leaving: tuple[str, ...] = ()
    new: tuple[str, ...] = ()
    unfinished: tuple[str, ...] = ()


@immutable
class NodePlans:
    """A node's ``plans`` by step ID, and the ``problems`` that rule the deployment out.

    * ``bridges``: those of the VMs that this host has.
    * ``reused``: the new VMs whose folder already has a domain XML.
    * ``is_recorded``: False if a new VM needs a current record of this host's hardware.
    * ``has_other_pillar``: whether the host's own copy of the pillar differs beyond these VMs.
    * ``is_leader``: whether the plans include the steps that run once.
    * ``image_bytes``: the size of the images that the plans copy for new VMs.
    """

    plans: Mapping[str, Plan] = field(default_factory=dict)
    problems: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    bridges: tuple[str, ...] = ()
    reused: tuple[str, ...] = ()
    is_recorded: bool = True
    has_other_pillar: bool = False
    is_leader: bool = False
    image_bytes: int = 0


@immutable
class Applied:
    """The changes that a node has made, and its ``sealed`` part of a configuration backup."""

    done: Plan
    sealed: str


@immutable
class _ContextOfVms(StepContext):
    """The context for a handler that works on all running VMs, in which there are only ``vms``."""

    vms: tuple[str, ...] = ()

    @cached_property
    def cluster(self) -> ClusterSpec:
        return _only(StepContext(self.minion, self.spec).cluster, self.vms)

    @property
    def for_libvirt(self) -> ClusterSpec:
        return _only(super().for_libvirt, self.vms)


@looks
def plan_steps(here: NodeContext, request: Request, renews_secrets: bool = False) -> NodePlans:
    """Return this node's plans. With ``renews_secrets``, first fetch ``kvmha_secrets``."""
    minion = _with_current_secrets(here.minion) if renews_secrets else here.minion
    if not request.leader and {*request.vms} & {*processes.guests()}:
        request = replace(request, leader=here.node)
    own, plans, problems = _only(here.cluster, request.vms), {}, []
    with query_cache():
        for step, context in _steps(minion, here.node, request):
            planned = StepPlanner(context, here.cluster, (), ()).plan(_without_losses(step))
            if "error" in planned:
                problems.append(planned["error"])
            else:
                plans[step.id] = Plan.from_dict(planned)
    stored = own.vms if here.node == request.leader else ()
    for vm in request.vms if here.node == request.leader else ():  # also those that are removed
        for filesystem in here.cluster.storage.filesystems:
            refuse_busy(f"{filesystem.mount}/{vm}")
    notes = [note for vm in stored for note in definition.not_done(own, vm, runs=True)]
    bridges = {card.bridge for vm in own.vms for card in vm.interfaces if card.bridge}
    return NodePlans(
        plans,
        (*problems, *_unfit(here, own)),
        tuple(notes),
        tuple(sorted(name for name in bridges if (vlans.NET / name).exists())),
        tuple(vm.name for vm in stored if vm.name in request.new and files.read(xml_path(own, vm))),
        not request.new or offers.is_recorded(here.runner, here.cluster, here.node),
        _has_other_pillar(minion, request),
        here.node == request.leader,
        sum(_image_bytes(minion, vm, plans.values()) for vm in stored if vm.name in request.new),
    )


@acts
def record_hardware(here: NodeContext) -> None:
    """Record this host's CPU models and machine types, from which a new VM gets its own."""
    offers.record(here.runner, here.cluster, here.node)


@acts
def apply_steps(here: NodeContext, request: Request, allow: Mapping[str, str]) -> Plan:
    """Apply the steps in the order of the table, within ``allow``; return the changes."""
    allowed, done = Allowance.from_pillar(allow), []
    for step, context in _steps(here.minion, here.node, request, allow):
        if step.kind is Kind.DOMAIN:  # its plan would be empty, and the change be lost
            refuse_busy(here.cluster.folder_of(here.vm(step.arguments["vm"])))
        made, left = _apply(step, context, allowed)
        if left:
            raise KvmhaError(f"{step.id}: still differs:\n{left.text()}")
        done.append(made)
    return Plan.joined(done)


@acts
def apply_last_steps(here: NodeContext, request: Request, allow: Mapping[str, str]) -> Applied:
    """Call ``apply_steps``, and then read this node's part of the backup, which saves a job."""
    done = apply_steps(here, request, allow)
    return Applied(replace(done, notes=()), sealed_objects(here))  # notes are not masked in here


def _apply(step: NodeStep, context: StepContext, allowed: Allowance) -> tuple[Plan, Plan]:
    """Return the changes that ``step`` has made, and those that are left."""
    if step.kind is Kind.CIB:
        return handlers.cib.Cib(context).commit(None, allowed)
    assert step.handler
    handler = step.handler(context)
    if not (todo := handler.plan()):
        return Plan(), Plan()
    todo.refuse_above(allowed)
    return handler.apply(todo.digest), handler.plan()


def _steps(
    minion: Minion, node: str, request: Request, allow: Mapping[str, str] | None = None
) -> Iterator[tuple[NodeStep, StepContext]]:
    """Yield the steps of ``request`` for ``node``. With ``allow``, they act as in a deployment."""

    def with_document(document: Mapping[str, object]) -> Minion:
        pillar = {**minion.pillar, "kvmha": document}
        if allow is not None:
            pillar[PLANNED] = {"pillar": digest(document), "allow": allow}
        return replace(minion, pillar=pillar, digest="")

    document = minion.document
    absent = [{"name": vm, "state": "absent"} for vm in request.leaving]
    marked = {**document, "vms": [*(document.get("vms") or ()), *absent]} if absent else document
    of_host, of_cluster = (StepContext.of(with_document(it)) for it in (document, marked))
    for step in (it for it in steps_of(of_cluster.cluster) if it.id in request.steps):
        if step.kind in (Kind.DISKS, Kind.LIVE):
            yield step, _ContextOfVms(of_host.minion, of_host.spec, request.vms)
        elif not step.is_once:
            yield step, of_host
        elif node == request.leader:
            yield step, of_cluster


def _without_losses(step: NodeStep) -> NodeStep:
    """Spare the CIB's plan a simulation of each host's loss: only its notes would show that."""
    is_cib = step.kind is Kind.CIB
    return replace(step, handler=partial(handlers.cib.Cib, losses=False)) if is_cib else step


def _image_bytes(minion: Minion, vm: Vm, plans: Iterable[Plan]) -> int:
    created = {change.address for plan in plans for change in plan.changes}
    disks = (it for it in vm.disks if it.source and f"domain:{vm.name}:file[{it.file}]" in created)
    return sum(Downloads(minion.salt, minion.opts, vm.name).size(it.source) for it in disks)


def _only(cluster: ClusterSpec, vms: tuple[str, ...]) -> ClusterSpec:
    return replace(cluster, vms=tuple(vm for vm in cluster.vms if vm.name in vms))


def _with_current_secrets(minion: Minion) -> Minion:
    """Return ``minion`` with the master's current secrets, which its later jobs then have too."""
    own = {key: value for key, value in minion.pillar.items() if key != FROM_MASTER}
    renew(minion.opts, own, lambda: minion.salt["saltutil.refresh_pillar"](wait=True))
    return replace(minion, pillar={**minion.pillar, "kvmha_secrets": own.get("kvmha_secrets")})


def _unfit(here: NodeContext, own: ClusterSpec) -> Iterator[str]:
    """Yield the reasons why this host could not run the VMs of ``own``."""
    minion = here.minion.opts["id"]
    if (vms := ", ".join(vm.name for vm in own.vms if vm.type == "kvm")) and not KVM.exists():
        hint = "enable virtualisation in the firmware, or set type: qemu for slow emulation"
        yield f"has no {KVM}, required by {vms} (hint: {hint})"
    yield from vlans.problems(here.runner, here.cluster, own.vms, minion)
    yield from pending_adoption.problems(own)
    yield from security_drivers.problems(own, minion)


def _has_other_pillar(minion: Minion, request: Request) -> bool:
    """Return True if a highstate or a failed deployment has left this host another pillar."""
    vms = (*request.vms, *request.unfinished)
    rest = digest(without(minion.document, vms))
    copies = (
        records.parse_cache(kind, files.read(timer.config), timer.config)
        for timer, kind in ((TIMER, Settings), (METRICS, MetricsSettings))
    )
    return any(it and digest(without(it.spec, vms)) != rest for it in copies)
