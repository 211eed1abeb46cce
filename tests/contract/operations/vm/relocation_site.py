"""One host with real Pacemaker, kvmha's agent, libvirt, QEMU and swtpm, on which web1 moves.

Stand-ins: folders and Dummy clones for the two filesystems, and qemu-io for the guest.
"""

from __future__ import annotations

import copy
import os
import re
import shutil
import tempfile
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from kvmha.core import files
from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.model.cib.resources import Resource
from kvmha.operations.deployment import copies
from kvmha.operations.vm.relocation import plan as relocation_plan
from kvmha.stack.host import homes, host
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker import pacemaker
from kvmha.stack.pillar import load, load_part
from kvmha.stack.resources import apply as resources
from kvmha.stack.resources import desired, parts, vms
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions import running_disks
from kvmha.stack.vms.actions.definition import definition
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.desired import Observed, desired_xml
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.libvirt.binding import Binding
from kvmha.stack.vms.libvirt.blocks import Blocks
from kvmha.stack.vms.libvirt.client import SYSTEM
from tests.support.real import cluster_of_one, firmware_hosts

NODE = "ha-host1"
MINION = definition.Minion(NODE, str, str, str, lambda _: str)
RESTART = {"web1": "resource_restart"}
_DISK = {"file": "disk0.qcow2", "size": "1MiB", "bus": "ide"}
_VM = {"name": "web1", "type": "qemu", "memory": "32MiB", "disks": [_DISK], "migrate": False}
_VM |= {"params": {"shutdown_timeout": 0}, "start_timeout": "5min", "monitor_timeout": "5min"}
_CHANGING = {
    "--patch",
    "setsid",
    "blockcopy",
    "suspend",
    "--pivot",
    "resume",
    "attach-device",
    "cp",
}


class OnHost(Runner):
    """Reaches the host's Pacemaker and libvirt. ``on_step`` hears of each change."""

    def __init__(self, pid: int) -> None:
        super().__init__()
        self.pid, self.uri = pid, f"{SYSTEM}?socket=/proc/{pid}/root/run/libvirt/libvirt-sock"
        self.on_step = lambda _: None

    def run(self, argv, **options):
        is_inside = any(word in " ".join(argv) for word in ("crm_", "cibadmin", "attrd_"))
        words = [self.uri if word == SYSTEM else word for word in argv]
        done = super().run(
            [*cluster_of_one.inside(self.pid), *argv] if is_inside else words, **options
        )
        for word in _CHANGING.intersection(argv):
            patch = (options.get("stdin") or "") if word == "--patch" else ""
            parts = re.findall(r"""(?:operation|id)=["']([^"']+)""", patch)
            self.on_step(" ".join([word, *parts[:3]]))
        return done

    def follow(self, argv, on_output, **options):
        super().follow(argv, on_output, **options)
        self.on_step(f"{argv[0]} {Path(argv[-1]).name}")


