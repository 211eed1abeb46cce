"""Setting up notifications on this node, and removing them."""

from __future__ import annotations

import sys
from pathlib import Path

import kvmha
from kvmha.core import files
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.host import system_services as services
from kvmha.host.system_services import Unit
from kvmha.notifications import desired
from kvmha.notifications.desired import SERVICE, SETTINGS, UNIT, Settings
from kvmha.notifications.system_outbox import FOLDER, ROOT


def plan(runner: Runner, settings: Settings, root: Path = ROOT) -> Plan:
    """Return what makes this node match ``settings``. Without recipients, no program is run."""
    desired.check(settings)
    wanted = _files(settings)
    existing = {path: files.read(files.below(root, path)) for path in (SETTINGS, SERVICE)}
    todo = desired.plan(settings, wanted, existing)
    return (
        Plan.joined([todo, services.plan(runner, [Unit(UNIT, running=True)])]) if wanted else todo
    )


def apply(runner: Runner, settings: Settings, root: Path = ROOT) -> None:
    """Do what ``plan`` returns. The watcher reads new settings by itself."""
    if not (wanted := _files(settings)):
        remove(runner, root)
        return
    files.write(files.below(root, SETTINGS), wanted[SETTINGS], mode=0o600)
    if files.read(service := files.below(root, SERVICE)) != wanted[SERVICE]:
        files.write(service, wanted[SERVICE], mode=0o644)
        runner.run(["systemctl", "daemon-reload"])
        runner.run(["systemctl", "try-restart", UNIT], ok=None)
    services.started(runner, [UNIT])


def remove(runner: Runner, root: Path = ROOT) -> None:
    """Stop the watcher, and delete its messages and secrets."""
    if files.read(service := files.below(root, SERVICE)) is not None:
        runner.run(["systemctl", "disable", "--now", UNIT])
        files.remove(service)
        runner.run(["systemctl", "daemon-reload"])
    files.remove_folder(files.below(root, FOLDER))
    files.remove(files.below(root, SETTINGS))


def _files(settings: Settings) -> dict[str, str]:
    return desired.files(settings, sys.executable, str(Path(kvmha.__file__).parent.parent))
