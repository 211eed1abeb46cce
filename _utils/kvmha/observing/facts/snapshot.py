"""One look at a cluster: each node's view of itself and of the others, side by side.

Nothing here decides who is right: nodes of different partitions differ. A method returns only facts
that some node has reported, so an empty result proves no absence. Ask ``unknown`` for that.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import cached_property
from typing import Any, TypeVar

from kvmha.core import serialize
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.names import is_vm_resource, vm_name_of, vm_resource
from kvmha.core.unknown import Unknown
from kvmha.observing.facts import aspects, flat
from kvmha.observing.facts.aspects import NO_RESPONSE, NOT_ASKED, Aspect, Crm, Membership
from kvmha.stack.corosync.quorum import Partition
from kvmha.stack.pacemaker.cib.marks import REASONS, STOPPED
from kvmha.stack.pacemaker.transitions import Transition
from kvmha.stack.vm_backup.format_records import History
from kvmha.stack.vms.files.tasks.record import is_blocking, is_installation

F = TypeVar("F")
HALTED = ("paused", "pmsuspended")  # states of libvirt's
_ASPECT_OF = {aspect.facts: aspect for aspect in Aspect}


@immutable
class ObservedNode:
    """One node's answer. The properties are True only if that is known."""

    has_single_lines = True  # see ``serialize.load``
    has_own_form = True

    name: str
    answered: bool = False
    minion: aspects.MinionState | Unknown = NOT_ASKED
    membership: aspects.Membership | Unknown = NOT_ASKED
    crm: aspects.Crm | Unknown = NOT_ASKED
    hypervisor: aspects.Hypervisor | Unknown = NOT_ASKED
    host: aspects.Host | Unknown = NOT_ASKED
    qemu: aspects.Qemu | Unknown = NOT_ASKED
    network: aspects.Network | Unknown = NOT_ASKED
    watchdog: aspects.Watchdog | Unknown = NOT_ASKED
    storage: aspects.Storage | Unknown = NOT_ASKED
    configuration: aspects.Configuration | Unknown = NOT_ASKED
    adoption: aspects.Adoption | Unknown = NOT_ASKED
    filesystems: aspects.Filesystems | Unknown = NOT_ASKED
    tasks: aspects.Tasks | Unknown = NOT_ASKED
    moves: aspects.Moves | Unknown = NOT_ASKED
    catalogues: aspects.Catalogues | Unknown = NOT_ASKED
    failovers: aspects.Failovers | Unknown = NOT_ASKED
    vm_backups: aspects.VmBackups | Unknown = NOT_ASKED
    sbd_disks: aspects.SbdDisks | Unknown = NOT_ASKED
    devices: aspects.Devices | Unknown = NOT_ASKED
    redundancy: aspects.Redundancy | Unknown = NOT_ASKED
    serial: aspects.Serial | Unknown = NOT_ASKED
    restarts: aspects.Restarts | Unknown = NOT_ASKED
    labels: aspects.Labels | Unknown = NOT_ASKED
    authkey: aspects.Authkey | Unknown = NOT_ASKED
    services: aspects.Services | Unknown = NOT_ASKED
    events: aspects.Events | Unknown = NOT_ASKED
    schedule: aspects.Schedule | Unknown = NOT_ASKED
    overrides: aspects.Overrides | Unknown = NOT_ASKED
    comparison: aspects.Comparison | Unknown = NOT_ASKED
    settings: aspects.Settings | Unknown = NOT_ASKED
    examination: aspects.Examination | Unknown = NOT_ASKED

    @classmethod
    def of(cls, name: str, facts: flat.Aspects, *, answered: bool = True) -> ObservedNode:
        """Return a node with these ``facts``."""
        return cls(name, answered, **{aspect.value: it for aspect, it in facts.items()})

    @classmethod
    def unseen(
        cls, name: str, why: Unknown = NO_RESPONSE, *, answered: bool = False
    ) -> ObservedNode:
        """Return a node that is silent, or has ``answered`` with an error."""
        return cls.of(name, dict.fromkeys(Aspect, why), answered=answered)

    @classmethod
    def from_dict(cls, data: Mapping[str, Any]) -> ObservedNode:
        """Return the node that ``to_dict`` has written, in this release or an earlier one."""
        answered = serialize.load(bool, data.get("answered", False))
        return cls.of(serialize.load(str, data.get("name")), flat.parse(data), answered=answered)

    def to_dict(self) -> dict[str, Any]:
        """Return the node as plain data, in the flat form."""
        fields = serialize.to_dict(flat.flatten(self._facts))
        return {"name": self.name, "answered": self.answered, **fields}

    def require(self, kind: type[F]) -> F:
        """Return the facts of this ``kind``; raise KvmhaError with the reason if unknown."""
        aspect = _ASPECT_OF[kind]
        if reason := self.unknown(aspect):
            raise KvmhaError(f"{self.name}: {reason}", hint="salt-run kvmha.status")
        facts: F = getattr(self, aspect.value)
        return facts

    def unknown(self, *needed: Aspect) -> str:
        """Return ``cannot check X: reason`` for the first that is unknown; empty if none is."""
        for aspect in needed:
            if isinstance(facts := getattr(self, aspect.value), Unknown):
                return f"cannot check {aspect.labels[0]}: {facts.reason}"
        return ""

    def was_asked(self, aspect: Aspect) -> bool:
        """Tell whether the look included ``aspect``."""
        return bool(getattr(self, aspect.value) != NOT_ASKED)

    @property
    def _facts(self) -> flat.Aspects:
        return {aspect: getattr(self, aspect.value) for aspect in Aspect}

    @property
    def failure(self) -> str:
        """The error that came in place of an answer, if any."""
        return flat.common_failure(self._facts)

    @property
    def unread(self) -> dict[str, str]:
        """Label -> reason for all that was asked for and could not be read; for display."""
        return flat.errors(self._facts)

    @property
    def runs_corosync(self) -> bool:
        """Whether corosync runs here."""
        return isinstance(self.membership, Membership) and self.membership.running

    @property
    def is_quorate(self) -> bool:
        """Whether corosync has quorum here."""
        return isinstance(self.membership, Membership) and self.membership.quorate

    @property
    def runs_pacemaker(self) -> bool:
        """Whether Pacemaker runs here."""
        return isinstance(self.crm, Crm) and self.crm.running

    @property
    def is_dc(self) -> bool:
        """Whether this node is the DC of its partition."""
        return isinstance(self.crm, Crm) and self.crm.dc == self.name

    def has_mounted(self, mount: str) -> bool:
        """Tell whether a disk is known to be mounted at ``mount``."""
        return not isinstance(self.host, Unknown) and mount in self.host.mounts

    @property
    def failing_mounts(self) -> Mapping[str, str]:
        """The filesystems that are mounted here and do not answer, each with the reason."""
        tests = (it for it in (self.storage, self.filesystems) if not isinstance(it, Unknown))
        return {at: why for it in tests for at, why in it.failing.items() if self.has_mounted(at)}

    @property
    def is_responsive(self) -> bool:
        """False if libvirt or a filesystem may hang here."""
        return self.is_quorate and not self.unknown(Aspect.HYPERVISOR) and not self.failing_mounts


