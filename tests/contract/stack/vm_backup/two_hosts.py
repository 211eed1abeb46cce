"""Drives a VM's life with the nodes' own functions, on two pairs of libvirtd and virtlockd.

Stand-ins: mount namespaces for the hosts, folders for the cluster's filesystems, a tmpfs for the
NAS, and ``TwoHosts`` itself for Pacemaker and the master. There is no AppArmor.
"""

from __future__ import annotations

import functools
import os
import shutil
import signal
import subprocess
import tempfile
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from kvmha.core.errors import KvmhaError
from kvmha.core.plan import Action, Change, Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cluster import xml_path
from kvmha.operations.deployment.vm_entries.desired import Options, changed
from kvmha.operations.vm.cdrom import on_node as cdrom
from kvmha.operations.vm.clone import on_node as clones
from kvmha.operations.vm.deletion import on_node as deletions
from kvmha.operations.vm.deletion.on_master import named_files
from kvmha.operations.vm.rename import files as renames
from kvmha.operations.vm.restore import on_node as restores
from kvmha.operations.vm.restore.survey import Request
from kvmha.operations.vm.snapshot import on_node as snapshots
from kvmha.stack import vm_power
from kvmha.stack.host import host
from kvmha.stack.node_calls import Minion, NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pacemaker.format_crm_mon import NOT_RUNNING
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from kvmha.stack.vm_backup import on_node as backups
from kvmha.stack.vm_backup.take import running
from kvmha.stack.vms.actions import leftovers, running_disks
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.actions.snapshots.machine import Machine
from kvmha.stack.vms.domain.desired import Observed, desired_xml
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.libvirt import virtlockd
from kvmha.stack.vms.libvirt.binding import Binding
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.client import SYSTEM
from tests.conftest import ROOT
from tests.contract.stack.vms.libvirt.test_virtlockd import VIRTLOCKD
from tests.support.backup_site import run
from tests.support.life.driver import Driver, Refusal
from tests.support.real.libvirtd import QEMU_CONF, private

EXAMPLE = ROOT / "pillar/examples/lab.sls"
NODES = ("ha-host1", "ha-host2")
_DAEMONS = f"""mount --bind "$1/run" /run/libvirt; mount --bind "$1/lib" /var/lib/libvirt
{VIRTLOCKD}"""


class PrivateRunner(Runner):
    """Sends all calls of virsh to one host's libvirt."""

    def __init__(self, uri: str) -> None:
        super().__init__()
        self.uri = uri

    def run(self, argv, **options):
        return super().run([self.uri if word == SYSTEM else word for word in argv], **options)


def command(method):
    """Turn kvmha's errors into what its user sees."""

    @functools.wraps(method)
    def typed(*arguments, **options):
        try:
            return method(*arguments, **options)
        except KvmhaError as error:
            raise Refusal(str(error)) from error

    return typed


