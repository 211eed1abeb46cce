"""Validation rules for fencing, SBD, and the cluster properties that fencing depends on."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from kvmha.core.errors import Problem
from kvmha.core.typed_values import duration_of
from kvmha.core.values import SECOND, ZERO, boolean, duration, whole_seconds
from kvmha.model import timeouts
from kvmha.model.cib.resources import Resource
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import repeated, sbd_devices
from kvmha.model.rules import objects_rule, rule
from kvmha.model.storage import SHARED
from kvmha.stack.resources.fencing import for_dead_hosts
from kvmha.stack.resources.rules.objects import Objects, value_of

_WATCHDOG_LEAST = timedelta(seconds=5)
_WATCHDOG_MOST = timedelta(seconds=600)
_WATCHDOG = "fencing.sbd.watchdog_timeout"
_STACKED = ("/dev/md", "/dev/drbd")


@rule("fencing.sbd.devices")
def sbd_devices_are_at_most_three(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse more than three SBD devices (sbd(8)).

    Two devices are allowed, but give no redundancy. A node that loses one of them keeps running,
    but can no longer be fenced.
    """
    count = len(spec.fencing.disks)
    if count > 3:
        hint = "use one disk, or three on independent storage"
        yield Problem(
            "fencing.sbd.devices",
            f"{count} devices are listed, but SBD supports at most 3",
            hint,
            "SBD_DEVICE_COUNT",
        )


