"""Configures SBD on this node, initializes the shared SBD disks, and reports their status."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

from kvmha.core import consent, files
from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Change, Plan
from kvmha.core.runner import Runner
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import LOST
from kvmha.stack.disks import blockdev, disk_io, format_sbd, openers, owners
from kvmha.stack.fencing import desired_sbd, desired_watchdog, watchdog, watchdog_wait
from kvmha.stack.host import host, kernel, services

_ROOT = Path("/")


def plan_node(runner: Runner, spec: ClusterSpec, config: str, root: Path = _ROOT) -> Plan:
    """Plan this node's SBD settings, watchdog and service; ``config`` is sbd's sysconfig file."""
    plan = Plan.joined(_plans(runner, spec, config, root))
    return (
        plan.noted(*watchdog_wait.plan(runner, spec, root))
        if _changes_watchdog_timeout(plan)
        else plan
    )


def apply_node(
    runner: Runner, spec: ClusterSpec, config: str, expect: str | None = None, root: Path = _ROOT
) -> Plan:
    """Write sbd's settings, drop-in and module list, load the watchdog module, and enable sbd.

    A longer watchdog timeout is written only after ``stonith-watchdog-timeout`` has been raised.
    Starts and stops nothing: sbd starts and stops with corosync. Raises KvmhaError if the watchdog
    device is still missing, and StalePlan if the plan's digest is not ``expect``.
    """
    ours, unit = _plans(runner, spec, config, root)
    plan = Plan.joined((ours, unit))
    plan.refuse_stale(expect)
    if not plan:
        return plan
    # The watchdog comes first: settings that name a missing one would keep sbd from starting.
    rule = [
        change for change in ours.changes if change.address.endswith(desired_watchdog.RULE_FILE)
    ]
    _write_files((change for change in rule if change.new), root)
    addresses = {change.address for change in ours.changes}
    if (sbd := spec.fencing.sbd) and addresses & {desired_sbd.LOAD, desired_sbd.NAME_WATCHDOG}:
        watchdog.provide(runner, sbd, watchdog.device(sbd, root), root)
    if _changes_watchdog_timeout(plan):
        watchdog_wait.apply(runner, spec, root)
    host.write_settings(config, ours.changes, root)
    if desired_sbd.DROPIN in _write_files(ours.changes, root):
        runner.run(["systemctl", "daemon-reload"])
    for change in unit.changes:  # without --now: sbd refuses to be stopped by hand
        runner.run(["systemctl", change.new, "sbd"])
    return plan


def _changes_watchdog_timeout(plan: Plan) -> bool:
    """Return True if ``plan`` changes an existing ``SBD_WATCHDOG_TIMEOUT``."""
    where = ":SBD_WATCHDOG_TIMEOUT"
    return any(change.old and change.address.endswith(where) for change in plan.changes)


def _plans(runner: Runner, spec: ClusterSpec, config: str, root: Path) -> tuple[Plan, Plan]:
    running = services.show(runner, ["sbd", "pacemaker"])
    observed = _observe(spec, config, root, running=any(up(state) for state in running.values()))
    service = services.Unit("sbd", enabled=spec.fencing.sbd is not None)
    return desired_sbd.plan_node(spec, observed, config), services.plan(runner, [service])


def up(state: tuple[str, str, str]) -> bool:
    """Return True if a unit's ``state``, from ``services.show``, is active or in transition."""
    return state[1] in ("active", "activating", "reloading", "deactivating")


def _observe(
    spec: ClusterSpec, config: str, root: Path, *, running: bool
) -> desired_sbd.ObservedNode:
    sbd = spec.fencing.sbd
    module = sbd.watchdog_module if sbd else ""
    device = watchdog.device(sbd, root) if sbd else ""
    return desired_sbd.ObservedNode(
        config=files.read(files.below(root, config)),
        dropin=files.read(files.below(root, desired_sbd.DROPIN)),
        modules_file=files.read(files.below(root, desired_sbd.MODULES_FILE)),
        has_module=bool(module) and kernel.has(module, root),
        has_watchdog=sbd is not None and files.below(root, device).exists(),
        running=running,
        watchdog=device,
        drivers=watchdog.drivers(root),
        rule_file=files.read(files.below(root, desired_watchdog.RULE_FILE)),
    )


def _write_files(changes: Iterable[Change], root: Path) -> set[str]:
    """Apply the changes that write or remove an entire file; return the paths of these files."""
    written = set()
    for change in changes:
        if not change.address.startswith("file:"):
            continue
        path = change.address.removeprefix("file:")
        if change.new is None:
            files.remove(files.below(root, path))
        else:
            files.write(files.below(root, path), change.new)
        written.add(path)
    return written


