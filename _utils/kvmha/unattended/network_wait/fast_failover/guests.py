"""Stops this host's guests while the others may have started them elsewhere."""

from __future__ import annotations

import logging
import os
import signal
import time
from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.stack.agents.state import RUN
from kvmha.stack.vms.libvirt.processes import qemus

log = logging.getLogger(__name__)

_HALTED = Path(RUN, "guests-halted")  # so that a restarted service lets them continue


class Guests:
    """Signals need neither libvirt nor a disk. ``halted_at`` is None while the guests run."""

    def __init__(self) -> None:
        self.halted_at = time.monotonic() if _HALTED.exists() else None

    def halt(self) -> None:
        """Stop all QEMUs. Each call restarts ``halted_at``."""
        if self.halted_at is None:
            files.write(_HALTED, "")
            log.warning("halting the guests: this host has lost its peers and the SBD disks")
        _signal(signal.SIGSTOP)
        self.halted_at = time.monotonic()

    def resume(self) -> None:
        """Let all QEMUs continue."""
        _signal(signal.SIGCONT)
        files.remove(_HALTED)
        self.halted_at = None
        log.warning("the guests continue: this host was not fenced")


def _signal(number: signal.Signals) -> None:
    for process in qemus():
        with suppress(ProcessLookupError):
            os.kill(int(process.name), number)
