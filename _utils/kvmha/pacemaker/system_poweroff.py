"""How the request to power off reaches all hosts. Nothing of it survives a boot. See ADR 70."""

from __future__ import annotations

import re
import time
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.pacemaker.format_crm_mon import POWEROFF

FLAG = "/run/kvmha/powering-off"
UNIT = "kvmha-poweroff.service"
OWN_PART = "finish-poweroff"  # the subcommand that the unit runs
# Without default dependencies it outlives the system's shutdown, and can end one that hangs.
_PROPERTIES = ("DefaultDependencies=no", "Restart=on-failure", "StartLimitIntervalSec=0")


@dataclass(frozen=True, order=True)
class Request:
    """Both times are seconds since 1970. The most urgent request is the smallest."""

    deadline: int
    began: int

    @classmethod
    def parse(cls, text: str | None) -> Request | None:
        """Return the request that ``str`` has written; None for any other text."""
        match = re.fullmatch(r"(\d+)-(\d+)", text or "")
        return cls(int(match[2]), int(match[1])) if match else None

    def __str__(self) -> str:
        return f"{self.began}-{self.deadline}"

    def applies(self) -> bool:
        """Return False if its time is over, or if this host has booted since it was made."""
        now = time.time()
        return now < self.deadline and now - time.clock_gettime(time.CLOCK_BOOTTIME) < self.began


def accepted(root: Path) -> Request | None:
    """Return the request for which this host is powering off."""
    return Request.parse(files.read(files.below(root, FLAG)))


def requests(status: Mapping[str, Any]) -> dict[str, Request]:
    """Return the request of each node that has one in Pacemaker's ``status``."""
    found = {name: Request.parse(node.get(POWEROFF)) for name, node in status["nodes"].items()}
    return {name: request for name, request in found.items() if request}


def accept(runner: Runner, root: Path, request: Request) -> Request:
    """Start this host's part unless it runs; return the most urgent request that it has."""
    earlier = accepted(root)
    if earlier and earlier.applies():
        request = min(request, earlier)
    if request != earlier:
        files.write(files.below(root, FLAG), str(request))
    options = [f"--unit={UNIT}", "--collect", *(f"--property={item}" for item in _PROPERTIES)]
    try:
        if not _is_running(runner):
            runner.run(["systemd-run", *options, "/usr/local/sbin/kvmha", OWN_PART])
    except CommandFailed:
        if not _is_running(runner):  # else somebody was faster
            raise
    return request


def _is_running(runner: Runner) -> bool:
    return runner.run(["systemctl", "--quiet", "is-active", UNIT], ok=None).returncode == 0


def follow(runner: Runner, root: Path, node: str, status: Mapping[str, Any]) -> None:
    """For the watcher: accept a request for this ``node``, or clean up after one that it missed."""
    found = [request for request in (requests(status).get(node), accepted(root)) if request]
    if valid := [request for request in found if request.applies()]:
        accept(runner, root, min(valid))
    elif found and not _is_running(runner):
        for name in ("standby", "maintenance", POWEROFF) if node in requests(status) else ():
            runner.run(["attrd_updater", f"--name={name}", f"--node={node}", "--delete"])
        files.remove(files.below(root, FLAG))


def set_together(runner: Runner, nodes: Collection[str], name: str, value: str) -> None:
    """Give ``nodes`` a transient attribute in one write, so that no VM moves to the last of them.

    The delay holds the values back, and its change writes them all.
    """
    argv = ["attrd_updater", f"--name={name}"]
    for node in nodes:
        runner.run([*argv, f"--node={node}", f"--update-both={value}", "--delay=30"])
    runner.run([*argv, "--update-delay", "--delay=0"])
