"""Rules for what Prometheus is told."""

from __future__ import annotations

from collections.abc import Iterator

from kvmha.core.errors import Problem
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rules import rule

_DATA = ("/var/lib/", "/srv/", "/run/")


@rule("monitoring.path")
def textfiles_are_read(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the metrics file to be named ``*.prom``: node_exporter ignores other files.

    Source: node_exporter's README, "Textfile Collector".
    """
    path = spec.monitoring.path
    if path and not path.endswith(".prom"):
        message = f"node_exporter ignores {path}: the name must end in .prom"
        yield Problem("monitoring.path", message, f"use {path}.prom", "TEXTFILE_NAME")


@rule("monitoring.path")
def textfiles_lie_with_data(spec: ClusterSpec) -> Iterator[Problem]:
    """Require the metrics file to be below /var/lib, /srv or /run.

    The file is written as root. In a directory such as /etc/cron.d, its lines could be executed
    or read as configuration.

    Source: Filesystem Hierarchy Standard, /run, /srv and /var/lib.
    """
    path = spec.monitoring.path
    if path and not path.startswith(_DATA):
        message = f"{path} is not in a data directory"
        hint = "choose a path below /var/lib, /srv or /run, and configure node_exporter to read it"
        yield Problem("monitoring.path", message, hint, "TEXTFILE_FOLDER")
