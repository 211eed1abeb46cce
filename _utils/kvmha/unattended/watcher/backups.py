"""Reports ongoing problems with VM backups to the watcher, such as failed or overdue backups.

A separate thread reads each VM's backup history from shared storage.

The watcher thus also notices a timer that never runs. All VMs are one problem, because they fail
and recover hours apart.
"""

from __future__ import annotations

import functools
import logging
import threading
import time
from collections.abc import Iterator, Mapping
from dataclasses import replace
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.problems.backups import of_vm
from kvmha.stack.host import host, timer
from kvmha.stack.host.desired_timer import Settings
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.notifications.events import BACKUP_FAILED, FREEZE_FAILED, listed
from kvmha.stack.notifications.look import Look
from kvmha.stack.pacemaker.format_crm_mon import ClusterState
from kvmha.stack.vm_backup import backup_state
from kvmha.stack.vm_backup.desired import TIMER
from kvmha.stack.vm_backup.format_records import History

log = logging.getLogger(__name__)

READ_SECONDS = 60.0
# By the first word of the status codes: the kind of the message, and the sentence for the end.
_SUBJECTS = {
    "BACKUP": (BACKUP_FAILED, "No backup is failed or overdue any more"),
    "PROOF": (BACKUP_FAILED, "No proof is failed or overdue any more"),
    "FREEZE": (FREEZE_FAILED, "No latest backup has a failed freeze any more"),
}
_found: dict[Path, list[Condition] | None] = {}  # by root


def of_directory(_runner: Runner, root: Path, _status: ClusterState) -> list[Condition]:
    """Return the problem that the last probe of the NAS has found."""
    error = backup_state.directory_error(root)
    if not error or not (settings := outbox.read_settings(root)):
        return []
    text = f"Host {settings.node} cannot write backups: {error}."
    ended = f"Host {settings.node} can write backups again."
    return [Condition(BACKUP_FAILED, "directory", text, ended, is_local=True)]


def of_histories(_runner: Runner, root: Path, status: ClusterState) -> list[Condition] | None:
    """Return the backup problems that the reader thread last found in the VMs' backup histories.

    Starts that thread if it is not running. Returns None while this node cannot read the histories,
    for example in standby or without quorum.
    """
    if not backup_state.scheduled_since(root) or not (settings := outbox.read_settings(root)):
        return []
    look, name = Look.of(0.0, status, ""), f"backups:{root}"
    is_leaving = look.is_stopped or settings.node in (*look.parked, *look.leaving)
    if is_leaving or look.unclean or not look.quorate:  # an open file would hinder an unmount
        _found[root] = None
    elif name not in {thread.name for thread in threading.enumerate()}:
        threading.Thread(target=_read, args=(root, settings.node), name=name, daemon=True).start()
    return _found.get(root)


def _read(root: Path, node: str) -> None:
    try:
        _found[root] = _conditions(root, node)
    except (KvmhaError, OSError) as error:  # lost storage has its own message
        _found[root] = None
        log.debug("cannot read the histories of backups: %s", error)
    finally:
        threading.Event().wait(READ_SECONDS)


@functools.lru_cache(maxsize=1)
def _spec(config: Path, _written: float) -> ClusterSpec:
    return timer.saved(Settings, config, "kvmha_vm_backups.scheduled")[0]


def _conditions(root: Path, node: str) -> list[Condition] | None:
    since = backup_state.scheduled_since(root)
    spec = with_current_filesystems(_spec(files.below(root, TIMER.config), since))
    histories = backup_state.histories(spec)
    mounts = {
        vm.name: it.mount for vm in spec.vms if (it := spec.filesystem_of(vm)) and it.is_shared
    }
    if set(mounts.values()) - host.mounts().keys():
        return None
    shared = {vm: history for vm, history in histories.items() if vm in mounts}
    own = {vm: history for vm, history in histories.items() if vm not in mounts}
    local = _gathered(spec, own, since, f" on {node}")
    return [*_gathered(spec, shared, since), *(replace(it, is_local=True) for it in local)]


def _gathered(
    spec: ClusterSpec, histories: Mapping[str, History], since: float, where: str = ""
) -> Iterator[Condition]:
    """Yield one problem for each kind of backup failure, listing all VMs that it affects.

    VMs fail and recover one by one, so a problem for each VM would cause many messages. The
    severity rises each time the number of affected VMs doubles, which causes a new message.
    """
    texts: dict[str, dict[str, str]] = {}
    for vm in sorted(histories, key=lambda vm: -histories[vm].backups.last.time):
        for problem in of_vm(spec, vm, histories[vm], time.time(), since):
            texts.setdefault(problem.code.partition("_")[0], {})[vm] = problem.message
    for subject, by_vm in texts.items():
        (kind, ended), (first, *others) = _SUBJECTS[subject], by_vm
        text = f"{by_vm[first][0].upper()}{by_vm[first][1:].rstrip('.')}."
        text += f" Also affected: {listed(others)}." if others else ""
        severity = len(by_vm).bit_length()
        yield Condition(kind, subject + where, text, f"{ended}{where}.", severity=severity)
