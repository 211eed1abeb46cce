"""The watchdog of this host: which it is, who feeds it, what keeps its driver away."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.fencing import Sbd
from kvmha.stack.corosync import started_with
from kvmha.stack.fencing import desired_watchdog
from kvmha.stack.fencing.desired_sbd import WATCHDOG
from kvmha.stack.fencing.desired_watchdog import module_name
from kvmha.stack.host import kernel, processes

_ROOT = Path("/")
# modprobe.d(5): a file in an earlier folder hides those of its name in later ones.
_FOLDERS = (
    "etc/modprobe.d",
    "run/modprobe.d",
    "usr/local/lib/modprobe.d",
    "usr/lib/modprobe.d",
    "lib/modprobe.d",
)
_CLASS = "sys/class/watchdog"
_OURS = "sbd"


def facts(sbd: Sbd, root: Path = _ROOT) -> dict[str, Any]:
    """Return what a preflight wants to know of the watchdog.

    ``watchdog_device``: the one that sbd is to use; ``watchdog`` and ``watchdog_module``: whether
    they are there; ``watchdog_users``: programs other than sbd that have it open;
    ``watchdog_denied``: where its driver is blacklisted.
    """
    module, path = sbd.watchdog_module, kernel_name(device(sbd, root), root)
    return {
        "watchdog_device": path,
        "watchdog": files.below(root, path).exists(),
        "watchdog_module": bool(module) and kernel.can_load(module, root),
        "watchdog_users": users(path, root),
        "watchdog_denied": denied(module, root) if module else "",
    }


def drivers(root: Path = _ROOT) -> dict[str, str]:
    """Return device -> kernel module of each watchdog; empty where the kernel does not tell."""
    return {f"/dev/{folder.name}": _driver(folder) for folder in sorted(root.glob(f"{_CLASS}/*"))}


def _driver(folder: Path) -> str:
    for link in (folder / "device/driver/module", folder / "device/driver"):
        if link.exists():  # a driver that is built in may have no module
            return module_name(link.resolve().name)
    identity = (files.read(folder / "identity") or "").strip()
    return desired_watchdog.SOFTDOG if identity == desired_watchdog.SOFTDOG_IDENTITY else ""


def device(sbd: Sbd, root: Path = _ROOT) -> str:
    """Return the device that sbd is to use on this host."""
    module = module_name(sbd.watchdog_module)
    return desired_watchdog.device(
        sbd,
        drivers(root),
        is_loaded=bool(module) and kernel.has(module, root),
        is_named=files.below(root, desired_watchdog.BY_DRIVER + module).is_symlink(),
    )


def kernel_name(path: str, root: Path = _ROOT) -> str:
    """Return the device that ``path`` leads to, or will once udev has created the name."""
    if path.startswith(desired_watchdog.BY_DRIVER):
        return next(
            iter(
                desired_watchdog.provided(
                    path.removeprefix(desired_watchdog.BY_DRIVER), drivers(root)
                )
            ),
            path,
        )
    link = files.below(root, path)
    return f"/dev/{link.resolve().name}" if link.is_symlink() else path


def is_same(one: str, other: str, root: Path = _ROOT) -> bool:
    """Return True if two names lead to the same watchdog."""
    return len({desired_watchdog.numbered(kernel_name(path, root)) for path in (one, other)}) == 1


def attribute(path: str, name: str, root: Path = _ROOT) -> str:
    """Return what the kernel tells of a watchdog, such as ``identity``; empty where it does not."""
    folder = Path(desired_watchdog.numbered(kernel_name(path, root))).name
    return (files.read(root / _CLASS / folder / name) or "").strip()


def nowayout(root: Path = _ROOT) -> str:
    """Return the driver of the watchdog that SBD feeds, if that cannot be stopped; else nothing.

    Where the kernel names no driver, return the device.
    """
    for path, driver in drivers(root).items():
        if attribute(path, "nowayout", root) == "1":
            fed = started_with.variables(root / "proc").get(WATCHDOG, "")
            if is_same(path, fed, root):
                return driver or path
    return ""


def provide(runner: Runner, sbd: Sbd, path: str, root: Path = _ROOT) -> None:
    """Load the driver and wait until ``path`` exists; raise TimedOut if it does not appear."""
    if path.startswith(desired_watchdog.BY_DRIVER):
        runner.run(["udevadm", "control", "--reload"])
        runner.run(["udevadm", "trigger", "--subsystem-match=watchdog"])
    if sbd.watchdog_module:
        kernel.load(runner, [sbd.watchdog_module], root)
    missing = (
        f"{sbd.watchdog_module or 'the driver'} is loaded, but there is no {path}: correct "
        "kvmha:fencing:sbd:watchdog_module or kvmha:fencing:sbd:watchdog_device"
    )
    eventually(
        lambda: "" if files.below(root, path).exists() else missing, timeout=10, interval=0.2
    )


def users(path: str, root: Path = _ROOT) -> list[str]:
    """Return the programs that have the watchdog ``path`` open, sbd excepted, each with its pid."""
    first = (desired_watchdog.FIRST, desired_watchdog.numbered(desired_watchdog.FIRST))
    names = {path, *(first if path in first else ())}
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
    if module_name(module) in listed:
        return "the kernel command line (modprobe.blacklist)"
    for path in _configuration(root):
        for line in (files.read(path) or "").splitlines():
            verb, name, *_ = [*line.split(), "", ""]
            if verb in ("blacklist", "install") and module_name(name) == module_name(module):
                return f"/{path.relative_to(root)}"
    return ""


def _blacklisted(option: str) -> list[str]:
    key, _, value = option.partition("=")
    return [module_name(name) for name in value.split(",")] if key == "modprobe.blacklist" else []


def _configuration(root: Path) -> list[Path]:
    chosen: dict[str, Path] = {}
    for folder in _FOLDERS:
        for path in sorted((root / folder).glob("*.conf")):
            chosen.setdefault(path.name, path)
    return [chosen[name] for name in sorted(chosen)]
