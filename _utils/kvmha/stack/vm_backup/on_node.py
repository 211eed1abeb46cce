"""What the master asks of a node about the backups of VMs."""

from __future__ import annotations

import fnmatch
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TypeVar

from kvmha.core import printable
from kvmha.core.errors import KvmhaError, Refused
from kvmha.core.immutable import immutable
from kvmha.core.names import is_selector, vm_resource
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.values import is_file_name, rounded_size
from kvmha.stack.node_calls import NodeContext, lasts, looks
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.resources.agents.virtual_domain import STOCK
from kvmha.stack.storage import answers
from kvmha.stack.vm_backup.format_records import Identity
from kvmha.stack.vm_backup.store import directory, store
from kvmha.stack.vm_backup.store.losses import record_loss
from kvmha.stack.vm_backup.store.shelf import Shelf
from kvmha.stack.vm_backup.store.source import holding
from kvmha.stack.vm_backup.take import take as backup
from kvmha.stack.vm_backup.take.running import Running
from kvmha.stack.vms.files.tasks.child import Advance, in_child
from kvmha.stack.vms.files.tasks.lock import vm_lock
from kvmha.stack.vms.files.tasks.tasks import STALL_SECONDS

R = TypeVar("R")


@immutable
class Outcome:
    """What was done for one VM, as the ``text`` of its change and ``notes``; or the ``error``."""

    text: str = ""
    notes: tuple[str, ...] = ()
    error: str = ""


@immutable
class Entry:
    """A backup as it is listed: ``size`` in bytes. With an ``error`` it cannot be restored.

    It ``is_foreign`` if the pillar has a VM of that name, but it was taken of another one.
    """

    vm: str
    name: str
    time: float = 0.0
    parent: str = ""
    size: int = 0
    is_quiesced: bool = False
    error: str = ""
    is_foreign: bool = False
    is_decrypted: bool = False


@immutable
class Listing:
    """The ``backups`` in ``folder``; ``others`` are the other clusters that have some."""

    folder: str
    backups: tuple[Entry, ...] = ()
    others: tuple[str, ...] = ()


@looks
def plan(
    here: NodeContext, vms: tuple[str, ...], full: bool, hosts: Mapping[str, str] | None
) -> Plan:
    """Return the plan of ``back_up`` for ``vms``, except those that ``hosts`` gives to others."""
    names = [vm for vm in vms if not hosts or hosts.get(vm) == here.node]
    todo = Plan.joined(backup.plan(here, vm, full=full) for vm in names)
    resources = pacemaker.status(here.runner)["resources"]
    stock = {it["id"] for it in resources if it["agent"] == STOCK}
    text = (
        "has the distribution's agent until a deployment: a migration during its backup restarts it"
    )
    return todo.noted(*(f"{vm} {text}" for vm in names if vm_resource(vm) in stock))


@lasts
def back_up(
    here: NodeContext, hosts: Mapping[str, str], full: bool = False
) -> Mapping[str, Outcome]:
    """Back up the VMs that ``hosts`` (VM -> node) gives to this node; a failure ends only one."""
    outcomes = {}
    for vm in (vm for vm, node in hosts.items() if node == here.node):
        try:
            done = backup.back_up(here, vm, full=full)
            outcomes[vm] = Outcome(done.changes[0].new, done.notes)
        except (KvmhaError, OSError) as error:
            outcomes[vm] = Outcome(error=str(directory.reason_of(error)))
    return outcomes


def clean_up(here: NodeContext, name: str) -> None:
    """Remove what a killed backup has left of a VM that runs here or nowhere, unless it is busy."""
    vm = here.vm(name)
    if (running := Running(here, vm)).scratch.exists():
        job = f"the end of a backup on {here.node}"
        with suppress(Refused), vm_lock(here.cluster.folder_of(vm), job, wait=False):
            running.clean_up()


@looks
def listing(here: NodeContext, vms: tuple[str, ...] = (), cluster: str = "") -> Listing:
    """Return the backups of ``vms`` (names or patterns), or of all, in the pillar or not."""
    _require_names(*(it for it in vms if not is_selector(it)), *filter(None, [cluster]))
    top, names, others = _briefly(here, partial(_overview, here, cluster))
    known = [*names, *(vm.name for vm in here.cluster.vms)]
    asked = [vm for it in vms for vm in (fnmatch.filter(known, it) if is_selector(it) else [it])]
    identities = _identities(here, top)

    def read(advance: Advance) -> tuple[Entry, ...]:
        folders = dict.fromkeys([*map(here.cluster.first_name_of, asked), *asked] if vms else names)
        shelves = (directory.survey(top / name, advance) for name in folders)
        return tuple(entry for it in shelves for entry in _entries(here, it, identities))

    return Listing(str(top), _briefly(here, read), others)