@immutable
class Snapshot:
    """All nodes at one look. ``time`` is in seconds since the epoch, by the master's clock.

    ``excused`` are the resources that were sick before the job that looks: see ``sickness``.
    """

    time: float
    nodes: tuple[ObservedNode, ...]
    excused: tuple[str, ...] = ()

    def node(self, name: str) -> ObservedNode:
        """Return the answer of ``name``; a node that nobody asked is a silent one."""
        return next((it for it in self.nodes if it.name == name), None) or ObservedNode.unseen(name)

    def each(self, kind: type[F]) -> dict[str, F]:
        """Return node -> facts of this ``kind``, for the nodes of which they are known."""
        name = _ASPECT_OF[kind].value
        return {n.name: facts for n in self.nodes if isinstance(facts := getattr(n, name), kind)}

    def unknown(self, aspect: Aspect, names: Iterable[str] | None = None) -> list[str]:
        """Return a sentence for each node, or each of ``names``, whose ``aspect`` is unknown."""
        nodes = self.nodes if names is None else map(self.node, names)
        return [f"{node.name}: {reason}" for node in nodes if (reason := node.unknown(aspect))]

    def is_excused(self, resource: str) -> bool:
        """Return True if no job waits for ``resource``: it is ``excused``, or a task has it."""
        vm = vm_name_of(resource)
        jobs = (tasks.jobs.get(vm, "") for tasks in self.each(aspects.Tasks).values())
        return resource in self.excused or any(map(is_blocking, jobs))

    @property
    def installing(self) -> set[str]:
        """The VMs that are busy with an unattended installation."""
        tasks = self.each(aspects.Tasks).values()
        return {vm for it in tasks for vm, job in it.jobs.items() if is_installation(job)}

    def cannot_tell(self, hosts: Iterable[str], *, is_address: bool) -> bool:
        """Tell whether one of ``hosts`` does not say which VMs, or which addresses, it has."""
        return bool(self.unknown(Aspect.HOST if is_address else Aspect.HYPERVISOR, hosts))

    @cached_property
    def partitions(self) -> tuple[Partition, ...]:
        """The reported memberships, largest first. They overlap while corosync forms a new one."""
        reporters: dict[tuple[str, ...], list[str]] = {}
        for name, membership in self.each(Membership).items():
            if membership.running:
                reporters.setdefault(tuple(sorted(membership.members)), []).append(name)
        dcs = {name: crm.dc for name, crm in self.each(Crm).items()}
        partitions = [
            Partition(
                members,
                quorate=any(self.node(name).is_quorate for name in names),
                dc=next(filter(None, map(dcs.get, names)), ""),
            )
            for members, names in reporters.items()
        ]
        return tuple(sorted(partitions, key=lambda part: (-len(part.members), part.members)))

    def knows_dc(self, partition: Partition) -> bool:
        """Tell whether an empty ``dc`` of ``partition`` means that it has none."""
        return not self.each(Crm).keys().isdisjoint(partition.members)

    @cached_property
    def trusted(self) -> tuple[ObservedNode, ...]:
        """The nodes whose Pacemaker is to be believed: one of each partition, its DC first."""
        able = [node for node in self.nodes if node.runs_pacemaker]
        groups = [([n for n in able if n.name in it.members], it.dc) for it in self.partitions]
        if not groups:  # Pacemaker's view counts even if corosync's is unknown
            unplaced = [node for node in able if node.unknown(Aspect.MEMBERSHIP)]
            return tuple([node for node in unplaced if node.is_dc] or unplaced[:1])
        return tuple(next((n for n in its if n.name == dc), its[0]) for its, dc in groups if its)

    @cached_property
    def views(self) -> Mapping[str, Crm]:
        """Pacemaker's view on each ``trusted`` node."""
        return {node.name: node.require(Crm) for node in self.trusted}

    @property
    def quorate_view(self) -> Crm | None:
        """Pacemaker's view in the partition with quorum; None if no such node has reported it."""
        return next((self.views[node.name] for node in self._quorate), None)

    @cached_property
    def _quorate(self) -> tuple[ObservedNode, ...]:
        """The ``trusted`` nodes with quorum; the others vouch for one whose corosync is slow."""
        vouched = {name for part in self.partitions if part.quorate for name in part.members}
        vouched -= self.each(Membership).keys()
        return tuple(node for node in self.trusted if node.is_quorate or node.name in vouched)

    @property
    def _deciding(self) -> tuple[ObservedNode, ...]:
        return self._quorate or self.trusted

    @property
    def offline(self) -> tuple[str, ...]:
        """The nodes that are fenced or have left cleanly, by a Pacemaker with quorum."""
        names = view.offline if (view := self.quorate_view) else ()
        return tuple(name for name in names if not self.is_member(name))

    @property
    def sick_hosts(self) -> dict[str, str]:
        """The hosts that have told Pacemaker that they are sick, with the reason."""
        return {host: why for view in self.views.values() for host, why in view.sick_hosts.items()}

    @property
    def failed(self) -> tuple[str, ...]:
        """The resources of which Pacemaker remembers a failed action."""
        return tuple(sorted({it for crm in self.each(Crm).values() for it in crm.failed.values()}))

    def hosts(self, vm: str) -> tuple[str, ...]:
        """Return the nodes whose libvirt runs ``vm``; the one that has it paused, if none does.

        A VM that moves live is paused where it goes to, and at the end for a moment on both.
        """
        paused = self.paused(vm)
        return self._having(vm, "running") or (paused if len(paused) == 1 else ())

    def unconfirmed(self, resource: str, *, is_address: bool = False) -> tuple[str, ...]:
        """Return the hosts on which Pacemaker has ``resource``, and that cannot tell themselves."""
        hosts = self.active_on(resource)
        return tuple(host for host in hosts if self.cannot_tell([host], is_address=is_address))

    def paused(self, vm: str) -> tuple[str, ...]:
        """Return the nodes whose libvirt has ``vm`` in memory, but does not let it run."""
        return self._having(vm, *HALTED)

    def _having(self, vm: str, *states: str) -> tuple[str, ...]:
        hosts = self.each(aspects.Hypervisor)
        return tuple(name for name, it in hosts.items() if it.domains.get(vm) in states)

    @property
    def places(self) -> dict[str, tuple[str, ...]]:
        """The VMs that are somewhere, be it paused, each with its ``hosts``."""
        names = sorted({vm for it in self.each(aspects.Hypervisor).values() for vm in it.domains})
        return {vm: hosts for vm in names if (hosts := self.hosts(vm))}

    @cached_property
    def adopted(self) -> Mapping[str, str]:
        """Resource -> VM, where that is not ``vm-NAME``; a VM's host has read its XML for sure."""
        found: dict[str, str] = {}
        certain: dict[str, str] = {}
        for name, adoption in self.each(aspects.Adoption).items():
            if self.node(name).runs_pacemaker:
                found |= (vms := adoption.adopted)
                certain |= {it: vm for it, vm in vms.items() if name in self.active_on(it)}
        return found | certain

    def has_resource(self, resource: str) -> bool:
        """Tell whether the Pacemaker of any node lists ``resource``."""
        return any(resource in crm.resources for crm in self.each(Crm).values())

    def resource_of(self, vm: str) -> str:
        """Return the id of the resource that runs ``vm``, or would."""
        own = vm_resource(vm)
        if own not in self.adopted and self.has_resource(own):
            return own
        return next((resource for resource, name in self.adopted.items() if name == vm), own)

    def vm_of(self, resource: str) -> str:
        """Return the VM that ``resource`` runs; nothing for other resources."""
        own = vm_name_of(resource) if is_vm_resource(resource) else ""
        return self.adopted.get(resource, own)

    def backups_of(self, vm: str) -> History | None:
        """Return the history of the backups of ``vm``; None if no node has read it."""
        read = self.each(aspects.VmBackups).values()
        return next((it.backups[vm] for it in read if vm in it.backups), None)

    def heartbeat(self, vm: str) -> int | None:
        """Return the highest count of serial output, or else of CPU time, that ``vm`` has."""
        counts = [it.heartbeats for it in self.each(aspects.Serial).values()]
        counts += [it.cpu_times for it in self.each(aspects.Hypervisor).values()]
        return max((it[vm] for it in counts if vm in it), default=None)

    def holders(self, address: str) -> tuple[str, ...]:
        """Return the nodes that have ``address`` on an interface."""
        hosts = self.each(aspects.Host)
        return tuple(name for name, host in hosts.items() if address in host.addresses)

    def active_on(self, resource: str) -> tuple[str, ...]:
        """Return where Pacemaker has ``resource`` active; where partitions differ, all of it.

        A node that has no quorum knows only the past, so it is heard only when none has.
        """
        able = [node for node in self.nodes if node.runs_pacemaker]
        views = (it.require(Crm) for it in [node for node in able if node.is_quorate] or able)
        return tuple(dict.fromkeys(at for it in views for at in it.resources.get(resource, ())))

    def transition(self, resource: str) -> Transition | None:
        """Return Pacemaker's current or next action on ``resource``; with quorum first."""
        for node in self._deciding:
            scheduled = {} if isinstance(node.schedule, Unknown) else node.schedule.scheduled
            if found := self.views[node.name].transitions.get(resource) or scheduled.get(resource):
                return found
        return None

    def is_parked(self, name: str) -> bool:
        """Tell whether an operator wants nothing to run, or nothing to be touched, on ``name``."""
        flags = {flag for view in self.views.values() for flag in view.flags.get(name, ())}
        return bool(flags & {"standby", "maintenance"})

    def is_unclean(self, name: str) -> bool:
        """Tell whether Pacemaker has lost ``name``, and has not fenced it yet."""
        return any("unclean" in self.views[it.name].flags.get(name, ()) for it in self._deciding)

    def is_member(self, name: str) -> bool:
        """Tell whether any node counts ``name`` as a member."""
        return any(name in it.members for it in self.each(Membership).values())

    @cached_property
    def marks(self) -> tuple[Mapping[str, Any], ...]:
        """The operators' marks that the DCs have reported."""
        return tuple(mark for it in self.each(aspects.Overrides).values() for mark in it.marks)

    def reason_of(self, name: str, *, needs_quorum: bool = True) -> str:
        """Return why kvmha takes the node ``name`` out of service, one of REASONS; else nothing."""
        for node in self._quorate if needs_quorum else self.trusted:
            marks = () if isinstance(node.overrides, Unknown) else node.overrides.marks
            codes = [mark.get("code") for mark in marks if mark.get("about") == name]
            for reason, code in REASONS.items():
                if code in codes or self.views[node.name].reasons.get(name) == reason:
                    return reason
        return ""

    @property
    def out_of_service(self) -> tuple[str, ...]:
        """The nodes that have left the membership for maintenance; nobody waits for them."""
        names = (node.name for node in self.nodes)
        return tuple(name for name in names if not self.is_member(name) and self.reason_of(name))

    @property
    def has_marks(self) -> bool:
        """Whether a DC has reported the operators' marks."""
        return any(node.is_dc and not node.unknown(Aspect.OVERRIDES) for node in self.nodes)

    def is_stopped(self, resource: str) -> bool:
        """Tell whether an operator or the pillar keeps ``resource`` stopped."""
        return any(resource in self.views[node.name].stopped for node in self._deciding) or any(
            (mark.get("about"), mark.get("code")) == (resource, STOPPED) for mark in self.marks
        )
