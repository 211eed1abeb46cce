"""Starting SBD without its delay, which only a host that may be being fenced needs."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from kvmha.core import files
from kvmha.core.runner import Runner

_DROP_IN = "/run/systemd/system/sbd.service.d/kvmha-start.conf"  # gone when the host is fenced


@contextmanager
def start_delay(runner: Runner, *, skip: bool) -> Iterator[None]:
    """With ``skip``, SBD starts at once within the block."""
    if not skip:
        yield
        return
    try:
        files.write(_DROP_IN, "[Service]\nUnsetEnvironment=SBD_DELAY_START\n")
        runner.run(["systemctl", "daemon-reload"])
        yield
    finally:
        files.remove(_DROP_IN)
        runner.run(["systemctl", "daemon-reload"])
