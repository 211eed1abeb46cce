"""What the watcher sees of its partition at one time."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from kvmha.core.values import timestamp
from kvmha.pacemaker.cib.history import FailedMigration

_REPORT = re.compile(r'host="([^"]*)" value="([^"]*)"')
_UNREACHABLE = re.compile(r",(stalled|lost):([^,]+)")


@dataclass(frozen=True)
class Fencing:
    """An attempt to fence a host, by the node ``by``, that ended at ``time``."""

    time: float
    by: str


@dataclass(frozen=True)
class Failure:
    """A failed action of ``vm`` on ``host``; ``text`` has the action and the reason."""

    time: float
    vm: str
    host: str
    text: str


@dataclass(frozen=True)
class Look:
    """``online`` and ``absent`` are all nodes; of the latter, ``unclean`` ones await fencing.

    ``fenced`` and ``unfenced`` have the last successful and the last failed fencing of each host.
    ``places`` are the hosts on which a VM may be active, and ``running`` has the one on which it
    has started and not failed. ``unreachable`` is storage -> host -> ``stalled`` or ``lost``.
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
    migrations: tuple[FailedMigration, ...] = ()

    @classmethod
    def of(cls, time: float, status: Mapping[str, Any], reports: str) -> Look:
        """Read what ``crm_mon.parse`` returns, and attrd_updater's reports of storage-watch."""
        nodes = status["nodes"]
        unclean = tuple(name for name, node in nodes.items() if node["unclean"])
        online = tuple(name for name in nodes if nodes[name]["online"] and name not in unclean)
        vms = {
            item["id"].removeprefix("vm-"): item
            for item in status["resources"]
            if (item["agent"] or "").endswith(":VirtualDomain")
        }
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
            tuple(_failures(status, {item["id"]: vm for vm, item in vms.items()})),
            _unreachable(reports),
            tuple(FailedMigration(**item) for item in status["failed_migrations"]),
        )


def _fencings(status: Mapping[str, Any], result: str) -> dict[str, Fencing]:
    attempts = sorted(
        (timestamp(event.get("completed")) or 0.0, event["target"], event.get("delegate", ""))
        for event in status["fencing_history"]
        if event.get("status") == result and event.get("action") != "on"
    )
    return {host: Fencing(time, by) for time, host, by in attempts}


def _failures(status: Mapping[str, Any], vms: Mapping[str, str]) -> Iterator[Failure]:
    """A probe is left out: it also fails on a host that has never run the VM."""
    blocked = {item["id"] for item in status["resources"] if item["blocked"]}
    for action in status["failures"]:
        if action["task"] == "migrate_to" and action["resource"] in blocked:
            continue  # the VM runs on: see ``Look.migrations``
        if action["resource"] in vms and not action["op_key"].endswith("_monitor_0"):
            reason = (action["exitreason"] or action["exitstatus"]).rstrip(".")
            time = timestamp(action.get("last-rc-change")) or 0.0
            yield Failure(
                time, vms[action["resource"]], action["node"], f"{action['task']}: {reason}"
            )


def _unreachable(reports: str) -> dict[str, dict[str, str]]:
    storage: dict[str, dict[str, str]] = {}
    for host, report in sorted(_REPORT.findall(reports)):
        for state, name in _UNREACHABLE.findall(report):
            storage.setdefault(name, {})[host] = state
    return storage
