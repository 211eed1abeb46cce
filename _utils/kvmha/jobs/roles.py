"""Keeps an operator to the VMs that ``roles.yaml`` selects. See ADR 117."""

from __future__ import annotations

from collections.abc import Sequence

from kvmha.core import printable
from kvmha.core.errors import Refused
from kvmha.jobs import role_verbs
from kvmha.jobs.role_file import Grant, Role, grant_of, path_in
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope

ASK = "ask an administrator to do it"
_MOST_NAMED = 5


def require(verb: str, master: Master, vms: Sequence[str]) -> None:
    """Raise Refused unless the caller may use ``verb`` on these VMs. Root may do anything."""
    if not (user := role_verbs.caller()):
        return
    grant = grant_of(user, master.config_folder)
    role_verbs.require_role(grant, master.config_folder, verb)
    if verb not in role_verbs.verbs_of(Role.VIEWER):
        require_own(grant, master, vms)


def limiting_grant(master: Master) -> Grant | None:
    """Return the caller's grant, unless the present call is open to the caller for all VMs."""
    call, user = role_verbs.current(), role_verbs.caller()
    if not user or (call and call.needs is Role.VIEWER):
        return None
    grant = grant_of(user, master.config_folder)
    return None if grant.role is Role.ADMINISTRATOR else grant


def require_own(grant: Grant, master: Master, vms: Sequence[str]) -> None:
    """Raise Refused unless ``grant`` covers the named ``vms``. To some jobs, none means all."""
    if grant.role is Role.ADMINISTRATOR:
        return
    if not any(vms):
        raise Refused("no VM was named", hint="salt-run kvmha.vms lists them")
    if others := _others(grant, master, vms):
        text = f"{grant.holder} is not an operator of {printable.some(others, _MOST_NAMED)}"
        raise Refused(text, hint=_hint(grant, master))


def require_scope(master: Master, scope: Scope) -> None:
    """Raise Refused if a job with this ``scope`` would disturb more than the caller's VMs."""
    if not (grant := limiting_grant(master)):
        return
    if scope.is_cluster:
        raise Refused("work on the whole cluster needs the role administrator", hint=ASK)
    if others := _others(grant, master, scope.vms):
        names = printable.some(others, _MOST_NAMED)
        text = f"this would also disturb {names}, of which {grant.holder} is not an operator"
        raise Refused(f"{text}; nothing was changed", hint=_hint(grant, master))


def _others(grant: Grant, master: Master, names: Sequence[str]) -> list[str]:
    """Return the ``names`` that ``grant`` does not cover. It covers only VMs of the pillar."""
    cluster = master.cluster(None)[1]
    place = cluster.cluster.name
    own = {vm.name for vm in cluster.vms if grant.covers(place, vm.name, vm.tags, vm.tier or "")}
    return [name for name in names if name not in own]


def _hint(grant: Grant, master: Master) -> str:
    selectors = ", ".join(grant.selectors) or "no VM"
    return f"{path_in(master.config_folder)} gives {grant.holder} {selectors}; otherwise {ASK}"
