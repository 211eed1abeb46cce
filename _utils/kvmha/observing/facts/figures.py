"""What a report asks of each node besides its status."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import field

from kvmha.core.immutable import immutable
from kvmha.stack.history.entry import Entry
from kvmha.stack.vms.actions.usage.readings import VmUsage

EVENTS = 20  # on the page


@immutable
class Space:
    """Bytes of a filesystem or volume group."""

    used: int
    free: int


@immutable
class Figures:
    """A host's ``memory`` in bytes, its ``cpus``, and the last entries of its ``history``.

    ``space`` is by mount point or name of the volume group, for all storage that has responded.
    """

    memory: int
    cpus: int
    space: Mapping[str, Space] = field(default_factory=dict)
    history: tuple[Entry, ...] = ()
    usage: Mapping[str, VmUsage] = field(default_factory=dict)
