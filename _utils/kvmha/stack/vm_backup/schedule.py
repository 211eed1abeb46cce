"""When backups and proofs are due or overdue, and which backups are kept. See ADR 75.

Time is cut into intervals that begin at ``vm_backups.hour``, and each gets one run. So a late run
does not delay the next one, and a missed one is made up for at once. The intervals of full backups
and proofs begin on another night for each VM.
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
    """The settings of one VM. ``rate`` is bytes/s, and zero is none."""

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
    """A due backup or proof. The lowest ``rank`` in the cluster begins, but ``not_before``."""

    vm: str
    kind: str
    rank: str
    not_before: float = 0.0


def policy(spec: ClusterSpec, vm: str) -> Policy:
    """Return the settings of ``vm`` over those of the cluster. It need not be in the pillar."""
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
    """Return the time between two runs of each kind that is scheduled for ``vm``."""
    rules = policy(spec, vm)
    every = {BACKUP: rules.every, PROOF: rules.prove_every}
    return {kind: interval for kind, interval in every.items() if interval}


def due(spec: ClusterSpec, vm: str, history: History, now: float) -> list[str]:
    """Return the kinds of runs that ``vm`` needs now.

    A failed backup is repeated at growing distances; a failed proof once, with the next backup.
    """
    rules, backups, proofs, kinds = policy(spec, vm), history.backups, history.proofs, []
    if rules.every:
        last, wait = backups.last, _RETRY_SECONDS[: max(backups.failures, 1)][-1]
        is_new = _number(rules, rules.every, last.time) != _number(rules, rules.every, now)
        if is_new or (last.error and now >= last.time + wait):
            kinds.append(BACKUP)
    if rules.prove_every and backups.good.time:
        last = proofs.last
        is_repeated = last.error and proofs.failures <= 1 and backups.good.time > last.time
        if is_repeated or _cycle(spec, vm, PROOF).is_due(last.time, now):
            kinds.append(PROOF)
    return kinds


def next_run(spec: ClusterSpec, vm: Vm, history: History, now: float) -> Run | None:
    """Return the run that ``vm`` needs first, if any.

    Backups that should be incremental come first, then full ones, then proofs. Within each group,
    it is the one that was tried longest ago, and then the smallest.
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
    """Return the kinds of runs that have not succeeded for two intervals.

    Without any success, they count from the VM's first schedule; if no timer has noted that,
    ``since`` the last deployment. 0 is not yet.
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
    """Return why no backup may build on ``chain``, whose full one is last; nothing if one may.

    A series of failed boots costs one full backup: if that does not help, no other will.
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
    """Return the names of the backups to keep, without those that they build on.

    Of a day, week or month, that is the first one with the shortest chain. As in restic, periods
    without a backup do not count.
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
        *one_of_each(rules.keep_daily, lambda time: _number(rules, _DAY, time)),
        *one_of_each(rules.keep_weekly, lambda time: _number(rules, 7 * _DAY, time)),
        *one_of_each(rules.keep_monthly, lambda time: int(f"{_local(rules, time):%Y%m}")),
    }


@immutable
class _Cycle:
    """Intervals of ``length`` that begin ``offset`` late. A run ``spares`` a time after it."""

    rules: Policy
    length: timedelta
    offset: timedelta
    spares: timedelta

    def number(self, time: float, later: timedelta = ZERO) -> int:
        return _number(self.rules, self.length, time, later - self.offset)

    def is_due(self, last: float, now: float) -> bool:
        return not self.number(last) <= self.number(now) <= self.number(last, self.spares)


def _cycle(spec: ClusterSpec, vm: str, kind: str) -> _Cycle:
    """Return the intervals of the full backups of ``vm``, or of its proofs: a night later."""
    rules = policy(spec, vm)
    length = rules.full_every if kind == BACKUP else rules.prove_every
    step = max(rules.every, _DAY) if kind == BACKUP else _DAY
    nights = max(length // step, 1)
    night = (int(_place(spec, vm) * nights) + (kind == PROOF)) % nights
    return _Cycle(rules, length, night * step, (nights - 1) // 2 * step)


def _place(spec: ClusterSpec, vm: str) -> float:
    """Lay the VMs end to end from 0 to 1, the largest first, and return the middle of ``vm``.

    Unlike a best fit, this moves few VMs to another night when one is added or grows.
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


def _number(rules: Policy, length: timedelta, time: float, later: timedelta = ZERO) -> int:
    """Return which interval of ``length`` has the local time that is ``later`` than ``time``."""
    return (int((_local(rules, time) - _SUNDAY).total_seconds()) * SECOND + later) // length


def _local(rules: Policy, time: float) -> datetime:
    """Return the local time on a clock whose days begin at ``hour``."""
    return datetime.fromtimestamp(min(max(0.0, time), _LAST_TIME)) - timedelta(hours=rules.hour)
