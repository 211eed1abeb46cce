"""Correcting a VM's history when its latest backup is deleted, or turns out to be damaged."""

from __future__ import annotations

import time
from contextlib import suppress
from dataclasses import replace

from kvmha.core.errors import KvmhaError
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.stack.vm_backup.format_records import BACKUP, Attempt
from kvmha.stack.vm_backup.store import directory, store
from kvmha.stack.vms.files.tasks.child import in_child
from kvmha.stack.vms.files.tasks.lock import vm_lock


def record_loss(cluster: ClusterSpec, name: str) -> None:
    """Date the last backup of the VM ``name`` by its newest intact one; damage is a failure.

    The history keeps the lost backup's name, so that the next one is full. That of a busy VM is
    corrected only by its next backup.
    """
    for vm in (vm for vm in cluster.vms if vm.name == name):
        folder, job = cluster.folder_of(vm), "a check of its backups"
        with suppress(KvmhaError, OSError), vm_lock(folder, job, wait=False):
            _correct(cluster, vm)


def _correct(cluster: ClusterSpec, vm: Vm) -> None:
    history = store.history(cluster, vm)
    if not (good := history.backups.good).backup:
        return
    shelf = in_child(
        lambda advance: directory.survey(directory.mounted_folder(cluster, vm.name), advance),
        cluster.vm_backups.directory,
        directory.CONTACT_SECONDS,
    )
    latest = shelf.backups.get(good.backup)
    if latest and not latest.error:
        return
    own = shelf.of(store.identity(cluster, vm.name)).values()
    newest = max((it.chain[0].time for it in own if not it.error), default=0.0)
    attempts = replace(history.backups, good=Attempt(newest, good.backup))
    if latest:
        attempts = attempts.after(Attempt(time.time(), good.backup, latest.error))
    elif not attempts.last.error:
        attempts = attempts.after(attempts.good)
    store.write_history(cluster, vm, history.having(BACKUP, attempts))
