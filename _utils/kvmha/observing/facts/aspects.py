"""The aspects of a node: facts that are asked for together, and that fail together.

A service that does not run is a fact. Only a reader that fails or is late gives ``Unknown``.

Reading everything is slow and hangs with the storage, so a command asks only for the aspects that
it needs. An empty default could not distinguish "none" from "could not ask". No field within an
aspect is unknown, so keep aspects small.

A new aspect needs a class and a row here, a field of ``ObservedNode``, and a reader. Its field
names must be unique among all aspects.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field
from enum import Enum
from typing import Any, TypeVar

from kvmha.core.immutable import immutable
from kvmha.core.unknown import Unknown
from kvmha.stack.host.link_faults import LinkFault
from kvmha.stack.notifications.format_message import Delay
from kvmha.stack.pacemaker.cib.room import Room
from kvmha.stack.pacemaker.transitions import Transition
from kvmha.stack.storage.format_health import Paths, Unreachable
from kvmha.stack.vm_backup.format_records import History
from kvmha.stack.vms.actions.usage.readings import VmUsage
from kvmha.stack.vms.files.format_catalogue import Usage

T = TypeVar("T")
NOT_ASKED = Unknown("it was not asked for")
NO_RESPONSE = Unknown("no response over Salt")


def known(facts: T | Unknown) -> T | None:
    """Return ``facts``, or None if they are unknown: ``if crm := known(node.crm)``."""
    return None if isinstance(facts, Unknown) else facts


@immutable
class MinionState:
    """``busy`` are the Salt jobs that were changing the node before any other aspect was read."""

    busy: tuple[str, ...] = ()
    pillar_error: str = ""  # its pillar is not the master's


@immutable
class Membership:
    """Corosync's view. ``members`` include this node, and ``needed`` votes make quorum."""

    running: bool = False
    members: tuple[str, ...] = ()
    quorate: bool = False
    votes: int = 0
    expected_votes: int = 0
    needed: int = 0
    quorum_flags: tuple[str, ...] = ()  # 2Node, Qdevice, WaitForAll


@immutable
class Crm:
    """Pacemaker's view of the whole cluster. ``dc`` is empty while it has none.

    ``flags`` of nodes are standby, maintenance, pending and unclean; ``troubles`` of resources are
    failed, blocked, unmanaged and orphaned. Each line of ``failures`` has its resource in
    ``failed``, and a code of ``resources.retries`` in ``outlook``.
    """

    running: bool = False
    dc: str = ""
    online: tuple[str, ...] = ()
    offline: tuple[str, ...] = ()  # fenced or cleanly stopped; empty without quorum
    flags: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    reasons: Mapping[str, str] = field(default_factory=dict)  # why kvmha took a node out of service
    resources: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # where each is active
    stopped: tuple[str, ...] = ()  # resources with the target role Stopped
    transitions: Mapping[str, Transition] = field(default_factory=dict)  # those that have begun
    troubles: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    failures: tuple[str, ...] = ()
    failed: Mapping[str, str] = field(default_factory=dict)
    outlook: Mapping[str, str] = field(default_factory=dict)
    retried: tuple[str, ...] = ()  # resources whose bans the cluster lifts by itself
    fencing_history: tuple[Mapping[str, str], ...] = ()  # newest first
    options: Mapping[str, Any] = field(default_factory=dict)
    sick_hosts: Mapping[str, str] = field(default_factory=dict)  # with the reason


@immutable
class Hypervisor:
    """The state of each of libvirt's ``domains``; ``cpu_times`` of those without a heartbeat.

    On request, ``usage`` takes the place of ``cpu_times``. ``io_causes`` name the disks that have
    paused the domains in ``io_paused``, where QEMU has told.
    """

    domains: Mapping[str, str] = field(default_factory=dict)
    io_paused: tuple[str, ...] = ()
    cpu_times: Mapping[str, int] = field(default_factory=dict)
    usage: Mapping[str, VmUsage] = field(default_factory=dict)
    io_causes: Mapping[str, str] = field(default_factory=dict)


@immutable
class Host:
    """Facts from the kernel's tables and from /run.

    ``power_cuts`` are the VMs whose last stop here was forced, and ``failed_migrations`` those that
    were stopped here after one; both with the time in epoch seconds. ``failing_guests`` has the
    reason for each VM that is left running although its guest check does not pass.
    """

    uptime: float = 0.0  # seconds
    addresses: tuple[str, ...] = ()  # without prefix length
    mounts: tuple[str, ...] = ()
    held: bool = False  # its cluster services are masked
    boot_wait: str = ""  # why they have not started since it booted
    start_delay: int = 0  # the seconds that are left of SBD's start delay
    power_cuts: Mapping[str, int] = field(default_factory=dict)
    failed_migrations: Mapping[str, int] = field(default_factory=dict)
    failing_guests: Mapping[str, str] = field(default_factory=dict)
    time_zone: str = ""  # its offsets from UTC


