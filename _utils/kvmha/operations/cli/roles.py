"""The way of an ordinary user's command through sudo, and its first check. See ADR 117."""
# ruff: noqa: PLC0415 - help and completion must not wait for imports: ADR 80

from __future__ import annotations

import argparse
import os
import pwd
import re
import shutil
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from kvmha.core.errors import KvmhaError, Refused
from kvmha.operations.cli.completion import config_dir
from kvmha.operations.cli.runner_verbs import dashed

WRAPPER = Path("/usr/local/libexec/kvmha-by-role")
_NEED_NO_ROLE = ("help", "-h", "--help", "--version", "completion")
_USER = re.compile(r"""^user:\s*["']?([^\s"'#]+)""", re.MULTILINE)
_FOR_ROOT = ("--config-dir", "--log-level", "--out")


def enter(argv: Sequence[str], verbs: Callable[[], Collection[str]]) -> None:
    """Replace an ordinary user's process with sudo; behind sudo, check role, verb and options."""
    if not argv or argv[0] in _NEED_NO_ROLE or "_ARGCOMPLETE" in os.environ:
        return
    verb, words = dashed(argv[0]), argv[1:]
    if os.geteuid() and _needs_sudo(verb, words) and verb in verbs():
        if not (sudo := shutil.which("sudo") or shutil.which("sudo", path=os.defpath)):
            raise KvmhaError("roles need the program sudo", hint="ask root to install it")
        os.execv(sudo, ["sudo", "-n", str(WRAPPER), *argv])
    if os.environ.get("KVMHA_ROLE_USER"):
        _check(verb, words)


def declare_setup_access(parser: argparse.ArgumentParser) -> None:
    """Give ``parser`` the help and the options of ``kvmha setup-access``."""
    parser.description = (
        "Let the users in /etc/salt/kvmha/roles.yaml use this command and its page in\n"
        "Cockpit, each within a role. Checks that file, and adds a rule for sudo."
    )
    parser.add_argument("--test", action="store_true", help="Only show the changes.")
    parser.add_argument("--remove", action="store_true", help="Undo it; the file of roles stays.")
    parser.add_argument("-c", "--config-dir", help=argparse.SUPPRESS)


def described(cluster: str, vms: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """Return the caller's name, role and verbs, and those of ``vms`` that the caller may change.

    For all VMs, these are None. Raises KvmhaError if the caller has no role.
    """
    from kvmha.jobs.role_file import Grant, Role, grant_of
    from kvmha.jobs.role_verbs import caller, verbs_of

    if user := caller():
        grant = grant_of(user, config_dir())
    else:
        name = os.environ.get("SUDO_USER") or pwd.getpwuid(os.getuid()).pw_name
        grant = Grant(name, Role.ADMINISTRATOR)
    own = [
        name
        for name, row in vms.items()
        if grant.covers(cluster, name, row.get("tags") or (), row.get("tier") or "")
    ]
    return {
        "name": grant.holder,
        "role": grant.role.key,
        "verbs": verbs_of(grant.role),
        "vms": None if grant.role is Role.ADMINISTRATOR else own,
    }


def _needs_sudo(verb: str, words: Sequence[str]) -> bool:
    if {"-h", "--help"} & {*words} or verb == "setup-access" or _checks_files(verb, words):
        return False
    return os.access(WRAPPER, os.X_OK) and not _is_masters_user()


def _is_masters_user() -> bool:
    """Find the option ``user`` without Salt. The master's user can read its configuration."""
    config, names = config_dir(), []
    with suppress(OSError, KeyError):
        for path in (config / "master", *sorted(config.glob("master.d/*.conf"))):
            with suppress(OSError):
                names += _USER.findall(path.read_text(encoding="utf-8", errors="replace"))
        return names[-1:] == [pwd.getpwuid(os.geteuid()).pw_name]
    return False


def _checks_files(verb: str, words: Sequence[str]) -> bool:
    """Return True if this is ``kvmha check FILE``, which reads the file without Salt."""
    return verb == "check" and any(
        not re.match(r"--[a-z]|minion=", word) and previous not in ("--minion", "--out")
        for previous, word in zip(["", *words], words, strict=False)
    )


def _check(verb: str, words: Sequence[str]) -> None:
    """Refuse before Salt is loaded. Runner functions check their arguments again, and the VMs."""
    from kvmha.jobs.role_file import grant_of
    from kvmha.jobs.role_verbs import AS_ROOT, caller, require_role

    if not (user := caller()):
        return
    require_role(grant_of(user, config_dir()), config_dir(), verb)
    for word, following in zip(words, [*words[1:], ""], strict=False):
        is_short = word.startswith("-") and not word.startswith("--") and word not in ("-", "-h")
        is_json = word == "--out=json" or (word, following) == ("--out", "json")
        if is_short or (word.partition("=")[0] in _FOR_ROOT and not is_json):
            raise Refused(f"no role may use the option {word!r}", hint=f"omit it, or {AS_ROOT}")
    if _checks_files(verb, words) or (verb == "check" and any(" " in word for word in words)):
        raise Refused(
            "no role may name a file of the master", hint="kvmha check FILE needs no sudo"
        )
