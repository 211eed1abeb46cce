"""The watchdog of this host: whether it is there, who feeds it, what keeps its driver away."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.fencing.schema import Sbd
from kvmha.host import system_kernel as kernel
from kvmha.host import system_processes as processes

_ROOT = Path("/")
# modprobe.d(5): a file in an earlier folder hides those of its name in later ones.
_FOLDERS = (
    "etc/modprobe.d",
    "run/modprobe.d",
    "usr/local/lib/modprobe.d",
    "usr/lib/modprobe.d",
    "lib/modprobe.d",
)
_FIRST = ("/dev/watchdog", "/dev/watchdog0")  # two names of the first watchdog
_OURS = "sbd"


def facts(sbd: Sbd, root: Path = _ROOT) -> dict[str, Any]:
    """Return what a preflight wants to know of the watchdog.

    ``watchdog`` and ``watchdog_module``: whether they are there; ``watchdog_users``: programs
    other than sbd that have it open; ``watchdog_denied``: where its driver is blacklisted.
    """
    module = sbd.watchdog_module
    return {
        "watchdog": files.below(root, sbd.watchdog_device).exists(),
        "watchdog_module": bool(module) and kernel.can_load(module, root),
        "watchdog_users": users(sbd.watchdog_device, root),
        "watchdog_denied": denied(module, root) if module else "",
    }


def users(device: str, root: Path = _ROOT) -> list[str]:
    """Return the programs that have ``device`` open, sbd excepted, each with its pid."""
    names = {device, *(_FIRST if device in _FIRST else ())}
    programs = []
    for process in processes.processes(root / "proc"):
        if not names.isdisjoint(map(processes.link, processes.handles(process))):
            name = processes.name(process)
            programs += [f"{name} (pid {process.name})"] if name not in ("", _OURS) else []
    return programs


def denied(module: str, root: Path = _ROOT) -> str:
    """Return where ``module`` is kept from being loaded at boot; empty where it is not.

    systemd-modules-load heeds blacklists, which modprobe by hand does not; an ``install`` line
    replaces loading by a command. What is built into the kernel needs no loading.
    """
    if kernel.is_built_in(module, root):
        return ""
    options = (files.read(root / "proc/cmdline") or "").split()
    listed = [name for option in options for name in _blacklisted(option)]
    if _normalize(module) in listed:
        return "the kernel command line (modprobe.blacklist)"
    for path in _configuration(root):
        for line in (files.read(path) or "").splitlines():
            verb, name, *_ = [*line.split(), "", ""]
            if verb in ("blacklist", "install") and _normalize(name) == _normalize(module):
                return f"/{path.relative_to(root)}"
    return ""


def _blacklisted(option: str) -> list[str]:
    key, _, value = option.partition("=")
    return [_normalize(name) for name in value.split(",")] if key == "modprobe.blacklist" else []


def _normalize(name: str) -> str:
    return name.replace("-", "_")


def _configuration(root: Path) -> list[Path]:
    chosen: dict[str, Path] = {}
    for folder in _FOLDERS:
        for path in sorted((root / folder).glob("*.conf")):
            chosen.setdefault(path.name, path)
    return [chosen[name] for name in sorted(chosen)]
