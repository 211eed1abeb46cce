"""Setting up the timer that writes the metrics on this node, and the exporter."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.stack.host import services, timer
from kvmha.stack.host.platforms import Platform
from kvmha.stack.host.services import Unit
from kvmha.stack.monitoring import desired

_ROOT = Path("/")


def plan(runner: Runner, node: desired.Here, root: Path = _ROOT) -> Plan:
    """Return what makes this node write its figures, or leave that, as the pillar says.

    Starts no program where nothing is said and nothing of ours is there.
    """
    config = files.read(files.below(root, desired.CONFIG))
    old = desired.previous_settings(config)
    paths = [*desired.METRICS.paths, *filter(None, [old["path"]])]
    existing = {path: files.read(files.below(root, path)) for path in paths}
    plans = [
        desired.plan(node, existing),
        timer.plan(runner, desired.METRICS, desired.files(node), root),
    ]
    units = _exporter(node, old["exporter"])
    return Plan.joined([*plans, services.plan(runner, units)] if units else plans)


def apply(runner: Runner, node: desired.Here, todo: Plan, root: Path = _ROOT) -> None:
    """Do what ``plan`` said: write or remove the files, start or stop timer and exporter."""
    timer.apply(runner, desired.METRICS, desired.files(node), todo, root)


def is_exporter_installed(platform: Platform, root: Path = _ROOT) -> bool:
    """Return True if this host has the service of ha_cluster_exporter; starts no program."""
    unit = f"/usr/lib/systemd/system/{platform.cluster_exporter}.service"
    return bool(platform.cluster_exporter) and files.below(root, unit).exists()


def _exporter(node: desired.Here, exporter: str) -> list[Unit]:
    """An exporter that we had started ends with our word; one of somebody else stays."""
    if node.exporter:
        return [Unit(node.exporter, running=True)]
    return [Unit(exporter, enabled=False)] if exporter else []
