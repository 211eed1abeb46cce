"""The tables on the page of a cluster as it is now. In each, the worst row comes first."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from kvmha.core.immutable import immutable
from kvmha.core.names import vm_name_of
from kvmha.core.values import MIB, age, rounded_size, timestamp, utc
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.observing.facts.aspects import Aspect, Crm, Host, VmBackups, known
from kvmha.observing.facts.figures import EVENTS, Figures
from kvmha.observing.facts.snapshot import ObservedNode
from kvmha.observing.problems import guests
from kvmha.observing.problems.status import Place, Status
from kvmha.observing.problems.vms import is_hidden
from kvmha.observing.views.page import wording
from kvmha.stack.history.entry import merged
from kvmha.stack.history.query import sentence
from kvmha.stack.notifications.events import BACKUP_FAILED, FENCING, VM_FAILED
from kvmha.stack.resources import placement
from kvmha.stack.vm_backup.format_records import Attempts, History

BAD, ODD = "bad", "odd"
_TIGHT, _FULL = 0.9, 0.99  # used share
_RECORDED = 180  # seconds within which a watcher records an event
_ALIKE = 3  # problems with one code that are shown unfolded


@immutable
class Cell:
    """A text that is BAD, ODD or neither, with a bar for a used ``share``."""

    text: str = ""
    kind: str = ""
    share: float | None = None


Row = tuple[Cell, ...]


@immutable
class Overview:
    """``figures`` are those of the nodes that have responded."""

    spec: ClusterSpec
    status: Status
    figures: Mapping[str, Figures]

    def problems(self) -> list[tuple[list[str], list[str]]]:
        """Return for each code its first problems, and the rest."""
        by_code: dict[str, list[str]] = {}
        for code, text in zip(self.status.problem_codes, self.status.problems, strict=True):
            by_code.setdefault(code, []).append(text)
        return [(lines[:_ALIKE], lines[_ALIKE:]) for lines in by_code.values()]

    def notes(self) -> list[str]:
        """Return the notes of the status."""
        return list(self.status.notes)

    def running(self) -> str:
        """Count the VMs that run."""
        return _count([self._runs(place) for place in self.status.vms])

    def saved(self) -> str:
        """Count the VMs that have a backup."""
        return _count([self._is_saved(place.name) for place in self.status.vms])

    def hosts(self) -> list[Row]:
        """Return name, state, VMs, free memory, vCPUs and uptime."""
        return _worst_first(self._host(node.name) for node in self.spec.nodes)

    def storage(self) -> list[Row]:
        """Return name, type, free space and the hosts that have it."""
        stores = {
            store.name: ("volume group" if store.is_lock else store.kind, store.nodes)
            for store in self.status.stores
        }
        if directory := self.spec.vm_backups.directory:
            nodes = tuple(name for name, item in self.figures.items() if directory in item.space)
            stores.setdefault(directory, ("VM backups", nodes))
        return _worst_first(self._store(name, *rest) for name, rest in stores.items())

    def usage(self) -> list[Row]:
        """Return name, host and usage of the running VMs, those with the busiest CPUs first."""
        found = [(vm, host, it) for host, at in self.figures.items() for vm, it in at.usage.items()]
        found.sort(key=lambda row: (-(row[2].rates.cpu or 0), row[0]))
        return [tuple(map(Cell, (vm, host, *it.cells()))) for vm, host, it in found]

    def vms(self) -> list[Row]:
        """Return name, state, host, memory, last backup and last proof."""
        memory = {vm.name: rounded_size(vm.memory) for vm in self.spec.vms}
        rows = (
            (
                Cell(place.name),
                self._state(place),
                Cell(", ".join(place.nodes or place.believed)),
                Cell(memory.get(place.name, "")),
                *self._backups(place.name),
            )
            for place in sorted(self.status.vms, key=lambda place: place.name)
        )
        return _worst_first(rows)

    def events(self) -> list[Row]:
        """Return time, age and text of the last events, newest first."""
        now = self.status.snapshot.time
        newest = sorted(set(self._events()), reverse=True)[:EVENTS]
        return [
            (Cell(utc(time, "%Y-%m-%d %H:%M:%S")), Cell(_ago(now - time)), Cell(text))
            for time, text in newest
        ]

    def _host(self, name: str) -> Row:
        snapshot = self.status.snapshot
        node, figures = snapshot.node(name), self.figures.get(name)
        if name in snapshot.out_of_service:
            state = Cell("out of service", ODD)
        elif lines := wording.notes(node, snapshot) or ([] if node.is_quorate else ["no quorum"]):
            state = Cell("; ".join(lines), ODD if {*lines} <= {"standby", "maintenance"} else BAD)
        else:
            state = Cell("online, DC" if node.is_dc else "online")
        if not figures or node.unknown(Aspect.HYPERVISOR):
            return Cell(name), state, Cell(), Cell("unknown"), Cell(), Cell()
        active = wording.vm_labels(node)
        vms = [vm for vm in self.spec.vms if vm.name in active]
        offered = next(item.capacity for item in self.spec.nodes if item.name == name)
        cpus = (offered and offered.cpus) or figures.cpus
        uncounted = f" ({len(active) - len(vms)} of unknown size)" if len(active) > len(vms) else ""
        return (
            Cell(name),
            state,
            Cell(f"{len(active)}{uncounted}"),
            _free(*self._memory(node, vms, figures), when_full=ODD),
            Cell(f"{sum(vm.vcpus for vm in vms)} of {cpus}"),
            Cell(age(host.uptime) if (host := known(node.host)) else "unknown"),
        )

    def _memory(self, node: ObservedNode, vms: Sequence[Vm], figures: Figures) -> tuple[int, int]:
        """Return the bytes that are taken and offered: Pacemaker's count, or else the plan's."""
        own, crm = known(node.configuration), known(node.crm)
        if own and crm and (own.room.capacities or own.room.needs):
            used = own.room.used(node.name, crm.resources)
            return used * MIB, own.room.capacities.get(node.name, 0) * MIB
        offered = placement.capacity(self.spec, node.name, (own and own.memory) or figures.memory)
        return sum(placement.need(self.spec, vm) for vm in vms), offered

    def _store(self, name: str, kind: str, nodes: Sequence[str]) -> Row:
        space = next((it.space[name] for it in self.figures.values() if name in it.space), None)
        free = _free(space.used, space.used + space.free) if space else Cell("unknown", ODD)
        failing = [node.name for node in self.status.snapshot.nodes if name in node.failing_mounts]
        if failing:
            where = Cell(f"no response on {', '.join(failing)}", BAD)
        else:
            is_all = len(nodes) == len(self.spec.nodes)
            nowhere = "unknown" if self.status.snapshot.unknown(Aspect.HOST) else "no host"
            where = Cell("all hosts" if is_all else ", ".join(nodes) or nowhere)
        return Cell(name), Cell(kind), free, where

    def _state(self, place: Place) -> Cell:
        snapshot = self.status.snapshot
        if len(place.nodes) > 1:
            return Cell("RUNS TWICE", BAD)
        if snapshot.transition(place.resource):
            return Cell(place.state, ODD)
        if any("failed" in it.troubles.get(place.resource, ()) for it in snapshot.views.values()):
            return Cell("failed", BAD)
        if place.nodes:
            answers = f", {guests.ANSWERS}" if guests.passes_monitor(snapshot, place.name) else ""
            is_paused = place.nodes == snapshot.paused(place.name)
            return Cell("paused", BAD) if is_paused else Cell(f"running{answers}")
        if is_hidden(self.status, place) or not snapshot.has_marks:
            return Cell("unknown", BAD)
        return Cell("stopped") if snapshot.is_stopped(place.resource) else Cell("not running", BAD)

    def _runs(self, place: Place) -> bool | None:
        snapshot = self.status.snapshot
        if place.nodes:
            return True
        may_be_anywhere = not snapshot.quorate_view and snapshot.unknown(Aspect.HYPERVISOR)
        return None if may_be_anywhere or is_hidden(self.status, place) else False

    def _is_saved(self, vm: str) -> bool | None:
        if history := self.status.snapshot.backups_of(vm):
            return bool(history.backups.good.time)
        return False if self._has_read_folder(vm) else None

    def _backups(self, vm: str) -> tuple[Cell, Cell]:
        history = self.status.snapshot.backups_of(vm)
        if history is None:
            cell = Cell("never" if self._has_read_folder(vm) else "unknown")
            return cell, cell
        now = self.status.snapshot.time
        return _last(history.backups, now), _last(history.proofs, now)

    def _has_read_folder(self, name: str) -> bool:
        vm = next((vm for vm in self.spec.vms if vm.name == name), None)
        if not vm or not self.spec.vm_backups.directory:
            return True  # kvmha has no backups of it
        filesystem, snapshot = self.spec.filesystem_of(vm), self.status.snapshot
        return any(
            node.has_mounted(filesystem.mount) and not node.unknown(Aspect.VM_BACKUPS)
            for node in snapshot.nodes
            if filesystem and filesystem.mount not in node.failing_mounts
        )

    def _events(self) -> Iterator[tuple[float, str]]:
        """Yield the history of the watchers, and the events of the status that it lacks."""
        history = merged(it for figures in self.figures.values() for it in figures.history)
        for it in history:
            yield it.time, f"{it.user}: {sentence(it)}" if it.user else sentence(it)
        for time, text, kind, words in self._events_of_status():
            near = (it for it in history if it.kind == kind and abs(it.time - time) < _RECORDED)
            if not any(words in it.text for it in near):
                yield time, text

    def _events_of_status(self) -> Iterator[tuple[float, str, str, str]]:
        """Yield time and text, and the kind and some words of the message for the same event."""
        status = self.status
        for event in status.fencing_history:
            if time := timestamp(event.get("completed")):
                verb = "was" if event.get("status") == "success" else "could not be"
                done = "unfenced" if event.get("action") == "on" else "fenced"
                words = f"Host {event.get('target')} {verb} {done}"
                yield int(time), f"{words}.", FENCING, words
        for last in status.ledger:
            if last.time:
                words = f"Host {last.node} was fenced"
                yield int(last.time), f"{words}.", FENCING, words
        views = status.snapshot.each(Crm).values()
        failed = {line: name for it in views for line, name in it.failed.items()}
        for failure in status.failures:
            text, _, when = failure.rpartition(", ")
            if time := timestamp(when):
                name = vm_name_of(failed.get(failure, ""))
                yield time, f"Failed: {text}.", VM_FAILED, f" {name} on "
        for node, host in status.snapshot.each(Host).items():
            for vm, cut in host.power_cuts.items():
                yield cut, f"VM {vm} did not shut down, and was forced off on {node}.", "", ""
        for read in status.snapshot.each(VmBackups).values():
            for vm, history in read.backups.items():
                for moment, text in _failed_attempts(vm, history):
                    yield moment, text, BACKUP_FAILED, f" of {vm} "


def _count(answers: Sequence[bool | None]) -> str:
    """Return ``2 of 3``. An unknown answer, None, is not counted as a no."""
    yes, unknown = answers.count(True), answers.count(None)
    if not unknown:
        return f"{yes} of {len(answers)}"
    return f"at least {yes} of {len(answers)}, {unknown} unknown" if yes else "unknown"


def _last(attempts: Attempts, now: float) -> Cell:
    good = _ago(now - attempts.good.time) if attempts.good.time else "never"
    return Cell(f"failed; last good: {good}", BAD) if attempts.last.error else Cell(good)


def _failed_attempts(vm: str, history: History) -> Iterator[tuple[float, str]]:
    for noun, attempt in (("backup", history.backups.last), ("proof", history.proofs.last)):
        if attempt.error:
            yield attempt.time, f"The {noun} of {vm} failed: {attempt.error}"


def _free(used: int, total: int, when_full: str = BAD) -> Cell:
    share = used / total if total else 0.0
    kind = when_full if share >= _FULL else ODD if share >= _TIGHT else ""
    if used > total:
        return Cell(f"{rounded_size(used - total)} more than its {rounded_size(total)}", kind, 1.0)
    return Cell(f"{rounded_size(total - used)} free of {rounded_size(total)}", kind, share)


def _ago(seconds: float) -> str:
    return f"{age(seconds)} ago"


def _worst_first(rows: Iterable[Row]) -> list[Row]:
    """Any BAD cell counts more than an ODD one, and then the earlier column counts more."""
    return sorted(rows, key=lambda row: [cell.kind != kind for kind in (BAD, ODD) for cell in row])
