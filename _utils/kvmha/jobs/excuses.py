"""Which VMs were sick before a job began. A record keeps that for the run that continues it.

The cluster does not show who broke a VM, so the master writes the record before the first change. A
VM that fails by itself during a job therefore stops that job too.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from kvmha.core import files
from kvmha.core.errors import texts
from kvmha.jobs.run_record import Excused, Excuses
from kvmha.jobs.salt_adapter.master import Master
from kvmha.model.cluster import ClusterSpec
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import sickness

RECORD = "excused.json"
_CONTINUED_WITHIN = 24 * 3600  # seconds; after that, the same command is a new job


def begin(
    master: Master,
    job: str,
    snapshot: Snapshot,
    spec: tuple[str, ClusterSpec],
    *,
    changed: Collection[str] = (),
    started: Collection[str] = (),
) -> Snapshot:
    """Return the first ``snapshot`` of a run with its excuses. Writes nothing.

    ``spec`` is from ``Master.cluster``. With another pillar, a job is a new one, except for the
    resources that are ``changed``. Those that the job is to get ``started`` have no excuse.
    """
    (pillar, cluster), began = spec, master.world.now()
    earlier, sick = master.cached(cluster, RECORD, Excused), sickness.sick(cluster, snapshot)
    sick, blamed = sick - set(started), set[str]()
    if not sickness.is_visible(snapshot):
        sick = set(earlier.excused if earlier else ())
    elif earlier and earlier.job == job and began - earlier.began < _CONTINUED_WITHIN:
        new = {name for name in sick - set(earlier.excused) if not snapshot.is_stopped(name)}
        new = {name for name in new if not snapshot.is_excused(name)}
        blamed = new if earlier.pillar == pillar else new & set(changed)
        began = earlier.began
    record = Excused(job, pillar, began, tuple(sorted(sick - blamed)))
    master.run.excuses = Excuses(cluster, record, blamed)
    return replace(snapshot, excused=record.excused)


def keep(master: Master) -> None:
    """Write the record, before the job changes anything."""
    if run := master.run.excuses:
        run.is_kept = True
        master.keep(run.cluster, RECORD, run.record)


def end(master: Master) -> None:
    """Remove the record of this job, which has nothing left to do."""
    if run := master.run.excuses:
        run.is_kept, kept = False, master.cached(run.cluster, RECORD, Excused)
        if kept and kept.job == run.record.job:
            files.remove(master.folder_of(run.cluster) / RECORD)


def applied(master: Master, snapshot: Snapshot, *, is_partial: bool = False) -> Snapshot:
    """Return a later ``snapshot`` with the excuses. A VM that has recovered loses its excuse.

    Nothing waits for a VM that is installed at the end of the run, or for its tier's address.
    """
    if not (run := master.run.excuses):
        return snapshot
    snapshot = replace(snapshot, excused=run.record.excused)
    if not is_partial and (well := sickness.recovered(run.cluster, snapshot)):
        run.record = replace(run.record, excused=tuple(sorted(set(snapshot.excused) - well)))
        if run.is_kept:
            keep(master)
    deferred = master.run.deferred
    later = [
        *(vm.resource for vm in deferred),
        *(f"vip-{vm.tier}" for vm in deferred if vm.tier),
    ]
    return replace(snapshot, excused=tuple(dict.fromkeys([*run.record.excused, *later])))


def blamed(master: Master, snapshot: Snapshot) -> list[str]:
    """Return the problems that an earlier run of this job may have caused, and the way on."""
    if not (run := master.run.excuses) or not run.blamed:
        return []
    listed = [it for it in sickness.of_vms(run.cluster, snapshot) if it.resource in run.blamed]
    vms = dict.fromkeys(filter(None, (snapshot.vm_of(it.resource) for it in listed)))
    return texts(listed) + [
        f"{vm} had no problem before an earlier run of this job (hint: repeat the command when it "
        f"runs, or after: salt-run kvmha.stop_vm {vm} confirm={vm})"
        for vm in vms
    ]
