"""Generates the timer, service and settings file with which a node writes Prometheus metrics."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kvmha.core import records
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.values import SECOND, duration
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.host.desired_timer import Settings, Timer
from kvmha.stack.host.platforms import Platform

CONFIG = "/etc/kvmha/monitoring.json"
METRICS = Timer(
    "kvmha-metrics", "Figures of the cluster for Prometheus", "kvmha.unattended.metrics", CONFIG
)
SERVICE, TIMER, UNIT = METRICS.service_path, METRICS.timer_path, METRICS.unit


@immutable
class MetricsSettings(Settings):
    """The contents of ``monitoring.json``, the settings file of the metrics writer.

    ``path`` is the file to which the metrics are written. ``exporter`` names the
    ha_cluster_exporter service that kvmha starts, if any.
    """

    path: str
    exporter: str
    fencing_agent: str
    sbd_config: str


@immutable
class Here:
    """The inputs of one node's metrics files; ``document`` is the pillar data, without secrets."""

    spec: ClusterSpec
    document: Mapping[str, Any]
    platform: Platform
    node: str
    is_exporter_installed: bool = False

    @property
    def textfile(self) -> str:
        """The path of the Prometheus textfile; empty if metrics are disabled."""
        monitoring = self.spec.monitoring
        default = f"{self.platform.textfiles}/kvmha.prom"
        return (monitoring.path or default) if monitoring.metrics else ""

    @property
    def exporter(self) -> str:
        """The name of the ha_cluster_exporter service to run; empty if disabled or unavailable."""
        is_available = self.is_exporter_installed or "exporter" in self.platform.optional
        is_due = self.spec.monitoring.exporter and is_available
        return self.platform.cluster_exporter if is_due else ""

    @property
    def settings(self) -> MetricsSettings:
        """The contents of ``monitoring.json``, which the metrics writer reads."""
        return MetricsSettings(
            node=self.node,
            spec=self.document,
            path=self.textfile,
            exporter=self.exporter,
            fencing_agent=self.platform.fencing_agent,
            sbd_config=self.platform.sbd_config,
        )


def files(here: Here) -> dict[str, str]:
    """Return the node's desired metrics files as {path: text}; empty if monitoring is off."""
    if not (here.textfile or here.exporter):
        return {}
    config = METRICS.settings(here.settings)
    if not here.textfile:
        return config
    interval = here.spec.monitoring.interval
    # A run that hangs is ended before the next one; the age of the metrics reveals the delay.
    limits = f"IOSchedulingClass=idle\nTimeoutStartSec={duration(max(interval, 30 * SECOND))}\n"
    return config | METRICS.units(interval, limits)


def plan(here: Here, existing: Mapping[str, str | None]) -> Plan:
    """Plan the changes to the metrics files; ``existing`` maps each path to its text or None.

    The old textfile is deleted if metrics are disabled or their path changes.
    """
    todo = METRICS.plan(files(here), existing)
    changes = list(todo.changes)
    former = previous_settings(existing.get(CONFIG))["path"]
    if former and former != here.textfile and existing.get(former) is not None:
        changes.append(Change(Action.DELETE, f"file:{former}", "figures", None))
    is_skipped = here.spec.monitoring.exporter and not here.exporter
    return Plan(tuple(changes), todo.base, (_why_skipped(here.platform),) if is_skipped else ())


def _why_skipped(platform: Platform) -> str:
    if not platform.cluster_exporter:
        return f"{platform.name} has no ha_cluster_exporter package: skipping the exporter"
    return (
        "the cluster's repository for this release has no ha_cluster_exporter: skipping the "
        f"exporter (hint: install {platform.cluster_exporter} from another source, and deploy)"
    )


def previous_settings(config: str | None) -> dict[str, str]:
    """Return ``path`` and ``exporter`` from the text of the existing settings file, or "" each."""
    old = records.parse_cache(MetricsSettings, config, CONFIG)
    return {"path": old.path if old else "", "exporter": old.exporter if old else ""}
