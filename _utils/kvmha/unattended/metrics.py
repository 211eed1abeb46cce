"""One run of the timer that writes this node's metrics for Prometheus.

It runs without Salt, whose start each minute would cost more than all the looks together.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.in_parallel import at_once
from kvmha.core.runner import Runner
from kvmha.core.unknown import Unknown
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.views import format_prometheus, metrics
from kvmha.stack.corosync import corosync
from kvmha.stack.corosync import running as corosync_running
from kvmha.stack.fencing import sbd
from kvmha.stack.host import timer
from kvmha.stack.monitoring import desired
from kvmha.stack.notifications.outbox import delays
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib import merge as cib_merge
from kvmha.stack.resources import desired as resources_desired
from kvmha.stack.services.restarts import outstanding
from kvmha.stack.storage import health as storage
from kvmha.stack.storage import marks
from kvmha.stack.vm_backup import backup_state
from kvmha.stack.vms.actions.usage import usage
from kvmha.stack.vms.domain import migration_default
from kvmha.stack.vms.libvirt.migration_exceptions import on_this_host

DISK_SECONDS = 15.0  # half of the shortest time that systemd gives the service


# --- looking and writing -----------------------------------------------------------------------


def write(runner: Runner, config: Path) -> str:
    """Look at this node and replace the textfile; return its path.

    Raises KvmhaError when there is no configuration.
    """
    spec, settings = timer.saved(desired.MetricsSettings, config, "kvmha_metrics.managed")
    spec = migration_default.resolved(spec)
    figures = render(spec, observe(runner, spec, settings))
    files.write(settings.path, figures, mode=0o644)
    return settings.path


def render(spec: ClusterSpec, observed: metrics.Observed) -> str:
    """Return the figures as node_exporter reads them."""
    return format_prometheus.render(metrics.metrics(spec, observed), {"cluster": spec.cluster.name})


def observe(
    runner: Runner, spec: ClusterSpec, settings: desired.MetricsSettings
) -> metrics.Observed:
    """Return what this node sees; ``settings`` is what its configuration file holds."""
    began, errors = time.monotonic(), []

    def attempt(part: str, read: Callable[[], Any], default: Any) -> Any:
        try:
            return read()
        except (KvmhaError, OSError):
            errors.append(part)
            return default

    unread = Unknown("see kvmha_collect_error")
    membership = attempt("corosync", lambda: corosync.status(runner), unread)
    state = attempt("pacemaker", lambda: pacemaker.status(runner), unread)
    drift = {
        part: attempt(f"drift-{part}", count, None)
        for part, count in {
            "corosync": lambda: _conf_drift(runner, spec),
            "cib": lambda: _cib_drift(runner, spec, settings.fencing_agent),
        }.items()
    }
    # A mount whose lock manager waits would keep us waiting too: then filesystems are left out.
    calm = (
        unread not in (membership, state)
        and membership.get("quorate")
        and not any(flags["unclean"] for flags in state.get("nodes", {}).values())
    )
    filesystems = spec.storage.filesystems if calm else ()
    # These may hang with the storage, which is when the metrics matter most.
    readers: dict[str, Callable[[], Any]] = {
        "drift-sbd": lambda: len(sbd.plan_node(runner, spec, settings.sbd_config).changes),
        "drift-running": lambda: _running_drift(runner, spec),
        "multipath": lambda: storage.paths(runner, DISK_SECONDS),
        "usage": lambda: usage.of_host(runner) if spec.vms else {},
        "proofs": lambda: marks.read_proofs(spec) if calm else {},
        "backups": lambda: backup_state.histories(spec) if calm else {},
        **{disk: partial(sbd.read_disk, disk) for disk in spec.fencing.disks},
        **{item.mount: partial(storage.used, item, DISK_SECONDS / 2) for item in filesystems},
    }
    read, failed = at_once(readers, DISK_SECONDS)
    errors += sorted(failed.keys() - set(spec.fencing.disks))
    drift |= {part: read.get(f"drift-{part}") for part in ("sbd", "running")}
    used = {item.mount: read.get(item.mount) for item in filesystems}
    return metrics.Observed(
        node=settings.node,
        corosync=membership,
        pacemaker=state,
        disks={
            disk: (failed[disk], {}) if disk in failed else ("", read[disk][1])
            for disk in spec.fencing.disks
        },
        drift={part: count for part, count in drift.items() if count is not None},
        proofs=read.get("proofs", {}),
        backups=read.get("backups", {}),
        backups_error=backup_state.directory_error(),
        backups_since=backup_state.scheduled_since(),
        time=time.time(),
        undelivered=attempt("notifications", delays, {}),
        unreachable=attempt("storage-watch", storage.unreachable, {}),
        paths=read.get("multipath", {}),
        used={mount: share for mount, share in used.items() if share is not None},
        usage=read.get("usage", {}),
        errors=tuple(errors),
        seconds=round(time.monotonic() - began, 3),
    )


def _conf_drift(runner: Runner, spec: ClusterSpec) -> int:
    return len(corosync.plan_conf(runner, corosync.fitted(runner, spec, {}), live=False).changes)


def _running_drift(runner: Runner, spec: ClusterSpec) -> int:
    spec = corosync.fitted(runner, spec, {})
    return len(corosync_running.plan(runner, spec).changes) + len(outstanding(runner, spec))


def _cib_drift(runner: Runner, spec: ClusterSpec, agent: str) -> int | None:
    """Return how many changes the CIB wants, but for passwords: those are not kept here."""
    base = pacemaker.query(runner)
    if base is None:
        return None
    devices = tuple(replace(device, secrets={}) for device in spec.fencing.devices)
    open_spec = replace(spec, unmanaged="keep", fencing=replace(spec.fencing, devices=devices))
    return len(cib_merge.edit(base, resources_desired.build(on_this_host(open_spec), agent))[1])


def main(argv: list[str]) -> int:
    """Write the figures once; ``argv`` may name another configuration than the node's own."""
    try:
        write(Runner(), Path(argv[0] if argv else desired.CONFIG))
    except KvmhaError as error:
        sys.stderr.write(f"{error}\n")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
