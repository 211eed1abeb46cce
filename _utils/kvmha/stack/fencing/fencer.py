"""Pacemaker's fencer: whether its devices answer, and a node that it fences."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any

from kvmha.core.runner import Result, Runner
from kvmha.stack.fencing import format_tools
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.pacemaker import NOT_CONNECTED, NOT_RUNNING_HERE

WATCHDOG = "watchdog"  # Pacemaker's own device: it waits until a node's watchdog has fired


def fence(runner: Runner, node: str, timeout: int = 300) -> float:
    """Have the cluster reboot ``node``; return the seconds until fencing was confirmed.

    ``timeout`` is in seconds. Consent is the caller's matter. Raises CommandFailed, with the
    fencer's words, when the node was not fenced.
    """
    argv = ["stonith_admin", "--reboot", node, "--timeout", str(timeout)]
    return runner.run(argv, timeout=timeout + 30).seconds


def answers(
    runner: Runner, nodes: Sequence[str], insufficient: Collection[str] = ()
) -> dict[str, Any]:
    """Return whether fencing would work now: each node's devices, and each device's answer.

    Keys: ok; devices ({name: "" or what its monitor said}); nodes ({name: [devices that can
    fence it]}); problems (sentences). With diskless SBD the device is ``watchdog``. Starts a
    program for each device and each node. A node needs a device that is not ``insufficient``.
    """
    registered = runner.attempt(["stonith_admin", "--list-registered"])
    if registered is None or registered.returncode in NOT_CONNECTED:
        return {"ok": False, "devices": {}, "nodes": {}, "problems": [NOT_RUNNING_HERE]}
    devices = {}
    for name in _listed(registered):
        asked = runner.run(["stonith_admin", "--query", name], ok=None, timeout=150)
        devices[name] = (
            "" if asked.returncode == 0 else asked.output or "the monitor operation failed"
        )
    # When the monitor fails, --query tries "list", which fence_ipmilan passes without a login.
    for name in _given_up(runner) & devices.keys():
        devices[name] = devices[name] or "its resource has failed, and runs nowhere"
    # Of Pacemaker's own device each fencer knows that of its node alone; they ask each other.
    own = [WATCHDOG] if WATCHDOG in devices else []
    able = {
        node: _listed(runner.run(["stonith_admin", "--list", node], ok=None, timeout=150)) or own
        for node in nodes
    }
    problems = [f"fencing device {name}: {error}" for name, error in devices.items() if error]
    problems += [f"no device can fence {node}" for node in able if {*able[node]} <= {*insufficient}]
    return {"ok": not problems, "devices": devices, "nodes": able, "problems": problems}


def _given_up(runner: Runner) -> set[str]:
    status = pacemaker.status(runner)
    idle = {item["id"] for item in status["resources"] if not item["active"]}
    return idle & {failure["resource"] for failure in status["failures"]}


def _listed(done: Result) -> list[str]:
    return format_tools.devices(done.stdout) if done.returncode == 0 else []
