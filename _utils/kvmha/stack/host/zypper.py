"""Prepares package installations and updates on SUSE, and adds hints to zypper's errors.

Salt's own module waits indefinitely for a locked package manager, and repeats zypper's output.
"""

from __future__ import annotations

import os
import platform
import re
import shlex
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from fnmatch import fnmatchcase
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.printable import counted
from kvmha.core.runner import Result, Runner
from kvmha.core.wait import eventually
from kvmha.stack.host.packages import channels_hint, holder, managed_by

TRANSACTIONAL = "/usr/sbin/transactional-update"
LOCKS = "/etc/zypp/locks"
_ZYPPER = ("zypper", "--non-interactive")
_INSTALL = ("install", "--dry-run", "--auto-agree-with-licenses", "--name")
# zypper(8), EXIT CODES: 100 to 103 are informational; 106 and 107 are warnings, such as for a
# skipped repository; 7 means locked.
_FINE, _LOCKED = (0, 100, 101, 102, 103, 106, 107), 7
_WARNINGS = {
    106: ("it skipped a repository that it cannot read", "find it with `zypper refresh`"),
    107: ("the script of a package failed", "read its output in /var/log/zypp/history"),
}
_MANAGED_BY = re.compile(r"locked by the application with pid (\d+) \((.*)\)")
_HELD = re.compile(r"remove lock to allow \w+ of (\S+)-[^-\s]+-[^-\s]+")
_NOT_OFFERED = re.compile(r"(?:Package '|No provider of ')(.+?)(?:' not found|' found)\.")
_UNREADABLE = re.compile(r"Skipping repository '(.+)' because of the above error")
_DISABLED = re.compile(r'<repo alias="([^"]+)".* enabled="0"')
_INSTALLED = re.compile(r"going to be (?:installed|upgraded):\n((?: .*\n?)+)")
_KERNEL = re.compile(r"kernel-(?:default|64kb|azure|kvmsmall|rt)(?:-base)?(?:-\d\S*)?")
_NO_PROGRAMS = re.compile(r"debug|source", re.IGNORECASE)


def refuse_immutable() -> None:
    """Raise KvmhaError on a transactional host, whose /usr is read-only."""
    if Path(TRANSACTIONAL).exists() and os.statvfs("/usr").f_flag & os.ST_RDONLY:
        raise KvmhaError(
            "this host is immutable, but kvmha must write its resource agents to /usr/lib/ocf",
            hint="install the host with a writable root filesystem, not as a transactional server",
        )


def refresh_for_updates(runner: Runner, seconds: float) -> None:
    """Refresh the repositories; raise KvmhaError if one fails, since updates would be missed."""
    refreshed = _refresh(runner, min(seconds, 600), seconds)
    if refreshed.returncode:
        cause = ", ".join(_UNREADABLE.findall(refreshed.output)) or refreshed.output
        hint = "`zypper refresh` shows why; repair the repository, or disable it"
        raise KvmhaError(f"zypper cannot refresh all repositories: {cause}", hint=hint)


@contextmanager
def explaining_warnings() -> Iterator[None]:
    """Turn zypper's warnings, which ``pkg.upgrade`` raises as failures, into a clear KvmhaError."""
    try:
        yield
    except Exception as error:  # Salt's CommandExecutionError: the library loads without Salt
        match getattr(error, "info", None):
            case {"result": {"retcode": status}, "changes": changes} if status in _WARNINGS:
                cause, step = _WARNINGS[status]
                raise KvmhaError(
                    f"zypper has updated {counted(len(changes), 'package')}, but {cause}",
                    hint=f"{step}; the host stays in maintenance until you repeat the command",
                ) from None
        raise


def prepare(
    runner: Runner, missing: Sequence[str], *, timeout: float = 600.0, refresh: float = 1800.0
) -> list[str]:
    """Refresh the repositories; raise KvmhaError if a dry run cannot install ``missing``.

    Waits up to ``timeout`` seconds for another package manager, and ``refresh`` seconds for the
    refresh. An unreadable repository is not an error if the others have all packages. Returns notes
    for the plan.
    """
    refreshed = _refresh(runner, timeout, refresh)
    tried = runner.run([*_ZYPPER, "--no-refresh", *_INSTALL, *missing], ok=None, timeout=600)
    if tried.returncode not in _FINE:
        raise _explained(runner, missing, refreshed.output, tried.output)
    names = " ".join(_INSTALLED.findall(tried.stdout)).split()
    return [
        f"the packages bring a new kernel, {name}: if their modules do not fit the running kernel, "
        "the deployment stops until you reboot this host"
        for name in filter(_KERNEL.fullmatch, names)
    ]


def _refresh(runner: Runner, timeout: float, refresh: float) -> Result:
    refreshes: list[Result] = []

    def busy() -> str:
        refreshes.append(runner.run([*_ZYPPER, "refresh"], ok=None, timeout=refresh))
        if refreshes[-1].returncode == _LOCKED:
            return _managed_by(refreshes[-1].output)
        lock = runner.run(["rpm", "--eval", "%_rpmlock_path"])
        return holder(lock.stdout.strip())

    eventually(busy, timeout=timeout, interval=5)
    return refreshes[-1]


def _managed_by(output: str) -> str:
    match = _MANAGED_BY.search(output)
    return managed_by(match[2], match[1]) if match else output


def _explained(runner: Runner, missing: Sequence[str], refreshed: str, tried: str) -> KvmhaError:
    """Return the cause of zypper's failure, and the next step."""
    if held := _HELD.findall(tried):
        names = " ".join(shlex.quote(name) for name in _locks(held))
        return KvmhaError(f"locked packages: {', '.join(held)}", hint=f"zypper removelock {names}")
    absent = _NOT_OFFERED.findall(tried)
    if not absent:
        return KvmhaError(
            f"zypper cannot install {', '.join(missing)}: {tried}",
            hint=f"zypper install {shlex.join(missing)}",
        )
    message = f"no repository of this host has {', '.join(absent)}"
    if unreadable := _UNREADABLE.findall(refreshed):
        message += f"; unreadable repositories: {', '.join(unreadable)}"
        return KvmhaError(message, hint="zypper refresh")
    return KvmhaError(message, hint=_repository_hint(runner))


def _repository_hint(runner: Runner) -> str:
    """Return a hint on how to enable the repository with the cluster's packages on this host."""
    if by_server := channels_hint("the High Availability extension"):
        return by_server
    listed = runner.run([*_ZYPPER, "--xmlout", "repos"], ok=None).stdout
    disabled = [name for name in _DISABLED.findall(listed) if not _NO_PROGRAMS.search(name)]
    if disabled:
        return f"zypper modifyrepo --enable {shlex.join(disabled)}"
    system = platform.freedesktop_os_release()
    if not system["ID"].startswith("sles"):
        return "zypper addrepo URL NAME"
    product = f"sle-ha/{system['VERSION_ID']}/{platform.machine()}"
    return (
        f"SUSEConnect -p {product} -r CODE, with the registration code of the High Availability"
        " extension; without a subscription: zypper addrepo URL NAME"
    )


def _locks(held: Sequence[str]) -> Iterator[str]:
    """Yield each name or glob pattern in zypper's locks file that matches a package in ``held``."""
    for name in re.findall(r"^solvable_name: (.+)$", files.read(LOCKS) or "", re.MULTILINE):
        if any(fnmatchcase(package, name) for package in held):
            yield name
