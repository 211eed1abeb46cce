"""What may be destroyed, and who has to say so: the one decision before anything is overwritten.

Consent is an entry of ``consent.overwrite``: the name of the device, its *stamp*, and what it
carries, in words. The stamp stands for the identity of the device and for its content, so that
the entry allows nothing on another disk of that name, and nothing once the content is another.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Sequence
from dataclasses import field
from typing import Protocol

from kvmha.core.errors import Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import Disruption

UNKNOWN = "unknown data"
# Returns the stamp of a device. Reading one takes time, so it is read where it is needed.
Stamp = Callable[[], str]


@immutable
class Signature:
    """One thing that a block device was seen to carry.

    ``type`` is wipefs' word (``ext4``, ``LVM2_member``, ``gpt``), ``sbd``, or UNKNOWN for
    bytes that are neither zero nor of a known kind. ``nodes`` are those that have a slot on an
    SBD disk.
    """

    type: str
    label: str = ""
    uuid: str = ""
    nodes: tuple[str, ...] = ()

    def __str__(self) -> str:
        uuid = f" (uuid {self.uuid})" if self.uuid else ""
        return f"{self.summary}{uuid}"

    @property
    def summary(self) -> str:
        """The signature without its UUID."""
        label = f" '{self.label}'" if self.label else ""
        nodes = f" of {', '.join(self.nodes)}" if self.nodes else ""
        return f"{self.type}{label}{nodes}"


@immutable
class Note:
    """What a run leaves on a disk for as long as it works there, so that the next can go on.

    ``text`` says what it does. ``gave_up`` is the stamp in the entry that allowed to destroy what
    the disk carried; empty where it was blank.
    """

    text: str = ""
    gave_up: str = ""


NO_NOTE = Note()


class Given(Protocol):
    """The pillar's ``consent``: entries for what may be destroyed, and for what is ours."""

    @property
    def overwrite(self) -> tuple[str, ...]: ...  # noqa: D102

    @property
    def adopt(self) -> tuple[str, ...]: ...  # noqa: D102


@immutable
class Loss:
    """What is lost when a disk is written, and the stamp that consent to it has to name."""

    signatures: tuple[Signature, ...] = ()
    stamp: Stamp = field(default=lambda: "", repr=False, compare=False)

    def noted(self, text: str) -> Note:
        """Return the note of a run that destroys this."""
        return Note(text, self.stamp() if self.signatures else "")


@immutable
class Objection:
    """Why a device must be left alone, and the entry of ``consent.overwrite`` that allows it.

    ``adoptable``: in ``consent.adopt`` the same entry says that it is ours as it is.
    """

    reason: str
    entry: str
    adoptable: bool = False


def is_rest(signatures: Iterable[Signature], note: Note, text: str) -> bool:
    """Tell whether ``signatures`` are no more than what the run ``text``, cut short, has left.

    Its note has to be on the disk, and nothing else that has a name: whoever uses a disk leaves
    such a thing, or writes to its first page, of which ``blockdev.probe`` tells.
    """
    return note.text == text and all(signature.type == UNKNOWN for signature in signatures)


def left_by(note: Note) -> Loss:
    """Return what is lost when the run that left ``note`` is gone on with.

    Nothing where the disk was blank before. Else the rest of what was there, which takes the entry
    that it took before: the pillar still has to have it.
    """
    rest = Signature("the rest of what a run that was cut short had to destroy")
    return Loss((rest,) if note.gave_up else (), lambda: note.gave_up)


def owner(cluster: str) -> Note:
    """Return the note that stays on a disk where nothing else says which cluster's it is."""
    return Note(f"of cluster {cluster}")


def strange(
    device: str, signatures: Sequence[Signature], given: Given, stamp: Stamp
) -> Objection | None:
    """Return why a disk that looks like ours must be left alone: nothing says that it is.

    None with consent, be it to keep what is on it or to destroy that.
    """
    if any(
        is_given(device, signatures, entries, stamp) for entries in (given.adopt, given.overwrite)
    ):
        return None
    reason = (
        f"{device} contains {described(signatures)}, and is not marked as belonging to this cluster"
    )
    return Objection(reason, entry(device, signatures, stamp()), adoptable=True)


def unstamped() -> str:
    """Return the stamp of a device whose content was not read: it can be no part of consent."""
    return ""


def described(signatures: Iterable[Signature]) -> str:
    """Return what was found, as words for a person."""
    return ", ".join(str(signature) for signature in signatures)


def entry(device: str, signatures: Iterable[Signature], stamp: str) -> str:
    """Return the entry of ``consent.overwrite`` that allows to destroy these on ``device``."""
    return " ".join([device, stamp, ", ".join(signature.summary for signature in signatures)])


def device_of(entry: str) -> str:
    """Return the device that an entry of ``consent.overwrite`` names."""
    return entry.partition(" ")[0]


def has_stamp(entry: str) -> bool:
    """Tell whether an entry says more than the name of a device, which allows nothing."""
    return len(entry.split()) > 1


def is_given(
    device: str, signatures: Sequence[Signature], overwrite: Sequence[str], stamp: Stamp
) -> bool:
    """Tell whether ``overwrite`` (the pillar's consent) allows to destroy ``signatures``.

    It does where an entry has the device's name, letter for letter, its stamp of this moment, and
    names each node that has a slot on it.
    """
    nodes = {node for signature in signatures for node in signature.nodes}
    for listed in overwrite:
        name, *rest = listed.replace(",", " ").split()
        if name == device and rest and rest[0] == stamp() and nodes <= set(rest[1:]):
            return True
    return False


def foreign(
    device: str,
    signatures: Sequence[Signature],
    overwrite: Sequence[str],
    stamp: Stamp,
    reason: str = "",
) -> Objection | None:
    """Return why ``device`` must be left alone; None when it may be written.

    It may be when it carries nothing, or with consent. ``reason`` replaces the usual one.
    """
    if not signatures or is_given(device, signatures, overwrite, stamp):
        return None
    reason = reason or f"{device} contains {described(signatures)}"
    if any(device_of(listed) == device and has_stamp(listed) for listed in overwrite):
        reason += "; the consent in the pillar is for another disk or other content"
    return Objection(reason, entry(device, signatures, stamp()))


def cost(signatures: Sequence[Signature]) -> Disruption:
    """Return the disruption of overwriting what was found."""
    return Disruption.DATA_LOSS if signatures else Disruption.NONE


def refuse(objections: Iterable[Objection | None]) -> None:
    """Raise Refused with all ``objections`` at once, saying how to consent; nothing if none."""
    listed = [objection for objection in objections if objection is not None]
    if listed:
        hint = (
            "check that it is the right disk and that its data is not needed; then add this "
            "under kvmha in the pillar, for one run: "
            f"{pillar(objection.entry for objection in listed)}"
        )
        ours = [objection.entry for objection in listed if objection.adoptable]
        if ours:
            hint += f"; or, to keep a disk that belongs to this cluster: {pillar(ours, 'adopt')}"
        raise Refused(f"refused: {'; '.join(objection.reason for objection in listed)}", hint=hint)


def pillar(entries: Iterable[str], key: str = "overwrite") -> str:
    """Return the line of YAML that consents to ``entries``."""
    quoted = ", ".join(json.dumps(text, ensure_ascii=False) for text in entries)
    return f"consent: {{{key}: [{quoted}]}}"
