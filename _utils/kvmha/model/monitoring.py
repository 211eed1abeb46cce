"""Pillar keys of ``monitoring``: Prometheus metrics."""

from __future__ import annotations

from datetime import timedelta

from kvmha.core.immutable import immutable
from kvmha.model.schema.fields import field


@immutable
class Monitoring:
    """``monitoring``: Prometheus metrics. Disabled by default."""

    metrics: bool = field(
        "boolean",
        "Write cluster metrics on every node to a file for node_exporter's textfile collector.",
        default=False,
        example=True,
    )
    interval: timedelta = field(
        "duration",
        "Interval between updates of the metrics.",
        default=timedelta(minutes=1),
        example="60s",
        minimum=timedelta(seconds=10),
    )
    path: str = field(
        "path",
        "Path of the metrics file. Default: kvmha.prom in node_exporter's textfile directory.",
        default="",
        example="/var/lib/prometheus/node-exporter/kvmha.prom",
    )
    exporter: bool = field(
        "boolean",
        "Run ha_cluster_exporter on every node, if the platform provides it.",
        default=False,
        example=True,
    )
