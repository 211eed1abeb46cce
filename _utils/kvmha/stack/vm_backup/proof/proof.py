"""Proves that a backup works, by booting it in isolation and verifying its checksums.

Only a fault in the backup counts as a failed proof. After any other error, the proof counts as not
attempted. See ADR 54.
"""

from __future__ import annotations

import time
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from kvmha.core import printable, values
from kvmha.core.errors import KvmhaError, Refused, of_system
from kvmha.core.values import MIB
from kvmha.model.vms import Vm
from kvmha.stack.host import host, room
from kvmha.stack.node_calls import NodeContext, lasts, looks
from kvmha.stack.vm_backup.format_records import PROOF, Attempt
from kvmha.stack.vm_backup.proof import boot as proof_boot
from kvmha.stack.vm_backup.proof.boot import Boot, Silent, Unbootable, agent_answers
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.store.losses import record_loss
from kvmha.stack.vm_backup.store.source import Backup, find
from kvmha.stack.vm_backup.transfer.load import Damaged, verify
from kvmha.stack.vms.domain.defaults import size_of
from kvmha.stack.vms.files.tasks.lock import refuse_busy
from kvmha.stack.vms.files.tasks.tasks import Task, running
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.processes import guest_processes

# The memory that must stay free on the host: before the boot, and once QEMU has taken its overhead.
_RESERVE, _LAST_RESERVE = 256 * MIB, 64 * MIB
_MEMORY_SECONDS = 3.0


@looks
def provable(here: NodeContext, vm: str, backup: str = "") -> str:
    """Return the name of the backup to boot-test; raise KvmhaError if this node cannot test it."""
    refuse_busy(here.cluster.folder_of(here.vm(vm)), PROOF)
    return _prepare_boot(
        here, here.vm(vm), find(here.cluster, vm, backup, prefer_own=True)
    ).backup.name


@lasts
def prove(here: NodeContext, vm: str, backup: str = "") -> Attempt:
    """Boot-test and verify a VM's backup, by default the newest; record and return the result.

    Raises Refused, and records neither success nor failure, if the test could not be tried.
    """
    machine = here.vm(vm)
    folder = here.cluster.folder_of(machine)
    with (
        suppress(Damaged, Unbootable),
        running(folder, PROOF, here.node, here.tell, backup) as task,
    ):
        try:
            with store.in_use(here.cluster, vm):
                _prove(here, task, machine, find(here.cluster, vm, backup, prefer_own=True))
        except (Damaged, Unbootable) as error:
            attempt = _record(here, machine, task, error)
            raise
        except Refused:
            raise
        except (KvmhaError, OSError) as failure:
            cause = of_system(failure) if isinstance(failure, OSError) else failure
            raise _not_tried_error(machine, cause.message, cause.hint) from None
        attempt = _record(here, machine, task, None)
        task.conclude("the guest answered")
    if attempt.error:
        record_loss(here.cluster, vm)
    return attempt


def _record(here: NodeContext, vm: Vm, task: Task, error: KvmhaError | None) -> Attempt:
    history = store.history(here.cluster, vm)
    name = printable.line(task.record.subject or history.backups.good.backup)
    if isinstance(error, Damaged) and history.damaged < name <= history.backups.good.backup:
        history = replace(history, damaged=name)
    attempt = Attempt(time.time(), name, printable.line(str(error or "")))
    store.write_history(here.cluster, vm, history.after(PROOF, attempt))
    return attempt


def _prove(here: NodeContext, task: Task, vm: Vm, backup: Backup) -> None:
    """Boot the backup, then verify its checksums.

    The boot comes first because it takes only minutes, and because it may turn out to be impossible
    on this node. In that case no time has been spent on the checksums.
    """
    task.write(replace(task.record, subject=backup.name))
    failure = _boot(here, task, vm, _prepare_boot(here, vm, backup))
    is_mute = isinstance(failure, Silent) and not _can_respond(here, vm)
    for layers in backup.layers.values():
        verify(task, layers)
    if is_mute:  # no success, but the schedule must not read it all again before its interval
        history = store.history(here.cluster, vm)
        proofs = history.proofs.after(Attempt(time.time(), backup.name))
        proofs = replace(proofs, good=history.proofs.good)
        store.write_history(here.cluster, vm, history.having(PROOF, proofs))
        why = "it has neither a guest agent nor a heartbeat; the backup's checksums are right"
        hint = "install qemu-guest-agent in the guest, or turn off its scheduled proofs"
        raise _not_tried_error(vm, why, hint)
    if failure:
        raise failure


def _boot(here: NodeContext, task: Task, vm: Vm, boot: Boot) -> Unbootable | None:
    checked = time.monotonic()

    def keep_memory() -> None:
        nonlocal checked
        if time.monotonic() > checked + _MEMORY_SECONDS:
            _require_memory(here, vm, boot, _LAST_RESERVE)
            checked = time.monotonic()

    try:
        with task.guarded(keep_memory):
            boot.run(task)
    except Unbootable as error:
        return error
    return None


def _can_respond(here: NodeContext, vm: Vm) -> bool:
    """Return True if the guest is known to have a guest agent or a serial heartbeat."""
    return bool(
        vm.heartbeat == "serial"
        or (vm.monitor and vm.monitor.guest_agent)
        or store.history(here.cluster, vm).proofs.good.time
        or agent_answers(Libvirt(here.runner, here.uri), vm.name)
    )


def _prepare_boot(here: NodeContext, vm: Vm, backup: Backup) -> Boot:
    """Return a ``Boot`` for ``backup``; raise Refused or NoRoom if it cannot be tried here."""
    if backup.manifest.identity not in ("", store.identity(here.cluster, vm.name).id):
        why = f"backup {backup.name} is of another VM of that name"
        raise _not_tried_error(vm, why, f"salt-run kvmha.backup_vm {vm.name}")
    boot = Boot(here, vm, backup)
    _require_memory(here, vm, boot, _RESERVE)
    room.require([(proof_boot.SCRATCH, 0)], f"the proof of {vm.name}")
    return boot


def _require_memory(here: NodeContext, vm: Vm, boot: Boot, reserve: int) -> None:
    """Raise Refused unless this host has memory for the test boot, plus ``reserve`` bytes.

    The guests that already run here are assumed to grow to their full memory size.
    """
    sizes = {other.name: other.memory for other in here.cluster.vms}
    used = {name: _resident(process) for name, process in guest_processes()}
    own = size_of(boot.root.find("memory")) or 0
    spare = host.memory("MemAvailable") + min(used.pop(boot.name, 0), own)
    for name, size in used.items():
        spare -= max(sizes.get(name.rpartition("@")[2], 0) - size, 0)  # other proofs too
    if own + reserve > spare:
        needed, free = values.rounded_size(own + reserve), values.rounded_size(max(spare, 0))
        hint = f"choose another host: salt-run kvmha.prove_backup {vm.name} node=NODE"
        raise _not_tried_error(
            vm, f"it needs {needed} of memory, but {here.node} has {free} to spare", hint
        )


def _resident(process: int) -> int:
    with suppress(OSError):  # it has ended
        status = values.pairs(Path(f"/proc/{process}/status").read_text(), ":")
        return 1024 * sum(int(status.get(key, "0").split()[0]) for key in ("VmRSS", "HugetlbPages"))
    return 0


def _not_tried_error(vm: Vm, why: str, hint: str) -> Refused:
    return Refused(f"the proof of {vm.name} could not be tried: {why}", hint=hint)