@immutable
class Qemu:
    """The VM of each QEMU process, whatever libvirt says."""

    processes: tuple[str, ...] = ()
    pids: Mapping[str, int] = field(default_factory=dict)


@immutable
class Link:
    """The knet link ``number`` from the node that reports it to ``peer``."""

    number: int
    peer: str
    connected: bool


@immutable
class Network:
    """Corosync's ``links``, and the faults of the VMs' uplinks."""

    links: tuple[Link, ...] = ()
    link_faults: tuple[LinkFault, ...] = ()


@immutable
class Watchdog:
    """Whether ``sbd`` runs, if the pillar has it; the driver of a watchdog that cannot stop."""

    sbd: bool | None = None
    nowayout: str = ""


@immutable
class Storage:
    """The state of the shared storage, as far as it is known without touching it."""

    lockspaces: tuple[str, ...] = ()
    locks_over: str = ""  # DLM's protocol: tcp or sctp
    unreachable: Mapping[str, Unreachable] = field(default_factory=dict)  # by storage-watch
    failing: Mapping[str, str] = field(default_factory=dict)  # where an earlier test read hangs
    fast_failover_ready: bool = False
    fast_failover_preparing: bool = False
    fast_failover_reason: str = ""  # why it is not ready


@immutable
class Filesystems:
    """The result of a test read, by mount point: the ``used`` share, or why it is ``failing``."""

    used: Mapping[str, float] = field(default_factory=dict)
    failing: Mapping[str, str] = field(default_factory=dict)


@immutable
class SbdDisks:
    """For each SBD disk its ``slots`` (node -> message), or why it is ``unreadable``."""

    slots: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    unreadable: Mapping[str, str] = field(default_factory=dict)
    sbd_timeouts: Mapping[str, tuple[int, int]] = field(default_factory=dict)  # watchdog, msgwait


@immutable
class Disk:
    """A disk of the pillar on one host, see ``stack.disks.identity.device``."""

    kind: str
    size: int = 0
    serial: str = ""
    wwid: str = ""
    number: str = ""


@immutable
class Devices:
    """The pillar's ``disks`` by path, and the name of the iSCSI ``initiator``."""

    disks: Mapping[str, Disk] = field(default_factory=dict)
    initiator: str = ""


@immutable
class Redundancy:
    """The multipath maps by WWID. A host ``is_behind`` while one of its DRBD disks lacks data."""

    paths: Mapping[str, Paths] = field(default_factory=dict)
    is_behind: bool = False


@immutable
class Labels:
    """The labels for which SELinux denies libvirt access, by mount point."""

    mislabelled: Mapping[str, str] = field(default_factory=dict)


@immutable
class Authkey:
    """A node is ``switching`` while corosync has not read the new key on its disk."""

    switching: bool = False


@immutable
class Configuration:
    """The VMs whose guest is ``monitored``, and the ``room`` for VMs, by the CIB on this host."""

    monitored: tuple[str, ...] = ()
    room: Room = field(default_factory=Room)
    memory: int = 0  # bytes of this host, without huge pages


@immutable
class Adoption:
    """Resource -> VM, for the VMs whose resource is not ``vm-NAME``."""

    adopted: Mapping[str, str] = field(default_factory=dict)


@immutable
class Serial:
    """The bytes of serial output of each VM that runs here with ``heartbeat: serial``."""

    heartbeats: Mapping[str, int] = field(default_factory=dict)


@immutable
class Restarts:
    """The changes that each VM that runs here takes at its next start."""

    pending: Mapping[str, tuple[str, ...]] = field(default_factory=dict)


@immutable
class Tasks:
    """The job that works on each VM's files here."""

    jobs: Mapping[str, str] = field(default_factory=dict)


@immutable
class Moves:
    """The VMs that are ``moving`` a disk: they can neither migrate nor be resumed."""

    moving: tuple[str, ...] = ()


@immutable
class Catalogues:
    """The VMs that have snapshots, on the filesystems that are mounted here."""

    vm_snapshots: Mapping[str, Usage] = field(default_factory=dict)


@immutable
class Failovers:
    """The result of each VM's last failover test, on the filesystems that are mounted here."""

    proofs: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)


@immutable
class VmBackups:
    """The history of each VM's backups, on the filesystems that are mounted here."""

    backups: Mapping[str, History] = field(default_factory=dict)
    backups_since: float = 0.0  # when their schedule was deployed
    backups_error: str = ""  # of vm_backups.directory


@immutable
class Services:
    """The fault of each of kvmha's own units that has one, and why no VM could start now."""

    failed_units: Mapping[str, str] = field(default_factory=dict)
    host_faults: tuple[str, ...] = ()


@immutable
class Events:
    """Fencings in Pacemaker's log and in the watcher's records; late messages by recipient."""

    fenced: tuple[Mapping[str, Any], ...] = ()  # device, target, action, ok, time
    past_fencings: tuple[Mapping[str, str], ...] = ()
    undelivered: Mapping[str, Delay] = field(default_factory=dict)


@immutable
class Schedule:
    """The transitions that have not begun, by resource. Only the DC has any."""

    scheduled: Mapping[str, Transition] = field(default_factory=dict)


