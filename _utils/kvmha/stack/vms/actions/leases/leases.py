"""Moves virtlockd's disk leases to another filesystem.

First one node moves the lockspace, then each host switches to it. In between, the folder ``moving``
in the new lockspace has a file for each host that has not switched yet.
"""

from __future__ import annotations

import fcntl
from pathlib import Path

from kvmha.core import files
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.storage import Filesystem
from kvmha.stack.host import host
from kvmha.stack.host.homes import with_current_filesystems
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.cib.document import LEASE_TIES, parse
from kvmha.stack.resources import migration_time
from kvmha.stack.resources.parts import after
from kvmha.stack.resources.ties import tie, untie
from kvmha.stack.vms.actions.leases import lockspace
from kvmha.stack.vms.files.tasks.lock import refuse_busy, vm_locks
from kvmha.stack.vms.libvirt import configuration, desired, format_conf, selinux, virtlockd
from kvmha.stack.vms.libvirt.client import SYSTEM, Libvirt


def plan_lockspace(spec: ClusterSpec) -> Plan:
    """Plan to create or move the lockspace; raise Refused while another move is under way."""
    if (new := spec.lockspace) is None:
        return Plan()
    old = _former_filesystems(spec)
    for filesystem in old:
        if _moving(filesystem).exists():
            hint = f"finish that first: set libvirt.lockspace: {filesystem.name}, and run {DEPLOY}"
            raise Refused(f"the disk leases are still moving to {filesystem.name}", hint=hint)
    if old:
        mounts = ", ".join(filesystem.mount for filesystem in old)
        return Plan((Change.between("leases:filesystem", mounts, new.mount, Disruption.RELOAD),))
    address = f"folder:{_folder(new)}"
    if not (_is_mounted(new) and lockspace.is_in_use(_folder(new)) and _folder(new).is_dir()):
        return Plan((Change(Action.CREATE, address, None, "for virtlockd's leases"),))
    if _moving(new).exists() or files.is_append_only(_folder(new)):
        return Plan()
    return Plan((Change(Action.RUN, address, None, "make it append-only"),))


def apply_lockspace(runner: Runner, spec: ClusterSpec) -> None:
    """Create the lockspace directory, and replace any former one with a symlink to it."""
    if (new := spec.lockspace) is None:
        return
    if not _is_mounted(new):
        raise KvmhaError(
            f"cannot create the lockspace: {new.mount} is not mounted here",
            hint=f"check that resource fs-{new.name} is started: crm_mon -1r",
        )
    lockspace.make(_folder(new))
    selinux.apply_labels(runner, spec)
    for old in _former_filesystems(spec):
        for node in spec.nodes:
            files.write(_moving(new) / node.name, "")
        _add_constraints(runner, spec, old, new)
        lockspace.forward(_folder(old), _folder(new))
    if not _moving(new).exists():
        files.set_append_only(_folder(new), True)


def plan_host(spec: ClusterSpec, node: str) -> Plan:
    """Plan the switch of this host, ``node``, to the new lockspace, if that is still due."""
    if (new := spec.lockspace) is None or "libvirt" in spec.as_found:
        return Plan()
    if old := _configured(spec):
        is_due = _is_mounted(old)
    elif _is_mounted(new) and _moving(new).exists():
        is_behind = any(path.parent != _folder(new) for path in virtlockd.held())
        is_due = is_behind or node in _pending_hosts(spec, new) or _is_complete(spec, new)
    else:
        is_due = bool(_former_filesystems(spec)) and bool(files.read(desired.LOCKD_CONF))
    if not is_due:
        return Plan()
    text = f"move the disk leases to {new.mount}; libvirt restarts, and VMs keep running"
    change = Change(Action.RUN, "leases:host", None, text, Disruption.RELOAD)
    cancelled = (line for folder in _folders_of_guests(spec) for line in refuse_busy(folder))
    return Plan((change,), impact=tuple(cancelled))


