"""The jobs that create, change and delete a VM: an edit of its file, and a deployment of it."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property, partial
from pathlib import Path
from typing import Any

from kvmha.core import files, secrets, values
from kvmha.core.allowance import AllowanceLike
from kvmha.core.errors import InvalidInput, KvmhaError, Problem, Refused
from kvmha.core.immutable import immutable
from kvmha.core.plan import DEPLOY, Action, Change, Disruption, Plan
from kvmha.jobs import lock, saved_entries, vm_files
from kvmha.jobs.job import Job, refuse
from kvmha.jobs.runner import JobStep, Work, command_line
from kvmha.jobs.salt_adapter import commands
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import is_local_call, own_path
from kvmha.model.cluster import ClusterSpec
from kvmha.model.rule_helpers import known
from kvmha.operations.deployment.single_vms.on_master import (
    Deployment,
    Order,
    deploy,
    minion_argument,
    scope_of,
)
from kvmha.operations.deployment.single_vms.scope import Document, entries
from kvmha.operations.deployment.vm_entries import desired
from kvmha.operations.deployment.vm_entries.desired import Entry, Options
from kvmha.operations.vm.deletion import on_master as deletion
from kvmha.stack.pillar import inline_secrets, load
from kvmha.stack.pillar.origins import described

_SAVE_FIRST = f"repeat the command with save_only=True, then run {DEPLOY}"
# Keys of ``vms[]`` that name no file, device, program or secret of a host.
_FOR_REMOTE_CALLERS = (
    "description", "tags", "stopped", "memory", "vcpus", "filesystem", "interfaces", "type", "os",
    "heartbeat", "freeze", "prefer", "avoid", "pinned_to", "tier", "priority", "migrate",
    "start_timeout", "stop_timeout",
)  # fmt: skip
_HOW_TO_MERGE = (
    "make kvmha the last item of ext_pillar on the master, without ext_pillar_first, and run "
    "salt-run saltutil.sync_all"
)


@immutable
class Command:
    """The ``words`` of a command for the VM ``vm``, for hints, and its common arguments."""

    vm: str
    words: tuple[str, ...]
    allow: AllowanceLike = ""
    save_only: bool = False


@immutable
class VmFile:
    """The file that describes ``vm``, or would describe it."""

    master: Master
    vm: str

    @cached_property
    def cluster(self) -> ClusterSpec:
        """The cluster in the master's pillar."""
        return self.master.cluster(None)[1]

    @cached_property
    def path(self) -> Path:
        """Where the file is."""
        return vm_files.path_of(self.master, self.cluster, self.vm)

    @cached_property
    def listed(self) -> Entry | None:
        """The VM's entry in the pillar, from whichever file."""
        return entries(self.master.document(None)).get(self.vm)

    @cached_property
    def entry(self) -> Entry | None:
        """The entry in the file, if there is one; raises Refused if the pillar has another."""
        entry: Entry | None = vm_files.read(self.path)
        if entry is not None and entry != self.listed:
            hint = f"repeat the command; if that does not help, {_HOW_TO_MERGE}"
            raise Refused(f"the pillar does not have {self.vm} as it is in {self.path}", hint=hint)
        return entry

    @cached_property
    def saved_path(self) -> Path:
        """Where a clone, an import or a restore saves the VM's entry."""
        return saved_entries.path_of(self.master, self.cluster, self.vm)

    @cached_property
    def saved(self) -> Entry | None:
        """That entry, unless the pillar has one."""
        entry = None if self.entry or self.listed else vm_files.read(self.saved_path)
        if entry is not None and not (isinstance(entry, dict) and entry.get("name") == self.vm):
            hint = "correct it, or delete it and repeat the command that saved it"
            raise KvmhaError(f"{self.saved_path}: expected name: {self.vm}", hint=hint)
        return entry

    @property
    def defaults(self) -> Entry:
        """The pillar key ``vm_defaults``."""
        return self.master.document(None).get("vm_defaults") or {}

    def begin(self, *, test: bool) -> None:
        """Lock the cluster; raise Refused if its pillar forbids the commands."""
        if not self.cluster.vm_commands:
            text = "the pillar has vm_commands: false, so commands do not change its VMs"
            raise Refused(text, hint=f"edit the pillar, then run {self.deploy_command}")
        if not test:
            lock.acquire(self.master, self.cluster, f"an edit of {self.vm}", scope_of([self.vm]))

    @property
    def deploy_command(self) -> str:
        """The command that deploys only this VM."""
        return command_line("deploy", f"name={self.vm}", *minion_argument(self.master))

    def draft(self, entry: Entry | None, document: Document | None = None) -> Document:
        """Return ``document``, or the pillar's, with ``entry`` for the VM; Refused if invalid.

        The VMs of kvmha's files come last, by name, as the external pillar lists them.
        """
        document = document or self.master.document(None)
        own = {Path(name).stem for name in vm_files.texts(self.master, self.cluster)}
        items = [*(document.get("vms") or ())]
        listed = [it for it in items if not self.listed or it != self.listed]
        later = (
            at
            for at, it in enumerate(listed)
            if it and it.get("name") in own and it["name"] > self.vm
        )
        place = items.index(self.listed) if self.listed else next(later, len(listed))
        listed[place:place] = [entry] if entry else []
        draft = {**document, "vms": listed}
        try:
            load(draft)
        except InvalidInput as error:
            lines = described(error.problems, draft, {})
            refuse([secrets.shown("", line) or "" for line in lines])
        return draft

    def step(self, entry: Entry) -> JobStep:
        """Return the step that writes ``entry``."""
        changes = tuple(desired.changes(self.vm, self.entry or self.saved or entry, entry))
        if not self.entry:
            changes += (Change(Action.CREATE, f"master:{self.path}", None, f"VM {self.vm}"),)
        return JobStep(Plan(changes), partial(self.write, entry))

    def write(self, entry: Entry) -> None:
        """Write ``entry``. The first file is removed again if it does not reach the pillar."""
        is_first = not vm_files.texts(self.master, self.cluster)
        vm_files.write(self.master, self.path, entry)
        if is_first and not self._is_merged():
            files.remove(self.path)
            text = f"the pillar does not get the files in {self.path.parent}; nothing was changed"
            raise Refused(text, hint=_HOW_TO_MERGE)

    def _is_merged(self) -> bool:
        renewed = Master.load(self.master.opts, self.master.source)
        return self.vm in entries(renewed.document(None))

    def with_entry(self, job: Job, work: Work, writing: Sequence[JobStep]) -> Work:
        """Return ``work`` after the steps ``writing``; raise Refused for an outdated saved entry.

        That entry is removed last, so that a killed command is continued by the next.
        """
        _refuse_edited(self)
        if self.saved and not job.hosts([self.vm]):
            cluster = load(self.draft(self.saved))
            if not deletion.has_files(job, cluster, self.vm):
                hint = f"repeat the command that made it, or delete {self.saved_path}"
                raise Refused(f"the files of {self.vm} no longer exist", hint=hint)
        removing = [self.removal_of_saved()] if self.saved_path.exists() else []
        closing = work.closing if work.steps else lambda: work.notes
        return replace(work, steps=[*writing, *work.steps, *removing], closing=closing)

    def removal_of_saved(self) -> JobStep:
        """Return the step that removes the saved entry, which the VM's file replaces."""
        return JobStep(Plan(), partial(files.remove, self.saved_path))

    def require(self) -> Entry:
        """Return the VM's entry in the pillar, or its saved one; raise KvmhaError without any."""
        if not (entry := self.entry or self.listed or self.saved):
            names = list(entries(self.master.document(None)))
            raise KvmhaError(f"the pillar has no VM {self.vm!r}", hint=known(self.vm, names))
        return entry

    def not_ours(self, lines: Sequence[str], then: str) -> Refused:
        """Return the error for a VM from a file that people wrote, with the ``lines`` to change."""
        text = f"{self.vm} is in a pillar that kvmha does not edit; change its entry there:"
        return Refused("\n  ".join([text, *lines]) + f"\nThen run {then}")


