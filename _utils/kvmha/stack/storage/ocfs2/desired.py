"""What OCFS2 needs on a disk, and under Pacemaker on a node, and what is still missing of it."""

from __future__ import annotations

from dataclasses import replace

from kvmha.core import consent
from kvmha.core.consent import Signature
from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Disruption, Plan
from kvmha.core.secrets import fingerprint
from kvmha.core.values import MIB
from kvmha.model.storage import Filesystem
from kvmha.model.storage_part import HasStorage
from kvmha.stack.host import format_sysconfig as sysconfig
from kvmha.stack.storage import desired as storage_desired
from kvmha.stack.storage.desired import DesiredFilesystem, ObservedDisk
from kvmha.stack.storage.ocfs2.format import Volume

PCMK = "pcmk"
MODULES = ("ocfs2_stack_user", "ocfs2")
MODULES_FILE = "/etc/modules-load.d/kvmha-ocfs2.conf"
LOAD = "kernel:modules.load"
STACK_FILE = "/sys/fs/ocfs2/cluster_stack"
_SMALLEST = 128 * MIB
_VMSTORE_SMALLEST = 2048 * MIB
_JOURNAL_LARGEST = 128 * MIB
_JOURNAL_SMALLEST = 4 * MIB
_BLOCKS_32_BIT = 2**32 - 1  # mkfs.ocfs2 refuses more without the journal option block64


@immutable
class ObservedVolume(ObservedDisk):
    """What was observed of a disk, and of the OCFS2 on it.

    ``volume`` is None where there is none, or (``inspected`` False) where no tools are installed
    yet that could tell. ``online`` tells whether the cluster stack is.
    """

    volume: Volume | None = None
    inspected: bool = True
    online: bool = False


@immutable
class ObservedStack:
    """What was observed of OCFS2 on a node; ``loadable`` modules are those not built in."""

    modules_file: str | None
    missing: tuple[str, ...]
    loadable: tuple[str, ...]
    stack: str
    o2cb: str | None


def desired_filesystem(spec: HasStorage, filesystem: Filesystem) -> DesiredFilesystem:
    """Return ``filesystem`` as it should be made."""
    cluster = spec.cluster.name
    text = f"{filesystem.name} (cluster {cluster}, {filesystem.max_nodes} slots)"
    return DesiredFilesystem(filesystem, cluster, filesystem.name, text)


def ours(spec: HasStorage, filesystem: Filesystem, volume: Volume | None) -> bool:
    """Tell whether ``volume`` has the label, cluster stack and cluster name of ``filesystem``."""
    expected = (filesystem.name, spec.storage.ocfs2.stack, spec.cluster.name)
    return volume is not None and (volume.label, volume.stack, volume.cluster) == expected


