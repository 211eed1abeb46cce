"""Readers of the records of disk moves and snapshots, which are stored beside the VMs' images."""

from __future__ import annotations

from kvmha.observing.facts.aspects import Catalogues, Moves
from kvmha.observing.readers.look import Look
from kvmha.stack.vms.actions import moves as vms_moves
from kvmha.stack.vms.files import catalogues as files_catalogues


def moves(look: Look) -> Moves:
    """Return the VMs that have an unfinished disk move."""
    return Moves(tuple(vm.name for vm in look.spec.vms if vms_moves.begun(look.spec, vm)))


def catalogues(look: Look) -> Catalogues:
    """Return each VM's snapshots and the disk space that they use; omit VMs without snapshots."""
    return Catalogues(files_catalogues.usages(look.spec))
