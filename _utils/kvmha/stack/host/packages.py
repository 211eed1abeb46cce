"""Helpers for installing packages: Debian's policy-rc.d, locks, timeouts and interrupted runs.

They cover only the gaps in Salt's ``pkg`` module. Distributions without policy-rc.d do not start
services at installation.
"""

from __future__ import annotations

import contextvars
import fcntl
import os
import re
import struct
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager
from datetime import timedelta
from pathlib import Path
from typing import TypeVar

from kvmha.core import files
from kvmha.core.errors import KvmhaError, TimedOut
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually

T = TypeVar("T")

POLICY = "/usr/sbin/policy-rc.d"
DPKG = "/var/lib/dpkg"
_REPOSITORIES = ("/etc/zypp/repos.d", "/etc/yum.repos.d", "/etc/apt/sources.list.d")
_FLOCK = "hhqqi4x"  # struct flock, fcntl(2)
_MARK = "# kvmha: nothing starts with example configuration; removed after installation"
# dbus must start: libvirt and polkit, which are installed with it, are used before any reboot.
_SCRIPT = f"""#!/bin/sh
{_MARK}
case "$1" in dbus|dbus.*) exit 0 ;; esac
exit 101
"""


def plan(required: Iterable[str], present: Collection[str]) -> Plan:
    """Plan to install the missing ``required`` packages, and to remove a leftover policy-rc.d."""
    changes = [
        Change(Action.CREATE, f"package:{name}", None, "installed")
        for name in required
        if name not in present
    ]
    if leftover():
        changes.append(Change(Action.DELETE, f"file:{POLICY}", "left by an interrupted run"))
    return Plan(tuple(changes))


def missing(todo: Plan) -> list[str]:
    """Return the names of the packages that the plan ``todo`` installs."""
    return [
        change.address.removeprefix("package:")
        for change in todo.changes
        if change.action is Action.CREATE
    ]


def leftover(path: str = POLICY) -> bool:
    """Return True if a killed run left kvmha's policy-rc.d, which blocks service starts."""
    return _MARK in (files.read(path) or "")


def remove_leftover(path: str = POLICY) -> None:
    """Remove policy-rc.d if kvmha wrote it."""
    if leftover(path):
        files.remove(path)


@contextmanager
def nothing_starts(path: str = POLICY) -> Iterator[None]:
    """Keep Debian packages from starting their services inside this ``with`` block.

    This installs a temporary policy-rc.d. If one exists that kvmha did not write, it stays as it
    is.
    """
    if files.read(path) is None or leftover(path):
        files.write(path, _SCRIPT, mode=0o755)
    try:
        yield
    finally:
        remove_leftover(path)


def in_time(limit: timedelta, work: Callable[[], T]) -> T:
    """Call ``work``, a function of Salt's ``pkg`` module; raise TimedOut after ``limit``.

    Only the wait ends. The work goes on in a thread that keeps this process alive, because a
    package manager that loses its pipes dies in the middle of its transaction.
    """
    pool = ThreadPoolExecutor(1)
    future = pool.submit(contextvars.copy_context().run, work)  # Salt's __salt__ is in the context
    pool.shutdown(wait=False)
    if wait([future], limit.total_seconds()).not_done:
        text = f"the package manager did not finish in {limit.total_seconds():g} s, and still runs"
        hint = "'ps axf' shows what it waits for; repeat the command when it has ended"
        raise TimedOut(text, hint=hint)
    return future.result()


def repair_dpkg(runner: Runner, folder: str = DPKG, *, timeout: float = 600.0) -> None:
    """Finish an interrupted dpkg run, after waiting up to ``timeout`` seconds for dpkg's lock."""
    eventually(lambda: _locked(folder), timeout=timeout)
    runner.run(
        ["dpkg", "--force-confold", "--configure", "--pending"],
        timeout=1800,
        env={"DEBIAN_FRONTEND": "noninteractive"},
        hint="fix the package named above manually, then try again",
    )


def _locked(folder: str) -> str:
    """Describe the process that holds one of dpkg's locks; empty if none does."""
    return holder(Path(folder, "lock-frontend")) or holder(Path(folder, "lock"))


def holder(path: str | Path) -> str:
    """Describe the process that holds the lock file ``path``; empty if the lock is free.

    The description includes a command that waits until that process exits.
    """
    if not Path(path).exists():
        return ""
    with files.reading(path) as stream:
        request = struct.pack(_FLOCK, fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0)
        kind, _, _, _, process = struct.unpack(_FLOCK, fcntl.fcntl(stream, fcntl.F_GETLK, request))
    if kind == fcntl.F_UNLCK:
        return ""
    return managed_by((files.read(f"/proc/{process}/comm") or "a program").strip(), process)


def managed_by(name: str, process: int | str) -> str:
    """Return a message that the program ``name`` holds the package manager's lock.

    The message shows how to wait for ``process`` to exit, since killing it would do harm.
    """
    return (
        f"{name} (process {process}) holds the package manager lock; to wait until it exits: tail "
        f"--pid={process} -f /dev/null"
    )


def refuse_unavailable(runner: Runner, family: str, required: Sequence[str]) -> None:
    """Raise KvmhaError if a ``required`` package is in no apt or dnf repository of this host.

    Installs nothing, but refreshes the package lists, as the installation does.
    """
    if family == "Debian":
        runner.run(["apt-get", "update"], ok=None, timeout=120)
        # apt-cache prints a paragraph for each version that can be had.
        known = runner.run(["apt-cache", "show", "--no-all-versions", *required], ok=None).stdout
        offered = set(re.findall(r"^Package: (\S+)$", known, re.MULTILINE))
    else:
        argv = ["dnf", "--quiet", "repoquery", "--queryformat", "%{name}\n", *required]
        offered = set(runner.run(argv, timeout=120).stdout.split())
    if absent := [name for name in required if name not in offered]:
        enable = (
            "check the repositories of this host with apt-cache policy"
            if family == "Debian"
            else "find the repository with dnf repolist --all, then run dnf config-manager "
            "--enable NAME"
        )
        raise KvmhaError(
            f"no repository of this host has {', '.join(absent)}",
            hint=channels_hint("the cluster's packages") or enable,
        )


def channels_hint(content: str) -> str:
    """Return a hint to add the software channels for ``content`` in SUSE Multi-Linux Manager.

    The hint is empty if no such server manages this host. On a managed host, packages can come only
    from channels, because the server disables all other repositories.
    """
    if not any(any(Path(folder).glob("susemanager:channels.*")) for folder in _REPOSITORIES):
        return ""
    return (
        f"in the server's web interface, add the channels of {content} to this system:"
        " Software > Software Channels"
    )


def refuse_if_missing(required: set[str], present: set[str]) -> None:
    """Raise KvmhaError if ``required`` packages are still missing after the installation."""
    missing = sorted(required - present)
    if missing:
        raise KvmhaError(
            f"not installed: {', '.join(missing)}",
            hint="check that the node's repositories provide these packages",
        )
