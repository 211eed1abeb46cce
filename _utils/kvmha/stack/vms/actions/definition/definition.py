"""Plans and writes a VM's folder, disks and domain XML on its shared filesystem."""

from __future__ import annotations

import os
from collections.abc import Mapping
from contextlib import AbstractContextManager
from dataclasses import replace
from pathlib import Path

from kvmha.core import files, values
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.memo import cached_query
from kvmha.core.plan import Plan, restart_command
from kvmha.core.runner import Runner
from kvmha.core.values import MIB
from kvmha.model.cluster import ClusterSpec, monitor_path, xml_path
from kvmha.model.storage import Filesystem
from kvmha.model.vms import Vm
from kvmha.model.vms.disks import Disk
from kvmha.stack.disks import disk_sources
from kvmha.stack.host import homes, host, room
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.definition import live_changes, named_files, vlans, xml_check
from kvmha.stack.vms.actions.definition import offers as definition_offers
from kvmha.stack.vms.actions.definition.contents import Minion, fill_disks, seed_texts
from kvmha.stack.vms.actions.install import by_hand
from kvmha.stack.vms.actions.install.install import refuse_second
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import desired_disks, desired_hardware, desired_monitor
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain import live as domain_live
from kvmha.stack.vms.domain.desired_installer import task_changes
from kvmha.stack.vms.domain.format_image import Image
from kvmha.stack.vms.domain.identity import identified
from kvmha.stack.vms.domain.seed_formats import fetched_seed
from kvmha.stack.vms.domain.tpm_migration import advice as tpm_advice
from kvmha.stack.vms.files import (
    catalogues,
    claims,
    folders,
    images,
    layers,
    pending_adoption,
    places,
    vm_disks,
)
from kvmha.stack.vms.files.tasks import tasks
from kvmha.stack.vms.files.tasks.lock import unless_busy
from kvmha.stack.vms.files.tasks.record import INSTALLATION
from kvmha.stack.vms.libvirt.client import Domain, Libvirt

_Planned = tuple[Plan, domain.Observed, tuple[domain_live.LiveChange, ...]]


def pending(
    runner: Runner,
    cluster: ClusterSpec,
    domains: Mapping[str, Domain] | None = None,
    *,
    planned: bool = False,
) -> dict[str, tuple[str, ...]]:
    """Return the XML changes that wait for a restart, for each VM that runs on this node.

    ``domains`` are libvirt's, if already listed. With ``planned``, compare with the XML that a
    deployment would write, not the stored one. Raises KvmhaError if a filesystem does not respond.
    """
    libvirt = Libvirt(runner)
    vms = live_changes.running(libvirt.domains() if domains is None else domains, cluster)
    compared = live_changes.compare_all(libvirt, cluster, vms, planned=planned)
    listed = {vm: tuple(it.text() for it in live.outstanding) for vm, live in compared.items()}
    return {name: changes for name, changes in listed.items() if changes}


def serial_output(cluster: ClusterSpec, vm: Vm) -> tuple[int, str]:
    """Return the size in bytes of the guest's serial log, and its last complete line.

    Raises KvmhaError if the filesystem of ``vm`` does not respond.
    """
    filesystem = cluster.filesystem_of(vm)
    if filesystem:
        answers.before_reading(cluster, filesystem)
    return images.tail(domain.serial_log(cluster, vm))


def plan(runner: Runner, minion: Minion, cluster: ClusterSpec, vm: Vm, *, live: bool) -> Plan:
    """Plan the changes that bring the files of ``vm`` in line with the pillar. Changes nothing.

    With ``live``, include the changes to the running domain, if the VM runs on this node.
    """

    def missing() -> Plan:
        _refuse_lost_xml(cluster, vm)
        places.refuse_mistakes(cluster, vm)
        return _plan(runner, minion, cluster, places.as_placed(cluster, vm), live)[0]

    return unless_busy(cluster.folder_of(vm), lambda: claims.guarded(cluster, vm, missing))


