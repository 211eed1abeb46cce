"""Assessing a valid pillar: which failures its VMs survive, and which they do not.

The verdicts come from the code that configures the cluster. Each finding is one line, however
many VMs it concerns.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvmha.core import printable
from kvmha.core.immutable import immutable
from kvmha.core.printable import counted
from kvmha.core.values import MINUTE, SECOND
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import LOST, SBD
from kvmha.model.servers import HOST
from kvmha.model.vms import Vm
from kvmha.operations.cluster.pillar_check import dependencies, host_loss
from kvmha.operations.plans import failover_time
from kvmha.stack.corosync import desired_network_wait, quorum
from kvmha.stack.corosync.warnings import single_link
from kvmha.stack.fencing import desired_fast_failover, validate_fast_failover
from kvmha.stack.pillar.validate_backups import filesystem_with_backups
from kvmha.stack.resources import storage_watch, uplink_watch
from kvmha.stack.resources.fencing_order import boards
from kvmha.stack.vm_backup import schedule
from kvmha.stack.vms.domain.migration_blockers import TPM_NEEDS
from kvmha.stack.vms.domain.migration_default import obstacle

_SURVIVES, _FAILS = "Survives", "Does not survive"
_SINGLE, _UNKNOWN = "Single points of failure", "Not known from the pillar"
_NAMES_IN_A_SHORT_LINE = 4


@immutable
class _Finding:
    """One line of the assessment, in a ``section``. ``names`` replace the ``{}`` in ``text``."""

    section: str
    text: str
    names: Sequence[str] = ()


_Findings = Iterator[_Finding]


@immutable
class Assessment:
    """The failures that a cluster survives or does not survive, as lines of text.

    ``cannot_migrate`` maps each VM that cannot migrate live to the reason. ``fast_failover`` offers
    that key, or says why it does not apply.
    """

    summary: str
    failover: str
    failover_seconds: int | None
    fast_failover: str
    survives: list[str]
    does_not_survive: list[str]
    single_points: list[str]
    cannot_migrate: dict[str, str]
    unknown: list[str]

    def text(self) -> str:
        """Format the assessment for a terminal, on about one screen."""
        by_reason: dict[str, list[str]] = {}
        for vm, reason in self.cannot_migrate.items():
            by_reason.setdefault(reason, []).append(vm)
        sections = {
            _SURVIVES: self.survives,
            _FAILS: self.does_not_survive,
            _SINGLE: self.single_points,
            "Cannot migrate live": [
                f"{_listed(vms, is_short=True)}: {why}" for why, vms in by_reason.items()
            ],
            _UNKNOWN: self.unknown,
        }
        blocks = ("\n  ".join([f"{title}:", *lines]) for title, lines in sections.items() if lines)
        return "\n".join(filter(None, (self.summary, self.failover, self.fast_failover, *blocks)))


def assess(spec: ClusterSpec, *, is_short: bool = False) -> Assessment:
    """Assess which failures the cluster survives. ``is_short`` abbreviates long name lists."""
    has_peers = len(spec.nodes) > 1
    subjects = (_hosts, _fencing, _links, _evacuation) if has_peers else (_only_host,)
    lines: dict[str, list[str]] = {_SURVIVES: [], _FAILS: [], _SINGLE: [], _UNKNOWN: []}
    for subject in (*subjects, _storage, _paths, _guests, _rest):
        for finding in subject(spec):
            names = _listed(finding.names, is_short=is_short)
            lines[finding.section].append(finding.text.replace("{}", names))
    time = failover_time.expected(spec) if has_peers else None
    return Assessment(
        summary=_summary(spec, is_short=is_short),
        failover=time.text() if time else "",
        failover_seconds=time.seconds if time and not time.needs_power else None,
        fast_failover=_fast_failover(spec) if has_peers else "",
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


def _fast_failover(spec: ClusterSpec) -> str:
    if spec.fencing.fast_failover:
        return ""
    if reason := validate_fast_failover.objection(spec):
        return f"fencing.fast_failover does not apply: {reason}"
    condition = "" if validate_fast_failover.fits(spec) else ", on multipath LUNs"
    return f"With fencing.fast_failover{condition}: {failover_time.offer(spec)}"


def _summary(spec: ClusterSpec, *, is_short: bool) -> str:
    names = [f"{it.name} ({it.type})" for it in spec.storage.filesystems]
    filesystems = _listed(names, is_short=is_short)
    parts = (counted(len(spec.nodes), "host"), counted(len(spec.vms), "VM"), filesystems)
    return f"Cluster {spec.cluster.name}: {', '.join(filter(None, parts))}"


def _only_host(spec: ClusterSpec) -> _Findings:
    yield _Finding(_SINGLE, f"{spec.nodes[0].name}, the only host")
    if names := host_loss.without_room(spec, _running(spec)):
        yield _Finding(_FAILS, "a restart of {}: the host may lack the memory", names)


def _hosts(spec: ClusterSpec) -> _Findings:
    rules = quorum.rules_of(spec)
    count = host_loss.tolerated(rules)
    if rules.policy == "ignore" or failover_time.expected(spec) is None:
        yield _Finding(_UNKNOWN, "whether VMs survive their host: cib decides on fencing or quorum")
    elif count:
        if not any(_inner_servers(spec)):
            yield _one_host(spec, count)
        if count + 1 < len(spec.nodes):
            text = f"the loss of {count + 1} hosts at once: the rest can lose quorum"
            yield _Finding(_FAILS, text)
    else:
        vital = [name for name in rules.votes if not host_loss.keeps_quorum(rules, [name])]
        yield _Finding(_SINGLE, "{}: without it, the other hosts have no quorum", vital)
    yield from _inner_servers(spec)
    yield from _stranded(spec)
    yield from _unshared(spec)
    if spec.vms and not all(node.capacity for node in spec.nodes):
        yield _Finding(_UNKNOWN, "whether the other hosts have the memory for a failover")
    cramped = host_loss.without_room(spec, _running(spec))
    servers = (server for _, servers in dependencies.inner_storage(spec) for server in servers)
    if any(server.kind != HOST for server in servers):
        yield _Finding(_FAILS, "a blackout: the storage is served by a VM that the cluster starts")
    elif "services" not in spec.as_found and not _covers_all_vms(spec, cramped):
        hosts = "all hosts" if rules.wait_for_all else "enough hosts for quorum"
        but = ", except {}" if cramped else ""
        yield _Finding(_SURVIVES, f"a blackout: the VMs start when {hosts} are back{but}", cramped)


def _one_host(spec: ClusterSpec, tolerated: int) -> _Finding:
    """Return the finding on the loss of one host, for a cluster that keeps quorum without it."""
    exceptions = _exceptions(spec)
    if _covers_all_vms(spec, exceptions):
        section = _FAILS if _covers_all_vms(spec, _stranded_vms(spec)) else _UNKNOWN
        return _Finding(section, "the loss of a host: no VM is sure to restart elsewhere")
    event = "the loss of any one host"
    if _fenced_by_bmc_only(spec):
        event = "a crash of any one host that keeps its power"
    but = ", except {}" if exceptions else ""
    more = f"; quorum holds without any {tolerated}" if tolerated > 1 else ""
    return _Finding(_SURVIVES, f"{event}: its VMs restart elsewhere{but}{more}", exceptions)


def _inner_servers(spec: ClusterSpec) -> _Findings:
    """Yield findings on storage servers and fence devices that run inside the cluster."""
    for storage, servers in dependencies.inner_storage(spec):
        names = sorted(map(str, servers))
        if len(servers) == 1:
            yield _Finding(_SINGLE, f"{{}}: it serves the storage {storage}", names)
        else:
            yield _Finding(_UNKNOWN, f"whether {storage} survives a host: {{}} serve it", names)
    if hosts := dependencies.fenced_from_within(spec):
        text = "the loss of {}: the fence device runs in the cluster, and can fail with the host"
        yield _Finding(_FAILS, text, hosts)


def _unshared(spec: ClusterSpec) -> _Findings:
    """Yield findings on VMs that need storage or devices which the other hosts may lack."""
    vms = [vm for vm in _running(spec) if not spec.only_host(vm)]
    if outside := dependencies.outside_storage(spec, vms):
        paths = _listed([path for paths in outside.values() for path in paths], is_short=True)
        text = f"whether {{}} can restart elsewhere: the pillar's storage does not hold {paths}"
        yield _Finding(_UNKNOWN, text, list(outside))
    if names := dependencies.with_host_devices(vms):
        yield _Finding(_UNKNOWN, "whether other hosts have the devices passed through to {}", names)


def _stranded(spec: ClusterSpec) -> _Findings:
    """Yield the reasons why VMs may not restart on another host."""
    vms = _running(spec)
    if confined := host_loss.confined(spec, vms):
        yield _Finding(_SINGLE, "the host of {}: no other host is allowed", confined)
    if names := [it for it in host_loss.waiting(spec, vms) if it not in confined]:
        yield _Finding(_SINGLE, "the only host of a tier that must be up before {}", names)
    if names := list(host_loss.crowded(spec, vms)):
        text = "the loss of the host of {}: strictly apart, without a spare host"
        yield _Finding(_FAILS, text, names)
    if cramped := host_loss.without_room(spec, vms):
        text = "a restart of {}: the memory may not suffice even with all hosts"
        yield _Finding(_FAILS, text, cramped)
    if names := [it for it in host_loss.without_memory(spec, vms) if it not in confined + cramped]:
        text = "the loss of a host, for {}: the other hosts may lack the memory"
        yield _Finding(_FAILS, text, names)


def _stranded_vms(spec: ClusterSpec) -> list[str]:
    return [name for finding in _stranded(spec) for name in finding.names]


def _exceptions(spec: ClusterSpec) -> list[str]:
    """Return the VMs that are not sure to restart on another host."""
    return [*_stranded_vms(spec), *(name for it in _unshared(spec) for name in it.names)]


def _covers_all_vms(spec: ClusterSpec, names: Sequence[str]) -> bool:
    """Return True if ``names`` is not empty, and includes every VM that should run."""
    return bool(names) and {vm.name for vm in _running(spec)} <= set(names)


def _fenced_by_bmc_only(spec: ClusterSpec) -> list[str]:
    return host_loss.unfenceable(spec, boards(spec))


def _fencing(spec: ClusterSpec) -> _Findings:
    fencing, disks = spec.fencing, len(spec.fencing.disks)
    if hosts := _fenced_by_bmc_only(spec):
        text = "the power of {}: a board without power cannot fence, so the VMs wait"
        yield _Finding(_SINGLE, text, hosts)
    vital = [it.name for it in fencing.devices if host_loss.unfenceable(spec, [it.name])]
    if disks and fencing.level(disks - 1) == LOST and host_loss.unfenceable(spec, [SBD]):
        vital.append("the SBD disk" if disks == 1 else "either SBD disk")
    if vital:
        device = "{}" if len(vital) == 1 else "its fence device ({})"
        text = f"the loss of a host while {device} is down: it cannot be fenced"
        yield _Finding(_FAILS, text, vital)
    if disks == 1 and timeouts.disk_loss_resets(spec):
        yield _Finding(_SINGLE, "the SBD disk: its loss resets all hosts")
    if spec.corosync.quorum.device.model and len(spec.nodes) == 2:
        text = "the loss of a host while the qdevice is down: the other has no quorum"
        yield _Finding(_FAILS, text)


def _links(spec: ClusterSpec) -> _Findings:
    storage = spec.storage
    if any(single_link(spec)):
        yield _Finding(_SINGLE, "the cluster's only link, unless it is a bond across two switches")
    elif storage.ocfs2_stack == "o2cb" or (storage.uses_dlm and storage.dlm_protocol == "tcp"):
        yield _Finding(_SINGLE, "the link of the storage's lock manager, which uses only one")
    elif storage.uses_dlm and storage.dlm_protocol == "auto":
        text = "the loss of one cluster link, if DLM uses SCTP (a new cluster's default)"
        yield _Finding(_SURVIVES, text)
    else:
        yield _Finding(_SURVIVES, "the loss of one cluster link")
    if why := desired_network_wait.obstacle(spec):
        yield _Finding(_FAILS, f"an outage of the whole network: {why}")
    else:
        minutes = desired_network_wait.OUTAGE // MINUTE
        text = f"an outage of the whole network for {minutes} minutes, while the SBD disks work"
        yield _Finding(_SURVIVES, text)


def _evacuation(spec: ClusterSpec) -> _Findings:
    can_move = not _covers_all_vms(spec, _exceptions(spec))
    if storage_watch.watched(spec):
        if not timeouts.derive(spec).storage_loss:
            yield _Finding(_FAILS, "one host's loss of its storage: storage.failover is disabled")
        elif can_move and host_loss.tolerated(quorum.rules_of(spec)):
            text = "one host's loss of its storage: VMs restart where placement allows"
            yield _Finding(_SURVIVES, text)
    if uplink_watch.constraints(spec, ()):
        if can_move:
            text = "one host's loss of an uplink: VMs move where placement allows"
            yield _Finding(_SURVIVES, text)
    elif uplink_watch.resources(spec):
        yield _Finding(_FAILS, "one host's loss of an uplink: libvirt.uplink_timeout is 0s")


def _storage(spec: ClusterSpec) -> _Findings:
    if names := [it.name.partition("-")[2] for it in storage_watch.watched(spec)]:
        yield _Finding(_SINGLE, "the storage behind {}: kvmha does not replicate it", names)
    if names := [vm.name for vm in spec.vms if not schedule.policy(spec, vm.name).every]:
        yield _Finding(_FAILS, "a loss of data in {}: no scheduled backup", names)
    if filesystem := filesystem_with_backups(spec):
        yield _Finding(_FAILS, f"a loss of data on {filesystem.name}: it holds the backups")


def _paths(spec: ClusterSpec) -> _Findings:
    targets, has_multipath = spec.storage.iscsi.targets, spec.storage.multipath.used
    if names := [it.iqn for it in targets if len(it.portals) == 1 or not has_multipath]:
        yield _Finding(_SINGLE, "the path to {}: one portal, or no multipath in the pillar", names)
    elif targets:
        seconds = timeouts.path_failover(spec) // SECOND
        yield _Finding(_SURVIVES, f"the loss of one iSCSI path: I/O waits up to {seconds} s")
    elif has_multipath:
        seconds = timeouts.path_failover(spec) // SECOND
        text = f"the loss of one path to a disk that has several: I/O waits up to {seconds} s"
        yield _Finding(_SURVIVES, text)


def _guests(spec: ClusterSpec) -> _Findings:
    if names := [vm.name for vm in _running(spec) if vm.monitor]:
        yield _Finding(_SURVIVES, "a hung guest in {}: its health check restarts it", names)
    if names := [vm.name for vm in _running(spec) if not (vm.monitor or vm.watchdog)]:
        yield _Finding(_FAILS, "a hung guest in {}: no health check", names)


def _rest(spec: ClusterSpec) -> _Findings:
    yield _Finding(_SURVIVES, "the loss of the Salt master")
    if names := [vm.name for vm in spec.vms if _depends_on_hosts(spec, vm)]:
        text = "whether {} can migrate: a TPM must be created with " + TPM_NEEDS
        yield _Finding(_UNKNOWN, text, names)
    if names := [vm.name for vm in spec.vms if _tags_on_linux_bridge(vm)]:
        text = "whether {} can use a VLAN: a Linux bridge needs VLAN filtering and libvirt 11.0"
        yield _Finding(_UNKNOWN, text, names)
    if desired_fast_failover.is_expected(spec):
        text = "whether the array's reservations work: the proof needs two paths to an SBD disk"
        yield _Finding(_UNKNOWN, text)
    if spec.moves:
        text = "whether the hosts' CPUs, versions and SELinux allow each migration"
        yield _Finding(_UNKNOWN, text)
    if spec.as_found or spec.cib.resources or spec.cib.constraints or spec.cib.properties:
        yield _Finding(_UNKNOWN, "how cib and as_found change these findings")
    yield _Finding(_UNKNOWN, "whether the hosts have these devices, secrets and filesystem types")
    yield _Finding(_UNKNOWN, "which parts share a switch or a power feed")


def _tags_on_linux_bridge(vm: Vm) -> bool:
    return any(card.vlan and card.bridge and not card.openvswitch for card in vm.interfaces)


def _depends_on_hosts(spec: ClusterSpec, vm: Vm) -> bool:
    return vm.name in spec.tpm_vms and not spec.only_host(vm)


def _running(spec: ClusterSpec) -> list[Vm]:
    return [vm for vm in spec.vms if not vm.stopped]


def _listed(names: Sequence[str], *, is_short: bool) -> str:
    distinct = list(dict.fromkeys(names))
    return printable.some(distinct, _NAMES_IN_A_SHORT_LINE if is_short else len(distinct))
