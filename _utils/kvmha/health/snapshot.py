"""One look at a cluster: what each node says of itself and of the others, side by side.

Nothing here decides who is right. Nodes of different partitions differ, and that is what there
is to see; ``partitions`` and ``hosts`` only put the answers together.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from kvmha.corosync.quorum import Partition
from kvmha.host.uplinks import LinkFault
from kvmha.notifications.format_message import Delay
from kvmha.pacemaker.cib.marks import REASONS, STOPPED
from kvmha.pacemaker.cib.room import Room
from kvmha.pacemaker.transitions import Transition
from kvmha.storage.format_health import Paths, Unreachable
from kvmha.vm_backup.format_records import History
from kvmha.vms.snapshots.format_catalogue import Usage
from kvmha.vms.tasks.record import is_blocking

# The key of ``errors`` where nothing at all could be seen.
EVERYTHING = "look"
ADOPTED = "adopted VMs"  # the key where their resources could not be read
SCHEDULED = "scheduled actions"  # the key where the DC could not tell them
POWER_CUTS, FAILED_MIGRATIONS = "power cuts", "failed migrations"  # keys there, too
HALTED = ("paused", "pmsuspended")  # states of libvirt's


@dataclass(frozen=True)
class Link:
    """The knet link ``number`` from the node that tells it to ``peer``."""

    number: int
    peer: str
    connected: bool


@dataclass(frozen=True)
class Disk:
    """A disk of the pillar on one host, see ``disks.system_identity.device``."""

    kind: str
    size: int = 0
    serial: str = ""
    wwid: str = ""
    number: str = ""


@dataclass(frozen=True)
class ObservedNode:
    """What one node says. A silent node has ``answered`` False and nothing else.

    ``members`` are the names of those whom corosync here counts as members, itself included;
    ``dc`` is empty where Pacemaker has none. ``online`` and ``flags`` ({node: (standby,
    maintenance, pending, unclean)}) are Pacemaker's words, ``resources`` ({resource id: nodes on
    which Pacemaker here believes it active}) too. ``domains`` ({VM: libvirt's state}),
    ``processes`` (the VM of each QEMU process, whatever libvirt says) and their ``pids``,
    ``addresses`` (without prefix length), ``mounts``, ``lockspaces`` of DLM and the protocol that
    it speaks (``locks_over``: tcp, sctp), ``disks`` ({path: Disk}), the iSCSI ``initiator``,
    whether ``sbd`` runs, and ``heartbeats`` ({VM: count}) are facts of this host alone. ``slots``
    are the SBD slots ({disk: {node: message}}). ``errors`` ({what: why}) is what could not be seen;
    ``uptime`` is in seconds. A node is ``held`` while its cluster services are masked, and
    ``switching`` while corosync has not read the new key on its disk. ``busy`` are the Salt jobs
    that were changing the node when the look began; None if that was not checked.

    ``needed`` are the votes that make quorum, ``quorum_flags`` votequorum's words (2Node, Qdevice,
    WaitForAll). ``troubles`` ({resource: (failed, blocked, unmanaged, orphaned)}), ``failures`` (a
    line each; ``failed`` has its resource, ``outlook`` what comes of it, a code of
    ``pacemaker.retries``), ``fencing_history`` (crm_mon's words, newest first) and ``options`` (of
    the cluster) are Pacemaker's, ``fenced`` (device, target, action, ok, time) is what its log here
    says of devices. Only the DC tells ``marks``, what operators left behind. ``drift`` ({part:
    changes}) is there where it was asked for. ``proofs`` ({VM: what its last failover showed}) are
    read from the shared filesystems, and ``pending`` ({VM: changes}) is what a VM that runs here
    takes when it next starts. VMs that are ``moving`` a disk can neither migrate nor be resumed.
    ``vm_snapshots`` has the VMs with snapshots, and ``io_paused`` those paused by an I/O error.

    ``transitions`` ({resource: Transition}) are Pacemaker's; only the DC has those that have not
    begun, and not in a light look. ``monitored`` are the VMs here whose guest Pacemaker checks,
    ``power_cuts`` ({VM: epoch seconds}) those whose last stop here was forced, and
    ``failed_migrations`` (the same) those stopped here after a failed migration. ``unreachable`` is
    the report of storage-watch, ``paths`` has the multipath maps by WWID, and ``used`` the used
    share of each filesystem by mount point. ``adopted`` ({resource: VM}) are the VMs whose
    resource is not ``vm-NAME``. A host ``is_behind`` while one of its DRBD disks lacks data.
    ``mislabelled`` ({mount point: text}) has the labels for which SELinux denies libvirt access.
    ``past_fencings`` are those that the watcher has kept, and ``undelivered`` is by recipient.
    ``backups`` has the history of each VM that is active here or nowhere, and ``backups_since`` is
    when their schedule was deployed. ``jobs`` ({VM: job}) work on a VM's files here.
    ``nowayout`` is the driver of SBD's watchdog if that cannot be stopped.

    A thorough look has also ``files`` and ``test_files`` ({filesystem: {node: SHA-256 of what it
    wrote}}) with what is read here, and ``faults`` that programs found ({program: lines}).
    """

    name: str
    answered: bool = False
    corosync: bool = False
    members: tuple[str, ...] = ()
    quorate: bool = False
    votes: int = 0
    expected_votes: int = 0
    links: tuple[Link, ...] = ()
    pacemaker: bool = False
    dc: str = ""
    online: tuple[str, ...] = ()
    flags: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    resources: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    domains: Mapping[str, str] = field(default_factory=dict)
    processes: tuple[str, ...] = ()
    pids: Mapping[str, int] = field(default_factory=dict)
    addresses: tuple[str, ...] = ()
    mounts: tuple[str, ...] = ()
    lockspaces: tuple[str, ...] = ()
    locks_over: str = ""
    heartbeats: Mapping[str, int] = field(default_factory=dict)
    slots: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    errors: Mapping[str, str] = field(default_factory=dict)
    uptime: float = 0.0
    memory: int = 0  # bytes, without huge pages
    room: Room = field(default_factory=Room)
    needed: int = 0
    quorum_flags: tuple[str, ...] = ()
    troubles: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    failures: tuple[str, ...] = ()
    failed: Mapping[str, str] = field(default_factory=dict)
    outlook: Mapping[str, str] = field(default_factory=dict)
    retried: tuple[str, ...] = ()  # the resources whose bans the cluster lifts by itself
    fencing_history: tuple[Mapping[str, str], ...] = ()
    fenced: tuple[Mapping[str, Any], ...] = ()
    options: Mapping[str, Any] = field(default_factory=dict)
    marks: tuple[Mapping[str, Any], ...] = ()
    drift: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    proofs: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    pending: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    moving: tuple[str, ...] = ()
    io_paused: tuple[str, ...] = ()
    vm_snapshots: Mapping[str, Usage] = field(default_factory=dict)
    sbd: bool | None = None
    held: bool = False
    boot_wait: str = ""  # why its cluster services have not started since it booted
    busy: tuple[str, ...] | None = None
    switching: bool = False
    disks: Mapping[str, Disk] = field(default_factory=dict)
    initiator: str = ""
    files: Mapping[str, str] = field(default_factory=dict)
    test_files: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    faults: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    transitions: Mapping[str, Transition] = field(default_factory=dict)
    monitored: tuple[str, ...] = ()
    power_cuts: Mapping[str, int] = field(default_factory=dict)
    failed_migrations: Mapping[str, int] = field(default_factory=dict)
    unreachable: Mapping[str, Unreachable] = field(default_factory=dict)
    link_faults: tuple[LinkFault, ...] = ()
    paths: Mapping[str, Paths] = field(default_factory=dict)
    used: Mapping[str, float] = field(default_factory=dict)
    adopted: Mapping[str, str] = field(default_factory=dict)
    failed_units: Mapping[str, str] = field(default_factory=dict)  # kvmha's own: unit -> fault
    is_behind: bool = False
    mislabelled: Mapping[str, str] = field(default_factory=dict)
    backups: Mapping[str, History] = field(default_factory=dict)
    past_fencings: tuple[Mapping[str, str], ...] = ()
    undelivered: Mapping[str, Delay] = field(default_factory=dict)
    backups_since: float = 0.0
    backups_error: str = ""  # of vm_backups.directory
    jobs: Mapping[str, str] = field(default_factory=dict)
    nowayout: str = ""

    @property
    def failing_mounts(self) -> Mapping[str, str]:
        """The filesystems that are mounted here and do not answer, each with why."""
        reasons = {mount: self.errors.get(storage_at(mount)) for mount in self.mounts}
        return {mount: reason for mount, reason in reasons.items() if reason}

    def is_unobserved(self, aspect: str) -> bool:
        """Tell whether ``aspect``, a key of ``errors``, could not be seen."""
        return aspect in self.errors or EVERYTHING in self.errors


def slots_of(disk: str) -> str:
    """Return the key of ``errors`` for the SBD slots on ``disk``."""
    return f"slots of {disk}"


def storage_at(mount: str) -> str:
    """Return the key of ``errors`` for the filesystem at ``mount``."""
    return f"storage at {mount}"


@dataclass(frozen=True)
class Snapshot:
    """All nodes at one look. ``time`` is in seconds since the epoch, by the master's clock.

    ``excused`` are the resources that were sick before the job that looks: see ``sickness``.
    """

    time: float
    nodes: tuple[ObservedNode, ...]
    excused: tuple[str, ...] = ()

    def node(self, name: str) -> ObservedNode:
        """Return what ``name`` says; a node that nobody asked is a silent one."""
        return next((node for node in self.nodes if node.name == name), None) or ObservedNode(name)

    def is_excused(self, resource: str) -> bool:
        """Return True if no job waits for ``resource``: it is ``excused``, or a task has it."""
        jobs = (node.jobs.get(resource.removeprefix("vm-"), "") for node in self.nodes)
        return resource in self.excused or any(map(is_blocking, jobs))

    def cannot_tell(self, hosts: Iterable[str], *, is_address: bool) -> bool:
        """Tell whether one of ``hosts`` does not say which VMs, or which addresses, it has."""
        aspect = "addresses" if is_address else "libvirt"
        nodes = map(self.node, hosts)
        return any(not node.answered or node.is_unobserved(aspect) for node in nodes)

    @property
    def partitions(self) -> tuple[Partition, ...]:
        """The memberships that are told, each once, largest first.

        Two nodes may tell different memberships that overlap, while corosync forms a new one:
        then both are here. Nodes without corosync, and silent ones, tell none.
        """
        memberships: dict[tuple[str, ...], list[ObservedNode]] = {}
        for node in self.nodes:
            if node.corosync:
                memberships.setdefault(tuple(sorted(node.members)), []).append(node)
        partitions = [
            Partition(
                members,
                quorate=any(node.quorate for node in nodes),
                dc=next((node.dc for node in nodes if node.dc), ""),
            )
            for members, nodes in memberships.items()
        ]
        return tuple(
            sorted(partitions, key=lambda partition: (-len(partition.members), partition.members))
        )

    @property
    def trusted(self) -> tuple[ObservedNode, ...]:
        """The nodes whose Pacemaker is to be believed: one of each partition, its DC first."""
        nodes: list[ObservedNode] = []
        for part in self.partitions:
            members = [node for node in self.nodes if node.name in part.members and node.pacemaker]
            nodes += sorted(members, key=lambda node: node.name != part.dc)[:1]
        return tuple(nodes)

    @property
    def failed(self) -> tuple[str, ...]:
        """The resources of which Pacemaker remembers a failed action."""
        return tuple(sorted({name for node in self.nodes for name in node.failed.values()}))

    def hosts(self, vm: str) -> tuple[str, ...]:
        """Return the nodes whose libvirt runs ``vm``; the one that has it paused, if none does.

        A VM that moves live is paused where it goes to, and at the end for a moment on both.
        """
        running = tuple(node.name for node in self.nodes if node.domains.get(vm) == "running")
        paused = self.paused(vm)
        return running or (paused if len(paused) == 1 else ())

    def paused(self, vm: str) -> tuple[str, ...]:
        """Return the nodes whose libvirt has ``vm`` in memory, but does not let it run."""
        return tuple(node.name for node in self.nodes if node.domains.get(vm) in HALTED)

    @property
    def places(self) -> dict[str, tuple[str, ...]]:
        """The VMs that are somewhere, be it paused, each with its ``hosts``."""
        names = sorted({vm for node in self.nodes for vm in node.domains})
        places = {vm: self.hosts(vm) for vm in names}
        return {vm: hosts for vm, hosts in places.items() if hosts}

    @property
    def adopted(self) -> dict[str, str]:
        """Resource -> VM, where that is not ``vm-NAME``; a VM's host has read its XML for sure."""
        told = [(node, item) for node in self.nodes if node.pacemaker for item in node.adopted]
        told.sort(key=lambda pair: pair[0].name in pair[0].resources.get(pair[1], ()))
        return {resource: node.adopted[resource] for node, resource in told}

    def resource_of(self, vm: str) -> str:
        """Return the id of the resource that runs ``vm``, or would."""
        own = f"vm-{vm}"
        if any(own in node.resources and own not in node.adopted for node in self.nodes):
            return own
        return next((resource for resource, name in self.adopted.items() if name == vm), own)

    def vm_of(self, resource: str) -> str:
        """Return the VM that ``resource`` runs; nothing for other resources."""
        own = resource.removeprefix("vm-") if resource.startswith("vm-") else ""
        return self.adopted.get(resource, own)

    def backups_of(self, vm: str) -> History | None:
        """Return the history of the backups of ``vm``; None if no node has read it."""
        return next((node.backups[vm] for node in self.nodes if vm in node.backups), None)

    def heartbeat(self, vm: str) -> int | None:
        """Return the highest heartbeat of ``vm`` that a host tells; None where there is none."""
        return max((n.heartbeats[vm] for n in self.nodes if vm in n.heartbeats), default=None)

    def holders(self, address: str) -> tuple[str, ...]:
        """Return the nodes that have ``address`` on an interface."""
        return tuple(node.name for node in self.nodes if address in node.addresses)

    def active_on(self, resource: str) -> tuple[str, ...]:
        """Return where Pacemaker has ``resource`` active; where partitions differ, all of it.

        A node that has no quorum knows only what was before, so it is heard only when none has.
        """
        able = [node for node in self.nodes if node.pacemaker]
        trusted = [node for node in able if node.quorate] or able
        hosts = (host for node in trusted for host in node.resources.get(resource, ()))
        return tuple(dict.fromkeys(hosts))

    def transition(self, resource: str) -> Transition | None:
        """Return what Pacemaker has under way for ``resource``; partitions with quorum first."""
        nodes = [node for node in self.trusted if node.quorate] or self.trusted
        return next((n.transitions[resource] for n in nodes if resource in n.transitions), None)

    def is_parked(self, name: str) -> bool:
        """Tell whether an operator wants nothing to run, or nothing to be touched, on ``name``."""
        flags = {flag for node in self.trusted for flag in node.flags.get(name, ())}
        return bool(flags & {"standby", "maintenance"})

    def is_member(self, name: str) -> bool:
        """Tell whether any node counts ``name`` as a member."""
        return any(name in node.members for node in self.nodes)

    def reason_of(self, name: str) -> str:
        """Return why kvmha takes the node ``name`` out of service, one of REASONS; else nothing."""
        marks = [mark for node in self.trusted if node.quorate for mark in node.marks]
        codes = [mark.get("code") for mark in marks if mark.get("about") == name]
        return next((reason for reason, code in REASONS.items() if code in codes), "")

    @property
    def out_of_service(self) -> tuple[str, ...]:
        """The nodes that have left the membership for maintenance; nobody waits for them."""
        names = (node.name for node in self.nodes)
        return tuple(name for name in names if not self.is_member(name) and self.reason_of(name))

    @property
    def has_marks(self) -> bool:
        """Whether a DC has told what operators did. Without that, ``is_stopped`` knows nothing."""
        return any(node.dc == node.name and not node.is_unobserved("marks") for node in self.nodes)

    def is_stopped(self, resource: str) -> bool:
        """Tell whether an operator has stopped ``resource``: that is told as a note."""
        marks = (mark for node in self.nodes for mark in node.marks)
        return any((mark.get("about"), mark.get("code")) == (resource, STOPPED) for mark in marks)
