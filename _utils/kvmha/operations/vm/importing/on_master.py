"""The job that imports a VM: it copies the disks to a new folder, for a deployment to start."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from kvmha.core import printable
from kvmha.core.errors import InvalidInput, KvmhaError, texts
from kvmha.jobs import lock, saved_entries
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, run
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.scope import Scope
from kvmha.observing.facts.aspects import BASIC
from kvmha.operations.vm.importing import desired, on_node
from kvmha.operations.vm.importing.desired import Drivers, Networks, Request, Survey
from kvmha.stack.pillar import load
from kvmha.stack.vms.domain.pillar_entry import with_vm


def apply(
    master: Master, request: Request, *, networks: Networks, virtio: bool, test: bool
) -> dict[str, Any]:
    """Import a VM; return the changes, and its pillar ``entry`` once the disks are copied.

    See ``salt-run kvmha.import_vm``.
    """
    entry: dict[str, Any] = {}
    work = partial(_plan, request=request, networks=networks, virtio=virtio, entry=entry)
    title, scope = f"the import of {request.path}", Scope((request.name,) if request.name else ())
    result = run(master, title, work, confirm="", test=test, needs=BASIC, scope=scope)
    return result | ({"entry": entry} if entry else {})


def _check(job: Job) -> None:
    if not job.cluster.storage.filesystems:
        raise KvmhaError("an import needs a cluster filesystem", hint="see storage.filesystems")
    job.leader()  # refuses without quorum


def _plan(
    job: Job, request: Request, networks: Networks, *, virtio: bool, entry: dict[str, Any]
) -> Work:
    _check(job)
    members = [node.name for node in job.snapshot.nodes if node.runs_pacemaker and node.is_quorate]
    nodes = job.ask_each(members, on_node.abilities)
    filesystem = request.filesystem or job.cluster.storage.filesystems[0].name
    mounting = [name for name in members if filesystem in nodes[name].filesystems]
    with_v2v = [name for name in mounting if nodes[name].has_v2v and not virtio]
    node = job.leader(without=set(members) - set(with_v2v or mounting or members))
    request = replace(request, filesystem=filesystem, uses_v2v=bool(with_v2v))
    survey = job.ask(node, on_node.survey, request)
    request = replace(request, name=survey.name)
    if lock.own_ticket():  # by default, the source has the name
        lock.acquire(job.master, job.cluster, job.title, Scope((survey.name,)))
    faults = [printable.line(f"check the source: {text}") for text in survey.machine.obstacles]
    if survey.imported and any(vm.name == survey.name for vm in job.cluster.vms):
        return Work(notes=[*faults, f"{survey.name} is imported, and in the pillar"])
    places, unmapped = desired.connections(job.cluster, survey.machine, networks, nodes)
    inherited: dict[str, Any] = {"interfaces": []} if job.cluster.vm_defaults.interfaces else {}

    def entry_with(drivers: Drivers, seen: Survey = survey) -> dict[str, Any]:
        own = desired.entry(seen, filesystem, places, drivers)
        return own if "interfaces" in own else own | inherited

    def closing() -> Iterator[str]:
        yield f"{survey.name} is in {survey.folder}; keep the original VM off"
        yield from map(printable.line, saved_entries.next_steps(job, survey.name, entry))

    def _perform() -> None:
        done = job.task(node, on_node.convert, request, survey.stamp)
        drivers = done.imported or Drivers()
        entry.update(entry_with(drivers, done))
        warnings.extend(f"virt-v2v: {printable.line(text)}" for text in drivers.warnings)

    if survey.imported:
        refuse(unmapped)
        entry.update(entry_with(survey.imported))
        return saved_entries.saving(job, Work(notes=[*faults, *closing()]), survey.name, entry)
    hardware = [printable.line(line) for line in desired.hardware(survey)]
    obstacles = [
        *survey.obstacles,
        *desired.obstacles(survey.machine, has_drivers=virtio or request.uses_v2v),
        *unmapped,
        *_conflicts(job, survey, entry_with(Drivers())),
    ]
    if obstacles:
        refuse([*(f"# {line}" for line in hardware), *map(printable.line, obstacles)])
    warnings = [] if request.uses_v2v else [desired.unchanged(survey.machine)]
    plan = desired.plan(survey, uses_v2v=request.uses_v2v)
    work = Work(
        [JobStep(plan, _perform, f"{survey.name}: importing on {node}")],
        notes=[*hardware, *warnings],
        closing=lambda: [*warnings, *closing()],
    )
    return saved_entries.saving(job, work, survey.name, entry)


def _conflicts(job: Job, survey: Survey, entry: dict[str, Any]) -> list[str]:
    """Return why the pillar could not take ``entry``, such as a MAC address that is in use."""
    document, is_known = with_vm(job.master.document(None), entry)
    if is_known or job.hosts([survey.name]):
        return [f"there is a VM {survey.name} already (hint: choose another name: name=NAME)"]
    try:
        load(document)
    except InvalidInput as error:
        return [f"the pillar entry would be invalid: {text}" for text in texts(error.problems)]
    return []
