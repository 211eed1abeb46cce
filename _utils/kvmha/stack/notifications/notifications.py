"""Setting up the watcher on this node, and removing it."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.plan import Change, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.history.store import Store
from kvmha.stack.host import runtime, services
from kvmha.stack.host.services import Unit
from kvmha.stack.notifications import desired
from kvmha.stack.notifications.desired import SERVICE, SETTINGS, UNIT, WATCHER, Settings
from kvmha.stack.notifications.outbox import FOLDER, OUTBOX, ROOT


def is_wanted(spec: ClusterSpec, root: Path = ROOT) -> bool:
    """Return False while the services are ``as_found``, and nothing has asked for the watcher."""
    is_needed = spec.vms or spec.notifications.recipients or "services" not in spec.as_found
    return bool(is_needed) or files.below(root, SETTINGS).exists()


def plan(runner: Runner, settings: Settings, root: Path = ROOT) -> Plan:
    """Return what makes this node match ``settings``."""
    desired.check(settings)
    existing = {path: files.read(files.below(root, path)) for path in (SETTINGS, SERVICE)}
    plans = [
        desired.plan(settings, existing),
        runtime.plan(runner, WATCHER, root),
        services.plan(runner, [Unit(UNIT, running=True)]),
    ]
    if not settings.notifications.recipients and any(files.below(root, OUTBOX).glob("*")):
        plans.append(Plan((Change.between(f"file:{OUTBOX}", "undelivered messages", None),)))
    return Plan.joined(plans)


def apply(runner: Runner, settings: Settings, root: Path = ROOT) -> None:
    """Do what ``plan`` returns. The watcher reads new settings by itself."""
    files.write(files.below(root, SETTINGS), desired.files(settings)[SETTINGS], mode=0o600)
    if not settings.notifications.recipients:
        files.remove_folder(files.below(root, OUTBOX))
    runtime.apply(runner, WATCHER, root)
    services.started(runner, [UNIT])


def remove(runner: Runner, root: Path = ROOT) -> None:
    """Stop the watcher, and delete its messages, secrets and history."""
    if files.read(service := files.below(root, SERVICE)) is not None:
        runner.run(["systemctl", "disable", "--now", UNIT])
        files.remove(service)
        runner.run(["systemctl", "daemon-reload"])
    files.remove_folder(files.below(root, FOLDER))
    files.remove(files.below(root, SETTINGS))
    Store.of_host(root).remove()