def create(master: Master, command: Command, options: Options, *, test: bool) -> dict[str, Any]:
    """Add a VM to the pillar, and deploy it; see ``salt-run kvmha.create_vm``."""
    file = VmFile(master, command.vm)
    file.begin(test=test)
    _refuse_remote(master, options)
    options = replace(options, ssh_keys=_public_keys(master, options.ssh_keys))
    entry = desired.changed({"name": command.vm}, options, file.defaults)
    if (file.entry or file.listed) and file.entry != entry:
        hint = f"choose another name, or change it with salt-run kvmha.set_vm {command.vm}"
        raise Refused(f"the pillar already has a VM {command.vm}", hint=hint)
    if file.saved:
        hint = f"choose another name, or delete it: salt-run kvmha.delete_vm {command.vm} test=True"
        raise Refused(f"{file.saved_path} has a VM {command.vm}", hint=hint)
    return _save(file, entry, command, is_new=not file.entry, test=test)


def change(master: Master, command: Command, options: Options, *, test: bool) -> dict[str, Any]:
    """Change a VM's entry, and deploy it; see ``salt-run kvmha.set_vm``."""
    file = VmFile(master, command.vm)
    file.begin(test=test)
    _refuse_remote(master, options)
    old = file.require()
    if options == Options() and not (command.save_only and file.saved_path.exists()):
        raise KvmhaError("no change was named", hint="add one, as in memory=4GiB")
    if old.get("state") == "absent":
        hint = f"finish that: salt-run kvmha.delete_vm {command.vm} test=True"
        raise Refused(f"{command.vm} is being deleted", hint=hint)
    entry = desired.changed(old, options, file.defaults)
    if file.listed and not file.entry and entry != old:
        file.draft(entry)
        raise file.not_ours(list(desired.lines(old, entry)), file.deploy_command)
    return _save(file, entry, command, is_new=False, test=test)


