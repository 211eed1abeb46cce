"""Generates the files of a systemd timer that runs a kvmha module on a node, without Salt."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import timedelta
from typing import Any

from kvmha.core import records
from kvmha.core.immutable import immutable
from kvmha.core.plan import Change, Plan
from kvmha.core.secrets import fingerprint
from kvmha.core.values import duration
from kvmha.stack.host.desired_runtime import LAUNCH, Service

_OURS = "# Managed by kvmha.\n"


@immutable
class Settings:
    """The settings that every timer's program reads: the ``node`` name and the pillar data."""

    node: str
    spec: Mapping[str, Any]


@immutable
class Timer:
    """A systemd timer and service that run the Python ``module`` with the file ``config``."""

    name: str
    description: str
    module: str
    config: str

    @property
    def unit(self) -> str:
        """The timer's name for systemctl."""
        return f"{self.name}.timer"

    @property
    def service_path(self) -> str:
        """The service's file."""
        return f"/etc/systemd/system/{self.name}.service"

    @property
    def timer_path(self) -> str:
        """The timer's file."""
        return f"/etc/systemd/system/{self.unit}"

    @property
    def paths(self) -> tuple[str, str, str]:
        """The paths of the settings file, the service unit and the timer unit."""
        return self.config, self.service_path, self.timer_path

    def settings(self, settings: Settings) -> dict[str, str]:
        """Return the settings file as {path: text}."""
        return {self.config: records.text_of(settings, sort_keys=True)}

    def units(self, interval: timedelta, more: str = "") -> dict[str, str]:
        """Return the unit files as {path: text}; ``more`` is added to the [Service] section."""
        head = f"{_OURS}[Unit]\nDescription={self.description}\n"
        return {
            self.service_path: f"{head}[Service]\nType=oneshot\nNice=10\n{more}"
            f"SyslogIdentifier={self.name}\nExecStart={LAUNCH} {self.module}\n",
            self.timer_path: f"{head}[Timer]\nOnActiveSec=1s\n"
            f"OnUnitActiveSec={duration(interval)}\nAccuracySec=1s\n[Install]\nWantedBy=timers.target\n",
        }

    def service(self, documents: Mapping[str, str]) -> Service:
        """Return the ``Service`` object that describes this timer for installation.

        The texts of the unit files are taken from ``documents``, which maps paths to texts.
        """
        units = {path: documents[path] for path in (self.service_path, self.timer_path)}
        return Service(self.name, self.unit, (self.module,), units)

    def plan(self, desired: Mapping[str, str], existing: Mapping[str, str | None]) -> Plan:
        """Plan the changes to the timer's files; ``desired`` and ``existing`` map path to text."""
        texts = {
            path: (_short_hash(existing.get(path)), _short_hash(desired.get(path)))
            for path in self.paths
        }
        changes = (
            Change.between(f"file:{path}", old, new)
            for path, (old, new) in texts.items()
            if old != new
        )
        return Plan(tuple(changes), _short_hash(repr([old for old, _ in texts.values()])) or "")


def _short_hash(text: str | None) -> str | None:
    """Return a short hash of ``text``, which plans show instead of the whole file."""
    return None if text is None else fingerprint(text)[:8]
