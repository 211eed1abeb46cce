"""What writes the figures on a node: a timer, a service, and what they are told."""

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
    """``monitoring.json``: the metrics go to ``path``; ``exporter`` is a service that we start."""

    path: str
    exporter: str
    fencing_agent: str
    sbd_config: str


@immutable
class Here:
    """A node: the cluster, the pillar's document (which holds no secrets), and its own name."""

    spec: ClusterSpec
    document: Mapping[str, Any]
    platform: Platform
    node: str
    is_exporter_installed: bool = False

    @property
    def textfile(self) -> str:
        """Where the figures are written; empty where they are not."""
        monitoring = self.spec.monitoring
        default = f"{self.platform.textfiles}/kvmha.prom"
        return (monitoring.path or default) if monitoring.metrics else ""

    @property
    def exporter(self) -> str:
        """The service of ha_cluster_exporter that is to run; empty for none."""
        is_available = self.is_exporter_installed or "exporter" in self.platform.optional
        is_due = self.spec.monitoring.exporter and is_available
        return self.platform.cluster_exporter if is_due else ""

    @property
    def settings(self) -> MetricsSettings:
        """What the writer is told."""
        return MetricsSettings(
            node=self.node,
            spec=self.document,
            path=self.textfile,
            exporter=self.exporter,
            fencing_agent=self.platform.fencing_agent,
            sbd_config=self.platform.sbd_config,
        )


def files(here: Here) -> dict[str, str]:
    """Return the files that the node is to have: path -> text; none where nothing is said."""
    if not (here.textfile or here.exporter):
        return {}
    config = METRICS.settings(here.settings)
    if not here.textfile:
        return config
    interval = here.spec.monitoring.interval
    # A look that hangs ends before the next: figures that are late tell that by their age.
    limits = f"IOSchedulingClass=idle\nTimeoutStartSec={duration(max(interval, 30 * SECOND))}\n"
    return config | METRICS.units(interval, limits)


def plan(here: Here, existing: Mapping[str, str | None]) -> Plan:
    """Return which files differ; ``existing`` are those of ours that could be there, None for none.

    The figures themselves go with the timer that wrote them.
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
    """Return ``path`` and ``exporter`` as they were said last; empty where nothing was."""
    old = records.parse_cache(MetricsSettings, config, CONFIG)
    return {"path": old.path if old else "", "exporter": old.exporter if old else ""}
