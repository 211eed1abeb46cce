"""OCFS2 mounted by the system itself, where there is no Pacemaker to do it."""

from __future__ import annotations

from kvmha.core import files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.runner import Runner
from kvmha.model.storage import Filesystem
from kvmha.model.storage_part import HasStorage, StoragePart
from kvmha.stack.host import format_fstab as fstab
from kvmha.stack.host import host
from kvmha.stack.storage import storage
from kvmha.stack.storage.ocfs2 import desired_flushes, flushes

FSTAB = "/etc/fstab"
_HINT = "check that the cluster is online (o2cb.online) and the disk is formatted; see dmesg"


def line(filesystem: Filesystem) -> str:
    """Return the line of fstab: after the network and the cluster stack are up."""
    first = desired_flushes.options(filesystem)
    late = ("_netdev", "x-systemd.requires=o2cb.service")
    options = ",".join(filter(None, (*first, filesystem.options, *late)))
    return f"{filesystem.device} {filesystem.mount} {filesystem.type} {options} 0 0"


def plan(spec: HasStorage, name: str, *, mounted: bool, path: str = FSTAB) -> Plan:
    """Return what makes filesystem ``name`` mounted here, now and at boot, or not mounted.

    Raises KvmhaError for a cluster with Pacemaker, which mounts by itself, and when something
    else is mounted there.
    """
    filesystem = storage.of_kind(spec, name, ("ocfs2",))
    if not isinstance(spec, StoragePart):
        hint = "start or stop the resource fs-" + filesystem.name
        raise KvmhaError(f"the mount {filesystem.mount} is managed by Pacemaker", hint=hint)
    text = files.read(path) or ""
    changes = list(fstab.diff(text, filesystem.mount, line(filesystem) if mounted else None))
    current = host.mounts().get(filesystem.mount)
    if current and current["type"] != filesystem.type:
        hint = "unmount it, or choose another mount point"
        raise KvmhaError(
            f"{current['device']} ({current['type']}) is already mounted at {filesystem.mount}",
            hint=hint,
        )
    if mounted and not current:
        changes.append(Change(Action.RUN, f"mount:{filesystem.mount}", None, filesystem.device))
    if mounted:
        changes += flushes.remounts(filesystem)
    if current and not mounted:
        cost = Disruption.RESOURCE_RESTART
        changes.append(
            Change(Action.DELETE, f"mount:{filesystem.mount}", current["device"], None, cost)
        )
    return Plan(tuple(changes), f"{text}{current}")


def apply(
    runner: Runner,
    spec: HasStorage,
    name: str,
    expect: str | None = None,
    *,
    mounted: bool,
    path: str = FSTAB,
) -> Plan:
    """Do what ``plan`` found. Raises StalePlan when the plan is not the expected one."""
    todo = plan(spec, name, mounted=mounted, path=path)
    todo.refuse_stale(expect)
    filesystem = storage.of_kind(spec, name, ("ocfs2",))
    for change in todo.changes:
        if change.address.startswith("fstab:"):
            text = files.read(path) or ""
            files.write(
                path, fstab.changed(text, filesystem.mount, line(filesystem) if mounted else None)
            )
            runner.run(["systemctl", "daemon-reload"])
        elif change.address.startswith("remount:"):
            flushes.remount(runner, filesystem)
        elif mounted:
            files.make_folder(filesystem.mount)
            runner.run(["mount", filesystem.mount], timeout=300, hint=_HINT)
        else:
            hint = f"list the processes that use it: fuser -vm {filesystem.mount}"
            runner.run(["umount", filesystem.mount], timeout=300, hint=hint)
    return todo
