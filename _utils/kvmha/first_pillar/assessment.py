"""The consequences of a valid pillar: the failures that its VMs survive, and those they do not.

The verdicts come from the code that configures the cluster. Each finding is one line, however
many VMs it concerns.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from kvmha.core import printable
from kvmha.corosync import quorum
from kvmha.corosync.warnings import single_link
from kvmha.deployment import failover_time
from kvmha.fencing.schema import LOST, SBD
from kvmha.first_pillar import host_loss
from kvmha.resources import storage_watch, uplink_watch
from kvmha.spec import timeouts
from kvmha.spec.cluster import ClusterSpec
from kvmha.vm_backup import schedule
from kvmha.vm_backup.desired import filesystem_with_backups
from kvmha.vms.libvirt.migration_blockers import TPM_NEEDS
from kvmha.vms.libvirt.migration_default import obstacle
from kvmha.vms.schema import Vm

_SURVIVES, _FAILS = "Survives", "Does not survive"
_SINGLE, _UNKNOWN = "Single points of failure", "Not known from the pillar"
_Verdicts = Iterator[tuple[str, str]]


@dataclass(frozen=True)
class Assessment:
    """The findings as lines. ``cannot_migrate`` has the reason for each such VM."""

    summary: str
    failover: str
    failover_seconds: int | None
    survives: list[str]
    does_not_survive: list[str]
    single_points: list[str]
    cannot_migrate: dict[str, str]
    unknown: list[str]

    def text(self) -> str:
        """Return it on about one screen."""
        by_reason: dict[str, list[str]] = {}
        for vm, reason in self.cannot_migrate.items():
            by_reason.setdefault(reason, []).append(vm)
        sections = {
            _SURVIVES: self.survives,
            _FAILS: self.does_not_survive,
            _SINGLE: self.single_points,
            "Cannot migrate live": [f"{_some(vms)}: {why}" for why, vms in by_reason.items()],
            _UNKNOWN: self.unknown,
        }
        blocks = ("\n  ".join([f"{title}:", *lines]) for title, lines in sections.items() if lines)
        return "\n".join(filter(None, (self.summary, self.failover, *blocks)))


def assess(spec: ClusterSpec) -> Assessment:
    """Return the assessment of ``spec``."""
    has_peers = len(spec.nodes) > 1
    subjects = (_hosts, _fencing, _links, _evacuation) if has_peers else (_only_host,)
    lines: dict[str, list[str]] = {_SURVIVES: [], _FAILS: [], _SINGLE: [], _UNKNOWN: []}
    for subject in (*subjects, _storage, _paths, _guests, _rest):
        for verdict, line in subject(spec):
            lines[verdict].append(line)
    time = failover_time.expected(spec) if has_peers else None
    proviso = ", if the board keeps its power" if _fenced_by_board_only(spec) else ""
    return Assessment(
        summary=_summary(spec),
        failover=f"{time.text()}{proviso}" if time else "",
        failover_seconds=time.seconds if time else None,
        survives=lines[_SURVIVES],
        does_not_survive=lines[_FAILS],
        single_points=lines[_SINGLE],
        cannot_migrate={
            vm.name: reason
            for vm in spec.vms
            if (reason := obstacle(spec, vm)) and not _depends_on_hosts(spec, vm)
        },
        unknown=lines[_UNKNOWN],
    )


def _summary(spec: ClusterSpec) -> str:
    filesystems = _some(f"{it.name} ({it.type})" for it in spec.storage.filesystems)
    parts = (_counted(len(spec.nodes), "host"), _counted(len(spec.vms), "VM"), filesystems)
    return f"Cluster {spec.cluster.name}: {', '.join(filter(None, parts))}"


def _only_host(spec: ClusterSpec) -> _Verdicts:
    yield _SINGLE, f"{spec.nodes[0].name}, the only host"


def _hosts(spec: ClusterSpec) -> _Verdicts:
    rules = quorum.rules_of(spec)
    count, stranded = host_loss.tolerated(rules), list(_stranded(spec, _running(spec)))
    if rules.policy == "ignore" or failover_time.expected(spec) is None:
        yield _UNKNOWN, "whether VMs survive their host: cib decides on fencing or quorum"
    elif count:
        but = ", except as listed below" if stranded or _fenced_by_board_only(spec) else ""
        more = f"; quorum holds without any {count}" if count > 1 else ""
        yield _SURVIVES, f"the loss of any one host: its VMs restart elsewhere{but}{more}"
        if count + 1 < len(spec.nodes):
            yield _FAILS, f"the loss of {count + 1} hosts at once: the rest can lose quorum"
    else:
        vital = (name for name in rules.votes if not host_loss.keeps_quorum(rules, [name]))
        yield _SINGLE, f"{_some(vital)}: without it, the other hosts have no quorum"
    yield from stranded
    if spec.vms and not all(node.capacity for node in spec.nodes):
        yield _UNKNOWN, "whether the other hosts have the memory for a failover"
    if "services" not in spec.as_found:
        hosts = "all hosts" if rules.wait_for_all else "enough hosts for quorum"
        yield _SURVIVES, f"a blackout: the VMs start when {hosts} are back"


def _stranded(spec: ClusterSpec, vms: Sequence[Vm]) -> _Verdicts:
    if confined := host_loss.confined(spec, vms):
        yield _SINGLE, f"the host of {_some(confined)}: no other host is allowed"
    if names := _some(host_loss.crowded(spec, vms)):
        yield _FAILS, f"the loss of the host of {names}: strictly apart, without a spare host"
    if names := _some(it for it in host_loss.without_memory(spec, vms) if it not in confined):
        yield _FAILS, f"the loss of a host, for {names}: the other hosts may lack the memory"


def _fenced_by_board_only(spec: ClusterSpec) -> list[str]:
    return host_loss.unfenceable(spec, host_loss.boards(spec))


def _fencing(spec: ClusterSpec) -> _Verdicts:
    fencing, disks = spec.fencing, len(spec.fencing.disks)
    if hosts := _some(_fenced_by_board_only(spec)):
        yield _SINGLE, f"the power of {hosts}: a board without power cannot fence, so the VMs wait"
    vital = [it.name for it in fencing.devices if host_loss.unfenceable(spec, [it.name])]
    if disks and fencing.level(disks - 1) == LOST and host_loss.unfenceable(spec, [SBD]):
        vital.append("the SBD disk" if disks == 1 else "either SBD disk")
    if vital:
        device = vital[0] if len(vital) == 1 else f"its fence device ({_some(vital)})"
        yield _FAILS, f"the loss of a host while {device} is down: it cannot be fenced"
    if disks == 1 and timeouts.disk_loss_resets(spec):
        yield _SINGLE, "the SBD disk: its loss resets all hosts"
    if spec.corosync.quorum.device.model and len(spec.nodes) == 2:
        yield _FAILS, "the loss of a host while the qdevice is down: the other has no quorum"


def _links(spec: ClusterSpec) -> _Verdicts:
    storage = spec.storage
    if any(single_link(spec)):
        yield _SINGLE, "the cluster's only link, unless it is a bond across two switches"
    elif storage.ocfs2_stack == "o2cb" or (storage.uses_dlm and storage.dlm_protocol == "tcp"):
        yield _SINGLE, "the link of the storage's lock manager, which uses only one"
    elif storage.uses_dlm and storage.dlm_protocol == "auto":
        yield _SURVIVES, "the loss of one cluster link, if DLM uses SCTP (a new cluster's default)"
    else:
        yield _SURVIVES, "the loss of one cluster link"


def _evacuation(spec: ClusterSpec) -> _Verdicts:
    if storage_watch.watched(spec):
        if not timeouts.derive(spec).storage_loss:
            yield _FAILS, "one host's loss of its storage: storage.failover is disabled"
        elif host_loss.tolerated(quorum.rules_of(spec)):
            yield _SURVIVES, "one host's loss of its storage: VMs restart where placement allows"
    if uplink_watch.constraints(spec, ()):
        yield _SURVIVES, "one host's loss of an uplink: VMs move where placement allows"
    elif uplink_watch.resources(spec):
        yield _FAILS, "one host's loss of an uplink: libvirt.uplink_timeout is 0s"


def _storage(spec: ClusterSpec) -> _Verdicts:
    if names := _some(it.name.partition("-")[2] for it in storage_watch.watched(spec)):
        yield _SINGLE, f"the storage behind {names}: kvmha does not replicate it"
    if names := _some(vm.name for vm in spec.vms if not schedule.policy(spec, vm.name).every):
        yield _FAILS, f"a loss of data in {names}: no scheduled backup"
    if filesystem := filesystem_with_backups(spec):
        yield _FAILS, f"a loss of data on {filesystem.name}: it holds the backups"


def _paths(spec: ClusterSpec) -> _Verdicts:
    targets, has_multipath = spec.storage.iscsi.targets, spec.storage.multipath.used
    if names := _some(it.iqn for it in targets if len(it.portals) == 1 or not has_multipath):
        yield _SINGLE, f"the path to {names}: one portal, or no multipath in the pillar"
    elif targets:
        seconds = timeouts.path_failover(spec) // 1000
        yield _SURVIVES, f"the loss of one iSCSI path: I/O waits up to {seconds} s"


def _guests(spec: ClusterSpec) -> _Verdicts:
    if names := _some(vm.name for vm in _running(spec) if vm.monitor):
        yield _SURVIVES, f"a hung guest in {names}: its health check restarts it"
    if names := _some(vm.name for vm in _running(spec) if not (vm.monitor or vm.watchdog)):
        yield _FAILS, f"a hung guest in {names}: no health check"


def _rest(spec: ClusterSpec) -> _Verdicts:
    yield _SURVIVES, "the loss of the Salt master"
    if names := _some(vm.name for vm in spec.vms if _depends_on_hosts(spec, vm)):
        yield _UNKNOWN, f"whether {names} can migrate: a TPM must be created with {TPM_NEEDS}"
    if spec.moves:
        yield _UNKNOWN, "whether the hosts' CPUs, versions and SELinux allow each migration"
    if spec.as_found or spec.cib.resources or spec.cib.constraints or spec.cib.properties:
        yield _UNKNOWN, "how cib and as_found change these findings"
    yield _UNKNOWN, "whether the hosts have these devices, secrets and filesystem types"
    yield _UNKNOWN, "which parts share a switch or a power feed"


def _depends_on_hosts(spec: ClusterSpec, vm: Vm) -> bool:
    return vm.name in spec.tpm_vms and not spec.only_host(vm)


def _running(spec: ClusterSpec) -> list[Vm]:
    return [vm for vm in spec.vms if not vm.stopped]


def _some(names: Iterable[str]) -> str:
    return printable.some(list(dict.fromkeys(names)), 4)


def _counted(count: int, noun: str) -> str:
    return f"{count} {noun}" if count == 1 else f"{count} {noun}s"
