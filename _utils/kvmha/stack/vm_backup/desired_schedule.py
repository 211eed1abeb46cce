"""Describes the backup schedule of each VM, and its changes, for a plan."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from kvmha.core import values
from kvmha.core.address import BACKUPS
from kvmha.core.plan import Change
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vm_backups import VmBackups
from kvmha.stack.vm_backup.schedule import policy

_HOUR, _DAY = timedelta(hours=1), timedelta(days=1)
_ADVERBS = {_HOUR: "hourly", _DAY: "daily", 7 * _DAY: "weekly"}
_UNITS = {"days": _DAY, "hours": _HOUR, "minutes": timedelta(minutes=1)}


def changes(deployed: ClusterSpec | None, spec: ClusterSpec) -> Iterator[Change]:
    """Yield a change for each VM of ``spec`` whose backups differ from the ``deployed`` ones."""
    before = {vm.name for vm in deployed.vms} if deployed else set()
    for vm in spec.vms:
        old = _text(deployed, vm.name) if deployed and vm.name in before else None
        if old != (new := _text(spec, vm.name)):
            yield Change.between(f"{BACKUPS}:{vm.name}", old, new)


def _text(spec: ClusterSpec, vm: str) -> str | None:
    """Return ``daily at 22:00, keep 14, in /mnt/nas``, with all that is not the default."""
    if not (common := spec.vm_backups).directory:
        return None
    rules, parts = policy(spec, vm), ["on request only"]
    if rules.every:
        parts = [_interval(rules.every)]
        if rules.every > _HOUR:
            parts[0] += f" {'from' if rules.every % _DAY else 'at'} {rules.hour:02}:00"
    if rules.full_every != VmBackups().full_every:
        parts.append(f"full {_interval(rules.full_every)}")
    if rules.prove_every:
        parts.append(f"proven {_interval(rules.prove_every)}")
    older = {"daily": rules.keep_daily, "weekly": rules.keep_weekly, "monthly": rules.keep_monthly}
    kept = (f"{count} {kind}" for kind, count in older.items() if count)
    parts.append(" and ".join([f"keep {rules.keep}", *kept]))
    if rules.rate:
        parts.append(f"at most {values.size(rules.rate)}/s")
    if common.at_once > 1:
        parts.append(f"{common.at_once} VMs at once")
    return ", ".join([*parts, f"in {common.directory}"])


def _interval(length: timedelta) -> str:
    whole = (f"{length // unit} {name}" for name, unit in _UNITS.items() if not length % unit)
    return _ADVERBS.get(length) or f"every {next(whole, values.duration(length))}"
