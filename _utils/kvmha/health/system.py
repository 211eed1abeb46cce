"""One look at the cluster from this node: a few programs, all at the same time.

Nothing here raises for what cannot be seen: that is told in ``errors``, beside all that was.
"""

from __future__ import annotations

import ipaddress
import os
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.corosync import format_conf as corosync_conf
from kvmha.corosync import format_tools as corosync_tools
from kvmha.corosync import system as corosync
from kvmha.disks import system_identity as identity
from kvmha.fencing import format_log as fencing_log
from kvmha.fencing import system_sbd as sbd
from kvmha.fencing import system_watchdog as watchdog
from kvmha.health.snapshot import (
    ADOPTED,
    FAILED_MIGRATIONS,
    POWER_CUTS,
    SCHEDULED,
    Disk,
    Link,
    ObservedNode,
    slots_of,
    storage_at,
)
from kvmha.health.system_incidents import failed_migrations, power_cuts
from kvmha.health.system_scheduled import scheduled
from kvmha.health.system_units import failed_units
from kvmha.host import system as host
from kvmha.host import system_boot as boot
from kvmha.host import system_services as services
from kvmha.host import system_uplinks as uplinks
from kvmha.notifications.system_state import for_status
from kvmha.pacemaker import retries, transitions
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.resources import vm_monitor
from kvmha.pacemaker.system_domains import adopted
from kvmha.pacemaker.system_room import counted, ordinary_memory
from kvmha.spec import devices
from kvmha.spec.cluster import ClusterSpec
from kvmha.storage import system_answers as storage
from kvmha.storage import system_drbd as drbd
from kvmha.storage import system_health as storage_health
from kvmha.storage import system_lockspaces
from kvmha.storage import system_marks as marks
from kvmha.storage.iscsi import system as iscsi
from kvmha.vms import system_backup_state as backups
from kvmha.vms import system_move as moves
from kvmha.vms.domain import system as domain_system
from kvmha.vms.libvirt import system_selinux as selinux
from kvmha.vms.libvirt.system_client import Libvirt
from kvmha.vms.snapshots import system_catalogue as catalogues
from kvmha.vms.system_paused import by_io_error
from kvmha.vms.system_processes import guest_processes, guests

_POLL_SECONDS = 5.0
_IF_LATE = (
    "; if the host is only busy, raise deadlines.check in the pillar, and for a status or a drill "
    "also silent="
)
_FLAGS = ("standby", "maintenance", "pending", "unclean")
LOG = Path("/var/log/pacemaker/pacemaker.log")
_TAIL = 4 << 20  # bytes


