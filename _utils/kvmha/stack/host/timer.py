"""Installs and removes a ``Timer`` on this node, and loads the settings saved for its program."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import TypeVar

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.reader import normalized, read_cluster
from kvmha.model.schema.form_yaml import merge
from kvmha.stack.host import runtime, services
from kvmha.stack.host.desired_timer import Settings, Timer
from kvmha.stack.host.homes import with_current_filesystems

S = TypeVar("S", bound=Settings)


def plan(runner: Runner, timer: Timer, documents: Mapping[str, str], root: Path) -> Plan:
    """Plan to install the code that ``timer`` runs, and to start the timer.

    ``documents`` maps the desired files' paths to their texts. The plan is empty if the timer's
    unit file is not among them. The unit and settings files are planned by ``Timer.plan``, not
    here.
    """
    if timer.timer_path not in documents:
        return Plan()
    running = services.plan(runner, [services.Unit(timer.unit, running=True)])
    return Plan.joined([runtime.plan(runner, timer.service(documents), root), running])


def apply(
    runner: Runner, timer: Timer, documents: Mapping[str, str], todo: Plan, root: Path
) -> None:
    """Write or remove the files that ``todo`` names, and start or stop its units."""
    changed = {change.at.name: change.action for change in todo.changes if change.at.kind == "file"}
    if timer.timer_path not in documents:
        _remove_units(runner, timer, root)
    for path, action in changed.items():
        if action is Action.DELETE:
            files.remove(files.below(root, path))
        elif path == timer.config:
            # The pillar's names and addresses are nobody else's business.
            files.write(files.below(root, path), documents[path], mode=0o600)
    if timer.timer_path in documents:
        runtime.apply(runner, timer.service(documents), root)
    services.apply(runner, todo)


def remove(runner: Runner, timer: Timer, root: Path) -> None:
    """Stop ``timer``, and delete its files."""
    _remove_units(runner, timer, root)
    files.remove(files.below(root, timer.config))


def _remove_units(runner: Runner, timer: Timer, root: Path) -> None:
    if files.below(root, timer.timer_path).exists():
        runner.run(["systemctl", "disable", "--now", timer.unit])
        runtime.forget(timer.name, root)
        for path in (timer.service_path, timer.timer_path):
            files.remove(files.below(root, path))
        runner.run(["systemctl", "daemon-reload"])


def saved(kind: type[S], config: Path, state: str) -> tuple[ClusterSpec, S]:
    """Load a timer's settings file ``config``; return the saved cluster and the settings.

    ``kind`` is the class of the settings. Raises KvmhaError if the file is missing or unreadable.
    ``state`` names the Salt state that writes the file, for the error's hint.
    """
    hint = "on the master: salt-run kvmha.deploy"
    settings = records.parse(kind, files.read(config), config, hint=hint)
    if settings is None:
        raise KvmhaError(f"{config} does not exist", hint=f"apply the state {state}")
    # It was valid when it was saved.
    return with_current_filesystems(normalized(read_cluster(merge(settings.spec))[0])), settings