def not_done(cluster: ClusterSpec, vm: Vm, *, runs: bool) -> list[str]:
    """Return a note for each disk file of ``vm`` that a deployment will not resize or move."""
    if lines := list(unless_busy(cluster.folder_of(vm), Plan).notes):
        return lines
    placed = places.as_placed(cluster, vm)
    for wanted, disk in zip(vm.disks, placed.disks, strict=True):
        path = disk_sources.path_of(cluster, vm, disk)
        image = None if disk.is_block else _inspect(cluster, placed, disk)
        if image and image.size >= disk.size + MIB:
            lines.append(f"{path} stays at {values.rounded_size(image.size)}: disks cannot shrink")
        later = f"in the next deployment that finds {vm.name} running"
        if image and not runs and disk.file != wanted.file:
            lines.append(f"{path} will become {disk_sources.path_of(cluster, vm, wanted)} {later}")
        elif image and not runs and values.rounded_up(image.size) < disk.size:
            lines.append(f"{path} will grow {later}")
    return lines


def _refuse_lost_xml(cluster: ClusterSpec, vm: Vm) -> None:
    """Raise Refused if the XML of ``vm`` is missing and a new XML would not use the VM's data.

    With such a new XML, the VM would get empty or outdated disks. Also raises Refused if an
    interrupted move has left the VM with an XML in each of two folders.
    """
    if Path(xml_path(cluster, vm)).exists():
        _refuse_two_folders(cluster, vm)
        return
    pending_adoption.refuse(cluster, vm)
    if catalogues.names(cluster, vm):
        raise Refused(
            f"{xml_path(cluster, vm)} is missing, and a new one would skip the snapshots",
            hint="restore it: see docs/how-to/snapshots.md#files",
        )
    others = {item.mount: f"filesystem: {item.name}" for item in cluster.storage.filesystems}
    if _filesystem_and_type(cluster, vm)[1] and (former := homes.configured().get(vm.name)):
        others.setdefault(former, "that filesystem again, in storage.filesystems and")
    for mount, setting in others.items():
        if Path(mount, vm.name, f"{vm.name}.xml").exists():
            hint = f"set {setting} for the VM; see docs/how-to/change-filesystem.md"
            raise Refused(f"{vm.name} is in {mount}, not in {cluster.folder_of(vm)}", hint=hint)


def _refuse_two_folders(cluster: ClusterSpec, vm: Vm) -> None:
    """Raise Refused if an interrupted move has left ``vm`` in two folders.

    Only the VM's Pacemaker resource shows which folder is current. Nothing is raised if that
    resource points to the folder in which the VM is expected.
    """
    home = cluster.folder_of(vm)
    record = folders.begun(home) if Path(home, folders.RECORD).exists() else None
    if not record or not Path(record.spare(home), f"{vm.name}.xml").exists():
        return
    if homes.configured().get(vm.name) != str(Path(home).parent):
        raise Refused(
            f"an interrupted move has left {vm.name} in both {record.old} and {record.new}",
            hint=f"delete {vm.name}.xml from the one that it has not run from last",
        )


def apply(
    runner: Runner,
    minion: Minion,
    cluster: ClusterSpec,
    vm: Vm,
    expect: str | None,
    *,
    live: bool,
) -> Plan:
    """Write the files of ``vm`` as ``plan`` lists them; return the changes that were made.

    These may be fewer if another run was faster. Raises StalePlan unless ``expect`` is the plan's
    digest, KvmhaError if the filesystem is not mounted here, and TimedOut if another run keeps
    ``vm`` locked for more than a few seconds.
    """
    todo = plan(runner, minion, cluster, vm, live=live)
    todo.refuse_stale(expect)
    if not todo:
        return todo
    _refuse_unmounted(cluster, vm)
    with _locked(runner, minion, cluster, vm, todo) as task:
        vm = places.as_placed(cluster, vm)
        again, observed, steps = _plan(runner, minion, cluster, vm, live)
        again.refuse_stale(todo.digest)
        if again:
            vlans.require(runner, cluster, vm, minion.name)
            advice = _write_vm(runner, minion, cluster, vm, observed, task=task)
            again = replace(again, advice=(*again.advice, *advice))
            if steps:
                _change_running(runner, cluster, vm, steps)
    return again


def _locked(
    runner: Runner, minion: Minion, cluster: ClusterSpec, vm: Vm, todo: Plan
) -> AbstractContextManager[tasks.Task | None]:
    """Return the lock on ``vm``, as a context manager.

    If ``todo`` includes an unattended installation, the lock is marked as long-running. Other
    commands then do not wait for its release.
    """
    if not any(change.at.key == desired_disks.INSTALL for change in todo.changes):
        return vm_disks.alone(cluster, vm)
    node = cluster.name_of_minion(minion.name)
    refuse_second(runner, cluster.folder_of(vm), node)
    return tasks.running(cluster.folder_of(vm), INSTALLATION, node, minion.on_progress)