# --- the shared disks --------------------------------------------------------------------------


def plan_devices(
    runner: Runner, spec: ClusterSpec, taken: Mapping[str, blockdev.Held] | None = None
) -> Plan:
    """Plan to write a header to each SBD disk that needs one.

    Raises Refused if the consent to overwrite a disk is missing. Raises KvmhaError if a disk is
    unreadable, unless sbd runs here and can work without that disk. ``taken`` has the disks that
    this run has already opened exclusively. They are read by their kernel device names.
    """
    owners.refuse_doubled(spec, *spec.fencing.disks)
    observed = _observe_devices(runner, spec, taken or {})
    asked = any(disk.header or disk.error for disk in observed.values())
    running = asked and runs(runner)
    return desired_sbd.plan_devices(spec, observed, running=running)


def apply_devices(runner: Runner, spec: ClusterSpec, expect: str | None = None) -> Plan:
    """Write the missing SBD headers. Run this on one node, for the whole cluster.

    Existing data on a disk is wiped first, which requires consent in the pillar. ``sbd create``
    does not clear the space between its slots, and old data there would be mistaken for the slots
    of other nodes. A disk counts as initialized once it has a header, which sbd writes first.
    """
    planned = plan_devices(runner, spec)
    planned.refuse_stale(expect)
    with ExitStack() as stack:
        disks = {
            device: stack.enter_context(blockdev.held(device))
            for device in map(desired_sbd.device_of, planned.changes)
        }
        if disks:
            plan_devices(runner, spec, disks).refuse_stale(planned.digest)
        for disk in disks.values():
            blockdev.wipe(runner, disk, consent.owner(spec.cluster.name))
            create(runner, disk.path, desired_sbd.header(spec))
    return planned


def create(runner: Runner, device: str, timeouts: format_sbd.Timeouts) -> None:
    """Run ``sbd create`` on ``device``, overwriting any content with a header and empty slots."""
    numbers = {
        "-1": timeouts.watchdog,
        "-2": timeouts.allocate,
        "-3": timeouts.loop,
        "-4": timeouts.msgwait,
    }
    options = [argument for key, value in numbers.items() for argument in (key, str(value))]
    runner.run(["sbd", "-d", device, *options, "create"], timeout=300)


def allocate(runner: Runner, device: str, nodes: Iterable[str]) -> None:
    """Give each of ``nodes`` a slot on ``device``, unless it has one."""
    for node in nodes:
        runner.run(["sbd", "-d", device, "allocate", node])


def is_watched(device: str) -> bool:
    """Return True if sbd on this node has ``device`` open."""
    return " sbd (pid " in openers.opener(device, patience=0)


def _observe_devices(
    runner: Runner, spec: ClusterSpec, taken: Mapping[str, blockdev.Held]
) -> dict[str, desired_sbd.ObservedDevice]:
    observed = {}
    for device in spec.fencing.disks:
        path = taken[device].path if device in taken else device
        try:
            observed[device] = _observe_device(runner, spec, path)
        except (KvmhaError, OSError) as error:
            observed[device] = desired_sbd.ObservedDevice(error=_why(device, error))
    return observed


def _observe_device(runner: Runner, spec: ClusterSpec, device: str) -> desired_sbd.ObservedDevice:
    signatures = blockdev.probe(runner, device)
    header, slots = read_header(device)
    others = set(slots) - {node.name for node in spec.nodes}
    is_noted = blockdev.read_note(device) == consent.owner(spec.cluster.name)
    known = is_noted or f'name="cluster-name" value="{spec.cluster.name}"' in host.cib()
    serves = (bool(others) or not known) and is_watched(device)
    # While kvmha keeps the cluster stopped, no running sbd shows that this is the cluster's disk.
    serves |= is_noted and services.is_masked("corosync")
    return desired_sbd.ObservedDevice(
        signatures,
        header,
        slots,
        blockdev.in_use(device),
        serves=serves,
        known=known or serves,
        stamp=partial(blockdev.stamp, device),
    )


def read_header(device: str) -> tuple[format_sbd.Header | None, dict[str, str]]:
    """Return the SBD header of ``device``, and each node's slot message. Runs no command."""
    disk_io.require(device)
    return blockdev.read_sbd(device)


def read_disk(device: str) -> tuple[format_sbd.Header, dict[str, str]]:
    """Return the SBD header and slot messages of ``device``; raise KvmhaError without a header."""
    header, slots = read_header(device)
    if header is None:
        raise KvmhaError(f"{device} has no SBD header")
    return header, slots


