"""The settings that this node's cluster services would read at their next start."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Change
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.corosync import corosync, started_with
from kvmha.stack.corosync import desired as corosync_desired
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.fencing import watchdog
from kvmha.stack.fencing.desired_sbd import WATCHDOG
from kvmha.stack.services import desired_restarts


def outstanding(runner: Runner, spec: ClusterSpec, root: Path = Path("/")) -> tuple[Change, ...]:
    """Return the new settings that the cluster services would read at their next start."""
    environment = started_with.variables(root / "proc")
    device = watchdog.device(spec.fencing.sbd, root) if spec.fencing.sbd else ""
    if watchdog.is_same(device, fed := environment.get(WATCHDOG, ""), root):
        device = fed
    timeout = int(watchdog.attribute(device, "timeout", root) or 0)
    text = files.read(root / corosync.CONF.relative_to("/"))
    desired = corosync_desired.build(spec, corosync_conf.parse(text) if text is not None else None)
    return (
        *desired_restarts.of_sbd(spec, environment, timeout, device),
        *desired_restarts.of_corosync(corosync.running(runner), desired),
    )