def _is_deferred(minion: Minion, vm: Vm, observed: domain.Observed) -> bool:
    is_due = desired_disks.installs(vm, observed.disks, files=bool(observed.images))
    return is_due and vm.name in minion.deferred and observed.xml is None


def _change_running(
    runner: Runner, cluster: ClusterSpec, vm: Vm, steps: tuple[domain_live.LiveChange, ...]
) -> None:
    written = domain_format.parse(files.read(xml_path(cluster, vm)) or "")
    if refused := live_changes.carry_out(Libvirt(runner), vm.name, written, steps):
        reasons = (f"cannot change {step.part} of {vm.name}: {refused[step]}" for step in refused)
        raise KvmhaError("\n".join(reasons), hint=restart_command(vm.name))


def _plan(runner: Runner, minion: Minion, cluster: ClusterSpec, vm: Vm, live: bool) -> _Planned:
    """Return the plan for ``vm``, the observed state behind it, and the live changes to make."""
    observed = _observe(runner, minion, cluster, vm)
    plan = domain.plan(cluster, vm, observed)
    if _is_deferred(minion, vm, observed):
        now = (change for change in plan.changes if change.address not in task_changes(vm))
        plan = replace(plan, changes=tuple(now))
    if observed.disks.lacks_seed:
        ignored = map(str, fetched_seed(vm, minion.read_text))
        plan = replace(plan, advice=(*plan.advice, *ignored))
    if vm.cdrom and observed.mounted and not Path(vm.cdrom).exists():
        lost = f"the CD of {vm.name} is missing (hint: copy it to {vm.cdrom}, and deploy again)"
        plan = replace(plan, advice=(*plan.advice, lost))
    if plan and observed.mounted and (text := domain.desired_xml(cluster, vm, observed)):
        old = domain.stored_root(cluster, vm, observed)
        new = xml_check.before_packages(domain_format.parse(text), old)
        plan = replace(plan, advice=(*plan.advice, *xml_check.check_usb_ids(new, old)))
        _require_startable(runner, minion, cluster, vm, new, old=old)
    for disk in desired_disks.file_disks(vm) if observed.mounted else ():
        if disk.file not in observed.images:  # thin-provisioned; a source is checked when fetched
            room.require([(disk_sources.path_of(cluster, vm, disk), 0)], f"a new disk of {vm.name}")
    here = (plan or live) and observed.xml is not None and _runs_here(runner, vm)
    if not here or observed.xml is None:
        if live and observed.xml is not None:
            plan = plan.noted(f"{vm.name} is not running on this node: nothing is changed live")
        return plan, observed, ()
    desired = domain_format.parse(domain.desired_xml(cluster, vm, observed) or observed.xml)
    running = domain_format.parse(Libvirt(runner).xml(vm.name))
    changes = domain_live.live(vm.name, running, desired, on_request=live, exists=os.path.exists)
    if live:
        return changes.added_to(plan, vm.name), observed, changes.steps
    notes = [f"applied by a deployment, or with live=True: {c.text()}" for c in changes.changes]
    return replace(plan, pending=(vm.name,) if changes.rest else ()).noted(*notes), observed, ()


def _require_startable(
    runner: Runner,
    minion: Minion,
    cluster: ClusterSpec,
    vm: Vm,
    new: domain_format.Element,
    *,
    old: domain_format.Element | None,
) -> None:
    vlans.require(runner, cluster, vm, minion.name, new)
    node = cluster.name_of_minion(minion.name)
    if old is not None:
        named_files.require(cluster, vm, node, new, old)
    if node in vm.avoid:
        new, old = (
            xml_check.for_any_qemu(new),
            None if old is None else xml_check.for_any_qemu(old),
        )
    xml_check.require_accepted(Libvirt(runner), new, old)


