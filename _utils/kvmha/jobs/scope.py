"""The part of a cluster that a command works on, and which commands exclude each other. ADR 114."""

from __future__ import annotations

from kvmha.core.immutable import immutable


@immutable
class Scope:
    """The ``vms`` that a command changes; by default it changes none.

    * ``starts``: it needs memory for its VMs, on hosts that Pacemaker chooses or they already have.
    * ``rearranges``: it changes the VMs' configuration or places, so its plan must stay true.
    * ``copies``: it fills disks from large images, and needs the room that it finds at first.
    * ``is_cluster``: it may change anything. It waits for tasks only on its ``vms``.
    """

    vms: tuple[str, ...] = ()
    starts: bool = False
    rearranges: bool = False
    is_cluster: bool = False
    copies: bool = False

    def excludes(self, other: Scope) -> bool:
        """Return True if commands with these two scopes must not run at the same time."""
        if self.is_cluster or other.is_cluster or {*self.vms} & {*other.vms}:
            return True
        if self.copies and other.copies:
            return True
        if self.rearranges:
            return other.rearranges or other.starts
        return self.starts and other.rearranges

    def covers(self, other: Scope) -> bool:
        """Return True if a command with this scope may do all that one with ``other`` may."""
        if self.is_cluster or other.is_cluster:
            return self.is_cluster
        may_start = self.rearranges or self.starts or not other.starts
        may_rearrange = self.rearranges or not other.rearranges
        may_copy = self.copies or not other.copies
        return may_start and may_rearrange and may_copy and {*other.vms} <= {*self.vms}


CLUSTER = Scope(is_cluster=True)
