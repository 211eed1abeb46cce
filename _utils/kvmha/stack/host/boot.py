"""Installing the services that bring this host back after a boot, and reading why they wait."""

from __future__ import annotations

from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError, TimedOut
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.host import run_folder
from kvmha.stack.host.desired_boot import FILES, HINT, HOLD, MOUNT, PROGRAM, PURPOSE, REASON, UNITS
from kvmha.stack.host.services import UNIT_FOLDER

_ROOT = Path("/")


def plan(root: Path = _ROOT) -> Plan:
    """Return one change unless all files are current and the services are enabled."""
    wants = files.below(root, UNIT_FOLDER) / "multi-user.target.wants"
    is_current = all(files.read(files.below(root, path)) == text for path, text in FILES.items())
    if is_current and all((wants / unit).is_symlink() for unit in (*UNITS, MOUNT)):
        return Plan()
    return Plan((Change(Action.RUN, "service:kvmha-boot.install", None, PURPOSE),))


def install(runner: Runner, root: Path = _ROOT) -> None:
    """Mount the tmpfs, and enable the units for the next boot. Starts and stops nothing."""
    run_folder.mount(runner, root)  # first, or systemd could mount an empty one
    for path, text in FILES.items():
        files.write(files.below(root, path), text, mode=0o755 if path == PROGRAM else 0o644)
    runner.run(["systemctl", "enable", *UNITS, MOUNT])  # also reads all units anew


def remove(runner: Runner, root: Path = _ROOT) -> None:
    """Stop and delete the services, if this host has them."""
    runner.run(["systemctl", "disable", "--now", *UNITS], ok=None)
    runner.run(["systemctl", "disable", MOUNT], ok=None)  # it may still be in use
    for path in FILES:
        files.remove(files.below(root, path))
    runner.run(["systemctl", "daemon-reload"])


def reason(root: Path = _ROOT) -> str:
    """Return the rest of the sentence "the cluster services ..." while their start is overdue."""
    return (files.read(files.below(root, REASON)) or "").strip()


def require_startable(root: Path = _ROOT, seconds: float = 30) -> None:
    """Raise KvmhaError if the cluster services are still held back after their next check."""
    try:
        eventually(lambda: "held" if files.below(root, HOLD).exists() else "", timeout=seconds)
    except TimedOut:
        raise KvmhaError(f"the cluster services {reason(root)}", hint=HINT) from None