def _observe(runner: Runner, minion: Minion, cluster: ClusterSpec, vm: Vm) -> domain.Observed:
    filesystem, kind = _filesystem_and_type(cluster, vm)
    if kind != filesystem.type:
        return domain.Observed()
    folder = cluster.folder_of(vm)
    disk_images = {disk.file: _inspect(cluster, vm, disk) for disk in desired_disks.file_disks(vm)}
    return domain.Observed(
        mounted=kind,
        folder=Path(folder).is_dir(),
        xml=places.read_xml(xml_path(cluster, vm)),
        is_readable_by_others=files.is_readable_by_others(xml_path(cluster, vm)),
        monitor=files.read(monitor_path(cluster, vm)) if vm.monitor else None,
        images={file: image for file, image in disk_images.items() if image is not None},
        leftovers=tuple(images.leftovers(folder, owner=minion.name, xml=f"{vm.name}.xml")),
        disks=vm_disks.observe(runner, cluster, vm, seed_texts(minion, vm)),
    )


@cached_query
def _inspect(cluster: ClusterSpec, vm: Vm, disk: Disk) -> Image | None:
    """Inspect the image of ``disk``. With snapshots, the size is that of the top overlay."""
    path = disk_sources.path_of(cluster, vm, disk)
    image = images.inspect(path, format=disk.format)
    if image and catalogues.names(cluster, vm) and (top := layers.existing(path)[-1]) != path:
        return replace(image, size=(images.inspect(top) or image).size)
    return image


def _filesystem_and_type(cluster: ClusterSpec, vm: Vm) -> tuple[Filesystem, str]:
    """Return the filesystem of ``vm``, and the filesystem type found at its mount point."""
    filesystem = cluster.filesystem_of(vm)
    assert filesystem is not None  # domain.find refuses a VM without one
    return filesystem, host.type_at(filesystem.mount)


def _runs_here(runner: Runner, vm: Vm) -> bool:
    """Return True if ``vm`` runs on this node; False also if libvirt is missing or stopped."""
    try:
        return Libvirt(runner).is_active(vm.name)
    except CommandFailed:
        return False


def _refuse_unmounted(cluster: ClusterSpec, vm: Vm) -> None:
    for filesystem in (_filesystem_and_type(cluster, vm)[0], *cluster.filesystems_of_disks(vm)):
        if (kind := host.type_at(filesystem.mount)) == filesystem.type:
            continue
        actual = f"{kind} is mounted" if kind else "nothing is mounted"
        raise KvmhaError(
            f"cannot write the files of {vm.name}: {actual} at {filesystem.mount}, expected "
            f"{filesystem.type}",
            hint=f"check that resource fs-{filesystem.name} is started on this node: crm_mon -1r",
        )


def _write_vm(
    runner: Runner,
    minion: Minion,
    cluster: ClusterSpec,
    vm: Vm,
    observed: domain.Observed,
    *,
    task: tasks.Task | None,
) -> list[str]:
    """Write all files of ``vm``; return advice on its new hardware and its installation."""
    chooses = domain.chooses_hardware(cluster, vm, observed)
    offers = definition_offers.gather(runner, cluster, vm, minion.name) if chooses else {}
    text = domain.desired_xml(cluster, vm, observed, offers) or observed.xml or ""
    stored = domain.stored_root(cluster, vm, observed)
    if text != observed.xml:
        _require_startable(runner, minion, cluster, vm, domain_format.parse(text), old=stored)
    files.make_folder(cluster.folder_of(vm))
    for path in observed.leftovers:
        files.remove(path)
    fill_disks(
        runner, minion, cluster, identified(cluster, vm, stored), observed, xml=text, task=task
    )
    if inserts := by_hand.is_due(vm, observed):
        text = by_hand.with_installer(cluster, vm, text, minion.fetch)
    advice = by_hand.prepare(runner, cluster, vm, observed, text)
    if (text != observed.xml or observed.is_readable_by_others) and not _is_deferred(
        minion, vm, observed
    ):
        files.write(xml_path(cluster, vm), text, mode=0o600)
    if inserts:
        vm_disks.note_install(cluster, vm, desired_disks.FINISHED)
    if desired_monitor.changes(cluster, vm, observed.monitor):
        files.write(monitor_path(cluster, vm), desired_monitor.script(cluster, vm), mode=0o755)
    root = domain_format.parse(text)
    restarts = tpm_advice(cluster, vm, root, offers) if stored is None else []
    return desired_hardware.guessed(cluster, vm, root, offers) + advice + restarts