def free_slot(device: str, node: str) -> None:
    """Zero the SBD slot and mailbox of ``node``, which must be down.

    sbd has no command for this. An empty slot between used ones does no harm, because sbd searches
    all slots for a node's name (``slot_lookup`` in sbd-md.c).
    """
    header, _ = read_disk(device)
    offsets = format_sbd.slot_offsets(disk_io.read(device, 0, header.length), header)
    if node in offsets:
        disk_io.write_sectors(device, offsets[node], bytes(2 * header.sector_size))


def unprepared(spec: ClusterSpec) -> list[str]:
    """Return the disk problems that would keep sbd from starting; empty if enough are ready."""
    missing = [reason for device in spec.fencing.disks if (reason := _unprepared(device, spec))]
    ready = len(spec.fencing.disks) - len(missing)
    return missing if spec.fencing.level(ready) == LOST else []


def _unprepared(device: str, spec: ClusterSpec) -> str:
    try:
        header, _ = read_header(device)
    except (KvmhaError, OSError) as error:
        return _why(device, error)
    if header and header.timeouts == desired_sbd.header(spec):
        return ""
    return f"{device} has no SBD header of this cluster yet: {spec.nodes[0].name} writes it"


def status(runner: Runner, spec: ClusterSpec) -> dict[str, Any]:
    """Return the status of sbd, its disks and the watchdog, as seen from this node.

    Keys: ``mode`` (disk, diskless, or off without SBD), ``level`` of the disks (ok; degraded: some
    are missing, but fencing works; lost: fencing does not work), ``devices`` {device: {slots:
    {node: message}, timeouts, uuid, error}}, ``service`` {active, enabled}, ``watchdog`` {device,
    exists, identity}. A healthy node has the message ``clear`` on every device. Runs one command.
    """
    _, active, enabled = services.show(runner, ["sbd"])["sbd"]
    sbd = spec.fencing.sbd
    device = watchdog.device(sbd) if sbd else ""
    devices = {path: _device_status(path) for path in spec.fencing.disks}
    readable = sum(not view["error"] for view in devices.values())
    return {
        "mode": ("diskless" if spec.fencing.diskless else "disk") if sbd else "off",
        "level": spec.fencing.level(readable),
        "devices": devices,
        "service": {"active": active, "enabled": enabled in ("enabled", "enabled-runtime")},
        "watchdog": {
            "device": device,
            "exists": bool(device) and Path(device).exists(),
            "identity": watchdog.attribute(device, "identity"),
        },
    }


def _device_status(path: str) -> dict[str, Any]:
    empty: dict[str, Any] = {"slots": {}, "timeouts": {}, "uuid": "", "error": ""}
    try:
        header, slots = read_disk(path)
    except (KvmhaError, OSError) as error:
        return empty | {"error": _why(path, error)}
    return empty | {"slots": slots, "timeouts": vars(header.timeouts), "uuid": header.uuid}


def _why(path: str, error: KvmhaError | OSError) -> str:
    if isinstance(error, OSError):
        return f"{path} cannot be read: {error.strerror or error}"
    return error.message


def runs(runner: Runner) -> bool:
    """Tell whether sbd runs on this node."""
    return up(services.show(runner, ["sbd"])["sbd"])


# --- the test message --------------------------------------------------------------------------


def test(runner: Runner, spec: ClusterSpec, node: str) -> dict[str, str]:
    """Send SBD's harmless ``test`` message to ``node``, and check that the node reads it.

    Returns the message that is in the node's slot afterwards, by disk. ``clear`` means that the
    node's sbd has read and logged the test message. The call lasts as long as SBD's ``msgwait``
    timeout, since ``sbd message`` waits that long. Raises KvmhaError if there is no disk or no
    clear slot to send to, or if the message was not read.
    """
    if not spec.fencing.disks:
        raise KvmhaError(
            "cannot send a message: no SBD disk is configured",
            hint="use fencing.test to test the configured fencing",
        )
    _refuse_unread(_slots(spec, node), f"cannot send a message to {node}")
    disks = [argument for device in spec.fencing.disks for argument in ("-d", device)]
    limit = timeouts.derive(spec).msgwait.total_seconds() + 60
    runner.run(["sbd", *disks, "message", node, "test"], timeout=limit)
    slots = _slots(spec, node)
    _refuse_unread(slots, f"{node} has not read its message")
    return slots


def _slots(spec: ClusterSpec, node: str) -> dict[str, str]:
    return {device: read_header(device)[1].get(node, "missing") for device in spec.fencing.disks}


def _refuse_unread(slots: dict[str, str], problem: str) -> None:
    wrong = [
        f"its slot on {device} is {message}"
        for device, message in slots.items()
        if message != "clear"
    ]
    if wrong:
        hint = "run sbd.status on that node to check that sbd is running and can read the disk"
        raise KvmhaError(f"{problem}: {'; '.join(wrong)}", hint=hint)
