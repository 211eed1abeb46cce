"""The service ``kvmha-notifications``: it watches the cluster, and delivers the outbox.

It needs neither Salt nor shared storage: ``python -m kvmha.notifications.system_watcher [ROOT]``.
"""

from __future__ import annotations

import logging
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

from kvmha.core import files, records
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.wait import pause
from kvmha.notifications import system_outbox as outbox
from kvmha.notifications.desired import NAME
from kvmha.notifications.events import Memory
from kvmha.notifications.look import Look
from kvmha.notifications.system_delivery import deliver
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.agents.storage_watch import REPORT

log = logging.getLogger(__name__)

MEMORY = f"/run/{NAME}/memory.json"  # systemd keeps it over a restart of the service
_LOOK, _DELIVER, _RETRY, _TIMEOUT = 5.0, 1.0, 30.0, 30.0  # seconds


def watch(runner: Runner, root: Path) -> None:
    """Look at the cluster once; post what is new and is this node's to send."""
    if not (settings := outbox.read_settings(root)):
        return
    path, began = files.below(root, MEMORY), time.time()
    look = observe(runner)
    memory = (look and records.parse_cache(Memory, files.read(path), path)) or Memory(since=began)
    if look:
        for event in memory.see(look):
            if (event.sender or look.dc) == settings.node:
                outbox.announce(settings, event.kind, event.sentence, root)
    files.write(path, records.text_of(memory))


def observe(runner: Runner) -> Look | None:
    """Return what Pacemaker on this node knows; None if it does not run."""
    status = pacemaker.status(runner, timeout=_TIMEOUT)
    if not status["running"]:
        return None
    query = ["attrd_updater", "--name", REPORT, "--query", "--all"]
    reports = runner.run(query, ok=None, timeout=_TIMEOUT).stdout  # it fails if there is none
    return Look.of(time.time(), status, reports)


def _delivery(root: Path) -> Callable[[], None]:
    retry_at = 0.0

    def step() -> None:
        nonlocal retry_at
        if settings := outbox.read_settings(root):
            retry = time.monotonic() >= retry_at
            deliver(settings, root, retry=retry)
            retry_at = time.monotonic() + _RETRY if retry else retry_at

    return step


def _repeat(step: Callable[[], None], seconds: float) -> NoReturn:
    """No error ends the service, and one that persists is logged once."""
    last: type[Exception] | None = None
    while True:
        try:
            step()
            last = None
        except Exception as error:
            if type(error) is not last:
                log.error("%s", error, exc_info=not isinstance(error, (KvmhaError, OSError)))
            last = type(error)
        pause(seconds)


def main(root: Path) -> NoReturn:
    """Deliver in a thread of its own, so that a slow server delays no look."""
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    threading.Thread(target=_repeat, args=(_delivery(root), _DELIVER), daemon=True).start()
    _repeat(lambda: watch(Runner(), root), _LOOK)


if __name__ == "__main__":
    main(Path(sys.argv[1]) if sys.argv[1:] else outbox.ROOT)