class Site:
    def __init__(self, pillar: dict[str, Any], folder: Path, pid: int) -> None:
        self.pillar, self.folder, self.runner = pillar, folder, OnHost(pid)
        self.blocks, self.byte = Blocks(self.runner, self.runner.uri), 0

    @property
    def here(self) -> NodeContext:
        spec = homes.with_current_filesystems(load(copy.deepcopy(self.pillar)))
        return NodeContext(self.runner, spec, NODE, uri=self.runner.uri)

    @property
    def home(self) -> Path:
        """The folder from which Pacemaker would start web1."""
        return Path(homes.configured(pacemaker.require_cib(self.runner))["web1"], "web1")

    @property
    def folders(self) -> list[Path]:
        """The pillar's folder for web1, and the other one."""
        return [Path(it["mount"], "web1") for it in self.pillar["storage"]["filesystems"]]

    def create(self, **keys: Any) -> None:
        """Replace web1 by a new VM that runs."""
        self.pillar["vms"] = []
        self._configure()
        assert not self.qemu()
        for folder in self.folders:
            shutil.rmtree(folder, ignore_errors=True)
        self.pillar["vms"] = [_VM | keys]
        spec = self.here.cluster
        files.write(self.folders[0] / "web1.xml", desired_xml(spec, spec.vms[0], Observed()))
        definition.apply(self.runner, MINION, spec, spec.vms[0], None, live=False)
        self._configure()
        assert self.qemu(), self.runner.run(["crm_mon", "-1"]).stdout
        self.write()

    def _cib(self):
        spec = self.here.cluster
        names = sorted(f"fs-{it.name}" for it in spec.storage.filesystems)
        mounts = [parts.clone(Resource(id=it, agent="ocf:pacemaker:Dummy")) for it in names]
        machines = [vms.primitive(spec, vm) for vm in spec.vms]
        words = replace(
            load_part({"cib": {"properties": {"stonith-enabled": False}}}).cib,
            resources=(*mounts, *(replace(it, ops=it.ops[::2]) for it in machines)),  # no fencing
            constraints=tuple(it for vm in spec.vms for it in vms.on_filesystems(spec, vm)),
        )
        return desired.of_words(words, unmanaged="remove")

    def _configure(self) -> None:
        resources.apply(self.runner, self._cib())
        self.settle()

    def settle(self) -> None:
        pacemaker.settle(self.runner, 300)
        now = homes.configured(pacemaker.require_cib(self.runner))
        eventually(lambda: "" if homes.configured() == now else "not saved", timeout=60)

    def edit(self) -> None:
        """Make the other filesystem the default one, for the leases too."""
        self.pillar["storage"]["filesystems"].reverse()

    def plan(self) -> Plan:
        here = self.here
        return Plan.joined(
            [running_disks.plan(self.blocks, here.cluster), relocation_plan.plan(here)]
        )

    def deploy(self, allow: dict[str, str] | None = None) -> Plan:
        """Take the steps of a deployment that are about disks."""
        running_disks.apply(self.runner, self.blocks, self.here.cluster, str, copies=False)
        return self.plan() and copies.copy(self.here, "web1", allow or {})

    def deploy_until(self, is_last: Callable[[str], bool], allow: dict[str, str]) -> str:
        """Kill ``deploy`` after the step that ``is_last``, and return it; nothing if none is."""
        last = self.folder / "last"
        last.write_text("")
        if child := os.fork():
            assert os.waitpid(child, 0)[1] == 0
            return last.read_text()

        def step(name: str) -> None:
            if is_last(name):
                last.write_text(name)
                os._exit(0)

        def noted(function):
            def call(path, *arguments, **options):
                function(path, *arguments, **options)
                if "/web1/" in str(path):
                    step(f"{function.__name__} {Path(path).relative_to(self.folder)}")

            return call

        try:
            self.runner.on_step = step
            files.write, files.rename, files.remove = map(
                noted, (files.write, files.rename, files.remove)
            )
            running_disks.apply(self.runner, self.blocks, self.here.cluster, str, copies=False)
            if self.qemu() or relocation_plan.is_due(self.here.cluster, self.here.vm("web1")):
                copies.copy(self.here, "web1", allow)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
        os._exit(0)

    def qemu(self) -> str:
        """Return libvirt's number for web1, which rises with each start; nothing if it is off."""
        return self.blocks.run("list", "--id").strip()

    def write(self) -> None:
        """Write the next ``byte``, unless the guest is paused or off."""
        if self.blocks.run("list", "--state-running", "--name").strip():
            self.byte += 1
            device = domain.parse(self.blocks.run("dumpxml", "web1")).xpath(
                "string(//disk/alias/@name)"
            )
            for command in (f"write -P {self.byte} 0 512", "flush"):
                text = f'qemu-io -d {device} "{command}"'
                self.blocks.run("qemu-monitor-command", "web1", "--hmp", text)

    def crash(self) -> None:
        """End QEMU, if it runs, and let Pacemaker start the VM again."""
        if self.qemu():
            self.blocks.run("destroy", "web1")
            self.runner.run(["crm_resource", "--refresh", "--resource=vm-web1"])
            eventually(lambda: "" if self.qemu() else "web1 is down", timeout=300, interval=0.5)
            self.settle()

    def assert_current(self, byte: int = 0) -> None:
        """Assert that a start would find all files, and the last write."""
        root = domain.parse((self.home / "web1.xml").read_text())
        for path in root.xpath("(//@* | //text())[starts-with(., $it)]", it=str(self.folder)):
            assert Path(path).exists()
        disk = overlays.file_of(root.find("devices/disk"))
        self.runner.run(["qemu-io", "-r", "-U", disk, "-c", f"read -P {byte or self.byte} 0 512"])

    def assert_done(self) -> None:
        """Assert that web1 is where the pillar says, and that no plan has anything left."""
        here, (wanted, other) = self.here, self.folders
        self.assert_current()
        assert self.home == wanted and not other.exists()
        assert not self.plan()
        assert not resources.plan(self.runner, self._cib()).changes
        assert not definition.plan(self.runner, MINION, here.cluster, here.vm("web1"), live=False)
        assert not definition.pending(self.runner, here.cluster)


@contextmanager
def opened(pillar: dict[str, Any]) -> Iterator[Site]:
    """Yield the site of the lab's ``pillar``, without a VM."""
    with (
        tempfile.TemporaryDirectory(prefix="move-", dir="/tmp") as name,
        tempfile.TemporaryDirectory(dir="/dev/shm") as nas,
        pytest.MonkeyPatch.context() as patch,
    ):
        folder = Path(name)
        folder.chmod(0o755)
        for part in ("one", "two", "cib"):
            (folder / part).mkdir()
        pillar["storage"]["filesystems"] = [
            {"name": it, "device": f"/dev/disk/by-id/scsi-{it}", "mount": f"{folder}/{it}"}
            for it in ("one", "two")
        ]
        pillar |= {"validate": {}, "libvirt": {"locking": "virtlockd"}}
        pillar["vm_backups"] = {"directory": nas}
        patch.setattr(host, "type_at", lambda _: "ocfs2")
        patch.setattr(host, "CIB", f"{folder}/cib/cib.xml")
        patch.setattr(answers, "before_reading", lambda *_: None)
        patch.setattr(stalls, "FOLDER", folder / "stalled")
        patch.setattr(Binding, "is_here", lambda: False)
        saved = "/var/lib/pacemaker/cib"
        first = f"cp -a {saved} {folder}; mount --bind {folder}/cib {saved}"
        first += firmware_hosts.libvirt(1, start="mkdir /var/log/libvirt/qemu; libvirtd --daemon")
        with cluster_of_one.started(first=first) as pid:
            yield Site(pillar, folder, pid)
