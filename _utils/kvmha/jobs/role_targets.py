"""Checks the VMs that an operator has named, and the data that would go into them. ADR 117."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from kvmha.core.errors import Refused
from kvmha.core.unknown import Unknown
from kvmha.jobs import roles, saved_entries
from kvmha.jobs.nodes import Nodes, Wait, required
from kvmha.jobs.role_verbs import Call
from kvmha.jobs.salt_adapter.master import Master
from kvmha.stack.vm_backup.on_node import Listing, listing


def require(call: Call, master: Master, selected: Sequence[str] | None) -> None:
    """Raise Refused unless ``call`` is for the caller's own VMs, and takes nothing of another.

    ``selected`` are the VMs of a verb that takes several, with all selectors resolved.
    """
    if not (grant := roles.limiting_grant(master)):
        return
    vms = [call.given.get("name", "")] if selected is None else selected
    roles.require_own(grant, master, vms)
    if call.verb == "start-vm":
        _refuse_saved(master, vms)
    if call.verb == "restore-vm":
        _refuse_foreign_backup(master, vms[0], call.given.get("backup", ""))


def _refuse_saved(master: Master, vms: Sequence[str]) -> None:
    if saved := saved_entries.waiting(master, master.cluster(None)[1], vms):
        text = f"the first start of {', '.join(saved)} deploys it, and needs the role administrator"
        raise Refused(text, hint=roles.ASK)


def _refuse_foreign_backup(master: Master, vm: str, backup: str) -> None:
    """The folder of ``vm`` can also hold the backups of a former VM with the same name."""
    nodes = Nodes.of(master, *master.cluster(None))

    def waits(answers: Mapping[str, Listing | Unknown]) -> dict[str, Wait]:
        is_found = any(isinstance(it, Listing) for it in answers.values())
        wait = Wait.NO if is_found else Wait.BRIEFLY
        return dict.fromkeys(nodes.minions if answers else (), wait)

    answers = nodes.try_until(waits, nodes.minions, listing, (vm,), "")
    found = [it for it in answers.values() if isinstance(it, Listing)]
    first, *_ = found or required(answers).values()
    own = [it.name for it in first.backups if it.vm == vm and not (it.is_foreign or it.error)]
    if not own or (backup and backup not in own):
        text = f"{vm} has no backup{f' {backup!r}' if backup else ''} of its own"
        hint = f"see salt-run kvmha.vm_backups {vm}; a foreign one needs the role administrator"
        raise Refused(text, hint=hint)