def observe(
    runner: Runner,
    spec: ClusterSpec,
    name: str,
    *,
    light: bool = False,
    planned: bool = False,
    seconds: float = 0.0,
) -> ObservedNode:
    """Return what is seen of the cluster from here, the node ``name``.

    ``light`` touches no shared disk: no slots of SBD, heartbeats from serial lines, and proofs;
    else a block is written on each mounted filesystem, to see whether that answers, and the DC
    adds what it has scheduled. ``system_thorough`` has the slow rest. With ``planned`` a VM's
    ``pending`` changes are those after a deployment.
    No program and no disk is waited for longer than ``seconds``; by default ``deadlines.check``, or
    5 with ``light``. Safe at any time.
    """
    seconds = seconds or (_POLL_SECONDS if light else spec.deadlines.check / 1000)
    names = corosync_conf.node_names(files.read(corosync.CONF)) or {
        str(node.id): node.name for node in spec.nodes
    }
    readers: dict[str, Callable[[], Any]] = {
        "corosync": lambda: _quorum(runner, names, seconds),
        "links": lambda: _links(runner, names, seconds),
        "pacemaker": lambda: _pacemaker(runner, seconds, light=light),
        "libvirt": Libvirt(runner).domains,
        "pauses": by_io_error,
        "processes": guest_processes,
        "addresses": addresses,
        "mounts": lambda: tuple(sorted(_disk_mounts(host.mounts()))),
        "lockspaces": system_lockspaces.lockspaces,
        "locks_over": system_lockspaces.locks_over,
        "uptime": host.uptime,
        "monitors": lambda: _monitored(spec),
        POWER_CUTS: power_cuts,
        FAILED_MIGRATIONS: failed_migrations,
        "storage-watch": storage_health.unreachable,
    }
    if spec.fencing.sbd:
        readers["sbd"] = lambda: sbd.runs(runner)
        readers["watchdog"] = watchdog.nowayout
    for item in spec.storage.filesystems:
        read = partial(storage.require, light=True) if light else storage_health.used
        readers[storage_at(item.mount)] = partial(read, item, seconds)
    if not light:
        readers |= {slots_of(disk): partial(sbd.read_disk, disk) for disk in spec.fencing.disks}
        readers["heartbeats"] = lambda: _serial(spec)
        readers["memory"] = lambda: {"memory": ordinary_memory(), "room": counted()}
        readers["log"] = fenced
        readers["notifications"] = for_status
        readers[ADOPTED] = lambda: adopted(host.cib())
        readers["DRBD"] = lambda: drbd.is_behind(runner, seconds)
        readers["key"] = lambda: corosync.is_switching(runner)
        readers["services"] = lambda: failed_units(runner)
        readers["proofs"] = lambda: marks.read_proofs(spec)
        readers["restarts"] = lambda: domain_system.pending(runner, spec, planned=planned)
        readers["moves"] = lambda: tuple(vm.name for vm in spec.vms if moves.begun(spec, vm))
        readers["backups"] = lambda: backups.histories(spec)
        readers["jobs"] = lambda: backups.jobs(spec, name, guests())
        readers["snapshots"] = lambda: catalogues.usages(spec)
        readers["disks"] = lambda: _disks(spec)
        readers["multipath"] = lambda: storage_health.paths(runner, seconds)
        if selinux.is_enabled():
            readers["labels"] = lambda: selinux.mislabelled(runner, spec)
    results, errors = at_once(readers, seconds + 0.5, _IF_LATE)
    links = tuple(Link(*link) for link in results.get("links", ()))
    domains = results.get("libvirt", {})
    used = {item.mount: results.get(storage_at(item.mount)) for item in spec.storage.filesystems}
    active = results.get("pacemaker", {}).get("resources", {})
    observed = ObservedNode(
        name,
        answered=True,
        links=links,
        domains={domain.name: domain.state for domain in domains.values()},
        processes=tuple(sorted(vm for vm, _ in results.get("processes", ()))),
        pids=dict(results.get("processes", ())),
        addresses=results.get("addresses", ()),
        mounts=results.get("mounts", ()),
        lockspaces=results.get("lockspaces", ()),
        locks_over=results.get("locks_over", ""),
        heartbeats=_heartbeats(spec, domains, results.get("heartbeats", {})),
        slots={
            disk: results[slots_of(disk)][1]
            for disk in spec.fencing.disks
            if slots_of(disk) in results
        },
        fenced=tuple(results.get("log", ())),
        proofs=results.get("proofs", {}),
        pending=results.get("restarts", {}),
        io_paused=results.get("pauses", ()),
        moving=results.get("moves", ()),
        vm_snapshots=results.get("snapshots", {}),
        sbd=results.get("sbd"),
        nowayout=results.get("watchdog", ""),
        held=services.is_masked("pacemaker"),
        boot_wait=boot.reason(),
        switching=results.get("key", False),
        monitored=tuple(vm for vm in results.get("monitors", ()) if vm in domains),
        power_cuts=results.get(POWER_CUTS, {}),
        failed_migrations=results.get(FAILED_MIGRATIONS, {}),
        unreachable=results.get("storage-watch", {}),
        link_faults=uplinks.reported().get(name, ()),
        paths=results.get("multipath", {}),
        used={mount: share for mount, share in used.items() if share is not None},
        adopted=results.get(ADOPTED, {}),
        failed_units=results.get("services", {}),
        is_behind=results.get("DRBD", False),
        mislabelled=results.get("labels", {}),
        backups={
            vm: history
            for vm, history in results.get("backups", {}).items()
            if vm in domains or name in (active.get(f"vm-{vm}") or (name,))
        },
        backups_error=backups.directory_error(),
        backups_since=backups.scheduled_since(),
        jobs=results.get("jobs", {}),
        errors=errors,
        uptime=results.get("uptime", 0.0),
        **results.get("corosync", {}),
        **results.get("notifications", {}),
        **results.get("pacemaker", {}),
        **results.get("disks", {}),
        **results.get("memory", {}),
    )
    return observed if light or observed.dc != name else _with_scheduled(runner, spec, observed)


def await_transitions(runner: Runner, seconds: float) -> None:
    """Wait up to ``seconds`` while Pacemaker starts, stops or migrates a resource.

    Unlike ``pacemaker.settle``, this runs no scheduler, and returns at once without Pacemaker.
    """

    def under_way() -> str:
        return ", ".join(pacemaker.status(runner, timeout=_POLL_SECONDS)["transitions"])

    with suppress(KvmhaError):  # the look that follows reports it
        eventually(under_way, timeout=seconds)


