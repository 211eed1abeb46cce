"""The checks before a deployment: do the hosts, disks and clocks match the pillar?"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

import kvmha
from kvmha.core.errors import Problem, texts
from kvmha.core.salt_commands import is_managed_server
from kvmha.core.values import duration
from kvmha.model.cluster import ClusterSpec, Node
from kvmha.observing.facts.host_facts import HostFacts
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import capacity, time_zones
from kvmha.observing.problems.disks import check_disks, check_initiators, missing, spared
from kvmha.observing.problems.grouping import grouped
from kvmha.stack.corosync import validate_version as corosync_version
from kvmha.stack.pillar.warnings import warnings
from kvmha.stack.resources.desired import initial
from kvmha.stack.storage import dlm_links

Hosts = Mapping[str, HostFacts]


def check(spec: ClusterSpec, hosts: Hosts, *, window: float) -> list[Problem]:
    """Return the problems of ``hosts`` that prevent a deployment.

    ``window`` is the number of seconds within which all hosts responded. A smaller difference
    between their clocks cannot be detected.
    """
    nodes = (node for node in spec.nodes if node.name in hosts)
    return [
        *(problem for node in nodes for problem in _of_host(spec, node, hosts[node.name])),
        *_corosync(spec, hosts),
        *_dlm(spec, hosts),
        *_clocks(spec, hosts, window),
        *check_disks(spec, hosts, without=spared(spec, hosts)),
        *check_initiators(spec, hosts),
        *(capacity.check(spec, _memory(hosts)) or capacity.of_new_cluster(spec, hosts)),
    ]


def notes(spec: ClusterSpec, hosts: Hosts, snapshot: Snapshot | None = None) -> list[str]:
    """Return the warnings and notes about ``hosts`` that do not prevent a deployment."""
    gone = [
        f"{node}: has no {path}; SBD keeps working without it" for node, path in spared(spec, hosts)
    ]
    of_paths = (Problem(node, note) for node, host in hosts.items() for note in host.path_notes)
    return [
        *(str(warning) for warning in warnings(spec)),
        *sorted(gone),
        *(note for host in hosts.values() for note in host.notes),
        *grouped(of_paths, hosts),
        *_pending_disks(spec, hosts),
        *texts(time_zones.differing(spec, hosts)),
        *texts(capacity.notes(spec, capacity.of_hosts(hosts), snapshot)),
    ]


def other_version(node: str, minion: str, text: str) -> Problem:
    """Return the problem for a node that still has another version of kvmha after a sync."""
    hint = "run salt-run saltutil.sync_all, and upgrade any copy installed with pip"
    if is_managed_server():
        hint = f"salt {minion} saltutil.sync_all, then restart its minion"
    return Problem(node, text, hint, "VERSION_DIFFERS")


def _memory(hosts: Hosts) -> dict[str, int]:
    return {node: host.memory for node, host in hosts.items() if host.memory}


def _of_host(spec: ClusterSpec, node: Node, host: HostFacts) -> Iterator[Problem]:
    name = node.name
    if host.version != kvmha.__version__:
        text = f"has kvmha {host.version}, but the master has {kvmha.__version__}"
        yield other_version(name, node.minion_id, text)
    if host.hostname != name:
        hint = "set nodes[].name to the output of `uname -n`, which Pacemaker uses as the node name"
        yield Problem(name, f"the host name is {host.hostname}", hint, "HOSTNAME_DIFFERS")
    for number, address in enumerate(node.links):
        if address not in host.addresses:
            text = f"has no address {address} for link {number}"
            yield Problem(name, text, "see `ip address`", "LINK_ADDRESS_MISSING")
    yield from (Problem(name, *why, code="WATCHDOG_UNUSABLE") for why in _watchdog(spec, host))
    if not host.kvm and (vms := ", ".join(vm.name for vm in spec.vms if vm.type == "kvm")):
        hint = "enable virtualisation in the firmware, or set vms[].type: qemu for slow emulation"
        yield Problem(name, f"has no /dev/kvm, required by {vms}", hint, "KVM_MISSING")
    for mount, real in host.linked.items():  # the kernel lists a mount by its real path
        text = f"the mount point {mount} resolves to another path"
        yield Problem(name, text, f"set mount: {real}", "MOUNT_POINT_UNUSABLE")
    for mount, path in host.hidden.items():
        text = f"mounting {mount} would hide local files, such as {path}"
        hint = "move them away, or choose another mount point"
        yield Problem(name, text, hint, "MOUNT_POINT_UNUSABLE")
    for path, use in host.open_volumes.items():
        hint = "end that first; if it is a VM or a filesystem, first deploy only its removal"
        yield Problem(name, f"cannot remove {path}: it is {use}", hint, "DISK_IN_USE")
    if spec.as_found and not host.in_use:
        text = f"is a new node and would not be configured with: {', '.join(spec.as_found)}"
        yield Problem(name, text, "empty as_found first", "NEW_NODE_AS_FOUND")
    yield from (Problem(name, text, code="HOST_UNFIT") for text in host.refused)
    yield from (Problem(name, text, code="SINGLE_PATH") for text in host.path_problems)


def _watchdog(spec: ClusterSpec, host: HostFacts) -> Iterator[tuple[str, str]]:
    """Yield each reason why SBD could not use the watchdog, with its hint."""
    if not spec.fencing.sbd:
        return
    device, module = host.watchdog_device, spec.fencing.sbd.watchdog_module
    if host.watchdog_users:
        hint = (
            "SBD needs exclusive access; disable that program's watchdog (corosync: resources."
            "watchdog_device, systemd: RuntimeWatchdogSec), or change fencing.sbd.watchdog_device"
        )
        yield f"{device} is in use by {', '.join(host.watchdog_users)}", hint
    if host.watchdog_denied:
        hint = "remove that entry, or change fencing.sbd.watchdog_module"
        yield f"{module} would not be loaded at boot: {host.watchdog_denied} blocks it", hint
    if not host.watchdog and not module:
        hint = "load the driver of its hardware watchdog, or set fencing.sbd.watchdog_module"
        yield f"has no {device}", f"{hint}: softdog"
    elif not host.watchdog and not host.watchdog_module:
        hint = "install the package that provides the module, or change fencing.sbd.watchdog_module"
        yield f"has no {device} and no kernel module {module}", hint


def _corosync(spec: ClusterSpec, hosts: Hosts) -> list[Problem]:
    """Return problems if the nodes' corosync versions differ, or do not support the pillar."""
    versions = {host.corosync for host in hosts.values()}
    if len(versions) > 1:
        listed = ", ".join(f"{node} has {host.corosync}" for node, host in hosts.items())
        text = f"corosync 2 and 3 cannot form one cluster: {listed}"
        return [Problem("", text, "stop the cluster and upgrade all nodes", "VERSION_DIFFERS")]
    return [
        Problem("", str(problem), code=problem.code)
        for version in versions
        for problem in corosync_version.problems(spec, version)
    ]