def apply_host(runner: Runner, spec: ClusterSpec, node: str, service: str) -> None:
    """Switch libvirt's daemon ``service`` and the running guests to the new lockspace."""
    if (new := spec.lockspace) is None:
        return
    folder = _folder(new)
    if _former_filesystems(spec) or not (_is_mounted(new) and lockspace.is_in_use(folder)):
        hint = f"{DEPLOY}, or repeat the highstate on all nodes"
        raise KvmhaError(f"the lockspace has not moved to {new.mount} yet", hint=hint)
    files.write(_moving(new) / node, "")
    pacemaker.settle(runner, migration_time.to_settle(spec))
    selinux.label_beneath(runner, new.mount)
    old = [_folder(other) for other in _others(spec) if _folder(other).is_symlink()]
    # A guest that gets a lease while a snapshot has paused it cannot resume.
    with vm_locks(_folders_of_guests(spec), "a move of the disk leases"):
        text = files.read(desired.LOCKD_CONF) or ""
        files.write(desired.LOCKD_CONF, format_conf.edit(text, desired.lockd_settings(spec)))
        configuration.restart(runner, service)
        Libvirt(runner, SYSTEM).run("list", timeout=300)  # waits until it has registered the folder
        virtlockd.retake(old, folder)
    with files.opened(folder / "lock", "append") as stream:
        fcntl.flock(stream, fcntl.LOCK_EX)  # so that one of the hosts is the last
        files.set_append_only(folder, False)  # another host may just have ended the move
        lockspace.prune(folder)
        if _is_complete(spec, new, but=node):
            untie(runner, "the VMs", _constraint_ids(runner))
            for former in old:
                lockspace.forget(former)
            files.remove_folder(_moving(new))
            files.set_append_only(folder, True)
        files.remove(_moving(new) / node)


def _folders_of_guests(spec: ClusterSpec) -> list[str]:
    running = virtlockd.guest_names()
    return [spec.folder_of(vm) for vm in with_current_filesystems(spec).vms if vm.name in running]


def _add_constraints(runner: Runner, spec: ClusterSpec, *filesystems: Filesystem) -> None:
    """Add constraints that let VMs run only where all ``filesystems`` are mounted.

    During the move, a host may need either the old or the new one.
    """
    known = set(parse(pacemaker.require_cib(runner)).xpath("configuration//primitive/@id"))
    vms = sorted(known.intersection(vm.resource for vm in spec.vms))
    pairs = (after(vm, it.resource, f"leases-{it.name}") for vm in vms for it in filesystems)
    tie(runner, [it for pair in pairs for it in pair])


def _constraint_ids(runner: Runner) -> set[str]:
    ids = parse(pacemaker.require_cib(runner)).xpath("configuration/constraints/*/@id")
    return {it for it in ids if it.startswith(LEASE_TIES)}


def _configured(spec: ClusterSpec) -> Filesystem | None:
    texts = files.read(desired.QEMU_CONF), files.read(desired.LOCKD_CONF)
    return desired.former_lockspace(spec, desired.Observed(*texts))


def _is_complete(spec: ClusterSpec, new: Filesystem, but: str = "") -> bool:
    is_awaited = _pending_hosts(spec, new) - {but} or lockspace.has_old_leases(_folder(new))
    return not is_awaited and _moving(new).exists()  # another host may just have ended the move


def _pending_hosts(spec: ClusterSpec, new: Filesystem) -> set[str]:
    return {node.name for node in spec.nodes if (_moving(new) / node.name).exists()}


def _former_filesystems(spec: ClusterSpec) -> list[Filesystem]:
    others = [] if "libvirt" in spec.as_found else _others(spec)
    return [other for other in others if lockspace.is_in_use(_folder(other))]


def _others(spec: ClusterSpec) -> list[Filesystem]:
    return [it for it in spec.storage.lease_filesystems if it != spec.lockspace and _is_mounted(it)]


def _folder(filesystem: Filesystem) -> Path:
    return Path(desired.lockspace(filesystem.mount))


def _moving(filesystem: Filesystem) -> Path:
    return _folder(filesystem) / "moving"


def _is_mounted(filesystem: Filesystem) -> bool:
    return host.type_at(filesystem.mount) == filesystem.type
