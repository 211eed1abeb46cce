"""A host's part in the check of a filesystem: who uses it here, and the check itself."""

from __future__ import annotations

from contextlib import suppress
from functools import partial

from kvmha.core.errors import KvmhaError, TimedOut
from kvmha.core.in_parallel import at_once
from kvmha.core.wait import eventually
from kvmha.operations.storage.filesystem_check import fsck
from kvmha.operations.storage.filesystem_check.hold import is_held
from kvmha.operations.storage.filesystem_removal.on_node import kernel_users, running_users
from kvmha.stack.disks import blockdev, disk_io
from kvmha.stack.disks.openers import opener
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext, acts, looks
from kvmha.stack.storage import storage
from kvmha.stack.storage.ocfs2 import ocfs2
from kvmha.stack.vms.files.tasks import lock
from kvmha.stack.vms.files.tasks.record import is_blocking

_SECONDS = 10.0


@looks
def obstacles(here: NodeContext, name: str, stopping: tuple[str, ...], checker: str) -> list[str]:
    """Return the users of the filesystem on this host that its unmount would kill, or fail on.

    The VMs in ``stopping`` do not count, since they are shut down first. Raises KvmhaError if this
    host is the ``checker``, and lacks the disk or the fsck program.
    """
    filesystem = storage.filesystem(here.cluster, name)
    if here.node == checker:
        disk_io.require(filesystem.device)
        fsck.require_program(here.runner, filesystem)
    if not host.type_at(filesystem.mount):
        return []
    users = [text for vm, text in running_users(filesystem.mount).items() if vm not in stopping]
    users = [f"{user} on {here.node}" for user in (*users, *kernel_users(filesystem.mount))]
    # A damaged filesystem may fail or hang, and must still be checked.
    read, _ = at_once({"jobs": partial(lock.holders, filesystem.mount)}, _SECONDS)
    return users + [
        f"{vm}, for {job}" for vm, job in read.get("jobs", {}).items() if is_blocking(job)
    ]


@looks
def use(here: NodeContext, name: str) -> str:
    """Return how this host uses the filesystem or its disk; empty if it does not."""
    filesystem, found = storage.filesystem(here.cluster, name), ""
    if host.type_at(filesystem.mount):  # its disk may be gone
        return f"mounted at {filesystem.mount}"

    def user() -> str:
        nonlocal found
        found = opener(filesystem.device) or blockdev.in_use(filesystem.device)
        return found

    with suppress(TimedOut):  # storage-watch opens the disk for a moment
        eventually(user, timeout=_SECONDS, interval=0.5)
    return found


@acts
def run_fsck(here: NodeContext, name: str, repair: bool) -> fsck.Outcome:
    """Check or repair the filesystem. The caller has made sure that no other host uses it."""
    if not is_held(here, name):
        raise KvmhaError(f"{name} is no longer banned, so Pacemaker could mount it")
    if found := use(here, name):
        raise KvmhaError(f"{name} is {found}")
    filesystem = storage.filesystem(here.cluster, name)
    if not repair:
        return fsck.check(here.runner, filesystem)
    if filesystem.type == "ocfs2" and here.cluster.storage.needs_dlm(filesystem):
        ocfs2.ready_kernel(here.runner)  # normally done by the first mount after a reboot
    return fsck.repair(here.runner, filesystem)
