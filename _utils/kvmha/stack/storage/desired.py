"""Making a filesystem on a disk, of whatever kind: what may be done, and what is left to do.

While mkfs runs, the disk carries a note of ours in its last MiB, outside the filesystem: whoever
plans next knows that what is there is the rest of that run, and what it was allowed to destroy.
"""

from __future__ import annotations

from dataclasses import field

from kvmha.core import consent, values
from kvmha.core.consent import NO_NOTE, Loss, Note, Signature, Stamp
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.secrets import fingerprint
from kvmha.model.storage import Filesystem

RESERVED = values.MIB
BLOCK = 4096


@immutable
class ObservedDisk:
    """What was observed of a disk.

    ``note`` is what ``blockdev.read_note`` found; ``unfinished`` tells that the filesystem on it
    says of itself that its mkfs did not come to the end; ``known``, that the wanted one, if it is
    there, is this cluster's; ``stamp`` is what consent is bound to.
    """

    signatures: tuple[Signature, ...]
    size: int
    note: Note = NO_NOTE
    in_use: str = ""
    unfinished: bool = False
    known: bool = True
    stamp: Stamp = field(default=consent.unstamped, repr=False, compare=False)


@immutable
class DesiredFilesystem:
    """A filesystem as it should be made; ``label`` is what wipefs will call it.

    ``owner`` is a note that stays on the disk, for a kind that does not say which cluster's it is.
    """

    filesystem: Filesystem
    cluster: str
    label: str
    text: str
    owner: Note = NO_NOTE

    @property
    def address(self) -> str:
        """The address of its changes."""
        return address(self.filesystem)

    @property
    def note(self) -> str:
        """What is written at the end of the disk for the time that its mkfs takes."""
        return f"formatting {self.filesystem.type} {self.filesystem.name} of cluster {self.cluster}"


def address(filesystem: Filesystem) -> str:
    """Return the address of the changes that make ``filesystem``."""
    return f"{filesystem.type}:{filesystem.device}"


def text(filesystem: Filesystem) -> str:
    """Return what a plan calls ``filesystem``."""
    return f"{filesystem.name} ({filesystem.type})"


def is_labelled(desired: DesiredFilesystem, observed: ObservedDisk) -> bool:
    """Tell whether the disk carries nothing but a filesystem of the wanted kind and label."""
    expected = (desired.filesystem.type, desired.label)
    return [(signature.type, signature.label) for signature in observed.signatures] == [expected]


def is_interrupted(desired: DesiredFilesystem, observed: ObservedDisk) -> bool:
    """Tell whether the disk is as a format of ``desired`` left it that was cut short."""
    signatures = () if is_half(desired, observed) else observed.signatures
    return consent.is_rest(signatures, observed.note, desired.note)


def loss(desired: DesiredFilesystem, observed: ObservedDisk) -> Loss:
    """Return what is lost when ``desired`` is made on its disk."""
    if is_interrupted(desired, observed):
        return consent.left_by(observed.note)
    return Loss(observed.signatures, observed.stamp)


def is_half(desired: DesiredFilesystem, observed: ObservedDisk) -> bool:
    """Tell whether the wanted filesystem is there and says that its mkfs did not end.

    Nobody can have used it: such a one cannot be mounted.
    """
    return observed.unfinished and is_labelled(desired, observed)


def plan(
    desired: DesiredFilesystem,
    observed: ObservedDisk,
    overwrite: tuple[str, ...],
    *,
    is_there: bool,
) -> Plan:
    """Return what is needed for ``desired`` to be on its disk; raise Refused without consent.

    ``is_there`` tells that it is, whole. ``overwrite`` is the pillar's consent. A disk that is
    in use on this node is refused in any case.
    """
    base = fingerprint(observed)
    if is_there:
        removal = Change(Action.DELETE, f"{desired.address}:note", observed.note.text)
        ended = observed.note.text == desired.note and not observed.in_use
        return Plan((removal,) if ended else (), base)
    device = desired.filesystem.device
    if observed.in_use:
        hint = "stop everything that uses the disk, on all nodes"
        raise Refused(f"refused: {device} is {observed.in_use}", hint=hint)
    lost = loss(desired, observed)
    consent.refuse([consent.foreign(device, lost.signatures, overwrite, lost.stamp)])
    old = consent.described(lost.signatures) or None
    change = Change.between(desired.address, old, desired.text, consent.cost(lost.signatures))
    notes = (
        ("formatting was interrupted and starts again",)
        if is_interrupted(desired, observed)
        else ()
    )
    return Plan((change,), base, notes)


def refuse_small(filesystem: Filesystem, size: int, least: int, way_out: str = "") -> None:
    """Raise KvmhaError for a disk of ``size`` bytes where ``filesystem`` needs ``least``."""
    if size < least:
        raise KvmhaError(
            f"{filesystem.device} is too small for {filesystem.type}: {values.rounded_size(size)}",
            hint=f"use a disk of at least {values.size(least)}{way_out}",
        )


def usable(size: int) -> int:
    """Return the bytes of a disk of ``size`` that the filesystem may take."""
    return (size - RESERVED) // BLOCK * BLOCK