def _refuse_remote(master: Master, options: Options) -> None:
    """Raise Refused if a caller over the network could give a guest a host's files or a secret."""
    if is_local_call(master.opts):
        return
    reasons = [f"settings.{key}" for key in options.settings if key not in _FOR_REMOTE_CALLERS]
    reasons += (
        ["a path as image"] if options.image and not desired.is_download(options.image) else []
    )
    if reasons:
        text = f"only local calls may use {', '.join(reasons)}"
        raise Refused(text, hint="run the command as root on the master")


def _public_keys(master: Master, given: str) -> str:
    """Return the keys that the argument ``ssh_key`` has, or those in the file that it names."""
    if not given or desired.is_public_key(given) or "\n" in given:
        return given
    path = Path(own_path(master.opts, given)).expanduser()
    if (text := files.read(os.path.realpath(path))) is None:
        hint = "name a public key's file on the master, or pass the key itself"
        raise KvmhaError(f"ssh_key: there is no file {path}", hint=hint)
    return text or "\n"


def _save(
    file: VmFile, entry: Entry, command: Command, *, is_new: bool, test: bool
) -> dict[str, Any]:
    """Write ``entry`` and deploy it; nothing is written unless the deployment can begin."""
    vm, master, draft = file.vm, file.master, file.draft(entry)
    refuse_passwords(file, entry)
    writing = [file.step(entry)] if entry != file.listed else []
    if command.save_only:
        return _save_only(writing, file, test=test)
    left = (
        f"{vm} stays in {file.path}: repeat the command, correct it with salt-run kvmha.set_vm, "
        "or remove it with salt-run kvmha.delete_vm"
    )

    def extend(deployment: Deployment, work: Work) -> Work:
        if is_new and deployment.reused:
            hint = (
                f"choose another name, or delete them: salt-run kvmha.delete_disks {vm} test=True"
            )
            raise Refused(f"the disks of a former VM {vm} still exist", hint=hint)
        refuse(list(_shrinking(load(deployment.last.document), deployment.job.cluster, vm)))
        steps = [
            replace(step, if_failed=left if file.entry or writing else "") for step in work.steps
        ]
        return file.with_entry(deployment.job, replace(work, steps=steps), writing)

    order = Order((vm,), draft, command.words, _SAVE_FIRST, extend)
    return deploy(master, order, allow=command.allow, test=test)


