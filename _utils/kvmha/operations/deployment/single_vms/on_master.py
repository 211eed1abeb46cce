"""The job that deploys some VMs: only their steps, and only on the nodes that have work."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import Any

from kvmha.core.address import LIVE
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import InvalidInput, KvmhaError, Refused, texts
from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of, vm_resource
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.core.printable import some
from kvmha.jobs import deployed, health, lock
from kvmha.jobs.deployed import LastDocument
from kvmha.jobs.focus import Focus
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.nodes import Nodes
from kvmha.jobs.runner import JobStep, Work, command_line, in_sequence, preview, run
from kvmha.jobs.salt_adapter.master import Fallback, Master
from kvmha.jobs.salt_adapter.node_pillar import DOCUMENT
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.jobs.scope import Scope
from kvmha.model.rule_helpers import known
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.problems import gates
from kvmha.operations.config_backup.on_master import around_change
from kvmha.operations.deployment.running_vms import disks_in_use
from kvmha.operations.deployment.single_vms import large_images, on_node, scope
from kvmha.operations.deployment.single_vms import steps as vm_steps
from kvmha.operations.deployment.single_vms.on_node import NodePlans, Request
from kvmha.operations.deployment.single_vms.scope import Document
from kvmha.operations.vm.migration.on_master import failing_moves
from kvmha.operations.vm.migration.starts import failing_restarts
from kvmha.operations.vm.relocation.plan import is_relocation
from kvmha.stack.pillar import load
from kvmha.stack.pillar.origins import described
from kvmha.stack.stages import node_steps
from kvmha.stack.stages.steps import Kind, NodeStep
from kvmha.stack.vms.actions.running_disks import is_copy
from kvmha.stack.vms.domain.desired_installer import task_changes

_SETTLE = 30  # seconds that the nodes wait for Pacemaker in one job
_MOST = 5  # names in a note
_EARLY = (node_steps.PACKAGES.id, node_steps.LABELLED)


@immutable
class Order:
    """A deployment of ``vms`` as the document ``draft`` describes them; it removes any other.

    ``command`` is the runner function with its arguments. ``otherwise`` is the next step if the
    VMs cannot be deployed alone. ``extend`` adds the command's own steps to the work.
    """

    vms: tuple[str, ...]
    draft: Document
    command: tuple[str, ...]
    otherwise: str = f"deploy the whole cluster: {DEPLOY}"
    extend: Callable[[Deployment, Work], Work] = lambda _, work: work

    @property
    def title(self) -> str:
        """The job's name for people."""
        return f"the deployment of {some(self.vms, _MOST)}"

    def refuse(self, reasons: Collection[str]) -> None:
        """Raise Refused if there are ``reasons`` why the VMs cannot be deployed alone."""
        if reasons:
            lines = [f"cannot deploy only {some(self.vms, _MOST)}; nothing was changed:", *reasons]
            raise Refused("\n  ".join(dict.fromkeys(lines)), hint=self.otherwise)


def apply(
    master: Master, vms: Sequence[str], *, allow: AllowanceLike = "", test: bool = False
) -> dict[str, Any]:
    """Deploy ``vms`` as the pillar describes them; see ``salt-run kvmha.deploy``."""
    master.cluster(None)
    draft = master.document(None)
    listed = list(scope.entries(draft))
    if not vms:
        raise KvmhaError("no VM was named", hint="salt-run kvmha.vms lists them")
    for vm in (vm for vm in vms if vm not in listed):
        raise KvmhaError(f"the pillar has no VM {vm!r}", hint=known(vm, listed))

    def asking(_: Deployment, work: Work) -> Work:
        return replace(work, confirm=",".join(vms))

    command = ("deploy", f"name={','.join(vms)}", *minion_argument(master))
    return deploy(master, Order(tuple(vms), draft, command, extend=asking), allow=allow, test=test)


def minion_argument(master: Master) -> list[str]:
    """Return the argument by which a further command selects the same cluster, if one is needed."""
    return [f"minion={master.source}"] if master.source else []


