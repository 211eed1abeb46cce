"""Installing a ``Timer`` on this node, and what its module reads when it runs."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from pathlib import Path
from typing import TypeVar

import kvmha
from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.host import system_services as services
from kvmha.host.desired_timer import Settings, Timer
from kvmha.schema.form_yaml import merge
from kvmha.spec.cluster import ClusterSpec
from kvmha.spec.reader import read_cluster, without_former

S = TypeVar("S", bound=Settings)
# Those that run now.
PYTHON, LIBRARY = sys.executable, str(Path(kvmha.__file__).parent.parent)


def apply(
    runner: Runner, timer: Timer, documents: Mapping[str, str], todo: Plan, root: Path
) -> None:
    """Write or remove the files that ``todo`` names, and start or stop its units."""
    changed = {
        change.address.removeprefix("file:"): change.new
        for change in todo.changes
        if change.address.startswith("file:")
    }
    if timer.timer_path in changed and timer.timer_path not in documents:
        runner.run(["systemctl", "disable", "--now", timer.unit])
    for path, new in changed.items():
        if new is None:
            files.remove(files.below(root, path))
        else:
            # The pillar's names and addresses are nobody else's business.
            mode = 0o600 if path == timer.config else 0o644
            files.write(files.below(root, path), documents[path], mode=mode)
    if {timer.service_path, timer.timer_path} & changed.keys():
        runner.run(["systemctl", "daemon-reload"])
        if timer.timer_path in documents:
            # A timer that runs goes on with the interval that it was started with.
            runner.run(["systemctl", "try-restart", timer.unit])
    services.apply(runner, todo)


def saved(kind: type[S], config: Path, state: str) -> tuple[ClusterSpec, S]:
    """Return the cluster and all settings in ``config``; raise KvmhaError if it cannot be read."""
    hint = "on the master: salt-run kvmha.deploy"
    settings = records.parse(kind, files.read(config), config, hint=hint)
    if settings is None:
        raise KvmhaError(f"{config} does not exist", hint=f"apply the state {state}")
    # It was valid when it was saved.
    return without_former(read_cluster(merge(settings.spec))[0]), settings
