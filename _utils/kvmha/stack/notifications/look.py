"""What the watcher sees of its partition at one time."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import field
from typing import Any

from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.core.values import timestamp
from kvmha.stack.pacemaker import format_tools
from kvmha.stack.pacemaker.cib.history import FailedMigration
from kvmha.stack.pacemaker.format_crm_mon import ClusterState

_UNREACHABLE = re.compile(r",(stalled|lost):([^,]+)")
_DAMAGED = re.compile(r",(damaged):fs-([^,]+)")
_STORAGE = (":Filesystem", ":LVM-activate", ":LVM", ":controld", ":lvmlockd", ":clvmd")  # agents
_CHANGING = ("Starting", "Stopping", "Migrating")
NOTICED = 30.0  # seconds after a fencing in which Pacemaker may list the host as online and as DC


@immutable
class Fencing:
    """An attempt to fence a host, by the node ``by``, that ended at ``time``."""

    time: float
    by: str


@immutable
class Failure:
    """A failed ``action`` of the VM or the storage resource ``name`` on ``host``."""

    time: float
    name: str
    host: str
    action: str
    reason: str
    is_vm: bool

    @property
    def text(self) -> str:
        """The action and the reason."""
        return f"{self.action}: {self.reason}"


@immutable
class Resource:
    """A VM or a storage resource that works on ``hosts``. It ``is_stopped`` on purpose."""

    hosts: tuple[str, ...]
    is_stopped: bool
    is_changing: bool
    is_managed: bool
    is_clone: bool


@immutable
class Look:
    """``online`` and ``absent`` are all nodes; of the latter, ``unclean`` ones await fencing.

    ``fenced`` and ``unfenced`` have the last successful and the last failed fencing of each host.
    ``places`` are the hosts on which a VM may be active, and ``running`` has the one on which it
    has started and not failed. ``unreachable`` is storage -> host -> ``stalled`` or ``lost``.
    Hosts are ``parked`` in standby or maintenance, and ``leaving`` while Pacemaker shuts down. The
    cluster ``is_stopped`` while all its resources are, on purpose.
    """

    time: float
    dc: str
    quorate: bool
    online: tuple[str, ...]
    absent: tuple[str, ...]
    unclean: tuple[str, ...]
    fenced: Mapping[str, Fencing]
    unfenced: Mapping[str, Fencing]
    places: Mapping[str, tuple[str, ...]]
    running: Mapping[str, str]
    failures: tuple[Failure, ...]
    unreachable: Mapping[str, Mapping[str, str]]
    migrations: tuple[FailedMigration, ...]
    vms: Mapping[str, Resource]
    storage: Mapping[str, Resource]
    parked: tuple[str, ...]
    leaving: tuple[str, ...]
    is_stopped: bool
    oldest_action: float
    shortages: Mapping[str, str] = field(default_factory=dict)  # why a VM has no memory
    is_in_maintenance_mode: bool = False
    damaged: Mapping[str, Collection[str]] = field(default_factory=dict)  # filesystem -> hosts
    last_actions: Mapping[str, Mapping[str, str]] = field(default_factory=dict)  # VM -> host -> it

    @property
    def is_settled(self) -> bool:
        """Whether Pacemaker runs, and has a DC that was not fenced just now."""
        fencing = self.fenced.get(self.dc)
        return bool(self.dc) and not (fencing and self.time < fencing.time + NOTICED)

    @property
    def down(self) -> list[str]:
        """The VMs that should run, and do not."""
        vms = self.vms.items()
        return [name for name, it in vms if it.is_managed and not (it.hosts or it.is_stopped)]

    def has_run_since(self, time: float) -> bool:
        """Tell whether Pacemaker remembers an earlier action. It does so in memory alone."""
        return 0 < self.oldest_action < time

    @classmethod
    def of(cls, time: float, status: ClusterState, reports: str) -> Look:
        """Read what ``crm_mon.parse`` returns, and attrd_updater's reports of storage-watch."""
        nodes = status["nodes"]
        unclean = tuple(name for name, node in nodes.items() if node["unclean"])
        online = tuple(name for name in nodes if nodes[name]["online"] and name not in unclean)
        vms = {
            vm_name_of(item["id"]): item
            for item in status["resources"]
            if (item["agent"] or "").endswith(":VirtualDomain")
        }
        storage: dict[str, list[Mapping[str, Any]]] = {}
        for item in status["resources"]:
            if (item["agent"] or "").endswith(_STORAGE):
                storage.setdefault(item["id"].partition(":")[0], []).append(item)
        return cls(
            time,
            status["dc"] or "",
            status["quorate"],
            online,
            tuple(name for name in nodes if name not in online),
            unclean,
            _fencings(status, "success"),
            _fencings(status, "failed"),
            {vm: tuple(item["nodes"]) for vm, item in vms.items() if item["nodes"]},
            {
                vm: host
                for vm, item in vms.items()
                for host in item["nodes"]
                if item["role"] == "Started" and not item["failed"] and host in online
            },
            tuple(_failures(status, {item["id"]: vm for vm, item in vms.items()}, storage)),
            _reported(reports, _UNREACHABLE),
            tuple(FailedMigration(**item) for item in status["failed_migrations"]),
            {vm: _resource(status, [item], online) for vm, item in vms.items()},
            {name: _resource(status, items, online) for name, items in storage.items()},
            tuple(name for name, node in nodes.items() if node["standby"] or node["maintenance"]),
            tuple(status["leaving"]),
            bool(status["options"].get("stop_all_resources")),
            timestamp(status["oldest_action"]) or 0.0,
            is_in_maintenance_mode=bool(status["options"].get("maintenance_mode")),
            damaged=_reported(reports, _DAMAGED),
            last_actions={vm: status["last_actions"].get(it["id"], {}) for vm, it in vms.items()},
        )