def _with_scheduled(runner: Runner, spec: ClusterSpec, dc: ObservedNode) -> ObservedNode:
    seconds = spec.deadlines.check / 1000
    ask = partial(scheduled, runner, dc.name, seconds)
    results, errors = at_once({SCHEDULED: ask}, 3 * seconds, _IF_LATE)  # up to three programs
    return replace(
        dc,
        transitions={**results.get(SCHEDULED, {}), **dc.transitions},
        errors={**dc.errors, **errors},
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


def fenced(path: Path = LOG) -> list[dict[str, Any]]:
    """Return what devices did to nodes from here, by the end of Pacemaker's log."""
    try:
        with path.open("rb") as stream:
            stream.seek(max(stream.seek(0, os.SEEK_END) - _TAIL, 0))
            lines = stream.read().decode(errors="replace").splitlines()
    except FileNotFoundError:
        return []
    return list(fencing_log.events(lines, datetime.now()))


def _disk_mounts(mounts: Mapping[str, Mapping[str, str]]) -> list[str]:
    """Return where a disk is mounted."""
    return [point for point, mount in mounts.items() if mount["device"].startswith("/")]


def _quorum(runner: Runner, names: Mapping[str, str], seconds: float) -> dict[str, Any]:
    done = runner.run(["corosync-quorumtool", "-s"], ok=None, timeout=seconds)
    quorum = corosync_tools.quorum(done.stdout, names)
    if quorum is None:
        return {}
    fields = vars(quorum).copy()
    return {"corosync": True, "quorum_flags": fields.pop("flags"), **fields}


def _links(runner: Runner, names: Mapping[str, str], seconds: float) -> list[Any]:
    done = runner.run(["corosync-cfgtool", "-s"], ok=None, timeout=seconds)
    return corosync_tools.links(done.stdout, names)


def _pacemaker(runner: Runner, seconds: float, *, light: bool) -> dict[str, Any]:
    ask = pacemaker.status if light else pacemaker.status_and_limits
    status = ask(runner, timeout=seconds)
    return of_crm_mon(status) if status["running"] else {}


def of_crm_mon(status: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of ObservedNode that are Pacemaker's, from ``crm_mon.parse``."""
    resources: dict[str, set[str]] = {}
    troubles: dict[str, set[str]] = {}
    for resource in status["resources"]:
        name = resource["id"].partition(":")[0]
        resources.setdefault(name, set()).update(resource["nodes"] if resource["active"] else ())
        states = {state for state in ("failed", "blocked", "orphaned") if resource[state]}
        states |= set() if resource["managed"] else {"unmanaged"}
        if states:
            troubles.setdefault(name, set()).update(states)
    flags = {
        node: tuple(flag for flag in _FLAGS if attributes[flag])
        for node, attributes in status["nodes"].items()
    }
    return {
        "pacemaker": True,
        "dc": status["dc"] or "",
        "online": tuple(
            node for node, attributes in status["nodes"].items() if attributes["online"]
        ),
        "flags": {node: names for node, names in flags.items() if names},
        "resources": {name: tuple(sorted(nodes)) for name, nodes in resources.items()},
        "transitions": transitions.of_status(status),
        "troubles": {name: tuple(sorted(states)) for name, states in troubles.items()},
        "failures": tuple(map(_failure_text, status["failures"])),
        "failed": {_failure_text(action): action["resource"] for action in status["failures"]},
        "outlook": {
            _failure_text(action): retries.outlook(status, action) for action in status["failures"]
        },
        "retried": tuple(status.get("retried", ())),
        "fencing_history": tuple(status["fencing_history"]),
        "options": status["options"],
    }


def _failure_text(action: Mapping[str, str]) -> str:
    reason = action.get("exitreason") or ""
    when = action.get("last-rc-change") or ""
    text = f"{action.get('op_key')} on {action.get('node')}: {action.get('exitstatus')}"
    return text + (f" ({reason})" if reason else "") + (f", {when}" if when else "")


def _disks(spec: ClusterSpec) -> dict[str, Any]:
    disks = {path: Disk(**identity.device(path)) for path in devices.paths(spec)}
    initiator = iscsi.initiator_name() if spec.storage.iscsi.targets else ""
    return {"disks": disks, "initiator": initiator}


def _monitored(spec: ClusterSpec) -> list[str]:
    """Return the VMs whose ``monitor`` is deployed; the pillar may be ahead of the CIB."""
    scripts = {vm.name: vm_monitor.path(spec, vm) for vm in spec.vms if vm.monitor}
    cib = host.cib() if scripts else ""
    return [name for name, script in scripts.items() if f'"{script}"' in cib]


def _serial(spec: ClusterSpec) -> dict[str, int]:
    return {
        vm.name: domain_system.serial_output(spec, vm)[0]
        for vm in spec.vms
        if vm.heartbeat == "serial"
    }


def _heartbeats(
    spec: ClusterSpec, domains: Mapping[str, Any], serial: Mapping[str, int]
) -> dict[str, int]:
    """Return the serial output or CPU time of the active VMs; only the former is the guest's."""
    heartbeats = {}
    for vm in spec.vms:
        domain = domains.get(vm.name)
        if domain is None or not domain.active:
            continue
        value = serial.get(vm.name) if vm.heartbeat == "serial" else domain.cpu_time
        if value is not None:
            heartbeats[vm.name] = value
    return heartbeats
