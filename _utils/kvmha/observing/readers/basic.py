"""The readers that every command needs: three programs, few imports, and no shared disk."""

from __future__ import annotations

import ipaddress
import re
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.aspects import Crm, Host, Hypervisor, Membership, MinionState
from kvmha.observing.facts.crm import of_crm_mon, reasons_in
from kvmha.observing.readers.incidents import failed_migrations, power_cuts
from kvmha.observing.readers.look import Look
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.corosync import format_tools as corosync_tools
from kvmha.stack.fencing import start_delay
from kvmha.stack.host import boot, services
from kvmha.stack.host import host as host_host
from kvmha.stack.node_calls import at_work
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import document as cib
from kvmha.stack.pacemaker.live_cib import query
from kvmha.stack.resources.retry_status import status_and_limits
from kvmha.stack.vms.actions.usage.usage import cpu_time, measure
from kvmha.stack.vms.files import failing_guests
from kvmha.stack.vms.libvirt.paused import by_io_error, io_causes

COROSYNC_CONF = Path("/etc/corosync/corosync.conf")


def minion(look: Look) -> MinionState:
    """List the running Salt jobs."""
    return MinionState(tuple(at_work(look.here.minion.salt)), look.pillar_error)


def membership(look: Look) -> Membership:
    """Ask corosync."""
    done = look.runner.run(["corosync-quorumtool", "-s"], ok=None, timeout=look.seconds)
    if (it := corosync_tools.quorum(done.stdout, node_names(look.spec))) is None:
        return Membership()
    return Membership(
        True, it.members, it.quorate, it.votes, it.expected_votes, it.needed, it.flags
    )


def node_names(spec: ClusterSpec) -> dict[str, str]:
    """Return the nodes' names by their ids, as corosync has them here."""
    deployed = corosync_conf.node_names(files.read(COROSYNC_CONF))
    return deployed or {str(node.id): node.name for node in spec.nodes}


def crm(look: Look) -> Crm:
    """Ask Pacemaker; also for its CIB while a node may be out of service."""
    status = status_and_limits(look.runner, timeout=look.seconds)
    view = of_crm_mon(status)
    is_complete = len(view.online) == len(status["nodes"]) and not view.flags
    text = None if is_complete else query(look.runner)
    return replace(view, reasons=reasons_in(cib.parse(text))) if text else view


def await_transitions(look: Look, seconds: float) -> None:
    """Wait up to ``seconds`` while Pacemaker starts, stops or migrates a resource.

    Unlike ``pacemaker.settle``, this runs no scheduler, and returns at once without Pacemaker.
    All nodes poll at once, and each query costs more with each VM.
    """

    def under_way() -> str:
        return ", ".join(pacemaker.status(look.runner, timeout=look.seconds)["transitions"])

    with suppress(KvmhaError):  # the look that follows reports it
        eventually(under_way, timeout=seconds, interval=min(2, 0.3 + len(look.spec.vms) / 100))


def hypervisor(look: Look) -> Hypervisor:
    """Ask libvirt for all domains at once."""
    domains = look.domains().values()
    unheard = {vm.name for vm in look.spec.vms if vm.heartbeat != "serial" and not look.usage}
    io_paused = by_io_error() if any(it.state == "paused" for it in domains) else ()
    return Hypervisor(
        {it.name: it.state for it in domains},
        io_paused,
        {it.name: cpu_time(it.name) for it in domains if it.active and it.name in unheard},
        measure(domains) if look.usage else {},
        io_causes(look.runner, look.here.uri, io_paused),
    )


def host(look: Look) -> Host:
    """Read the kernel's tables and the records in /run."""
    mounts, uptime = host_host.mounts(), host_host.uptime()
    return Host(
        uptime=uptime,
        addresses=addresses(),
        mounts=tuple(sorted(at for at, it in mounts.items() if it["device"].startswith("/"))),
        held=services.is_masked("pacemaker"),
        boot_wait=boot.reason(),
        start_delay=start_delay.seconds_left(uptime) if look.spec.fencing.sbd else 0,
        power_cuts=power_cuts(),
        failed_migrations=failed_migrations(),
        failing_guests=failing_guests.reasons(),
        time_zone=host_host.time_zone(),
    )


def addresses(root: Path = Path("/")) -> tuple[str, ...]:
    """Return this host's addresses but those of its loopback, from the kernel's tables."""
    host_addresses = []
    last = ""
    for line in (files.read(root / "proc/net/fib_trie") or "").splitlines():
        if leaf := re.search(r"\|-- ([\d.]+)", line):
            last = leaf[1]
        elif "/32 host LOCAL" in line and not last.startswith("127."):
            host_addresses.append(last)
    for line in (files.read(root / "proc/net/if_inet6") or "").splitlines():
        digits, _, _, scope, *_ = line.split()
        if scope == "00":  # global
            host_addresses.append(str(ipaddress.IPv6Address(int(digits, 16))))
    return tuple(sorted(set(host_addresses)))
