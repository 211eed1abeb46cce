"""The first contents of a VM's disks: images, the seed, and the work of an unattended installer."""

from __future__ import annotations

from collections.abc import Callable

from kvmha.core.immutable import immutable
from kvmha.core.runner import Runner
from kvmha.model.cluster import ClusterSpec
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.stack.disks import disk_sources
from kvmha.stack.storage.lvm import lvm
from kvmha.stack.vms.actions.install.install import install
from kvmha.stack.vms.domain import desired, desired_disks
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.files import images, vm_disks
from kvmha.stack.vms.files.tasks.tasks import Task


@immutable
class Minion:
    """What Salt does for a VM on this node.

    ``name`` is the minion's id. ``fetch`` returns the path here of an image that the pillar names,
    ``read_text`` a text that it holds or names. ``on_progress`` takes lines, ``percents`` returns
    what takes the percents of a task. The deployment installs the ``deferred`` VMs at its end.
    """

    name: str
    fetch: Callable[[str], str]
    read_text: Callable[[str], str]
    on_progress: Callable[[str], None]
    percents: Callable[[str], images.OnProgress]
    deferred: tuple[str, ...] = ()


def fill_disks(
    runner: Runner,
    minion: Minion,
    cluster: ClusterSpec,
    vm: Vm,
    observed: desired.Observed,
    *,
    xml: str,
    task: Task | None,
) -> None:
    """Make the missing disks of ``vm`` and its seed; in a ``task``, then run its installer."""
    installs = desired_disks.installs(vm, observed.disks, files=bool(observed.images))
    if installs:
        vm_disks.note_install(cluster, vm, desired_disks.STARTED)
    blocks = desired_disks.unwritten(vm, observed.disks)
    used = desired_disks.block_disks(vm) if task else blocks

    def on_percent(disk: Disk) -> images.OnProgress:
        return minion.percents(f"disk {disk.place} of {vm.name}")

    with lvm.active(runner, cluster, [disk.volume for disk in used if disk.volume]):
        for disk in desired_disks.file_disks(vm):
            if disk.file not in observed.images:
                path = disk_sources.path_of(cluster, vm, disk)
                vm_disks.note_format(cluster, vm, path, disk.format)
                images.create(
                    runner,
                    path,
                    format=disk.format,
                    size=disk.size,
                    source=_image(minion, disk),
                    owner=minion.name,
                    on_progress=on_percent(disk),
                )
        for disk in blocks:
            source = _image(minion, disk)
            vm_disks.make_block(
                runner, cluster, vm, disk, source=source, on_progress=on_percent(disk)
            )
        if observed.disks.lacks_seed:
            vm_disks.write_seed(runner, cluster, vm, seed_texts(minion, vm))
        if installs and task:
            install(
                runner,
                cluster,
                vm,
                domain_format.parse(xml),
                fetch=minion.fetch,
                read_text=minion.read_text,
                task=task,
            )


def _image(minion: Minion, disk: Disk) -> str:
    """Return the path on this node of what ``disk`` is filled from, its checksum verified."""
    path = minion.fetch(disk.source)
    if disk.checksum:
        images.verify(path, disk.checksum)
    return path


def seed_texts(minion: Minion, vm: Vm) -> dict[str, str]:
    """Return the files of the seed, fetched."""
    texts = desired_disks.seed_texts(vm)
    return {name: minion.read_text(source) for name, source in texts.items()}
