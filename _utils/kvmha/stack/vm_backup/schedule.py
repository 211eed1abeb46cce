"""When backups and proofs (boot tests) are due or overdue, and which backups are kept.

Time is divided into intervals that begin at ``vm_backups.hour``, and each gets one run. So a late
run does not delay the next one, and a missed one is made up for at once. The intervals of full
backups and proofs are staggered: they begin on different nights for different VMs.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import fields
from datetime import datetime, timedelta

from kvmha.core.immutable import immutable
from kvmha.core.values import SECOND, ZERO, rounded_down
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vm_backups import VmBackup
from kvmha.model.vms import Vm
from kvmha.stack.vm_backup.desired import TICK_SECONDS
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF, History, Manifest

LONGEST_CHAIN = 100  # backups, with the full one
_PLANNED_CHAIN = 72  # leaves room for those that are taken by hand
_RETRY_SECONDS = (240, 900, 3600, 4 * 3600)  # by the number of failures in a row
_HEAD_START = TICK_SECONDS + 60  # of incremental backups: by then all nodes have queued theirs
_DAY = timedelta(days=1)
_SUNDAY = datetime(1970, 1, 4)  # on which weeks begin
_LAST_TIME = 2.0**33  # a manifest may have any number
_UNKNOWN_SIZE = 64 << 30  # of a disk that has none in the pillar


@immutable
class Policy:
    """The backup schedule and retention of one VM.

    ``rate`` is the speed limit in bytes per second. A value of zero turns a setting off, so a
    ``rate`` of zero means no limit.
    """

    every: timedelta
    full_every: timedelta
    prove_every: timedelta
    hour: int
    rate: int
    keep: int
    keep_daily: int
    keep_weekly: int
    keep_monthly: int


@immutable
class Run:
    """A backup or proof that is due.

    The run with the lowest ``rank`` in the cluster starts first, but not before the time
    ``not_before``.
    """

    vm: str
    kind: str
    rank: str
    not_before: float = 0.0


def policy(spec: ClusterSpec, vm: str) -> Policy:
    """Merge the backup settings of ``vm`` over the cluster's. The VM need not be in the pillar."""
    common = spec.vm_backups
    own = next((it.backup for it in spec.vms if it.name == vm), None) or VmBackup()
    values = vars(common) | {key: value for key, value in vars(own).items() if value is not None}
    if vm in common.exclude:
        values |= {"every": ZERO, "prove_every": ZERO}
    elif common.vms and vm not in common.vms:
        values |= {"every": own.every, "prove_every": own.prove_every}
    if not own.prove:
        values["prove_every"] = ZERO
    values |= {key: values[key] or ZERO for key in ("every", "prove_every")}
    values["rate"] = values["rate"] or 0
    if longest := _PLANNED_CHAIN * values["every"]:
        values["full_every"] = min(values["full_every"], rounded_down(longest, _DAY) or longest)
    return Policy(**{key.name: values[key.name] for key in fields(Policy)})


def intervals(spec: ClusterSpec, vm: str) -> dict[str, timedelta]:
    """Return the intervals of the scheduled backups and proofs of ``vm``, by kind of run."""
    rules = policy(spec, vm)
    every = {BACKUP: rules.every, PROOF: rules.prove_every}
    return {kind: interval for kind, interval in every.items() if interval}


def due(spec: ClusterSpec, vm: str, history: History, now: float) -> list[str]:
    """Return the kinds of runs (BACKUP, PROOF) that are due for ``vm``.

    A failed backup is retried with growing delays. A failed proof is retried once, after the next
    backup.
    """
    rules, backups, proofs, kinds = policy(spec, vm), history.backups, history.proofs, []
    if rules.every:
        last, wait = backups.last, _RETRY_SECONDS[: max(backups.failures, 1)][-1]
        is_new = _interval_index(rules, rules.every, last.time) != _interval_index(
            rules, rules.every, now
        )
        if is_new or (last.error and now >= last.time + wait):
            kinds.append(BACKUP)
    if rules.prove_every and backups.good.time:
        last = proofs.last
        is_repeated = last.error and proofs.failures <= 1 and backups.good.time > last.time
        if is_repeated or _cycle(spec, vm, PROOF).is_due(last.time, now):
            kinds.append(PROOF)
    return kinds


def next_run(spec: ClusterSpec, vm: Vm, history: History, now: float) -> Run | None:
    """Return the backup or boot test that is due next for ``vm``, or None.

    The run's rank orders it among the runs of all VMs. Backups that should be incremental come
    first, then full backups, then boot tests. Within each of these groups, the VM whose last
    attempt is oldest comes first, and among equals the VM with the smallest disks.
    """
    if not (kinds := due(spec, vm.name, history, now)):
        return None
    kind, cycle, good = kinds[0], _cycle(spec, vm.name, BACKUP), history.backups.good.time
    order = f"{history.of(kind).last.time:012.0f} {_size(vm):020} {vm.name}"
    is_raw = any(it.is_block or it.format == "raw" or it.file.endswith(".raw") for it in vm.disks)
    if kind == BACKUP and not is_raw and cycle.number(good) == cycle.number(now):
        return Run(vm.name, kind, f"1 {order}")
    night = now - (_local(cycle.rules, now) - _SUNDAY).seconds
    group = 2 if kind == BACKUP else 3
    return Run(vm.name, kind, f"{group} {order}", night + _HEAD_START if good else 0.0)


