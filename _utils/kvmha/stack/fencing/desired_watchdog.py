"""Which of a host's watchdogs SBD uses, and the udev rule that gives it a persistent name.

The kernel numbers watchdogs in the order in which their drivers load, which can differ at each
boot. ``drivers`` is device -> kernel module of each watchdog; empty where the kernel does not tell.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from kvmha.core.errors import KvmhaError
from kvmha.model.fencing import Sbd

BY_DRIVER = "/dev/watchdog-by-driver/"
RULE_FILE = "/etc/udev/rules.d/60-kvmha-watchdog.rules"
FIRST = "/dev/watchdog"  # a second name of /dev/watchdog0
SOFTDOG, SOFTDOG_IDENTITY = "softdog", "Software Watchdog"

_NUMBERED = re.compile(r"/dev/watchdog\d*\Z")
# udev knows a driver by its own name, which for most is that of the module.
_MATCHES = {SOFTDOG: f'ATTR{{identity}}=="{SOFTDOG_IDENTITY}"', "i6300esb": 'DRIVERS=="i6300ESB*"'}


def module_name(name: str) -> str:
    """Return a module's name as the kernel spells it."""
    return name.replace("-", "_")


def provided(module: str, drivers: Mapping[str, str]) -> list[str]:
    """Return the watchdogs that belong to ``module``."""
    return [path for path, driver in drivers.items() if driver == module_name(module)]


def device(sbd: Sbd, drivers: Mapping[str, str], *, is_loaded: bool, is_named: bool) -> str:
    """Return the device for sbd: a name by driver where a number could be another watchdog.

    That name stays once it exists (``is_named``): a driver that is absent now may load again.
    """
    if not _is_by_driver(sbd):
        return sbd.watchdog_device
    own = provided(sbd.watchdog_module, drivers)
    has_rivals = len(drivers) > len(own) and (bool(own) or not is_loaded)
    link = BY_DRIVER + module_name(sbd.watchdog_module)
    return link if has_rivals or is_named else sbd.watchdog_device


def mismatch(sbd: Sbd, drivers: Mapping[str, str]) -> KvmhaError | None:
    """Return the error if the module is loaded, and none of the watchdogs is known to be its."""
    if not _is_by_driver(sbd) or not drivers or provided(sbd.watchdog_module, drivers):
        return None
    is_unambiguous = len(drivers) == 1 or sbd.watchdog_device != FIRST
    if is_unambiguous and drivers.get(numbered(sbd.watchdog_device)) == "":
        return None
    listed = ", ".join(f"{path} ({name or 'unknown driver'})" for path, name in drivers.items())
    return KvmhaError(
        f"{sbd.watchdog_module} is loaded, but is not the driver of any watchdog: found {listed}",
        hint="set one of these drivers in kvmha:fencing:sbd:watchdog_module, or blacklist them in "
        "/etc/modprobe.d and reboot",
    )


def rule(path: str) -> str | None:
    """Return the udev rule that creates ``path``; None for any name that is not by driver."""
    if not path.startswith(BY_DRIVER):
        return None
    module = path.removeprefix(BY_DRIVER)
    spellings = module.replace("_", "[-_]")
    match = _MATCHES.get(module, f'DRIVERS=="{spellings}"')
    link = path.removeprefix("/dev/")
    return f'# Managed by kvmha.\nSUBSYSTEM=="watchdog", {match}, SYMLINK+="{link}"\n'


def numbered(path: str) -> str:
    """Return ``path`` with the number that /dev/watchdog lacks."""
    return f"{FIRST}0" if path == FIRST else path


def _is_by_driver(sbd: Sbd) -> bool:
    return bool(sbd.watchdog_module and _NUMBERED.match(sbd.watchdog_device))


def reset(name: str, driver: str) -> str:
    """Return the warning for a host whose watchdog cannot stop; ``driver`` may be a device."""
    option = f"{'DRIVER' if driver.startswith('/') else driver}.nowayout=0"
    return (
        f"{name} would be reset when SBD stops, because its watchdog ({driver}) is set to nowayout "
        f"(hint: boot it with {option}: docs/how-to/fencing.md#turn-off-nowayout)"
    )