def mkfs(spec: HasStorage, filesystem: Filesystem, size: int) -> list[str]:
    """Return the command that makes ``filesystem`` on its disk of ``size`` bytes.

    Never ``--force``: it skips the checks for a mounted volume. Nor would it help: with or
    without it mkfs.ocfs2 asks "Proceed?" where it finds a volume, and takes the end of its
    input for no. So the disk has to be blank by then.
    The last MiB is left out of the volume, for a note of ours. ``-T vmstore`` wants 2 GiB; below
    that, clusters of 64 KiB. Journals, one for each slot, take a sixteenth of a small disk
    instead of 128 MiB each. Raises KvmhaError for a disk below 128 MiB.
    """
    storage_desired.refuse_small(filesystem, size, _SMALLEST)
    usable = storage_desired.usable(size)
    journal = min(max(usable // (16 * filesystem.max_nodes), _JOURNAL_SMALLEST), _JOURNAL_LARGEST)
    kind = ["-T", "vmstore"] if usable >= _VMSTORE_SMALLEST else ["-C", "64K"]
    blocks = usable // storage_desired.BLOCK
    wide = ",block64" if blocks > _BLOCKS_32_BIT else ""
    return [
        "mkfs.ocfs2",
        "--quiet",
        f"--cluster-stack={spec.storage.ocfs2.stack}",
        f"--cluster-name={spec.cluster.name}",
        *("-L", filesystem.name),
        *("-N", str(filesystem.max_nodes)),
        *("-b", "4K"),
        *kind,
        *("-J", f"size={journal // MIB}M{wide}"),
        filesystem.device,
        str(blocks),
    ]


def plan_format(spec: HasStorage, filesystem: Filesystem, observed: ObservedVolume) -> Plan:
    """Return what is needed for ``filesystem`` to be on its disk; raise Refused without consent.

    Nothing when it is there with its slots: more of them are added, but only while nobody has it
    mounted, which is when tunefs.ocfs2 does it. A volume of ours for another cluster stack is
    not formatted anew, but stamped, with the same consent. A format of ours that was cut short is
    begun again: see ``judged``. A disk that is in use, here or by the slot map of its volume
    anywhere, is refused in any case.
    """
    base, volume = fingerprint(observed), observed.volume
    address = f"ocfs2:{filesystem.device}"
    desired = desired_filesystem(spec, filesystem)
    noted = observed.note.text == desired.note
    if ours(spec, filesystem, volume) and volume and volume.whole:
        idle = not (observed.in_use or volume.mounted)
        changes = [Change(Action.DELETE, f"{address}:note", observed.note.text)] if noted else []
        if volume.slots < filesystem.max_nodes and observed.online:
            slots = (volume.slots, filesystem.max_nodes)
            changes.append(Change(Action.UPDATE, f"{address}:slots", *slots))
        notes = () if idle and observed.online else _remarks(spec, filesystem, volume)
        return Plan(tuple(changes) if idle else (), base, notes)
    if not observed.inspected and observed.signatures == _expected(filesystem, observed):
        remark = f"{filesystem.device} cannot be inspected until ocfs2-tools is installed"
        return Plan((), base, (remark,))
    _refuse_in_use(filesystem, observed)
    if volume and _is_of_another_stack(spec, filesystem, volume):
        return Plan((_restamped(spec, filesystem, observed, volume),), base)
    disk = judged(spec, filesystem, observed)
    todo = storage_desired.plan(desired, disk, spec.consent.overwrite, is_there=False)
    mkfs(spec, filesystem, observed.size)
    return replace(todo, base=base)


def judged(spec: HasStorage, filesystem: Filesystem, observed: ObservedVolume) -> ObservedDisk:
    """Return what the volume on a disk means for who would format it anew.

    mkfs.ocfs2 writes the superblock early: of a run cut short the volume is there, its root folder
    empty.
    """
    volume = observed.volume
    if volume and volume.entries is None:
        damaged = "ocfs2 with an unreadable root directory (kvmha.check_filesystem may repair it)"
        return replace(observed, signatures=(Signature(damaged, volume.label, volume.uuid),))
    is_half = volume is not None and volume.unfinished and ours(spec, filesystem, volume)
    return replace(observed, unfinished=is_half)


def restamp(spec: HasStorage, filesystem: Filesystem) -> list[str]:
    """Return the command that makes a volume one of our cluster stack; its files stay.

    o2cluster(8) wants no cluster online, as tunefs.ocfs2 does, and refuses dirty journals.
    """
    flags = "local" if spec.storage.ocfs2.stack == "o2cb" else "none"
    stamp = f"{spec.storage.ocfs2.stack},{spec.cluster.name},{flags}"
    return ["o2cluster", "-y", f"--update={stamp}", filesystem.device]


def add_slots(filesystem: Filesystem) -> list[str]:
    """Return the command that adds the missing slots; the cluster stack has to be online."""
    return ["tunefs.ocfs2", "--yes", "-N", str(filesystem.max_nodes), filesystem.device]


def plan_stack(observed: ObservedStack, config: str) -> Plan:
    """Return what makes a node able to mount OCFS2 under Pacemaker. Safe at any time.

    ``config`` is the path of o2cb's settings: its service, for the classic stack, must not
    claim OCFS2 at boot. The name of the stack itself needs no boot-time setting: mount.ocfs2
    loads the plugin and writes the name that the volume carries (mount.ocfs2.c, main:
    o2cb_setup_stack). It is written here nevertheless, since mkfs.ocfs2 and its like fall
    back to the classic stack where they find none.
    """
    changes = []
    text = "".join(["# Managed by kvmha.\n", *(f"{name}\n" for name in observed.loadable)])
    if observed.loadable and observed.modules_file != text:
        changes.append(Change.between(f"file:{MODULES_FILE}", observed.modules_file, text))
    if observed.missing:
        changes.append(Change(Action.RUN, LOAD, None, " ".join(observed.missing)))
    if observed.stack != PCMK:
        changes.append(Change.between(f"file:{STACK_FILE}", observed.stack or None, PCMK))
    if observed.o2cb is not None and sysconfig.parse(observed.o2cb).get("O2CB_ENABLED") == "true":
        changes.append(Change(Action.UPDATE, f"sysconfig:{config}:O2CB_ENABLED", "true", "false"))
    return Plan(tuple(changes), fingerprint(observed))


def _is_of_another_stack(spec: HasStorage, filesystem: Filesystem, volume: Volume) -> bool:
    stamped = (volume.label, volume.cluster) == (filesystem.name, spec.cluster.name)
    return stamped and volume.whole and volume.stack != spec.storage.ocfs2.stack


def _restamped(
    spec: HasStorage, filesystem: Filesystem, observed: ObservedVolume, volume: Volume
) -> Change:
    """Return the change of the cluster stack; raise Refused without consent."""
    old, new = volume.stack, spec.storage.ocfs2.stack
    device, signatures = filesystem.device, observed.signatures
    if not consent.is_given(device, signatures, spec.consent.overwrite, observed.stamp):
        agreed = consent.pillar([consent.entry(device, signatures, observed.stamp())])
        raise Refused(
            f"refused: {device} contains ocfs2 '{volume.label}' of this cluster, but its cluster "
            f"stack is {old}, not {new}",
            hint="to change the stack and keep the files, unmount the filesystem on every node "
            f"and add this under kvmha in the pillar: {agreed}; or set storage.ocfs2.stack: "
            f"{old}",
        )
    address = f"ocfs2:{filesystem.device}:stack"
    return Change(Action.UPDATE, address, old, new, Disruption.CLUSTER_STOP)


def _expected(filesystem: Filesystem, observed: ObservedVolume) -> tuple[Signature, ...]:
    uuid = observed.signatures[0].uuid if observed.signatures else ""
    return (Signature("ocfs2", filesystem.name, uuid),)


def _refuse_in_use(filesystem: Filesystem, observed: ObservedVolume) -> None:
    reasons = [observed.in_use] if observed.in_use else []
    if observed.volume and observed.volume.mounted:
        nodes = ", ".join(str(node) for node in observed.volume.mounted)
        reasons.append(f"OCFS2 '{observed.volume.label}', mounted by node number {nodes}")
    if reasons:
        raise Refused(
            f"refused: {filesystem.device} is {'; '.join(reasons)}",
            hint="unmount it on every node; if a node has crashed, fsck.ocfs2 clears its slot: "
            "see docs/how-to/filesystems.md#check-and-repair-a-filesystem",
        )


def _remarks(spec: HasStorage, filesystem: Filesystem, volume: Volume) -> tuple[str, ...]:
    if volume.slots >= filesystem.max_nodes:
        return ()
    count = len(spec.nodes)
    short = f", too few for {count} nodes" if volume.slots < count else ""
    return (
        f"{filesystem.name} has {volume.slots} slots{short}: to get {filesystem.max_nodes}, stop "
        "everything that uses the filesystem, unmount it on every node, keep the cluster stack "
        "online, and try again",
    )
