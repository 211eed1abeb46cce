"""How the request to power off reaches all hosts. Nothing of it survives a boot.

The hosts' clocks must agree when the request arrives. A host that joins during the shutdown stays
on, and may start VMs until it loses quorum.
"""

from __future__ import annotations

import logging
import re
import time
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.stack.agents.state import POWEROFF, RUN
from kvmha.stack.host.desired_runtime import OWN_PART

log = logging.getLogger(__name__)

FLAG = f"{RUN}/powering-off"
_ACCEPTED = f"{RUN}/poweroff"  # has an empty file REQUEST@BOOTED for each, which needs no room
UNIT = "kvmha-poweroff.service"
# Without default dependencies it outlives the system's shutdown, and can end one that hangs.
_PROPERTIES = ("DefaultDependencies=no", "Restart=on-failure", "StartLimitIntervalSec=0")


def _uptime() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)


@dataclass(frozen=True, order=True)
class Request:
    """All times are seconds since 1970. The most urgent request is the smallest.

    ``booted`` is when this host booted, by its clock when it first saw the request.
    """

    deadline: int
    began: int
    booted: float = field(default_factory=lambda: time.time() - _uptime(), compare=False)

    @classmethod
    def parse(cls, text: str | None) -> Request | None:
        """Return the request that ``str`` has written; None for any other text."""
        match = re.fullmatch(r"(\d+)-(\d+)", text or "")
        return cls(int(match[2]), int(match[1])) if match else None

    def __str__(self) -> str:
        return f"{self.began}-{self.deadline}"

    def now(self) -> float:
        """Return the time, without the steps of the clock since this host first saw the request."""
        return self.booted + _uptime()

    def left(self) -> float:
        """Return the seconds until the deadline."""
        return self.deadline - self.now()

    def applies(self) -> bool:
        """Return False if its time is over, or if this host has booted since it was made."""
        return self.left() > 0 and self.booted < self.began


def accepted(root: Path) -> Request | None:
    """Return the request for which this host is powering off."""
    if known := _known(root):
        return min(known, key=Request.left)
    return Request.parse(files.read(files.below(root, FLAG)))


def _known(root: Path) -> list[Request]:
    names = (path.name.partition("@") for path in files.below(root, _ACCEPTED).glob("[0-9]*@*"))
    found = ((Request.parse(text), booted) for text, _, booted in names)
    return [replace(request, booted=float(booted)) for request, booted in found if request]


def requests(status: Mapping[str, Any]) -> dict[str, Request]:
    """Return the request of each node that has one in Pacemaker's ``status``."""
    found = {name: Request.parse(node.get(POWEROFF)) for name, node in status["nodes"].items()}
    return {name: request for name, request in found.items() if request}


def accept(runner: Runner, root: Path, request: Request) -> Request:
    """Start this host's part unless it runs; return the most urgent request that it has."""
    earlier = accepted(root)
    if earlier and not earlier.applies():
        files.remove_folder(files.below(root, _ACCEPTED))
    if request not in _known(root):
        files.write(files.below(root, f"{_ACCEPTED}/{request}@{request.booted:.3f}"), "")
    request = accepted(root) or request
    flag = files.below(root, FLAG)
    if request != earlier or not flag.exists():
        try:
            files.write(flag, str(request))
        except OSError as error:
            log.warning("cannot write %s, but the power-off goes on: %s", flag, error)
            files.write(flag, "")
    if not _is_running(runner):
        _start_own_part(runner, root)
    return request


def _start_own_part(runner: Runner, root: Path) -> None:
    options = [f"--unit={UNIT}", "--collect", *(f"--property={item}" for item in _PROPERTIES)]
    command = ["/usr/local/sbin/kvmha", OWN_PART]
    try:
        runner.run(["systemd-run", *options, *command])
    except CommandFailed as error:  # systemd needs room in /run for the unit
        if _is_running(runner):  # somebody was faster
            return
        log.warning("powering off without %s; see journalctl -t kvmha-poweroff: %s", UNIT, error)
        once = ["flock", "--nonblock", str(files.below(root, _ACCEPTED))]
        runner.run(["systemd-cat", "-t", "kvmha-poweroff", "setsid", "--fork", *once, *command])


def _is_running(runner: Runner) -> bool:
    return runner.run(["systemctl", "--quiet", "is-active", UNIT], ok=None).returncode == 0


def follow(runner: Runner, root: Path, node: str, status: Mapping[str, Any]) -> None:
    """For the watcher: accept a request for this ``node``, or clean up after one that it missed."""
    asked = requests(status).get(node)
    asked = next((known for known in _known(root) if known == asked), asked)
    found = [request for request in (asked, accepted(root)) if request]
    if valid := [request for request in found if request.applies()]:
        accept(runner, root, valid[0])
    elif found and not _is_running(runner):
        for name in ("standby", "maintenance", POWEROFF) if node in requests(status) else ():
            runner.run(["attrd_updater", f"--name={name}", f"--node={node}", "--delete"])
        files.remove_folder(files.below(root, _ACCEPTED))
        files.remove(files.below(root, FLAG))


def set_together(runner: Runner, nodes: Collection[str], name: str, value: str) -> None:
    """Give ``nodes`` a transient attribute in one write, so that no VM moves to the last of them.

    The delay holds the values back, and its change writes them all.
    """
    argv = ["attrd_updater", f"--name={name}"]
    for node in nodes:
        runner.run([*argv, f"--node={node}", f"--update-both={value}", "--delay=30"])
    runner.run([*argv, "--update-delay", "--delay=0"])
