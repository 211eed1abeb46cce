"""What the master asks of a node about the backups of VMs."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from kvmha.core.errors import KvmhaError, Refused, of_system
from kvmha.core.plan import Plan
from kvmha.core.values import is_file_name
from kvmha.jobs.system_node_calls import Here, acts, looks
from kvmha.pacemaker import system as pacemaker
from kvmha.pacemaker.agents.virtual_domain import STOCK
from kvmha.vm_backup.store import system as store
from kvmha.vm_backup.store import system_directory as directory
from kvmha.vm_backup.take import system as backup
from kvmha.vm_backup.take.system_running import Running
from kvmha.vms.system_lock import vm_lock


@dataclass(frozen=True)
class Outcome:
    """What was done for one VM, as the ``text`` of its change and ``notes``; or the ``error``."""

    text: str = ""
    notes: tuple[str, ...] = ()
    error: str = ""


@dataclass(frozen=True)
class Entry:
    """A backup as it is listed: ``size`` in bytes. With an ``error`` it cannot be restored."""

    vm: str
    name: str
    time: float = 0.0
    parent: str = ""
    size: int = 0
    is_quiesced: bool = False
    error: str = ""


@dataclass(frozen=True)
class Listing:
    """The ``backups`` in ``folder``; ``others`` are the other clusters that have some."""

    folder: str
    backups: tuple[Entry, ...] = ()
    others: tuple[str, ...] = ()


@looks
def plan(here: Here, hosts: Mapping[str, str], full: bool = False) -> Plan:
    """Return what ``back_up`` would do."""
    names = [vm for vm, node in hosts.items() if node == here.node]
    todo = Plan.joined(backup.plan(here, vm, full=full) for vm in names)
    resources = pacemaker.status(here.runner)["resources"]
    stock = {it["id"] for it in resources if it["agent"].replace("::", ":") == STOCK}
    text = (
        "has the distribution's agent until a deployment: a migration during its backup restarts it"
    )
    return todo.noted(*(f"{vm} {text}" for vm in names if f"vm-{vm}" in stock))


@acts
def back_up(here: Here, hosts: Mapping[str, str], full: bool = False) -> Mapping[str, Outcome]:
    """Back up the VMs that ``hosts`` (VM -> node) gives to this node; a failure ends only one."""
    outcomes = {}
    for vm in (vm for vm, node in hosts.items() if node == here.node):
        try:
            done = backup.back_up(here, vm, full=full)
            outcomes[vm] = Outcome(done.changes[0].new, done.notes)
        except (KvmhaError, OSError) as error:
            outcomes[vm] = Outcome(
                error=str(of_system(error) if isinstance(error, OSError) else error)
            )
    return outcomes


def clean_up(here: Here, name: str) -> None:
    """Remove what a killed backup has left of a VM that runs here or nowhere, unless it is busy."""
    vm = here.vm(name)
    if (running := Running(here, vm)).scratch.exists():
        job = f"the end of a backup on {here.node}"
        with suppress(Refused), vm_lock(here.cluster.folder_of(vm), job, wait=False):
            running.clean_up()


@looks
def listing(here: Here, vms: tuple[str, ...] = (), cluster: str = "") -> Listing:
    """Return the backups of ``vms``, by default of all; they need not be in the pillar."""
    for name in (*vms, *filter(None, [cluster])):
        if not is_file_name(name):
            raise KvmhaError(f"{name!r} is not the name of a VM or cluster")
    own = directory.mounted_folder(here.cluster, "vm").parent
    is_own = cluster in ("", here.cluster.cluster.name) and own.exists()
    top = own if is_own or not cluster else own.with_name(cluster)
    folders = [top / vm for vm in vms] or sorted(top.glob("*"))
    others = {path.parts[-4] for path in own.parent.glob(f"*/*/*Z/{store.MANIFEST}")} - {top.name}
    entries = (_entry(folder, name) for folder in folders for name in store.names(folder))
    return Listing(str(top), tuple(entries), tuple(sorted(others)))


def _entry(folder: Path, name: str) -> Entry:
    try:
        it = directory.whole_chain(folder, name)[0]
        size = directory.size_of(folder, it)
    except (KvmhaError, OSError) as error:
        return Entry(folder.name, name, error=getattr(error, "message", str(error)))
    return Entry(folder.name, name, it.time, it.parent, size, it.is_quiesced)
