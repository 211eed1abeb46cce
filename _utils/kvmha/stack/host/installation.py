"""Installs packages with Salt's ``pkg.install``, with the extra steps of each distribution."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from datetime import timedelta
from typing import Any

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.stack.host import kernel, packages, zypper


def plan(needed: Iterable[str], present: Collection[str], modules: list[str]) -> Plan:
    """Plan to install each package in ``needed`` that is not in ``present``.

    If no package is missing, the kernel modules in ``modules`` are checked. Raises KvmhaError if
    one is installed only for a newer kernel, so that the host must reboot first.
    """
    zypper.refuse_immutable()
    todo = packages.plan(needed, present)
    if not todo:
        kernel.refuse_until_reboot(modules)
    return todo


def checked(todo: Plan, family: str) -> Plan:
    """Check that the packages in the plan ``todo`` are available, and return the plan.

    Raises KvmhaError if a package is in no repository. On SUSE, the notes from a dry run of zypper
    are added to the plan.
    """
    missing = packages.missing(todo)
    if missing and family == "Suse":
        return todo.noted(*zypper.prepare(Runner(), missing, timeout=60, refresh=180))
    if missing:
        packages.refuse_unavailable(Runner(), family, missing)
    return todo


def apply(
    todo: Plan, family: str, salt: Mapping[str, Callable[..., Any]], limit: timedelta
) -> None:
    """Install the packages in ``todo``; on Debian, without starting their services.

    ``salt`` is ``__salt__``.
    """
    packages.remove_leftover()
    if missing := packages.missing(todo):
        packages.in_time(limit, lambda: _install(missing, family, salt["pkg.install"]))
        packages.refuse_if_missing(set(missing), set(salt["pkg.list_pkgs"]()))


def _install(names: list[str], family: str, pkg_install: Callable[..., object]) -> None:
    if family == "Debian":
        packages.repair_dpkg(Runner())
        with packages.nothing_starts():
            pkg_install(pkgs=names, install_recommends=False, refresh=True)
    elif family == "Suse":
        zypper.prepare(Runner(), names)
        pkg_install(pkgs=names)
    else:
        pkg_install(pkgs=names, refresh=True)