@looks
def plan_deletion(here: NodeContext, vm: str, names: tuple[str, ...], cluster: str = "") -> Plan:
    """Return what ``delete`` would do; raise Refused while the backups are in use."""
    todo = _deletion(here, _shelf(here, vm, cluster, names), names)
    store.refuse_used(here.cluster, vm)
    return todo


@lasts
def delete(here: NodeContext, vm: str, names: tuple[str, ...], cluster: str, expect: str) -> Plan:
    """Delete the backups ``names`` and those that build on them, if that is the plan ``expect``."""
    _require_names(vm)
    with store.unused(here.cluster, vm):
        shelf = _shelf(here, vm, cluster, names)
        done = _deletion(here, shelf, names)
        done.refuse_stale(expect)
        _briefly(here, partial(directory.hide, shelf.folder, shelf.with_dependents(names)))
    record_loss(here.cluster, _name_now(here, shelf))
    sweep = partial(directory.sweep, shelf.folder, "")
    return done.noted(*in_child(sweep, shelf.folder, STALL_SECONDS))


def _deletion(here: NodeContext, shelf: Shelf, names: tuple[str, ...]) -> Plan:
    vm, doomed = _name_now(here, shelf), shelf.with_dependents(names)
    entries = {it.name: it for it in _entries(here, shelf, _identities(here, shelf.folder.parent))}
    changes = []
    for it in (entries[name] for name in doomed):
        text = "damaged" if it.error else rounded_size(it.size)
        text += f", builds on {it.parent}" if it.parent else ""
        text += f", of another VM named {vm}" if it.is_foreign else ""
        changes.append(Change(Action.DELETE, f"vm_backup:{vm}:{it.name}", text, None))
    notes = [f"{shelf.folder} has no backup {name}" for name in names if name not in entries]
    if doomed and all(it.error or it.is_foreign or it.name in doomed for it in entries.values()):
        notes.append(f"this leaves no backup of {vm}")
    return Plan(tuple(changes), notes=tuple(notes))


def _require_names(*names: str) -> None:
    for name in names:
        if not is_file_name(name):
            raise KvmhaError(f"{name!r} is not the name of a VM or cluster")


def _briefly(here: NodeContext, work: Callable[[Advance], R]) -> R:
    return in_child(work, here.cluster.vm_backups.directory, directory.CONTACT_SECONDS)


def _shelf(here: NodeContext, vm: str, cluster: str, names: tuple[str, ...]) -> Shelf:
    _require_names(vm, *filter(None, [cluster]))

    def read(advance: Advance) -> Shelf:
        own = _top(here, cluster) / here.cluster.first_name_of(vm)
        return directory.survey(holding(own, vm, names), advance)

    return _briefly(here, read)


def _name_now(here: NodeContext, shelf: Shelf) -> str:
    first = shelf.folder.name
    return next((vm.name for vm in here.cluster.vms if vm.first_name == first), first)


def _top(here: NodeContext, cluster: str) -> Path:
    """Return the folder of ``cluster``, by default of this one."""
    own = directory.mounted_folder(here.cluster, "vm").parent
    is_own = not cluster or (cluster == here.cluster.cluster.name and own.exists())
    return own if is_own else own.with_name(cluster)


def _overview(
    here: NodeContext, cluster: str, _: Advance
) -> tuple[Path, list[str], tuple[str, ...]]:
    """Return the folder of ``cluster``, the VMs that it may have, and the other clusters."""
    top = _top(here, cluster)
    vms = {it.name for it in store.entries(top)} | {vm.first_name for vm in here.cluster.vms}
    others = (it for it in store.entries(top.parent) if it != top)
    used = (it.name for it in others if any(it.glob(f"*/*Z/{store.MANIFEST}")))
    return top, sorted(vms), tuple(used)


def _identities(here: NodeContext, top: Path) -> dict[str, Identity]:
    """Return the identity of each VM whose backups go to ``top``, as far as this node knows."""
    if top.name != here.cluster.cluster.first_name:
        return {}
    found = {}
    for home in here.cluster.storage.filesystems:
        try:
            answers.before_reading(here.cluster, home)
        except KvmhaError:  # backups are needed most when the cluster's storage is gone
            continue
        for vm in (vm for vm in here.cluster.vms if here.cluster.filesystem_of(vm) is home):
            with suppress(KvmhaError, OSError):
                if Path(here.cluster.folder_of(vm)).exists():
                    found[vm.name] = store.identity(here.cluster, vm.name)
    return found


def _entries(
    here: NodeContext, shelf: Shelf, identities: Mapping[str, Identity]
) -> Iterator[Entry]:
    vm = _name_now(here, shelf)
    for name, stored in shelf.backups.items():
        if not stored.chain:
            yield Entry(vm, name, error=stored.error)
            continue
        it = stored.chain[0]
        yield Entry(
            vm,
            name,
            it.time,
            printable.line(it.parent),
            stored.size,
            it.is_quiesced,
            stored.error,
            is_foreign=vm in identities and not identities[vm].owns(it),
            is_decrypted=any(disk.is_encrypted for disk in it.disks),
        )
