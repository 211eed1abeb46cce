"""The commands that add a VM's saved entry to the pillar, as a part of its first deployment."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import DEPLOY, Plan
from kvmha.jobs import attendant, saved_entries
from kvmha.jobs import draft as drafts
from kvmha.jobs.runner import Work, command_line
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.rule_helpers import known
from kvmha.operations.deployment.single_vms import on_master as single_vms
from kvmha.operations.deployment.single_vms.on_master import Deployment, Order, minion_argument
from kvmha.operations.deployment.single_vms.scope import entries
from kvmha.operations.deployment.vm_entries.on_master import VmFile, refuse_passwords
from kvmha.operations.vm.power import on_master as power


def apply(
    master: Master, vms: Sequence[str], *, allow: AllowanceLike = "", test: bool = False
) -> dict[str, Any]:
    """Deploy ``vms``, which are in the pillar or have a saved entry; see ``kvmha.deploy``."""
    if not (saved := saved_entries.waiting(master, master.cluster(None)[1], vms)):
        return single_vms.apply(master, vms, allow=allow, test=test)
    command = ("deploy", f"name={','.join(vms)}")
    return _deploy(master, vms, saved, command, allow=allow, test=test)


def start(
    master: Master, vms: Sequence[str], *, confirm: str, allow: AllowanceLike, test: bool
) -> dict[str, Any]:
    """Deploy those of ``vms`` that have a saved entry, and start all; see ``kvmha.start_vm``."""
    saved = saved_entries.waiting(master, master.cluster(None)[1], vms)
    master.require_pillar(f"adding {', '.join(saved)} to the pillar")
    _refuse_unknown(master, vms, saved)
    others = [vm for vm in vms if vm not in saved]
    command = ("start_vm", ",".join(vms))
    done = Plan.from_dict(_deploy(master, saved, saved, command, allow=allow, test=test))
    if test and not others:
        return done.to_dict()
    # The deployment starts a new VM, but not one that was stopped since a killed run.
    named, current = (others, master) if test else (vms, renewed(master, applies_pillar=False))
    started = Plan.from_dict(power.start(current, named, confirm=confirm, allow=allow, test=test))
    return (Plan.joined([done, started]) if started or others else done).to_dict()


def start_copy(
    master: Master, vm: str, copy: Callable[..., dict[str, Any]], *, test: bool, **options: Any
) -> dict[str, Any]:
    """Run the job ``copy``, which saves the entry of the new ``vm``; then deploy that."""
    VmFile(master, vm).begin(test=True)
    copied = copy(master, test=test, is_saved=True, **options)
    done = Plan.from_dict(copied)
    if test:
        return copied | done.noted(f"{vm} is then added to the pillar, and deployed").to_dict()
    try:
        # The copy may have taken hours: the pillar is read again, and nobody is asked.
        with attendant.present(attendant.Attendant()):
            started = Plan.from_dict(apply(renewed(master), [vm]))
    except KvmhaError as error:
        raise KvmhaError(f"{vm} is copied, but not started:\n{error}") from None
    return copied | Plan.joined([done, started]).to_dict()


def _deploy(
    master: Master,
    vms: Sequence[str],
    saved: Sequence[str],
    command: Sequence[str],
    *,
    allow: AllowanceLike,
    test: bool,
) -> dict[str, Any]:
    """Deploy ``vms``, after writing a file for each of ``saved`` that has none yet."""
    _refuse_unknown(master, vms, saved)
    draft, minion = master.document(None), minion_argument(master)
    own = [VmFile(master, vm) for vm in sorted(saved)]
    for file in own:
        file.begin(test=True)  # the deployment locks all its VMs at once
        if file.saved:
            refuse_passwords(file, file.saved)
            draft = file.draft(file.saved, draft)

    def extend(deployment: Deployment, work: Work) -> Work:
        for file in own:
            writing = [file.step(file.saved)] if file.saved else []
            work = file.with_entry(deployment.job, work, writing)
        is_asked = command[0] == "deploy" and work.is_optional  # as for any other deployment
        return replace(work, confirm=",".join(vms)) if is_asked else work

    adding = [command_line("set_vm", vm, "save_only=True", *minion) for vm in saved]
    otherwise = f"run {', '.join(adding)}, then {DEPLOY}"
    order = Order(tuple(vms), draft, (*command, *minion), otherwise, extend)
    return single_vms.deploy(master, order, allow=allow, test=test)


def _refuse_unknown(master: Master, vms: Sequence[str], saved: Sequence[str]) -> None:
    names = [*entries(master.document(None)), *saved]
    for vm in (vm for vm in vms if vm not in names):
        raise KvmhaError(f"the pillar has no VM {vm!r}", hint=known(vm, names))


def renewed(master: Master, *, applies_pillar: bool = True) -> Master:
    """Return ``master`` with the pillar as it is now; for one with an error, see ``choose``."""
    return drafts.choose(Master.load(master.opts, master.source), applies_pillar=applies_pillar)