def _dlm(spec: ClusterSpec, hosts: Hosts) -> list[Problem]:
    """Return the problems that keep DLM from using several corosync links.

    A cluster with one link has none, because its hosts do not report the facts checked here.

    If DLM's TCP connections use only link 0, the storage hangs when that link fails. corosync
    continues on the other links, so no node is fenced and the hang does not end.
    """
    protocol = spec.storage.dlm_protocol
    running = {host.locks_over for host in hosts.values()} - {""}
    if protocol == "auto" and not initial(spec):  # the pillar has its own arguments for DLM
        protocol = min(running, default="")
    if protocol == "auto" and "tcp" in running:
        return [Problem("storage.dlm_protocol", *dlm_links.USES_TCP, "LOCKS_ON_ONE_LINK")]
    if protocol == "tcp":
        text = "DLM over TCP with several links needs Linux 6.15 or a backport, which was not found"
        hint = "set storage.dlm_protocol: sctp, or update the kernel and its DLM module"
        lacking = [node for node, host in hosts.items() if not host.tcp_over_links]
    else:
        text, hint = dlm_links.NO_SCTP
        lacking = [node for node, host in hosts.items() if protocol and host.sctp is False]
    return [Problem(node, text, hint, "DLM_PROTOCOL_MISSING") for node in lacking]


def _clocks(spec: ClusterSpec, hosts: Hosts, window: float) -> list[Problem]:
    if len(hosts) < 2:
        return []
    slow, *_, fast = sorted(hosts, key=lambda node: hosts[node].time)
    apart = hosts[fast].time - hosts[slow].time - window
    if apart <= spec.time.max_skew.total_seconds():
        return []
    allowed = duration(spec.time.max_skew)
    text = f"{slow} is at least {apart:.0f} s behind {fast}; the limit is {allowed}"
    return [Problem("clocks", text, "set time.servers, or correct the clock", "CLOCKS_DIFFER")]


def _pending_disks(spec: ClusterSpec, hosts: Hosts) -> Iterator[str]:
    for node, host in hosts.items():
        if host.pending and (paths := ", ".join(missing(spec, host))):
            waits = ", ".join(host.pending)
            yield f"{node}: {paths}: not found yet; checked again after configuring {waits}"
