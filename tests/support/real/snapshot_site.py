"""One host with a private libvirtd and disk leases, on which web1 gets snapshots.

Folders stand in for the shared filesystems. Pacemaker is a CIB in a file, and does nothing.
"""

from __future__ import annotations

import copy
import functools
import os
import re
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from kvmha.core.plan import Plan
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack import vm_power
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pacemaker.cib.document import EMPTY
from kvmha.stack.pacemaker.cib.merge import edit
from kvmha.stack.pillar import load
from kvmha.stack.resources import desired
from kvmha.stack.storage import answers
from kvmha.stack.vms.actions.snapshots import guest
from kvmha.stack.vms.domain import desired as domain
from kvmha.stack.vms.domain import format as domain_format
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.files import catalogues
from kvmha.stack.vms.libvirt import desired as libvirt_desired
from kvmha.stack.vms.libvirt.blocks import Blocks
from tests.contract.stack.resources.test_removal import Reading
from tests.contract.stack.vms.libvirt.test_virtlockd import with_leases
from tests.support.real.libvirtd import QEMU_CONF


class Site:
    def __init__(self, pillar: dict[str, Any], folder: Path, uri: str) -> None:
        self.pillar, self.uri, self.cib = pillar, uri, folder / "cib.xml"
        self.vm = pillar["vms"][0]
        self.home, self.fast = folder / "vmstore/web1", folder / "fast/web1"
        self.xml = self.home / "web1.xml"
        self.blocks = Blocks(Runner(), uri)
        self.guest = guest.Guest(Runner(), uri, "web1")
        self.home.mkdir(parents=True)
        self.fast.parent.mkdir()
        self.xml.write_text(domain.desired_xml(self.spec, self.spec.vms[0], domain.Observed()))
        self.xml.chmod(0o600)
        self._cibs = {stopped: self._cib(stopped) for stopped in (False, True)}
        self.cib.write_text(self._cibs[True])

    def _cib(self, stopped: bool) -> str:
        spec = load(self.pillar | {"vms": [self.vm | {"stopped": stopped}], "validate": {}})
        return edit(EMPTY, desired.build(spec, "external/sbd"))[0]

    @property
    def spec(self):
        return load(copy.deepcopy(self.pillar))

    @functools.cached_property
    def here(self) -> NodeContext:
        return NodeContext(Reading(self.cib), self.spec, "ha-host1", uri=self.uri)

    def start(self, *_: object, paused: bool = False) -> Plan:
        self.cib.write_text(self._cibs[False])
        if self.guest.root() is None:
            self.blocks.run("create", str(self.xml), *(["--paused"] if paused else []))
        return Plan()

    def stop(self, *_: object, **__: object) -> Plan:
        self.cib.write_text(self._cibs[True])
        if self.guest.root() is not None:
            self.blocks.run("destroy", "web1")
        return Plan()

    def kill_qemu(self) -> None:
        """End QEMU with SIGKILL. Unlike a power cut, this loses nothing that the host has."""
        daemon = (self.cib.parent / "pid").read_text().strip()
        pid = Path(f"/proc/{daemon}/root/run/libvirt/qemu/web1.pid").read_text()
        os.kill(int(pid), signal.SIGKILL)
        eventually(lambda: self.blocks.run("list", "--name").strip(), timeout=120, interval=0.1)

    def disks(self) -> list[Any]:
        """Return the disks from which the VM would start."""
        return list(overlays.disks(domain_format.parse(self.xml.read_text())).values())

    def read(self, offset: int, length: int, disk: int = 0) -> bytes:
        """Return what the VM would find on a disk if it started now."""
        element = self.disks()[disk]
        argv = ["qemu-io", "-r", "-U", "-f", overlays.format_of(element), overlays.file_of(element)]
        dump = Runner().run([*argv, "-c", f"read -v {offset} {length}"]).stdout
        return bytes.fromhex("".join(re.findall(r"(?m)^\w+:  ((?:\w\w ){16})", dump)))

    def catalogue(self):
        return catalogues.read(self.here.cluster, self.here.vm("web1"))

    def files(self) -> list[str]:
        """Return the files of the VM, but its XML, log and catalogue."""
        paths = [*self.home.glob("*"), *self.fast.glob("*")]
        others = ("web1.xml", "serial.log", ".snapshots.json")
        return sorted(path.name for path in paths if path.name not in others)


@contextmanager
def opened(pillar: dict[str, Any], folder: Path) -> Iterator[Site]:
    """Yield the site of the lab's ``pillar``; web1 has its XML, and no disks yet."""
    fast = {"name": "fast", "device": "/dev/disk/by-id/scsi-fast", "mount": f"{folder}/fast"}
    pillar["storage"]["filesystems"][0]["mount"] = f"{folder}/vmstore"
    pillar["storage"]["filesystems"].append(fast)
    pillar["libvirt"] = {"locking": "virtlockd"}
    spec, bare = load(copy.deepcopy(pillar)), libvirt_desired.Observed()
    (folder / "qemu-lockd.conf").write_text(libvirt_desired.desired_lockd_conf(spec, bare))
    (folder / "vmstore").mkdir()
    conf = QEMU_CONF + libvirt_desired.desired_qemu_conf(spec, bare)
    with pytest.MonkeyPatch.context() as patch, with_leases(folder, conf) as uri:
        patch.setattr(host, "type_at", lambda _: "ocfs2")
        patch.setattr(answers, "before_reading", lambda *_: None)
        site = Site(pillar, folder, uri)
        patch.setattr(vm_power, "start", site.start)
        patch.setattr(vm_power, "stop", site.stop)
        patch.setattr(vm_power, "plan_stop", lambda *_, **__: Plan())
        yield site
