"""The readers of the records beside the VMs' images."""

from __future__ import annotations

from kvmha.observing.facts.aspects import Catalogues, Moves
from kvmha.observing.facts.system_look import Look
from kvmha.vms import system_move
from kvmha.vms.snapshots import system_catalogue


def moves(look: Look) -> Moves:
    """Read the records of disk moves."""
    return Moves(tuple(vm.name for vm in look.spec.vms if system_move.begun(look.spec, vm)))


def catalogues(look: Look) -> Catalogues:
    """Read the catalogues of snapshots."""
    return Catalogues(system_catalogue.usages(look.spec))