def scope_of(vms: Collection[str]) -> Scope:
    """Return the scope of a deployment of ``vms``: each builds on the document of the last."""
    return Scope(tuple(vms), rearranges=True)


def deploy(
    master: Master, order: Order, *, allow: AllowanceLike, confirm: str = "", test: bool
) -> dict[str, Any]:
    """Run the job for ``order``. The nodes get its document from the master, for this job only."""
    cluster, keys = master.cluster(None)[1], Keys.of_master(master.opts)
    if not test:
        lock.acquire(master, cluster, order.title, scope_of(order.vms))
    recorded = deployed.last_document(master.folder_of(cluster), keys)
    order.refuse([] if recorded else ["this master has not deployed the cluster yet"])
    assert recorded
    last = _as_deployed(master, order, recorded, test=test)
    document = scope.with_vms_of(last.document, order.draft, order.vms)
    _check_alone(order, last.document, document)

    def plan(job: Job) -> Work:
        if deployed.last_document(master.folder_of(cluster), keys) != recorded:
            if master.run.is_outdated():  # a preview has no turn
                raise lock.Outdated
            raise Refused("another deployment has run meanwhile", hint="repeat the command")
        deployment = Deployment(job, order, last)
        return order.extend(deployment, deployment.work())

    request = vm_steps.expected(last, document, order.vms)
    secrets = vm_steps.use_secrets(order.draft, order.vms)
    return run(
        _sending(master, document),
        order.title,
        plan,
        allow=allow,
        confirm=confirm,
        test=test,
        needs=gates.gate("storage").needs,
        focus=Focus(order.vms, all_nodes=True).asking(on_node.plan_steps, request, secrets),
        scope=scope_of(order.vms),
    )


def _sending(master: Master, document: Document) -> Master:
    """Return ``master`` with a ``document`` that it sends to the nodes, which are as deployed."""
    minions = frozenset(node.minion_id for node in load(document).nodes)
    keys = Keys.of_master(master.opts)
    fallback = Fallback("a deployment of single VMs applies no states", minions, keys)
    return replace(master, pillar={**master.pillar, DOCUMENT: document}, fallback=fallback)


def _as_deployed(master: Master, order: Order, last: LastDocument, *, test: bool) -> LastDocument:
    """Return ``last``; with the document of a killed deployment, if that has changed the cluster.

    Otherwise its changes would count as drift, and hold up the commands for all other VMs.
    """
    if last.begun is None:
        return last
    old, new = scope.entries(last.document), scope.entries(last.begun)
    vms = tuple(vm for vm in old | new if old.get(vm) != new.get(vm))
    if {*vms} <= {*order.vms}:
        return last
    sending, needs = _sending(master, last.begun), gates.gate("storage").needs
    job = Job.begin(sending, order.title, test=test, needs=needs, scope=scope_of(order.vms))
    killed = Deployment(job, Order(vms, last.begun, order.command), last)
    return replace(last, document=last.begun) if killed.has_reached_cluster() else last


def _check_alone(order: Order, last: Document, document: Document) -> None:
    """Raise Refused if the VMs need more than their own steps."""
    order.refuse(list(scope.edits_naming(last, order.draft, order.vms)))
    try:
        before, after = load(last), load(document)
    except InvalidInput as error:
        lines = described(error.problems, document, {})
        order.refuse([f"in the cluster as it is deployed: {line}" for line in lines])
        raise
    order.refuse(
        [
            *scope.other_meanings(after, load(order.draft), order.vms),
            *scope.needs_of_hosts(before, after, order.vms),
        ]
    )