@rule()
def sbd_devices_differ(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse duplicate SBD devices: listing a disk twice adds no redundancy (sbd(8))."""
    devices = ((place, "", device) for place, device in sbd_devices(spec))
    yield from repeated(devices, hint="specify another disk", code="SBD_DEVICE_DUPLICATE")


@rule()
def sbd_devices_are_bare(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse MD and DRBD devices for SBD: all nodes must write to the same disk.

    Source: SUSE's administration guide, "Storage protection and SBD", requirements.
    """
    for place, device in sbd_devices(spec):
        if device.startswith(_STACKED):
            message = f"{device} is an MD or DRBD device"
            yield Problem(place, message, "use a plain shared disk for SBD", "SBD_STACKED")


@rule("fencing.sbd.devices", "nodes", "corosync.quorum.device.model")
def diskless_sbd_has_a_majority(spec: ClusterSpec) -> Iterator[Problem]:
    """Require at least three nodes, or a qdevice, for diskless SBD.

    Source: SUSE's administration guide, "Setting up diskless SBD". A node resets itself when it
    loses quorum, which never happens with ``two_node``.
    """
    if spec.fencing.diskless and len(spec.nodes) < 3 and not spec.corosync.quorum.device.model:
        message = (
            "diskless SBD needs at least 3 nodes or a qdevice; the number of nodes is "
            f"{len(spec.nodes)}"
        )
        hint = "add a shared disk, a node, or a qdevice (corosync.quorum.device)"
        yield Problem("fencing.sbd.devices", message, hint, "DISKLESS_WITHOUT_MAJORITY")


@rule("fencing.sbd", "fencing.sbd.devices", "corosync.quorum.device", _WATCHDOG)
def watchdog_outlasts_the_qdevice(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a watchdog timeout longer than the qdevice's ``sync_timeout`` for diskless SBD.

    Source: SUSE's administration guide, "Setting up diskless SBD", and `crm cluster health sbd`.
    After a membership change, the quorum decision can take up to ``sync_timeout``.
    """
    derived = timeouts.derive(spec)
    if spec.fencing.diskless and derived.sync_timeout >= derived.watchdog:
        wait = duration(derived.sync_timeout)
        most = duration(max(derived.watchdog - timeouts.SYNC_MARGIN, SECOND))
        message = (
            f"{duration(derived.watchdog)} is not longer than the qdevice's sync_timeout of {wait}"
        )
        hint = (
            f"set it to {duration(derived.sync_timeout + timeouts.SYNC_MARGIN)}, or set "
            f"corosync.quorum.device.sync_timeout to {most}"
        )
        yield Problem(_WATCHDOG, message, hint, "WATCHDOG_BEFORE_QDEVICE")


@rule("fencing.sbd.watchdog_timeout")
def watchdog_timeout_is_sane(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a watchdog timeout in whole seconds, from 5 (the default of sbd) to 600.

    Source: sbd(8), ``-1 N`` in seconds. With less, slow storage gets healthy nodes fenced. With
    more, VMs take too long to recover, and hardware watchdogs reach their limit.
    """
    if spec.fencing.sbd is None:
        return
    timeout = spec.fencing.sbd.watchdog_timeout
    place = "fencing.sbd.watchdog_timeout"
    if not _WATCHDOG_LEAST <= timeout <= _WATCHDOG_MOST:
        hint = f"use a value from {duration(_WATCHDOG_LEAST)} to {duration(_WATCHDOG_MOST)}"
        yield Problem(place, f"{duration(timeout)} is out of range", hint, "WATCHDOG_TIMEOUT")
    elif timeout % SECOND:
        message = f"{duration(timeout)} is not a whole number of seconds"
        hint = f"set it to {whole_seconds(timeout)}s"
        yield Problem(place, message, hint, "WATCHDOG_TIMEOUT")


@rule("cib.properties")
def fencing_stays_on(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse to disable fencing: DLM's ``controld`` does not start without it."""
    for name in ("stonith-enabled", "fencing-enabled"):
        value = spec.cib.property(name)
        if value is not None and not _is_true(value):
            hint = "remove this property: without fencing, a VM can run on two nodes at once"
            yield Problem(f"cib.properties.{name}", "fencing must be enabled", hint, "FENCING_OFF")


@rule("cib.properties")
def quorum_is_heeded(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse ``no-quorum-policy`` ignore and suicide, which Pacemaker calls obsolete."""
    policy = spec.cib.property("no-quorum-policy")
    if str(policy).lower() in ("ignore", "suicide"):
        hint = "remove this property: the default, freeze, suits cluster filesystems"
        message = f"{policy!r} is unsafe when a node loses quorum"
        yield Problem("cib.properties.no-quorum-policy", message, hint, "QUORUM_IGNORED")


@objects_rule("cib.properties", "cib.resources[].params", "cib.resources[].agent")
def cluster_filesystems_freeze(objects: Objects) -> Iterator[Problem]:
    """Refuse ``no-quorum-policy`` stop and demote with a cluster filesystem.

    Source: SUSE's administration guide, "Global Cluster Options". DLM waits for quorum, so the
    unmount hangs, the stop fails, and the node is fenced. The policy ``freeze`` avoids this,
    because Pacemaker then stops nothing and waits for quorum as well.
    """
    policy = str(objects.cib.property("no-quorum-policy")).lower()
    shared = [placed.place for placed in objects.all if _is_shared(objects, placed.resource)]
    if policy in ("stop", "demote") and shared:
        message = f"{policy!r} cannot stop resources that wait for DLM ({shared[0]})"
        hint = "remove this property to use the default, freeze"
        yield Problem("cib.properties.no-quorum-policy", message, hint, "QUORUM_WITHOUT_FREEZE")


@objects_rule("cib.resources[].agent", "cib.resources[].template", "cib.resources[].meta")
def fencing_is_enabled(objects: Objects) -> Iterator[Problem]:
    """Require at least one fencing device that is not stopped: recovery waits for fencing.

    Source: Pacemaker Explained, "Fencing": a device whose target-role is Stopped is not used.
    """
    devices = [
        placed
        for placed in objects.all
        if objects.agent(placed.resource).startswith("stonith:")
        and placed.resource.id not in for_dead_hosts(objects.spec)
    ]
    roles = {str(value_of(placed.resource.meta, "target-role")).lower() for placed in devices}
    if roles == {"stopped"}:
        message = "every fencing device has the target-role Stopped"
        hint = "remove target-role: without fencing, nothing is recovered"
        yield Problem(f"{devices[0].place}.meta.target-role", message, hint, "FENCING_STOPPED")


@rule("cib.properties", "nodes", "corosync.token", "corosync.consensus", _WATCHDOG)
def fencing_has_time(spec: ClusterSpec) -> Iterator[Problem]:
    """Require a ``stonith-timeout`` at least as long as fencing takes.

    Source: ``kvmha.model.timeouts``, which follows `crm cluster health sbd`.
    """
    derived = timeouts.derive(spec)
    least = duration(derived.stonith_timeout)
    for name in ("stonith-timeout", "fencing-timeout"):
        configured = duration_of(spec.cib.property(name))
        if configured is not None and configured < derived.stonith_timeout:
            message = f"{duration(configured)} is less than the {least} that fencing takes"
            hint = (
                f"remove this property to use the default, {timeouts.stonith_timeout_formula(spec)}"
            )
            yield Problem(f"cib.properties.{name}", message, hint, "FENCING_TIMEOUT_SHORT")


@rule("cib.properties", "fencing.sbd", "fencing.sbd.devices")
def watchdog_alone_does_not_fence(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a non-zero ``stonith-watchdog-timeout`` except with diskless SBD.

    Source: SUSE's administration guide, "Setting up SBD with devices": unset or 0. Otherwise a
    node counts as fenced after that time, even if it has not read its poison pill. Without SBD,
    Pacemaker exits (lib/common/watchdog.c).
    """
    for name, value in _watchdog_timeouts(spec):
        if not spec.fencing.diskless and duration_of(value) != ZERO:
            message = f"{value} is only valid with diskless SBD"
            hint = "remove this property, or set it to 0"
            yield Problem(f"cib.properties.{name}", message, hint, "WATCHDOG_FENCING")


@rule("cib.properties", "fencing.sbd", "fencing.sbd.devices", _WATCHDOG)
def watchdog_fencing_has_time(spec: ClusterSpec) -> Iterator[Problem]:
    """Refuse a ``stonith-watchdog-timeout`` below twice the watchdog timeout with diskless SBD.

    Source: Pacemaker Explained, ``stonith-watchdog-timeout``; -1 selects twice the watchdog
    timeout. With 0, a lost node would never count as fenced.
    """
    sbd = spec.fencing.sbd
    for name, value in _watchdog_timeouts(spec):
        if str(value).strip() == "-1":
            continue
        time = duration_of(value) or ZERO
        if sbd and spec.fencing.diskless and time < 2 * sbd.watchdog_timeout:
            message = (
                f"{value} is less than the {duration(2 * sbd.watchdog_timeout)} that watchdog "
                "fencing takes"
            )
            hint = "remove this property to use the default, 2 * watchdog_timeout"
            yield Problem(f"cib.properties.{name}", message, hint, "WATCHDOG_FENCING_SHORT")


def _watchdog_timeouts(spec: ClusterSpec) -> Iterator[tuple[str, str | int | bool]]:
    for name in ("stonith-watchdog-timeout", "fencing-watchdog-timeout"):
        value = spec.cib.property(name)
        if value is not None:
            yield name, value


def _is_shared(objects: Objects, resource: Resource) -> bool:
    if not objects.agent(resource).endswith(":Filesystem") or resource.kind == "template":
        return False
    kind = objects.parameter(resource, "fstype")
    # OCFS2's classic stack has a lock manager of its own, which does not wait for our quorum.
    of_its_own = kind == "ocfs2" and objects.spec.storage.ocfs2.stack == "o2cb"
    return kind in SHARED and not of_its_own


def _is_true(value: str | int | bool) -> bool:
    try:
        return boolean(value)
    except ValueError:
        return False
