"""The data format of a VM's snapshot catalogue."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.immutable import immutable

VERSION = 1
CREATE, DELETE, REVERT = "snapshot_vm", "delete_snapshot", "revert_vm"  # the commands


@immutable
class Saved:
    """One snapshot of a VM's disks.

    Taking it added an overlay with the number ``layer`` to each disk. The snapshot's content is in
    the files below those overlays. ``is_quiesced`` is True if the guest had frozen its filesystems,
    or was off.
    """

    name: str
    layer: int
    time: float
    description: str = ""
    is_quiesced: bool = False


@immutable
class Begun:
    """An unfinished snapshot command: the creation, deletion or revert of the snapshot ``name``.

    ``layer`` is the number of the overlays that it creates or merges. ``starts`` is True for a
    revert that must start the VM again.
    """

    command: str
    name: str
    layer: int
    starts: bool = False

    def command_line(self, vm: str) -> str:
        """Return the ``salt-run`` command line that finishes this command for ``vm``."""
        confirm = "" if self.command == CREATE else f" confirm={vm}"
        return f"salt-run kvmha.{self.command} {vm} {self.name}{confirm}"


@immutable
class Catalogue:
    """The snapshots of a VM, oldest first. Each builds on the one before it.

    ``last_layer`` is the highest number that an overlay has had; it outlasts all snapshots.
    """

    snapshots: tuple[Saved, ...] = ()
    begun: Begun | None = None
    version: int = VERSION
    last_layer: int = field(default=0, compare=False)

    def highest_layer(self) -> int:
        """Return the highest overlay number that has ever been used."""
        return max([self.last_layer, *(saved.layer for saved in self.snapshots)])

    def find(self, name: str) -> Saved | None:
        """Return the snapshot ``name``, or None."""
        return next((saved for saved in self.snapshots if saved.name == name), None)

    def without(self, name: str) -> tuple[Saved, ...]:
        """Return all snapshots but ``name``."""
        return tuple(saved for saved in self.snapshots if saved.name != name)

    def after(self, saved: Saved) -> tuple[Saved, ...]:
        """Return the snapshots that are newer than ``saved``."""
        return self.snapshots[self.snapshots.index(saved) + 1 :]


@immutable
class Usage:
    """A VM's snapshot catalogue, with the bytes used by each snapshot and the disks' total size."""

    catalogue: Catalogue
    sizes: Mapping[str, int] = field(default_factory=dict)
    capacity: int = 0
