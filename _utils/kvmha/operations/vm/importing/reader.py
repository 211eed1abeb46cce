"""Reading the source, which may lie on a NAS, in processes that have no file of the VM open."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TypeVar

from kvmha.core.errors import StalePlan
from kvmha.core.immutable import immutable
from kvmha.operations.vm.importing import package as importing_package
from kvmha.operations.vm.importing import source as importing_source
from kvmha.operations.vm.importing.source import Findings, Source
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.vm_backup.transfer import nbd
from kvmha.stack.vms.files import images
from kvmha.stack.vms.files.guard import guard
from kvmha.stack.vms.files.tasks.child import Advance, in_child
from kvmha.stack.vms.files.tasks.tasks import STALL_SECONDS, Task

R = TypeVar("R")


def preview(here: NodeContext, path: str) -> Findings:
    """Examine the source ``path``; raise Hangs soon if it does not respond."""
    return in_child(partial(_examine, here, path), path)


def _examine(here: NodeContext, path: str, advance: Advance) -> Findings:
    with importing_package.opened(here.cluster, path, advance) as package:
        return importing_source.examine(here.runner, package)


@immutable
class Reader:
    """Reads the source ``path`` for ``task``; raises StalePlan unless its files have ``stamp``."""

    here: NodeContext
    task: Task
    path: str
    stamp: str

    def examine(self) -> Findings:
        """Return what the preview has found, as it is now."""
        found = self._apart(partial(_examine, self.here, self.path))
        self._require(found.stamp)
        return found

    def verify(self) -> None:
        """Raise KvmhaError unless the large files have their checksums."""

        def work(advance: Advance) -> None:
            with self._source(advance) as source:
                for member, checksum in source.large:
                    member.verify(checksum, advance)

        self._apart(work)

    def copy(self, file: str, target: Path, stage: str) -> None:
        """Fill the empty qcow2 file ``target`` from the disk ``file``, through a socket."""
        runner, options = self.here.runner, ["-n", "--target-is-zero", "-O", "raw"]

        def work(export: guard.Options, advance: Advance) -> None:
            with self._source(advance) as source:
                image = source.images[file].readable
                images.convert(
                    runner, options, image, export, lambda done: advance(stage, done, 100)
                )
            with self._source(advance):  # NFS shows another client's writes at the next open
                pass

        with nbd.served(runner, guard.image(target, "qcow2"), "--cache=writeback") as export:
            self._apart(partial(work, {"file": export}))
            with nbd.connected(export) as client:  # qemu-img ignores a flush that fails
                client.flush()
                client.wait()

    @contextmanager
    def _source(self, advance: Advance) -> Iterator[Source]:
        with importing_package.opened(self.here.cluster, self.path, advance) as package:
            source = importing_source.read(package)
            self._require(package.stamp())
            if source.machine.obstacles:
                raise StalePlan("\n".join(source.machine.obstacles))
            yield source

    def _require(self, stamp: str) -> None:
        if stamp != self.stamp:
            hint = "wait until the copy has ended or the VM is off, and repeat the command"
            raise StalePlan(f"the files of {self.path} are changing", hint=hint)

    def _apart(self, work: Callable[[Advance], R]) -> R:
        """Unlike ``Task.apart``, let one percent take long: qemu-img has a limit of its own."""

        def report(stage: str, done: int, total: int) -> None:
            self.task.report(stage, 100 * done // total if total else 0)

        return in_child(work, self.path, STALL_SECONDS, on_advance=report, on_tick=self.task.check)
