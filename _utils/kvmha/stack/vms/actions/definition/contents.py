"""Fills a VM's new disks: from images, with the cloud-init seed, or by an unattended installer."""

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
    """The Salt minion's services that are needed to create a VM on this node.

    ``name`` is the minion's id. ``fetch`` returns the local path of an image that the pillar names.
    ``read_text`` returns a text that the pillar contains or refers to. ``on_progress`` receives
    progress lines. ``percents`` takes a label, such as a disk's name, and returns a callback that
    reports percentages under that label. ``deferred`` lists the VMs whose installation is postponed
    to the end of the deployment.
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
    """Create the missing disks and the cloud-init seed of ``vm``.

    With a ``task``, also run the VM's installer if that is due.
    """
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
                    source=_fetch_image(minion, disk),
                    owner=minion.name,
                    on_progress=on_percent(disk),
                )
        for disk in blocks:
            source = _fetch_image(minion, disk)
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


def _fetch_image(minion: Minion, disk: Disk) -> str:
    """Fetch the source image of ``disk``, verify any checksum, and return its local path."""
    path = minion.fetch(disk.source)
    if disk.checksum:
        images.verify(path, disk.checksum)
    return path


def seed_texts(minion: Minion, vm: Vm) -> dict[str, str]:
    """Fetch the files of the VM's cloud-init seed; return their contents by name."""
    texts = desired_disks.seed_texts(vm)
    return {name: minion.read_text(source) for name, source in texts.items()}
