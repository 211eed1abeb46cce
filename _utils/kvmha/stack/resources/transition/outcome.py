"""What happened after a change of the CIB, held against what was expected."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import Any

from kvmha.core.errors import KvmhaError
from kvmha.core.names import is_vm_resource, vm_name_of
from kvmha.core.plan import Plan
from kvmha.stack.pacemaker.cib import history
from kvmha.stack.pacemaker.cib.history import FailedMigration
from kvmha.stack.resources.transition import consequences
from kvmha.stack.resources.transition.proposal import Places, Proposal

_FEW = 3  # more services in one place share a line


class MigrationFailed(KvmhaError):
    """A live migration has failed."""


def of(
    proposal: Proposal, first: Any, last: Any, places: Places, failures: Collection[FailedMigration]
) -> Plan:
    """Return the changes of ``proposal`` with the observed ``places`` of its VMs and addresses.

    ``first`` and ``last`` are the CIB before and after. Raises KvmhaError if a VM has fared worse
    than expected, and MigrationFailed for ``failures``.
    """
    names = sorted(it for it in proposal.resources if it in proposal.services or is_vm_resource(it))
    placement = {name: (proposal.before.get(name, ()), places.get(name, ())) for name in names}
    notes = list(_whereabouts(proposal, names, places))
    harm = dict(_harm(proposal, first, last, places))
    if failures:
        lines = [*sorted(item.text() for item in failures), *harm.values(), *notes]
        raise MigrationFailed("\n".join(lines), hint="salt-run kvmha.migration_matrix")
    for name in names:
        if places.get(name) and not proposal.after.get(name) and proposal.before.get(name):
            harm[name] = f"{_name(proposal, name)} has not stopped"
    if harm:
        hint = f"salt-run kvmha.explain {vm_name_of(next(iter(harm)))}"
        raise KvmhaError("\n".join([*harm.values(), *notes]), hint=hint)
    return replace(without_forecast(proposal), placement=placement).noted(*notes)


def without_forecast(proposal: Proposal) -> Plan:
    """Return the plan of ``proposal`` without the scheduler's predictions."""
    forecast = set(consequences.lines(proposal.expected))
    notes = tuple(note for note in proposal.plan.notes if note not in forecast)
    return replace(proposal.plan, notes=notes, placement={}, impact=())


def _name(proposal: Proposal, resource: str) -> str:
    service = proposal.services.get(resource)
    return service.name if service else vm_name_of(resource)


def _whereabouts(proposal: Proposal, resources: Collection[str], places: Places) -> Iterator[str]:
    by_place: dict[str, list[str]] = {}
    for resource in resources:
        place = ", ".join(places.get(resource, ()))
        by_place.setdefault(place, []).append(_name(proposal, resource))
    for place, names in by_place.items():
        if len(names) > _FEW:
            yield ", ".join(names) + (f" run on {place}" if place else " are stopped")
        else:
            yield from (name + (f" runs on {place}" if place else " is stopped") for name in names)


def _harm(proposal: Proposal, first: Any, last: Any, places: Places) -> Iterator[tuple[str, str]]:
    for move in proposal.moves:
        resource, service = move.resource, proposal.services[move.resource]
        has_started = history.starts(last, resource) - history.starts(first, resource)
        if service.is_machine and not places.get(resource):
            yield resource, f"{service.name} is not running since it left {move.source}"
        elif move.verb == "migrate" and has_started:
            yield (
                resource,
                f"{service.name} was restarted: it or a host failed during its migration",
            )