def overdue(spec: ClusterSpec, vm: str, history: History, now: float, since: float) -> list[str]:
    """Return the kinds of runs (BACKUP, PROOF) that have not succeeded for two intervals.

    Without any success, the time counts from when the VM was first scheduled or, if no timer has
    recorded that, from ``since``, the last deployment. If ``since`` is 0, nothing is overdue.
    """
    return [
        kind
        for kind, interval in intervals(spec, vm).items()
        for attempts, limit in [(history.of(kind), 2 * interval.total_seconds())]
        if since and now - (attempts.good.time or attempts.scheduled or since) > limit
    ]


def why_full(
    spec: ClusterSpec, vm: str, chain: Sequence[Manifest], history: History, now: float
) -> str:
    """Return why the next backup must be a full one; empty if it may build on ``chain``.

    ``chain`` ends with its full backup. A series of failed boot tests causes only one full backup:
    if that does not help, another will not either.
    """
    if not chain:
        return "the first one"
    full, proof = chain[-1], history.proofs.last
    is_renewed = 0 < history.proofs.failing_since < full.time
    if proof.error and proof.backup >= full.name and not is_renewed:
        return "the proof of an earlier one failed"
    if history.damaged >= full.name:
        return f"{history.damaged} is damaged"
    if len(chain) >= LONGEST_CHAIN:
        return f"a chain has at most {LONGEST_CHAIN} backups"
    return "vm_backups.full_every" if _cycle(spec, vm, BACKUP).is_due(full.time, now) else ""


def kept(rules: Policy, manifests: Sequence[Manifest]) -> set[str]:
    """Return the names of the backups to keep, not including the parents that they depend on.

    For each day, week or month, the earliest backup with the shortest chain is kept. As in restic,
    periods without a backup do not count.
    """
    depths: dict[str, int] = {}
    for it in sorted(manifests, key=lambda it: it.name):
        depths[it.name] = depths.get(it.parent, len(manifests)) + 1 if it.parent else 0
    best_last = sorted(manifests, key=lambda it: (depths[it.name], it.name), reverse=True)

    def one_of_each(count: int, period: Callable[[float], int]) -> list[str]:
        best = {period(it.time): it.name for it in best_last}
        return [best[key] for key in sorted(best, reverse=True)[:count]]

    return {
        *list(depths)[-rules.keep :],
        *one_of_each(rules.keep_daily, lambda time: _interval_index(rules, _DAY, time)),
        *one_of_each(rules.keep_weekly, lambda time: _interval_index(rules, 7 * _DAY, time)),
        *one_of_each(rules.keep_monthly, lambda time: int(f"{_local(rules, time):%Y%m}")),
    }


@immutable
class _Cycle:
    """Repeating intervals of ``length``, shifted by ``offset``, that each need one run.

    ``spares`` is a grace period. If the next interval begins within that period after a run, the
    run counts for the next interval too.
    """

    rules: Policy
    length: timedelta
    offset: timedelta
    spares: timedelta

    def number(self, time: float, later: timedelta = ZERO) -> int:
        return _interval_index(self.rules, self.length, time, later - self.offset)

    def is_due(self, last: float, now: float) -> bool:
        return not self.number(last) <= self.number(now) <= self.number(last, self.spares)


def _cycle(spec: ClusterSpec, vm: str, kind: str) -> _Cycle:
    """Return the cycle of the full backups or of the boot tests of ``vm``, depending on ``kind``.

    The cycle of the boot tests is shifted by one extra night.
    """
    rules = policy(spec, vm)
    length = rules.full_every if kind == BACKUP else rules.prove_every
    step = max(rules.every, _DAY) if kind == BACKUP else _DAY
    nights = max(length // step, 1)
    night = (int(_position(spec, vm) * nights) + (kind == PROOF)) % nights
    return _Cycle(rules, length, night * step, (nights - 1) // 2 * step)


def _position(spec: ClusterSpec, vm: str) -> float:
    """Return a position from 0 to 1 for ``vm`` that spreads the VMs over the nights by disk size.

    The VMs' disk sizes are laid end to end on a line, the largest first. The position is the middle
    of this VM's section. Compared with best-fit packing, few VMs change their night when a VM is
    added or grows.
    """
    common = spec.vm_backups
    sizes = {
        it.name: _size(it)
        for it in spec.vms
        if it.name not in common.exclude
        and (not common.vms or it.name in common.vms or (it.backup and it.backup.every))
    }
    if not (own := sizes.get(vm)):
        return 0.0
    before = sum(size for name, size in sizes.items() if (-size, name) < (-own, vm))
    return (before + own / 2) / sum(sizes.values())


def _size(vm: Vm) -> int:
    return sum(disk.size or _UNKNOWN_SIZE for disk in vm.disks)


def _interval_index(rules: Policy, length: timedelta, time: float, later: timedelta = ZERO) -> int:
    """Return the index of the interval of ``length`` that contains ``time`` plus ``later``."""
    return (int((_local(rules, time) - _SUNDAY).total_seconds()) * SECOND + later) // length


def _local(rules: Policy, time: float) -> datetime:
    """Return ``time`` as a local time, shifted back so that ``rules.hour`` becomes midnight."""
    return datetime.fromtimestamp(min(max(0.0, time), _LAST_TIME)) - timedelta(hours=rules.hour)
