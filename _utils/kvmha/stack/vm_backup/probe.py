"""Whether this node can write backups. The result is left for those who must not touch the NAS."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.read_only import Upkeep, upkeep
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar.validate_backups import filesystem_with_backups
from kvmha.stack.vm_backup.desired import DIRECTORY_ERROR
from kvmha.stack.vm_backup.store.directory import mounted_folder, try_folder
from kvmha.stack.vms.files.tasks.child import in_child

_SECONDS = 60.0


def fault(here: NodeContext, seconds: float = 10.0) -> str:
    """Return the fault of ``vm_backups.directory``, if it has one."""
    directory, own = here.cluster.vm_backups.directory, filesystem_with_backups(here.cluster)
    try:
        if directory and (not own or own.mount in host.mounts()):
            upkeep(Upkeep.PROBE, lambda: in_child(lambda _: _write(here), directory, seconds))
    except KvmhaError as failure:
        return failure.message
    return ""


def probe(here: NodeContext, root: Path) -> str:
    """Record and return the ``fault``. This waits long enough for a busy NAS."""
    error, path = fault(here, _SECONDS), files.below(root, DIRECTORY_ERROR)
    with suppress(OSError):
        if error:
            files.write(path, error)
        else:
            files.remove(path)
    return error


def _write(here: NodeContext) -> None:
    own = mounted_folder(here.cluster, "vm").parent
    if not filesystem_with_backups(here.cluster):  # a write that fails there can reset the host
        try_folder(own, here.node)
