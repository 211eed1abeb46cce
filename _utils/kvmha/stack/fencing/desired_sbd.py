"""What SBD needs on a node and on its disks, and what is still missing of it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import field, replace

from kvmha.core import consent
from kvmha.core.consent import Objection, Signature, Stamp
from kvmha.core.errors import KvmhaError
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan, differences
from kvmha.core.secrets import fingerprint
from kvmha.core.values import boolean, whole_seconds
from kvmha.model import timeouts
from kvmha.model.cluster import ClusterSpec
from kvmha.model.fencing import DEGRADED
from kvmha.stack.disks.format_sbd import Header
from kvmha.stack.disks.format_sbd import Timeouts as OnDisk
from kvmha.stack.fencing import desired_watchdog as watchdog
from kvmha.stack.host import format_sysconfig as sysconfig

DROPIN = "/etc/systemd/system/sbd.service.d/kvmha.conf"
MODULES_FILE = "/etc/modules-load.d/kvmha-watchdog.conf"
LOAD = "kernel:module.load"
NAME_WATCHDOG = "udev:watchdog.name"
WATCHDOG = "SBD_WATCHDOG_DEV"
_OURS = "# Managed by kvmha.\n"
DISKS = "SBD_DEVICE"
TWO_DISKS = (
    "two SBD disks are not redundant: if one fails, nodes keep running but cannot be fenced "
    "through the other"
)
AT_START = "SBD_DELAY_START"  # right when sbd starts again, and no matter until then
_YES_NO = {"SBD_PACEMAKER", "SBD_DELAY_START"}


@immutable
class ObservedNode:
    """What was observed on a node. A file that does not exist is None.

    ``watchdog`` is the device that sbd is to use here, by default the pillar's; ``drivers`` has
    the kernel module of each watchdog.
    """

    config: str | None
    dropin: str | None
    modules_file: str | None
    has_module: bool
    has_watchdog: bool
    running: bool
    watchdog: str = ""
    drivers: Mapping[str, str] = field(default_factory=dict)
    rule_file: str | None = None


@immutable
class ObservedDevice:
    """What was observed of one of SBD's disks; ``error`` is why it cannot be read.

    ``serves`` tells whether sbd of this node has it open, so that it is this cluster's own;
    ``known``, whether it is that by any sign; ``stamp`` is what consent is bound to.
    """

    signatures: tuple[Signature, ...] = ()
    header: Header | None = None
    slots: Mapping[str, str] | None = None
    in_use: str = ""
    error: str = ""
    serves: bool = False
    known: bool = True
    stamp: Stamp = field(default=consent.unstamped, repr=False, compare=False)


def settings(spec: ClusterSpec, device: str = "") -> dict[str, str]:
    """Return the settings of sbd's configuration file; those not named are the user's.

    None where SBD is not used. Without devices SBD_DEVICE is taken out: sbd's start script
    takes any that is set for a device. ``device`` is this host's watchdog, by default the pillar's.

    SBD_DELAY_START is in seconds: a node that reboots fast must not join before the others
    have stopped waiting for its death (sbd(8)). ``1`` would mean yes, that is, msgwait.
    """
    sbd = spec.fencing.sbd
    if sbd is None:
        return {}
    derived = timeouts.derive(spec)
    delay = whole_seconds(derived.delay_start)
    return {
        DISKS: ";".join(sbd.devices),
        "SBD_PACEMAKER": "yes",
        "SBD_STARTMODE": "always",
        "SBD_DELAY_START": str(delay) if delay > 1 else "yes",
        WATCHDOG: device or sbd.watchdog_device,
        "SBD_WATCHDOG_TIMEOUT": str(whole_seconds(derived.watchdog)),
        "SBD_TIMEOUT_ACTION": "flush,reboot",
    }


def same(key: str, old: str, new: str) -> bool:
    """Tell whether two values of ``key`` mean the same to sbd."""
    if key == DISKS:
        return disks_in(old) == disks_in(new)
    if key in _YES_NO and not (old.isdigit() or new.isdigit()):
        try:
            return boolean(old) == boolean(new)
        except ValueError:
            return False
    return old == new


def dropin(spec: ClusterSpec) -> str | None:
    """Return the systemd drop-in that leaves sbd the time of its start delay; None without SBD.

    corosync waits for it: sbd's own unit is only ordered before Pacemaker, so that a node
    that reboots fast is a member again while it is still being fenced, and Pacemaker starts
    nothing elsewhere until that member's resources are known. Diskless it is the other way
    round: sbd is ready only when it sees the cluster, so corosync cannot wait for it.
    """
    limit = whole_seconds(timeouts.derive(spec).start_limit)
    if not limit:
        return None
    first = "" if spec.fencing.diskless else "[Unit]\nBefore=corosync.service\n"
    return f"{_OURS}{first}[Service]\nTimeoutStartSec={limit}\n"


def modules_file(spec: ClusterSpec) -> str | None:
    """Return what modules-load.d(5) is to load at boot; None where nothing is named."""
    module = spec.fencing.sbd.watchdog_module if spec.fencing.sbd else ""
    return f"{_OURS}{module}\n" if module else None


def plan_node(spec: ClusterSpec, observed: ObservedNode, config_path: str) -> Plan:
    """Return what makes this node ready for sbd; raise KvmhaError if no watchdog can be there.

    A running sbd reads its settings at its next start only, with the cluster of the node:
    changing one then is CLUSTER_STOP, but for what only counts at a start. Everything else is
    harmless, and so is the watchdog's name by its driver, which no edit of the pillar has asked
    for: if sbd feeds another watchdog, the plan of restarts says so. Notes tell the formulas.
    """
    no_watchdog = missing_watchdog(spec, observed)
    if no_watchdog:
        raise no_watchdog
    cost = Disruption.CLUSTER_STOP if observed.running else Disruption.NONE
    desired = settings(spec, observed.watchdog)
    rule = watchdog.rule(observed.watchdog)
    harmless = (f":{AT_START}", f":{WATCHDOG}") if rule else (f":{AT_START}",)
    if not (sysconfig.parse(observed.config or "").get(DISKS) or desired.get(DISKS)):
        desired.pop(DISKS, None)
    differ = sysconfig.diff(config_path, observed.config, desired, disruption=cost, same=same)
    changes = [
        replace(change, disruption=Disruption.NONE) if change.address.endswith(harmless) else change
        for change in differ
    ]
    late = (
        ("takes effect when the cluster services on this node restart",) if observed.running else ()
    )
    changes += differences(
        "file:",
        {
            DROPIN: observed.dropin,
            MODULES_FILE: observed.modules_file,
            watchdog.RULE_FILE: observed.rule_file,
        },
        {DROPIN: dropin(spec), MODULES_FILE: modules_file(spec), watchdog.RULE_FILE: rule},
    )
    if spec.fencing.sbd and spec.fencing.sbd.watchdog_module and not observed.has_module:
        changes.append(Change(Action.RUN, LOAD, None, spec.fencing.sbd.watchdog_module))
    elif rule and not observed.has_watchdog:
        changes.append(Change(Action.RUN, NAME_WATCHDOG, None, observed.watchdog))
    notes = (*_about_disks(spec), *timeouts.node_notes(spec), *(late if changes else ()))
    wrong = _wrong_driver(spec, observed)
    return Plan(tuple(changes), fingerprint(observed), (*notes, str(wrong)) if wrong else notes)


def _wrong_driver(spec: ClusterSpec, observed: ObservedNode) -> KvmhaError | None:
    sbd = spec.fencing.sbd
    return watchdog.mismatch(sbd, observed.drivers) if sbd and observed.has_module else None


def _about_disks(spec: ClusterSpec) -> tuple[str, ...]:
    if spec.fencing.diskless:
        return ("diskless SBD: a node that loses quorum is reset by its watchdog",)
    if len(spec.fencing.disks) == 2:
        return (TWO_DISKS,)
    return ()


def missing_watchdog(spec: ClusterSpec, observed: ObservedNode) -> KvmhaError | None:
    """Return what to tell where the watchdog is missing and no module is left to be loaded.

    A node that was set up with this module, and uses another driver's watchdog, gets only a note.
    """
    sbd = spec.fencing.sbd
    wrong = _wrong_driver(spec, observed)
    if wrong and (observed.modules_file != modules_file(spec) or observed.rule_file):
        return wrong
    if sbd is None or observed.has_watchdog or (sbd.watchdog_module and not observed.has_module):
        return None
    if watchdog.provided(observed.watchdog.removeprefix(watchdog.BY_DRIVER), observed.drivers):
        return None  # only its name is missing
    module = sbd.watchdog_module
    why = (
        f"{module} is loaded, but does not provide it" if module else "no loaded driver provides it"
    )
    hint = "set the correct device in kvmha:fencing:sbd:watchdog_device"
    if not module:
        hint += ", or a driver in kvmha:fencing:sbd:watchdog_module (softdog works on any host)"
    return KvmhaError(f"there is no watchdog {sbd.watchdog_device}: {why}", hint=hint)


def header(spec: ClusterSpec) -> OnDisk:
    """Return the timeouts that every disk of SBD has to carry."""
    derived = timeouts.derive(spec)
    return OnDisk(whole_seconds(derived.watchdog), whole_seconds(derived.msgwait))


def plan_devices(
    spec: ClusterSpec, observed: Mapping[str, ObservedDevice], *, running: bool = False
) -> Plan:
    """Return which disks need a header; raise Refused, naming all that must not be touched.

    A header with the right timeouts is never made again, so its slots live on, unless nodes of
    another cluster have slots on it: that takes consent which names them. On a disk that sbd of
    this node uses they are nodes that have left. Where nothing says that such a disk is this
    cluster's, the pillar has to. ``running`` is whether sbd runs on this node: then no header is
    replaced, consent or not. Disks that cannot be read are noted where sbd runs on without them;
    otherwise KvmhaError names them.
    """
    desired = header(spec)
    overwrite = spec.consent.overwrite
    gone = _gone(spec, observed, running=running)
    reasons, changes = [], []
    for device, disk in observed.items():
        if disk.error:
            continue
        others = _others(spec, disk)
        if disk.header and disk.header.timeouts == desired and not others:
            signatures, stamp = disk.signatures, disk.stamp
            if not disk.known:
                reasons.append(consent.strange(device, signatures, spec.consent, stamp))
            if disk.known or not consent.is_given(device, signatures, overwrite, stamp):
                continue
        reasons.append(_objection(device, disk, desired, overwrite, others))
        old = _described(disk) or None
        cost = consent.cost(disk.signatures)
        changes.append(Change.between(f"sbd:{device}:header", old, str(desired), cost))
    consent.refuse(reasons)
    _refuse_in_use(observed, changes, running=running)
    return Plan(tuple(changes), fingerprint(sorted(observed.items())), gone)


def _gone(
    spec: ClusterSpec, observed: Mapping[str, ObservedDevice], *, running: bool
) -> tuple[str, ...]:
    """Return notes of disks that sbd does without; raise KvmhaError where it could not."""
    errors = [disk.error for disk in observed.values() if disk.error]
    if not errors:
        return ()
    lives = running and spec.fencing.level(len(observed) - len(errors)) == DEGRADED
    if not lives:
        hint = "check the device name and the SAN connection (multipath -ll, iscsiadm -m session)"
        raise KvmhaError("; ".join(errors), hint=hint)
    return tuple(f"SBD is running with a disk missing: {error}" for error in errors)


def device_of(change: Change) -> str:
    """Return the disk that a change of ``plan_devices`` is about."""
    return change.address.removeprefix("sbd:").removesuffix(":header")


def _others(spec: ClusterSpec, disk: ObservedDevice) -> list[str]:
    """Return the nodes that have a slot on a disk and are none of this cluster."""
    names = {node.name for node in spec.nodes}
    return [] if disk.serves else [node for node in disk.slots or {} if node not in names]


def _objection(
    device: str,
    disk: ObservedDevice,
    desired: OnDisk,
    overwrite: Sequence[str],
    others: Sequence[str],
) -> Objection | None:
    reason = ""
    if others:
        reason = f"{device} is an SBD disk with slots of nodes outside this cluster: " + (
            ", ".join(others)
        )
    elif disk.header:
        nodes = ", ".join(disk.slots or {}) or "no node yet"
        reason = (
            f"{device} has an SBD header with different timeouts ({disk.header.timeouts}; "
            f"desired: {desired}), used by: {nodes}"
        )
    return consent.foreign(device, disk.signatures, overwrite, disk.stamp, reason)


def _refuse_in_use(
    observed: Mapping[str, ObservedDevice], changes: Sequence[Change], *, running: bool
) -> None:
    devices = [device_of(change) for change in changes]
    busy = [
        f"{device} is {observed[device].in_use}" for device in devices if observed[device].in_use
    ]
    busy += [
        f"{device} may be in use by sbd on this node"
        for device in devices
        if running and observed[device].header
    ]
    if busy:
        raise KvmhaError("; ".join(busy), hint="stop the cluster on all nodes, then try again")


def _described(disk: ObservedDevice) -> str:
    if disk.header:
        return str(disk.header.timeouts)
    return consent.described(disk.signatures)


def disks_in(text: str) -> tuple[str, ...]:
    """Return the disks in a value of SBD_DEVICE."""
    return tuple(device.strip() for device in text.split(";") if device.strip())
