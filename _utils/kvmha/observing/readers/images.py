"""The readers of the records beside the VMs' images."""

from __future__ import annotations

from kvmha.observing.facts.aspects import Catalogues, Moves
from kvmha.observing.readers.look import Look
from kvmha.stack.vms.actions import moves as vms_moves
from kvmha.stack.vms.files import catalogues as files_catalogues


def moves(look: Look) -> Moves:
    """Read the records of disk moves."""
    return Moves(tuple(vm.name for vm in look.spec.vms if vms_moves.begun(look.spec, vm)))


def catalogues(look: Look) -> Catalogues:
    """Read the catalogues of snapshots."""
    return Catalogues(files_catalogues.usages(look.spec))