def _resource(
    status: ClusterState, instances: Sequence[Mapping[str, Any]], online: Sequence[str]
) -> Resource:
    well = (it for it in instances if it["role"] in ("Started", "Migrating") and not it["failed"])
    first = instances[0]
    return Resource(
        tuple(host for it in well for host in it["nodes"] if host in online),
        is_stopped=first["id"] in status["stopped"] and not first["failed"],
        is_changing=any(it["role"] in _CHANGING for it in instances),
        is_managed=first["managed"] and not first["orphaned"],
        is_clone=bool(first["clone"]),
    )


def _fencings(status: ClusterState, result: str) -> dict[str, Fencing]:
    attempts = sorted(
        (timestamp(event.get("completed")) or 0.0, event["target"], event.get("delegate", ""))
        for event in status["fencing_history"]
        if event.get("status") == result and event.get("action") != "on"
    )
    return {host: Fencing(time, by) for time, host, by in attempts}


def _failures(
    status: ClusterState, vms: Mapping[str, str], storage: Collection[str]
) -> Iterator[Failure]:
    """A probe is left out: it also fails on a host that has never run the VM."""
    blocked = {item["id"] for item in status["resources"] if item["blocked"]}
    for action in status["failures"]:
        if action["task"] == "migrate_to" and action["resource"] in blocked:
            continue  # the VM runs on: see ``Look.migrations``
        name = action["resource"]
        if (name in vms or name in storage) and not action["op_key"].endswith("_monitor_0"):
            reason = (action["exitreason"] or action["exitstatus"]).rstrip(".")
            time = timestamp(action.get("last-rc-change")) or 0.0
            yield Failure(
                time, vms.get(name, name), action["node"], action["task"], reason, name in vms
            )


def _reported(reports: str, states: re.Pattern[str]) -> dict[str, dict[str, str]]:
    storage: dict[str, dict[str, str]] = {}
    for host, report in sorted(format_tools.reports(reports).items()):
        for state, name in states.findall(report):
            storage.setdefault(name, {})[host] = state
    return storage