class TwoHosts(Driver):
    """Each command is previewed and then run on ``node``, as the master does it."""

    def __init__(self, folder: Path, uris: dict[str, str], patch: pytest.MonkeyPatch) -> None:
        self.folder, self.uris, self.patch = folder, uris, patch
        self.home, self.fast, self.nas = f"{folder}/vms", f"{folder}/fast", folder / "nas"
        self.pillar = yaml.safe_load(EXAMPLE.read_text())["kvmha"]
        del self.pillar["validate"]
        filesystems = self.pillar["storage"]["filesystems"]
        filesystems[0]["mount"] = self.home
        filesystems.append({"name": "fast", "device": "/dev/disk/by-id/scsi-f", "mount": self.fast})
        self.pillar["libvirt"] = {"locking": "virtlockd"}
        self.name, self.runs, self.node = "", False, NODES[0]
        self._stand_in_for_the_cluster()

    def _stand_in_for_the_cluster(self) -> None:
        def status(*_: object, **__: object) -> dict[str, Any]:
            resource = {"id": f"vm-{self.name}", "active": self.runs, "nodes": [self.node]}
            resource |= {"managed": True, "blocked": False, "orphaned": False, "agent": ""}
            return NOT_RUNNING | {"running": True, "quorate": True, "resources": [resource]}

        def plan_stop(*_: object, **__: object) -> Plan:
            return Plan((Change(Action.RUN, f"vm:{self.name}", None, "stop"),) if self.runs else ())

        patch = self.patch.setattr
        patch(pacemaker, "status", status)
        patch(pacemaker, "query", lambda *_: None)
        patch(Machine, "is_kept_stopped", lambda _: not self.runs)
        patch(vm_power, "plan_stop", plan_stop)
        patch(vm_power, "stop", lambda *_, **__: self.stop() or Plan())
        patch(vm_power, "start", lambda *_, **__: self.start() or Plan())
        patch(leftovers, "_refuse_used", lambda *_: None)
        patch(host, "type_at", lambda _: "ocfs2")
        patch(answers, "before_reading", lambda *_: None)
        patch(stalls, "FOLDER", self.folder / "stalled")
        patch(Binding, "is_here", lambda: False)

    def wipe(self) -> None:
        """Remove the last history's VM and backups."""
        for uri in self.uris.values():
            for name in Blocks(Runner(), uri).run("list", "--name").split():
                Blocks(Runner(), uri).run("destroy", name)
        for parent in (self.nas, Path(self.home), Path(self.fast)):
            for path in (it for it in parent.iterdir() if it.name != ".virtlockd"):
                shutil.rmtree(path) if path.is_dir() else path.unlink()
        self.runs = False
        self._go_to(NODES[0])

    def _go_to(self, node: str) -> None:
        own = self.folder / node
        daemon = Path("/proc", (own / "virtlockd.pid").read_text().strip())
        self.node, self.runner = node, PrivateRunner(self.uris[node])
        self.blocks = Blocks(self.runner, self.runner.uri)
        self.patch.setattr(virtlockd, "RUN", own / "run")
        self.patch.setattr(virtlockd, "processes", lambda: [daemon])
        self.patch.setattr(running, "PRIVATE", own / "lib/qemu")

    @property
    def _other(self) -> str:
        return next(node for node in NODES if node != self.node)

    @property
    def here(self) -> NodeContext:
        minion = Minion(self.runner, pillar={"kvmha": self.pillar})
        return NodeContext(self.runner, self.spec, self.node, uri=self.runner.uri, minion=minion)

    def shell(self, script: str) -> str:
        return run("env", f"LIBVIRT_DEFAULT_URI={self.runner.uri}", "sh", "-ec", script)

    def edit(self, vm: dict[str, Any], keep: int) -> None:
        self.pillar |= {"vms": [vm], "vm_backups": {"directory": str(self.nas), "keep": keep}}
        self.name, self.spec = vm["name"], load(self.pillar)

    def create(self) -> None:
        """The XML comes first, because choosing the hardware would ask the other hosts."""
        path = Path(xml_path(self.spec, self.spec.vms[0]))
        path.parent.mkdir()
        path.write_text(desired_xml(self.spec, self.spec.vms[0], Observed()))
        self.deploy(live=False)

    @command
    def deploy(self, *, live: bool) -> None:
        minion = definition.Minion(self.node, str, str, str, lambda _: str)
        given = self.runner, minion, self.spec, self.spec.vms[0]
        running_disks.plan(self.blocks, self.spec)
        definition.apply(*given, None, live=live)
        running_disks.apply(self.runner, self.blocks, self.spec, str)
        left = (
            definition.plan(*given, live=False),
            running_disks.plan(self.blocks, self.spec),
        )
        assert not any(left), f"a second run would not be idle: {Plan.joined(left).text()}"

    @command
    def delete_vm(self) -> None:
        without = load(self.pillar | {"vms": []})
        leftovers.apply(without, self.name, leftovers.plan(self.runner, without, self.name))

    def create_by_command(self, vm: dict[str, Any], keep: int) -> None:
        settings = {key: value for key, value in vm.items() if key != "name"}
        self.edit(changed({"name": vm["name"]}, Options(settings=settings), {}), keep)
        self.create()

    def resize_by_command(self, sizes: list[str]) -> None:
        entry = changed(self.pillar["vms"][0], Options(disks=sizes), {})
        self.edit(entry, self.pillar["vm_backups"]["keep"])
        self.deploy(live=True)

    @command
    def delete_by_command(self) -> list[str]:
        named = named_files(self.spec, self.name)
        self.pillar["vms"], self.spec = [], load(self.pillar | {"vms": []})
        preview = deletions.list_files(self.here, self.name, named, True)
        self.stop()
        deletions.delete_files(self.here, self.name, None, named)
        return [change.at.name for change in preview.changes]

    @command
    def start(self) -> None:
        self.blocks.run("create", xml_path(self.spec, self.spec.vms[0]))
        self.runs = True

    def stop(self) -> None:
        """The next commands and the next start are then the other host's."""
        for name in self.blocks.run("list", "--name").split():
            self.blocks.run("destroy", name)
        self._leave(self._other)

    def kill(self) -> None:
        self._kill(self._other)

    def crash(self, *, moves: bool) -> None:
        self._kill(self._other if moves else self.node)
        self.start()

    def _kill(self, next_node: str) -> None:
        os.kill(int((virtlockd.RUN / f"qemu/{self.name}.pid").read_text()), signal.SIGKILL)
        self._leave(next_node)

    def _leave(self, next_node: str) -> None:
        def left() -> str:
            return " ".join(map(str, virtlockd.held())) or self.blocks.run("list", "--name").strip()

        eventually(left, timeout=120, interval=0.05)
        self.runs = False
        self._go_to(next_node)

    @command
    def migrate(self) -> None:
        """libvirt does not know that the folders are shared, and so calls this unsafe."""
        target = self.uris[self._other], f"unix://{self.folder}/{self._other}/migration"
        self.blocks.run("migrate", "--live", "--unsafe", self.name, *target, timeout=300)
        self._leave(self._other)
        self.runs = True

    @command
    def snapshot(self, name: str) -> None:
        assert snapshots.plan_create(self.here, self.name, name)
        snapshots.create(self.here, self.name, name)

    @command
    def delete_snapshot(self, name: str) -> None:
        assert snapshots.plan_delete(self.here, self.name, name)
        snapshots.delete(self.here, self.name, name)

    @command
    def revert(self, name: str) -> None:
        assert snapshots.plan_revert(self.here, self.name, name)
        snapshots.revert(self.here, self.name, name)

    def back_up(self, *, full: bool) -> None:
        outcome = backups.back_up(self.here, {self.name: self.node}, full)[self.name]
        if outcome.error:
            raise Refusal(outcome.error)
        assert not any("old ones" in note for note in outcome.notes), outcome.notes

    def backups(self) -> dict[str, str]:
        entries = backups.listing(self.here, (self.name,)).backups
        assert not any(entry.error for entry in entries), entries
        return {entry.name: entry.parent for entry in entries}

    @command
    def restore(self, backup: str, to: str = "") -> None:
        request = Request(self.name, backup, to)
        restores.restore(self.here, request, restores.preview(self.here, request).plan.digest)

    @command
    def clone(self, to: str, snapshot: str) -> None:
        request = clones.Request(self.name, to, snapshot)
        assert clones.preview(self.here, request).plan
        clones.clone(self.here, request)

    @command
    def change_cd(self, iso: str) -> None:
        assert cdrom.plan(self.here, self.name, iso)
        cdrom.change(self.here, self.name, iso)

    @command
    def rename(self) -> None:
        """The steps of ``rename.on_node``, with a stop and a start for its edits of the CIB."""
        vm, starts = self.spec.vms[0], self.runs
        renames.write(job := renames.due(self.runner, self.spec, vm))
        self.stop()
        renames.move(self.spec, vm, job)
        if starts:
            self.start()
        renames.write(replace(job, is_done=True))


@contextmanager
def started() -> Iterator[TwoHosts]:
    """Yield the hosts, without a VM."""
    with ExitStack() as stack:
        name = stack.enter_context(tempfile.TemporaryDirectory(prefix="kl", dir="/tmp"))
        folder, uris = Path(name), {}  # a socket needs a short path
        for part in ("vms/.virtlockd", "fast", "nas"):
            (folder / part).mkdir(parents=True)
        run("mount", "-t", "tmpfs", "-o", "size=256m", "nas", folder / "nas")
        stack.callback(subprocess.run, ["umount", "--lazy", folder / "nas"], check=False)
        for node in NODES:
            for part in ("run", "lib"):
                (folder / node / part).mkdir(parents=True)
            lockspace = f'file_lockspace_dir = "{folder}/vms/.virtlockd"\n'
            (folder / node / "qemu-lockd.conf").write_text(lockspace)
            own = [f'host_uuid = "{uuid.uuid4()}"']  # libvirt migrates to other hosts only
            conf = f'{QEMU_CONF}lock_manager = "lockd"\n'
            uris[node] = stack.enter_context(private(folder / node, conf, _DAEMONS, own))
        yield TwoHosts(folder, uris, stack.enter_context(pytest.MonkeyPatch.context()))