@immutable
class Overrides:
    """The operators' ``marks``, as from ``pacemaker.marks``. Only the DC has any."""

    marks: tuple[Mapping[str, Any], ...] = ()


@immutable
class Comparison:
    """For each part of the node its ``drift`` from the pillar, or why it is ``uncompared``."""

    drift: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    uncompared: Mapping[str, str] = field(default_factory=dict)


@immutable
class Examination:
    """Digests of ``files`` by path and of ``test_files`` by filesystem and writer.

    ``faults`` are by the program that found them; ``unexamined`` has the checks that failed.
    """

    files: Mapping[str, str] = field(default_factory=dict)
    test_files: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    faults: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    unexamined: Mapping[str, str] = field(default_factory=dict)


@immutable
class CorosyncSettings:
    """The settings of the running corosync, and ``two_node`` of its file."""

    token: int  # milliseconds
    expected_votes: int
    two_node: bool
    two_node_in_file: bool
    network_work: bool = False  # is announced on this host
    unanswered_pings: tuple[str, ...] = ()  # members that corosync reaches, and pings do not
    network_work_minutes: int = 0  # that are left of it


@immutable
class CibSettings:
    """The ``properties`` for fencing and quorum, and the pillar's constraints that the CIB lacks.

    Each is a kind (order, colocation, or resource if the base is absent), a resource and its base.
    """

    properties: Mapping[str, str]
    fencing_devices: tuple[str, ...]
    lacking: tuple[tuple[str, str, str], ...]


@immutable
class Settings:
    """The settings in force; None for a service that is not in use. Only the DC reads the CIB."""

    corosync_settings: CorosyncSettings | None = None
    sbd_settings: Mapping[str, str] | None = None
    cib_settings: CibSettings | None = None


class Aspect(Enum):
    """The value names the field of ``ObservedNode``, and the function in ``readers/{reader}.py``.

    The first of ``labels`` stands for the aspect in messages and metrics; records have all of them.
    """

    facts: type[Any]
    reader: str
    labels: tuple[str, ...]
    _value_: str

    def __new__(cls, value: str, *row: Any) -> Aspect:
        """Make a member of one row."""
        member = object.__new__(cls)
        member._value_ = value
        member.facts, member.reader, member.labels = row[0], row[1], row[2:]
        return member

    MINION = "minion", MinionState, "basic", "Salt jobs"
    MEMBERSHIP = "membership", Membership, "basic", "corosync"
    CRM = "crm", Crm, "basic", "pacemaker"
    HYPERVISOR = "hypervisor", Hypervisor, "basic", "libvirt"
    HOST = "host", Host, "basic", "mounts", "addresses"
    QEMU = "qemu", Qemu, "local", "processes"
    NETWORK = "network", Network, "local", "links"
    WATCHDOG = "watchdog", Watchdog, "local", "sbd", "watchdog"
    STORAGE = "storage", Storage, "local", "lockspaces", "storage-watch"
    CONFIGURATION = "configuration", Configuration, "cib", "memory", "monitors"
    ADOPTION = "adoption", Adoption, "folders", "adopted VMs"
    FILESYSTEMS = "filesystems", Filesystems, "folders", "filesystems"
    TASKS = "tasks", Tasks, "folders", "jobs"
    MOVES = "moves", Moves, "images", "moves"
    CATALOGUES = "catalogues", Catalogues, "images", "snapshots"
    FAILOVERS = "failovers", Failovers, "folders", "proofs"
    VM_BACKUPS = "vm_backups", VmBackups, "folders", "backups"
    SBD_DISKS = "sbd_disks", SbdDisks, "disks", "SBD disks"
    DEVICES = "devices", Devices, "disks", "disks"
    REDUNDANCY = "redundancy", Redundancy, "disks", "multipath", "DRBD"
    SERIAL = "serial", Serial, "guests", "heartbeats"
    RESTARTS = "restarts", Restarts, "guests", "restarts"
    LABELS = "labels", Labels, "guests", "labels"
    AUTHKEY = "authkey", Authkey, "services", "key"
    SERVICES = "services", Services, "services", "services"
    EVENTS = "events", Events, "services", "notifications", "log"
    SCHEDULE = "schedule", Schedule, "cib", "scheduled actions"
    OVERRIDES = "overrides", Overrides, "cib", "marks"
    COMPARISON = "comparison", Comparison, "comparison", "drift"
    SETTINGS = "settings", Settings, "settings", "settings"
    EXAMINATION = "examination", Examination, "examination", "examination"


# Three programs, few imports, and no shared disk: enough for a command on a VM.
BASIC = frozenset(aspect for aspect in Aspect if aspect.reader == "basic")
# Still no shared disk: for frequent polling.
LOCAL = BASIC | {aspect for aspect in Aspect if aspect.reader == "local"}
# All but those that build the desired state, or can take minutes.
USUAL = frozenset(Aspect) - {Aspect.COMPARISON, Aspect.SETTINGS, Aspect.EXAMINATION}
