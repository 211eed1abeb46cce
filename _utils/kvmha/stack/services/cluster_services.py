"""Stopping the cluster services of this node so that nothing starts them by accident.

Their units are masked meanwhile. That outlasts a reboot, a package's scripts and a highstate.
"""

from __future__ import annotations

from kvmha.core.errors import Refused
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import ClusterSpec
from kvmha.stack.fencing.desired_watchdog import reset
from kvmha.stack.fencing.watchdog import nowayout
from kvmha.stack.host import services
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.vms.files.tasks import tasks

_UNITS = ("corosync", "pacemaker")  # sbd and corosync-qdevice come and go with corosync
_STOP_SECONDS = 600


def stop_pacemaker(runner: Runner, name: str) -> None:
    """Stop Pacemaker on this node, ``name``; raise Refused while it has active resources."""
    active = [item["id"] for item in pacemaker.status(runner)["resources"] if name in item["nodes"]]
    if active:
        raise Refused(f"{name} still runs {', '.join(active)}", hint="salt-run kvmha.status")
    runner.run(["systemctl", "stop", "pacemaker"], timeout=_STOP_SECONDS)


def refuse_reset(name: str) -> None:
    """Raise Refused if the watchdog would reset this node, ``name``, once SBD has stopped."""
    if driver := nowayout():
        raise Refused(reset(name, driver))


def stop(runner: Runner, name: str) -> None:
    """Stop Pacemaker, then corosync and with it sbd, which disarms the watchdog."""
    refuse_reset(name)
    stop_pacemaker(runner, name)
    runner.run(["systemctl", "stop", "corosync"], timeout=_STOP_SECONDS)


def hold(runner: Runner, name: str) -> None:
    """Stop corosync and Pacemaker on this node, ``name``, and mask them until ``release``."""
    stop(runner, name)
    runner.run(["systemctl", "mask", *_UNITS])
    runner.run(["sync", "--file-system", services.UNIT_FOLDER])  # somebody may pull the plug next


def release(runner: Runner) -> None:
    """Unmask corosync and Pacemaker, and allow backups again; systemd reloads all units."""
    runner.run(["systemctl", "unmask", *_UNITS])
    tasks.admit()


def wait_online(runner: Runner, spec: ClusterSpec, name: str) -> None:
    """Wait until this node, ``name``, has joined; TimedOut after ``deadlines.membership``."""

    def missing() -> str:
        node = pacemaker.status(runner)["nodes"].get(name, {})
        is_there = node.get("online") and not node.get("pending")
        return "" if is_there else f"{name} is not online in Pacemaker"

    eventually(missing, timeout=spec.deadlines.membership.total_seconds())