@dataclass
class Deployment:
    """One run for an ``order``. It builds on the ``last`` deployed document."""

    job: Job
    order: Order
    last: LastDocument
    answers: Mapping[str, NodePlans] = field(default_factory=dict)
    sealed: Mapping[str, str] = field(default_factory=dict)  # the nodes' parts of the backup

    def work(self) -> Work:
        """Have the nodes plan; return the steps, or raise Refused."""
        job, vms = self.job, self.order.vms
        job.leave_out(job.snapshot.out_of_service)
        refuse(job.problems("storage"))
        self._ask_for_plans(self._nodes)
        todo = Plan.joined(map(self._plan, self._steps))
        self._check(todo)
        last = self.last.document
        notes = [note for answer in self.answers.values() for note in answer.notes]
        if edits := scope.other_edits(last, self.order.draft, vms):
            notes.append(f"not deployed by this: {some(edits, _MOST)} (hint: salt-run kvmha.plan)")
        if not todo and scope.entries(last) == scope.entries(job.master.document(None)):
            unchanged = f"nothing to change for {some(vms, _MOST)}"
            waiting = [
                JobStep(Plan(), lock.keep_only_vms),
                JobStep(Plan(), partial(self._wait, todo)),
            ]
            return Work(
                waiting if self._starting else [],
                notes=[unchanged, *self._states(), *notes],
                closing=lambda: [unchanged, *self._states(), *notes],
            )
        starts = (
            f"{vm_name_of(name)} starts on {', '.join(after)}"
            for name, (before, after) in todo.placement.items()
            if after and not before
        )
        reused = (f"{vm} reuses its existing disks" for vm in self.reused)
        beginning = partial(deployed.note_beginning, job.master, self.last, vms)
        steps = [JobStep(Plan(), beginning), *self._preparing_steps(), *self._changing_steps()]
        steps += [JobStep(Plan(), self._record), JobStep(Plan(), partial(self._wait, todo))]
        if is_split := self.answers[self._request.leader].image_bytes >= large_images.LARGE:
            rest = preview([*self._changing_steps()])
            steps = [*self._preparing_steps(), JobStep(rest, self._copy_first, "copying the image")]
        return Work(
            steps,
            confirm=",".join(vms) if todo.disruption > Disruption.RELOAD else "",
            is_optional=True,
            effect=f"deploys {some(vms, _MOST)}",
            command=self.order.command,
            notes=[*starts, *reused, *notes] if todo else ["no host needs a change", *notes],
            proceed=f"nothing was changed; to proceed: {self._command}",
            closing=lambda: [] if is_split else [*self._states(), *notes],
            named=vms,
        )

    def has_reached_cluster(self) -> bool:
        """Return True if the shared filesystem and the CIB need no change for the VMs."""
        self.job.leave_out(self.job.snapshot.out_of_service)
        self._ask_for_plans([leader := self._request.leader])
        plans = self.answers[leader].plans
        return all(it.id in plans and not plans[it.id] for it in self._steps if it.is_once)

    def _ask_for_plans(self, nodes: Sequence[str]) -> None:
        """Take the plans that came with the first look where they fit; ask for the others."""
        job, request, vms = self.job, self._request, self.order.vms
        expected = vm_steps.expected(self.last, job.master.document(None), vms)
        secrets, ready = vm_steps.use_secrets(self.order.draft, vms), {}
        if replace(expected, leader=request.leader) == request:
            ready = {
                node: it
                for node, it in job.answered(on_node.plan_steps, expected, secrets).items()
                if isinstance(it, NodePlans) and it.is_leader == (node == request.leader)
            }
        if others := [node for node in nodes if node not in ready]:
            ready |= job.nodes.ask_each(others, on_node.plan_steps, request, secrets)
        self.answers = {node: ready[node] for node in nodes}

    @property
    def reused(self) -> tuple[str, ...]:
        """The new VMs that would get the disks of a former VM of their name."""
        return self.answers[self._request.leader].reused

    @property
    def _command(self) -> str:
        return command_line(*self.order.command)

    @property
    def _nodes(self) -> list[str]:
        return self.job.master.in_service(self.job.cluster)

    @cached_property
    def _resources(self) -> Collection[str]:
        view = self.job.snapshot.quorate_view
        return view.resources if view else ()

    @cached_property
    def _steps(self) -> list[NodeStep]:
        removed = (vm for vm in self._leaving if vm_resource(vm) in self._resources)
        return vm_steps.needed(self.last, self.job.cluster, self.order.vms, removed)

    @property
    def _leaving(self) -> tuple[str, ...]:
        return tuple(vm for vm in self.order.vms if vm not in scope.entries(self.order.draft))

    @cached_property
    def _request(self) -> Request:
        """The request for all steps. A VM's host leads, so that one call can do all."""
        job, vms = self.job, self.order.vms
        own = [vm for vm in job.cluster.vms if vm.name in vms]
        mounts = {it.mount for vm in own if (it := job.cluster.filesystem_of(vm))}
        able = [it.name for it in job.snapshot.nodes if all(map(it.has_mounted, mounts))]
        leader = job.leader(without=job.master.run.out, preferring=job.hosts(vms) or able)
        new = tuple(vm.name for vm in own if vm.resource not in self._resources)
        ids = tuple(step.id for step in self._steps)
        return Request(vms, ids, leader, self._leaving, new, self.last.unfinished)

    def _pending(self, step: NodeStep) -> dict[str, Plan]:
        return {node: it for node, own in self.answers.items() if (it := own.plans.get(step.id))}

    def _plan(self, step: NodeStep) -> Plan:
        plans = (own.plans[step.id] for own in self.answers.values() if step.id in own.plans)
        return _shown(Plan.joined(plans))

    # Checks

    def _check(self, todo: Plan) -> None:
        job, answers = self.job, self.answers
        refuse([f"{node}: {line}" for node, it in answers.items() for line in it.problems])
        refuse(list(self._missing_bridges()))
        stale = [node for node, it in answers.items() if it.has_other_pillar]
        reason = f"{', '.join(stale)}: has another pillar than the one that was last deployed"
        self.order.refuse([reason] if stale else [])
        self.order.refuse([*self._long_work(todo), *self._drift()])
        if _plugs_existing_disk(todo):
            job.look(job.needs | {Aspect.RESTARTS})
            refuse(texts(disks_in_use(job.snapshot, todo.changes)))
        rewritten = {
            it.arguments["vm"] for it in self._steps if it.kind is Kind.DOMAIN and self._pending(it)
        }
        if restarted := {*todo.interrupted} - rewritten:
            refuse(texts(failing_restarts(job, todo, restarted)))
        if _moves(todo):
            refuse(failing_moves(job, todo))

    def _missing_bridges(self) -> Iterator[str]:
        present = {bridge for answer in self.answers.values() for bridge in answer.bridges}
        for vm in (vm for vm in self.job.cluster.vms if vm.name in self.order.vms):
            for bridge in (it.bridge for it in vm.interfaces if it.bridge not in ("", *present)):
                hint = "on a host, list them with: ip link show type bridge"
                yield f"no host has the bridge {bridge} of {vm.name} (hint: {hint})"

    def _long_work(self, todo: Plan) -> Iterator[str]:
        """Yield a reason for each task that a deployment runs last, without the cluster's lock."""
        addresses = {change.address for change in todo.changes}
        for vm in self.job.cluster.vms:
            if vm.install.is_unattended and task_changes(vm) <= addresses:
                yield f"{vm.name} needs an unattended installation"
        for change in (it for it in todo.changes if is_copy(it) or is_relocation(it)):
            yield f"the disks of {change.at.name} must be copied"

    def _drift(self) -> list[str]:
        """Return the CIB's changes that neither name the VMs, nor follow from their new entries."""
        leader, step = self._request.leader, node_steps.VMS_RUN
        names = {*scope.entries(self.job.master.document(None)), *self.order.vms}
        changes = self.answers[leader].plans[step].changes
        if not (others := [it for it in changes if _vm_in(it, names) not in self.order.vms]):
            return []
        earlier = _sending(self.job.master, self.last.document)
        nodes = Nodes.of(earlier, *earlier.cluster(None))
        answer = nodes.ask(leader, on_node.plan_steps, Request((), (step,), leader))
        due = answer.plans[step].changes if step in answer.plans else others
        return [f"the cluster needs another change: {it.text()}" for it in others if it in due]

    # Steps

    def _preparing_steps(self) -> Iterator[JobStep]:
        yield from self._call([it for it in self._steps if it.id in _EARLY], "preparing the hosts")
        if unrecorded := [node for node, it in self.answers.items() if not it.is_recorded]:
            yield JobStep(Plan(), partial(self._record_hardware, unrecorded))

    def _copy_first(self) -> Plan:
        """Write the new VMs' files while other commands run; then plan and deploy the rest."""
        job, order, new = self.job, self.order, self._request.new
        domains = (it for it in self._steps if it.kind is Kind.DOMAIN and it.arguments["vm"] in new)
        copied = large_images.copy(
            job, replace(self._request, steps=tuple(it.id for it in domains))
        )
        master = large_images.take_turn(job, order.title, scope_of(order.vms))
        rest = Order(order.vms, master.document(None), order.command, order.otherwise)
        done = deploy(master, rest, allow=job.allowed.to_dict(), test=False)
        return Plan.joined([_shown(copied), Plan.from_dict(done)])

    def _changing_steps(self) -> Iterator[JobStep]:
        """Yield the calls that change the VMs; the hosts' copies of the pillar come last."""
        once = [it for it in self._steps if it.is_once]
        last = [it for it in self._steps if it.id not in _EARLY and not it.is_once]
        shared, busy = Plan.joined(map(self._plan, once)), self._due(last)
        waits = _moves(shared) or bool(self._interrupted(shared))
        if not waits and {*busy} <= {self._request.leader} and not self._has_copies:
            yield from self._call([*once, *last], "changing the VMs", is_last=True)
            return
        yield from self._call(once, "changing the VMs")
        if waits:
            yield JobStep(Plan(), partial(self._wait, shared))
        yield from self._call(last, "updating the hosts", is_last=True)

    @property
    def _has_copies(self) -> bool:
        return any(self._pending(it) for it in self._steps if it.id in vm_steps.HOST_COPIES)

    def _due(self, steps: Sequence[NodeStep]) -> dict[str, list[str]]:
        """Return node -> the IDs of those ``steps`` that it has to run."""
        domains = (it for it in self._steps if it.kind is Kind.DOMAIN and self._pending(it))
        rewritten, due = [it.arguments["vm"] for it in domains], dict[str, list[str]]()
        for step in steps:
            nodes = {*self._pending(step)}
            if step.kind is Kind.CIB and rewritten:
                nodes.add(self._request.leader)
            elif step.kind in (Kind.DISKS, Kind.LIVE):
                nodes.update(self.job.hosts(rewritten))
            for node in nodes:
                due.setdefault(node, []).append(step.id)
        return due

    def _call(
        self, steps: Sequence[NodeStep], title: str, *, is_last: bool = False
    ) -> Iterator[JobStep]:
        """Yield one call for ``steps``, unless none is due. The last one also reads the backup."""
        job, due = self.job, self._due(steps)
        ids = tuple(it.id for it in steps if any(it.id in own for own in due.values()))
        request = replace(self._request, steps=ids)

        def perform() -> Plan:
            allow = job.allowed.to_dict()
            if not is_last:
                done = job.ask_each(sorted(due), on_node.apply_steps, request, allow)
                return _shown(in_sequence(list(done.values())))
            applied = job.ask_each(self._nodes, on_node.apply_last_steps, request, allow)
            # The others may have read the CIB and the VMs' files before the leader changed them.
            self.sealed = {node: applied[node].sealed for node in (request.leader, *applied)}
            return _shown(in_sequence([it.done for it in applied.values()]))

        if due:
            yield JobStep(Plan.joined(map(self._plan, steps)), perform, title)

    def _record_hardware(self, nodes: Sequence[str]) -> None:
        self.job.ask_each(nodes, on_node.record_hardware)

    def _record(self) -> Plan:
        """Take a backup, record the document, and make way. Pacemaker starts the VMs meanwhile."""
        reason = f"after a deployment of {some(self.order.vms, _MOST)}"
        gaps = around_change(self.job.master, reason, sealed=self.sealed)
        deployed.note_deployment(self.job.master)
        lock.keep_only_vms()
        return gaps

    def _wait(self, todo: Plan) -> None:
        """Wait for the VMs that ``todo`` starts, moves or stops, and for no others."""
        job, gate = self.job, gates.gate("vms")
        awaited = {name for name, (_, after) in todo.placement.items() if after}
        awaited.update(self._interrupted(todo), self._starting)
        stopping = [vm.name for vm in job.cluster.vms if vm.stopped and vm.resource in awaited]
        was_final = False

        def missing() -> str:
            nonlocal was_final
            job.snapshot = health.observe(
                job.master, job.cluster, job.pillar, job.needs | gate.needs, settle=_SETTLE
            )
            found = gate.problems_among(job.cluster, job.snapshot, self._nodes)
            problems = [it for it in found if not it.resource or it.resource in awaited]
            running = (f"{vm} still runs" for vm in stopping if job.hosts([vm]))
            text = "\n".join([*texts(problems), *running])
            if was_final and gates.is_final(problems):  # one look may show a failure that is over
                raise KvmhaError(text)
            was_final = gates.is_final(problems)
            return text

        if awaited:
            job.master.progress(f"  waiting for {some(sorted(map(vm_name_of, awaited)), _MOST)}")
            job.master.wait(missing, timeout=gate.deadline(job.cluster).total_seconds())

    @cached_property
    def _starting(self) -> list[str]:
        """The resources of those VMs that an earlier, killed command may have left to start."""
        seen, view = self.job.snapshot, self.job.snapshot.quorate_view
        own = (vm for vm in self.job.cluster.vms if vm.name in self.order.vms and not vm.stopped)
        return [
            vm.resource
            for vm in own
            if view and vm.resource in view.resources and vm.resource not in view.stopped
            if seen.transition(vm.resource)
            or (vm.name in self.last.unfinished and not seen.hosts(vm.name))
        ]

    def _interrupted(self, todo: Plan) -> list[str]:
        """Return the resources of the VMs that ``todo`` interrupts, and keeps in the cluster."""
        return [vm.resource for vm in self.job.cluster.vms if vm.name in todo.interrupted]

    def _states(self) -> Iterator[str]:
        """Yield where each VM runs, by the latest snapshot."""
        seen = self.job.snapshot
        for vm in (vm for vm in self.job.cluster.vms if vm.name in self.order.vms):
            if (hosts := seen.hosts(vm.name)) and not seen.transition(vm.resource):
                yield f"{vm.name} runs on {', '.join(hosts)}"
            elif not vm.stopped:
                yield f"{vm.name} is not running (hint: salt-run kvmha.explain {vm.name})"


def _shown(plan: Plan) -> Plan:
    """Return ``plan`` without its steps' notes, and with each address of several nodes once."""
    changes = {(change.action, change.address): change for change in plan.changes}
    return replace(
        plan, changes=tuple(changes.values()), notes=(), pending=tuple(dict.fromkeys(plan.pending))
    )


def _plugs_existing_disk(todo: Plan) -> bool:
    """Return True if ``todo`` gives a running VM a disk that another guest might use."""
    created = [it for it in todo.changes if it.action is Action.CREATE]
    new = tuple(f"/{it.at.name}/{it.at.label}" for it in created if it.at.element == "file")
    plugged = (str(it.new) for it in created if (it.at.kind, it.at.element) == (LIVE, "disk"))
    return any(not path.endswith(new) for path in plugged)


def _moves(todo: Plan) -> bool:
    return any(before and after and before != after for before, after in todo.placement.values())


def _vm_in(change: Change, vms: Collection[str]) -> str:
    """Return the longest of ``vms`` that is a part of an ID in the address of ``change``."""
    if change.address.startswith("cib:property/"):
        return ""
    named = (vm for vm in vms if re.search(rf"-{re.escape(vm)}(?![^-/:\[\]])", change.address))
    return max(named, key=len, default="")