def _shrinking(deployed: ClusterSpec, wanted: ClusterSpec, name: str) -> Iterator[str]:
    """Yield an error for each disk of the VM ``name`` that would be smaller than it is."""
    old, new = (
        {disk.place: disk.size for vm in cluster.vms if vm.name == name for disk in vm.disks}
        for cluster in (deployed, wanted)
    )
    for place in (it for it in new if new[it] < old.get(it, 0)):
        size = values.size(old[place])
        yield f"{place} of {name} has {size}, and disks cannot shrink (hint: give at least {size})"


def _save_only(writing: Sequence[JobStep], file: VmFile, *, test: bool) -> dict[str, Any]:
    """No node is needed, so this also works before the first deployment."""
    for step in () if test else (*writing, file.removal_of_saved()):
        commands.acts()
        step.act()
    note = "to proceed, leave out test=True" if test and writing else f"next: {DEPLOY}"
    return Plan.joined(step.plan for step in writing).noted(note).to_dict()


def refuse_passwords(file: VmFile, entry: Entry) -> None:
    """Raise Refused if ``entry`` would add a password to ``file``."""
    refuse(sorted(_passwords(entry) - _passwords(file.listed or {})))


def _passwords(entry: Entry) -> set[str]:
    """Return an error for each password in ``entry``: the files are meant for version control."""
    found = inline_secrets.find_in({"vms": [entry]})
    return {str(Problem(it.place.removeprefix("vms[0]."), it.message, it.hint)) for it in found}


def _refuse_edited(file: VmFile) -> None:
    """Raise Refused if the file has changed while the user was asked, and nothing was locked."""
    if vm_files.read(file.path) != file.entry:
        raise Refused(f"{file.path} has changed meanwhile", hint="repeat the command")


def delete(master: Master, command: Command, *, confirm: str, test: bool) -> dict[str, Any]:
    """Remove a VM from the cluster and the pillar, with its disks; see ``kvmha.delete_vm``."""
    vm, file = command.vm, VmFile(master, command.vm)
    file.begin(test=test)
    is_known = file.entry or file.listed or file.saved
    if not is_known and vm in deletion.deleted(master, file.cluster):
        return Plan(notes=(f"{vm} is already deleted",)).to_dict()
    entry, allow = file.require(), f"allow={{data_loss: [{vm}]}}"
    if not (file.entry or file.saved):
        deploying = f"{file.deploy_command} allow=resource_restart"
        then = f"{deploying}, and {command_line('delete_disks', vm, 'test=True')}"
        raise file.not_ours(["state: absent"], then)
    cluster = load(file.draft(entry)) if file.saved else file.cluster
    kept = [f"{place} is kept" for place in deletion.disks_elsewhere(cluster, vm)]

    def extend(deployment: Deployment, work: Work) -> Work:
        _refuse_edited(file)
        deleting = deletion.last_step(deployment.job, cluster, vm)
        path = file.saved_path if file.saved else file.path
        # This needs the permission even if there is no file yet: the VM may make one.
        loss = Disruption.DATA_LOSS
        removal = Change(Action.DELETE, f"master:{path}", f"VM {vm}", None, loss, (vm,))
        steps = [
            # From here on, no deployment creates the VM again.
            JobStep(
                Plan(), partial(vm_files.write, master, file.path, {**entry, "state": "absent"})
            ),
            *work.steps,
            deleting,
            file.removal_of_saved(),
            JobStep(Plan((removal,)), partial(files.remove, file.path)),
        ]
        return Work(
            steps,
            confirm=vm,
            effect=f"permanently deletes {vm} and its disks",
            command=command.words,
            notes=kept,
            proceed=f"to do it: {command_line(*command.words, f'confirm={vm}', allow)}",
            closing=lambda: kept,
        )

    otherwise = f"set state: absent in {file.path}, run {DEPLOY}, and repeat this command"
    if file.saved:
        otherwise = f"run {DEPLOY}, and repeat this command"
    order = Order((vm,), file.draft(None), command.words, otherwise, extend)
    permitted: Mapping[str, Any] = {"data_loss": [vm]}  # every preview would be refused
    given = permitted if test else command.allow
    return deploy(master, order, allow=given, confirm=confirm, test=test)
