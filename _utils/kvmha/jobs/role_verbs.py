"""The verbs and arguments of each role. Whatever is not listed is for root alone. See ADR 117."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import Any

from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.jobs.role_file import Grant, Role, grant_of, path_in

VARIABLE = "KVMHA_ROLE_USER"  # set by the wrapper that sudo runs
AS_ROOT = "run the command as root: sudo kvmha ..."
_COMMON = "minion test confirm allow details"
# Each verb with its further arguments. A role also has those of the roles before it.
_VERBS = {
    Role.VIEWER: {
        "backups": "",
        "cdrom": "name",
        "drills": "",
        "explain": "vm silent",
        "history": "name since until",
        "overview": "",
        "schema": "",
        "snapshots": "name",
        "status": "silent drift",
        "tasks": "name",
        "vm-backups": "name cluster",
        "vms": "name",
        "watch": "interval count silent light",
    },
    Role.OPERATOR: {  # ``name`` must be the operator's own VMs
        "backup-vm": "name full",
        "cancel": "name",
        "cdrom": "name iso eject boot force",
        "console": "name",
        "delete-snapshot": "name snapshot",
        "move-vm": "name to",
        "restart-vm": "name to window force",
        "restore-vm": "name backup delete_first",
        "revert-vm": "name snapshot",
        "snapshot-vm": "name snapshot description",
        "start-vm": "name",
        "stop-vm": "name force",
        "suspend-checks": "name duration",
    },
    Role.ADMINISTRATOR: {  # no ``pillar``, and no argument that is always a file of the master
        "acceptance-test": "again",
        "adopt": "minions",
        "adopt-vm": "name live filesystem from",
        "backup": "reason",
        "check": "",
        "check-filesystem": "name repair end",
        "clone-vm": "name to snapshot filesystem start",
        "continue-without": "",
        "create-vm": "name image memory vcpus disk bridge ssh_key tags settings save_only",
        "delete-backup": "name backup cluster",
        "delete-disks": "name",
        "delete-vm": "name",
        "deploy": "name",
        "diff": "old new",
        "drift": "",
        "drill": "name fencing silent",
        "import-vm": "source name networks filesystem virtio",
        "maintenance": "node end move_back",
        "migration-matrix": "",
        "network-work": "duration end",
        "notify": "",
        "patch": "until",
        "plan": "name",
        "poweroff": "",
        "prove-backup": "name backup node",
        "prove-failover": "",
        "rename-vm": "name",
        "report": "drill now",
        "restore": "date only",
        "restore-vm": "name backup delete_first to cluster",
        "rotate-key": "live",
        "set-vm": "name memory vcpus disk bridge tags settings save_only",
        "start": "",
        "stop": "",
        "support": "anonymous silent",
        "take-over": "",
        "validate-pillar": "",
    },
}


@immutable
class Call:
    """An admitted call of ``verb``, the lowest role that it ``needs``, and its arguments."""

    verb: str
    needs: Role
    given: Mapping[str, Any]


_CALL: ContextVar[Call | None] = ContextVar("role_call", default=None)


def caller() -> str:
    """Return the user whose role limits this process; empty for root, which has no limit."""
    user = os.environ.get(VARIABLE, "")
    return "" if user == "root" else user


def current() -> Call | None:
    """Return the runner function's call that the caller's role has admitted."""
    return _CALL.get()


def verbs_of(role: Role) -> list[str]:
    """Return the verbs that ``role`` may use in full, or as far as an operator may."""
    verbs = {verb for lower in Role if lower <= role for verb in _VERBS[lower]}
    return sorted(verbs - _VERBS[Role.OPERATOR].keys() if role is Role.VIEWER else verbs)


def lowest_role(verb: str, arguments: Collection[str] = ()) -> Role | None:
    """Return the first role that may use ``verb`` with these ``arguments``; None if only root."""
    for role, verbs in _VERBS.items():
        if verb in verbs and {*arguments} <= {*f"{verbs[verb]} {_COMMON}".split()}:
            return role
    return None


def require_role(grant: Grant, config: Path, verb: str, arguments: Collection[str] = ()) -> Role:
    """Return the role that the command needs; raise Refused unless ``grant`` includes it."""
    needed = lowest_role(verb, arguments)
    if needed and needed <= grant.role:
        return needed
    command = verb
    if needed != lowest_role(verb):
        cause = next((it for it in arguments if lowest_role(verb, [it]) == needed), "")
        command = f"{verb} with the argument {cause}"
    if not needed:
        raise Refused(f"no role may use {command}", hint=AS_ROOT)
    text = (
        f"{command} needs the role {needed.key}, but {grant.holder} has the role {grant.role.key}"
    )
    raise Refused(text, hint=f"ask an administrator to do it, or root to edit {path_in(config)}")


def admit(opts: Mapping[str, Any], function: str, given: Mapping[str, Any]) -> Call | None:
    """Raise Refused unless the caller may call the runner ``function`` with these arguments.

    Only the outermost call is checked: the arguments of any other are kvmha's own.
    """
    if not (user := caller()) or current():
        return current()
    config, verb = Path(opts["conf_file"]).parent, function.replace("_", "-")
    return Call(verb, require_role(grant_of(user, config), config, verb, given), given)


@contextmanager
def during(call: Call | None) -> Iterator[None]:
    """Let the block work for ``call``."""
    before = _CALL.set(call)
    try:
        yield
    finally:
        _CALL.reset(before)
