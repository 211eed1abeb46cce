"""OCFS2 on this node and on the shared disks."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import files
from kvmha.core.errors import CommandFailed
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.model.storage import Filesystem
from kvmha.model.storage_part import HasStorage
from kvmha.stack.disks import blockdev
from kvmha.stack.host import host, kernel
from kvmha.stack.storage import storage
from kvmha.stack.storage.ocfs2 import desired
from kvmha.stack.storage.ocfs2 import format as ocfs2_format
from kvmha.stack.storage.ocfs2.format import Volume

_ROOT = Path("/")


def plan_format(runner: Runner, spec: HasStorage, name: str) -> Plan:
    """Return what is needed for filesystem ``name`` to be on its disk. Changes nothing."""
    filesystem = storage.to_make(spec, name, ("ocfs2",))
    return desired.plan_format(spec, filesystem, _observe(runner, spec, filesystem.device))


def apply_format(
    runner: Runner,
    spec: HasStorage,
    name: str,
    expect: str | None = None,
    prepare: Callable[[Runner], None] | None = None,
) -> Plan:
    """Make filesystem ``name``. To be run on one node, for the whole cluster.

    ``prepare`` readies the kernel, by default with ``ready_kernel`` under Pacemaker; on the
    classic stack that is ``o2cb``'s. While mkfs runs the disk carries a note of ours
    in its last MiB, outside the volume: whoever plans next knows that what is there is the rest
    of this run. Raises KvmhaError when the volume that is read back
    is not the wanted one; StalePlan when the plan is not the expected one.
    """
    filesystem = storage.to_make(spec, name, ("ocfs2",))
    planned = desired.plan_format(spec, filesystem, _observe(runner, spec, filesystem.device))
    planned.refuse_stale(expect)
    if not planned:
        return planned
    with blockdev.held(filesystem.device) as disk:
        observed = _observe(runner, spec, disk.path)
        plan = desired.plan_format(spec, filesystem, observed)
        plan.refuse_stale(planned.digest)
        if plan:
            _carry_out(runner, spec, filesystem, disk, plan, observed=observed, prepare=prepare)
    return plan


def _carry_out(
    runner: Runner,
    spec: HasStorage,
    filesystem: Filesystem,
    disk: blockdev.Held,
    plan: Plan,
    *,
    observed: desired.ObservedVolume,
    prepare: Callable[[Runner], None] | None,
) -> None:
    def run(argv: Sequence[str], timeout: float, hint: str = "") -> None:
        runner.run(storage.on_disk(argv, filesystem.device, disk), timeout=timeout, hint=hint)

    change = plan.changes[0]
    if change.address.endswith(":stack"):
        run(desired.restamp(spec, filesystem), 300)
    elif change.address == f"ocfs2:{filesystem.device}":
        if prepare or spec.storage.ocfs2.stack == desired.PCMK:
            (prepare or ready_kernel)(runner)
        storage.carry_out(
            runner,
            plan,
            desired.desired_filesystem(spec, filesystem),
            disk,
            desired.mkfs(spec, filesystem, observed.size),
            observed=desired.judged(spec, filesystem, observed),
            is_there=lambda: _is_whole(spec, filesystem, inspect(runner, disk.path)),
        )
    blockdev.leave_note(disk.path)
    if plan.changes[-1].address.endswith(":slots"):
        hint = "the cluster stack must be online: start dlm (for pcmk) or o2cb"
        run(desired.add_slots(filesystem), 600, hint)


def _is_whole(spec: HasStorage, filesystem: Filesystem, volume: Volume | None) -> bool:
    return volume is not None and desired.ours(spec, filesystem, volume) and volume.whole


def _observe(runner: Runner, spec: HasStorage, device: str) -> desired.ObservedVolume:
    disk = storage.observe(runner, device)
    volume, inspected = None, True
    if any(signature.type == "ocfs2" for signature in disk.signatures):
        try:
            volume = inspect(runner, device)
        except CommandFailed as error:
            if error.returncode != 127:
                raise
            inspected = False
    online = kernel.is_online(spec.storage.ocfs2.stack, spec.cluster.name)
    return desired.ObservedVolume(**vars(disk), volume=volume, inspected=inspected, online=online)


def inspect(runner: Runner, device: str) -> Volume | None:
    """Return the OCFS2 volume on ``device``, None where there is none. Reads only."""
    done = runner.run(
        ["debugfs.ocfs2", device],
        stdin=ocfs2_format.COMMANDS,
        ok=None,
        hint="install ocfs2-tools",
    )
    return ocfs2_format.parse(done.stdout)


def ready_kernel(runner: Runner, root: Path = _ROOT) -> None:
    """Load OCFS2 with its plugin for Pacemaker, and make that the stack of this node."""
    kernel.load(runner, desired.MODULES, root)
    if kernel.stack(root) != desired.PCMK:
        kernel.set_stack(desired.PCMK, root)


def plan_stack(config: str, root: Path = _ROOT) -> Plan:
    """Return what makes this node able to mount; ``config`` is the path of o2cb's settings."""
    loadable = [name for name in desired.MODULES if kernel.needs_loading_at_boot(name, root)]
    observed = desired.ObservedStack(
        modules_file=files.read(files.below(root, desired.MODULES_FILE)),
        missing=tuple(name for name in desired.MODULES if not kernel.has(name, root)),
        loadable=tuple(loadable),
        stack=kernel.stack(root),
        o2cb=files.read(files.below(root, config)),
    )
    return desired.plan_stack(observed, config)


def apply_stack(runner: Runner, config: str, expect: str | None = None, root: Path = _ROOT) -> Plan:
    """Do what ``plan_stack`` found; mounts nothing. Raises StalePlan."""
    plan = plan_stack(config, root)
    plan.refuse_stale(expect)
    if not plan:
        return plan
    ready_kernel(runner, root)
    for change in plan.changes:
        if change.address == f"file:{desired.MODULES_FILE}":
            files.write(files.below(root, desired.MODULES_FILE), change.new)
    host.write_settings(config, plan.changes, root)
    return plan


def status(runner: Runner, spec: HasStorage) -> dict[str, Any]:
    """Return what every filesystem is like, seen from this node.

    Keys: ``stack`` (empty: OCFS2 is not loaded) and ``filesystems`` {name: {device, formatted,
    label, cluster, slots, mounted (here), mounted_by (node numbers), error}}.
    """

    def describe(filesystem: Filesystem, volume: Volume) -> dict[str, Any]:
        return {
            "formatted": _is_whole(spec, filesystem, volume),
            "label": volume.label,
            "cluster": volume.cluster,
            "slots": volume.slots,
            "mounted_by": list(volume.mounted),
        }

    statuses = storage.status(spec, "ocfs2", partial(inspect, runner), describe)
    return {"stack": kernel.stack(), "filesystems": statuses}
