"""What libvirt does to the disks of a running guest for a snapshot.

With virtlockd, a commit takes a lease on each lower file that it writes, and never releases it. The
guest could then not be resumed on that file, nor a second commit begin. So the domain gets the same
lease as a device, and gives up both by unplugging that. See ADR 52.
"""

from __future__ import annotations

import hashlib
import shlex
import tempfile
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from lxml.builder import E

from kvmha.core import files, xml_text
from kvmha.core.errors import CommandFailed, KvmhaError, Refused
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.vms import stalls
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.freezes import Freeze, Freezer
from kvmha.stack.vms.libvirt import format_conf
from kvmha.stack.vms.libvirt.blocks import Blocks, OnBytes
from kvmha.stack.vms.libvirt.desired import LOCKD_CONF, QEMU_CONF, uses_virtlockd
from kvmha.stack.vms.libvirt.virsh import Virsh

_PIVOT_SECONDS = 600


def may_still_happen(error: CommandFailed) -> bool:
    """Return True if libvirt has not answered, or is busy with a request of an earlier run."""
    return error.returncode is None or "state change lock" in error.output


def written_by(chain: Sequence[str], index: int) -> list[str]:
    """Return the lower files that a commit of ``chain[index]`` writes: data, and a backing name."""
    return [chain[index + 1], *([chain[index - 1]] if index > 1 else [])]


class Guest(Virsh):
    """The domain ``name`` on this host. A ``target`` is the name of a disk, such as ``vda``."""

    def __init__(self, runner: Runner, uri: str, name: str) -> None:
        super().__init__(runner, uri)
        self.name = name
        self.freezer = Freezer(runner, uri, name)

    def root(self) -> Element | None:
        """Return the running domain, once it is certain which files it uses; None without one."""
        root = None

        def undecided() -> str:
            nonlocal root
            root = self._root()
            is_pivoting = root is not None and root.xpath("devices/disk/mirror[@ready='pivot']")
            return f"{self.name} is still switching to another file" if is_pivoting else ""

        eventually(undecided, timeout=_PIVOT_SECONDS, interval=0.1)
        return root

    def _root(self) -> Element | None:
        try:
            root = domain.parse(self.run("dumpxml", self.name))
        except CommandFailed:
            if self.name in self.run("list", "--name").split():
                raise
            return None
        return root if root.get("id") else None

    def is_suspended(self) -> bool:
        """Return True if a program or a person has paused the guest."""
        return self.run("domstate", self.name, "--reason").strip() == "paused (user)"

    def switch(self, root: Element, paths: Mapping[str, str], *, quiesce: bool) -> Freeze:
        """Put the overlays ``paths`` on their targets at one instant."""
        disks = E.disks()
        for target in map(str, root.xpath("devices/disk/target/@dev")):
            disk = domain.add(disks, "disk", name=target, snapshot="no")
            if target in paths:
                disk.set("snapshot", "external")
                disk.extend([E.driver(type=overlays.FORMAT), E.source(file=paths[target])])
        options = ["--disk-only", "--atomic", "--no-metadata", "--reuse-external"]
        text = xml_text.text_of(E.domainsnapshot(disks))
        return self.freezer.run(["snapshot-create", *options], [text], freeze=quiesce)

    def commit(self, target: str, chain: Sequence[str], index: int, on_bytes: OnBytes) -> float:
        """Write ``chain[index]`` into the next file, or wait for the job that does so already.

        Returns when the job has ended, well or not, or waits for ``pivot``: the seconds for which
        its start has paused the guest. ``on_bytes`` aborts it by raising: the overlay stays whole.
        """
        pause, blocks = 0.0, Blocks(self._runner, self.uri)
        if not blocks.progress(self.name, target):
            command = ["blockcommit", self.name, target, "--top", chain[index]]
            command += ["--base", chain[index + 1], "--keep-relative" if index else "--active"]
            with stalls.stalling(self.name):
                pause = self._without_leases(written_by(chain, index), command)
        blocks.wait(self.name, target, on_bytes)
        return pause

    def is_ready(self, target: str) -> bool:
        """Return True if a commit of the top file waits for ``pivot``."""
        ready = "devices/disk[target/@dev=$dev]/mirror[@job='active-commit'][@ready='yes']"
        root = self._root()
        return root is not None and bool(root.xpath(ready, dev=target))

    def pivot(self, target: str) -> None:
        """Pause the guest, and have it use the lower file. Both are equal until ``resume``."""
        stalls.begin(self.name)
        stalls.hold(self.name)
        self._run_all(["suspend", self.name], ["blockjob", self.name, target, "--pivot"])

    def resume(self, root: Element) -> None:
        """Let the guest ``root`` go on, without the leases that a killed run has plugged."""
        leases = _plugged(root)
        with suppress(CommandFailed):  # a paused guest holds only those that a commit has taken
            self._unplug(leases)
        stalls.release(self.name)
        if self.is_suspended():
            self.run("resume", self.name)
            stalls.end(self.name)
        if leases and (resumed := self._root()) is not None:
            self._unplug(_plugged(resumed))

    def _without_leases(self, paths: Sequence[str], command: Sequence[str]) -> float:
        """A pause releases the plugged leases, ``command`` takes them, and unplugging ends them."""
        if not (folder := _lockspace()):
            self.run(*command)
            return 0.0
        leases = []
        stalls.hold(self.name)
        try:
            for path in paths:
                leases.append(self._plug(folder, path))
            began = time.monotonic()
            try:
                self._run_all(["suspend", self.name], command)
            finally:
                self._unplug(leases, ["resume", self.name])
            return time.monotonic() - began
        finally:
            if (root := self._root()) is not None:
                self.resume(root)

    def _plug(self, folder: Path, path: str) -> Element:
        key = hashlib.sha256(path.encode()).hexdigest()
        lease = E.lease(E.lockspace(folder.name), E.key(key), E.target(path=str(folder.parent)))
        files.opened(folder / key, "append").close()
        try:
            self.run("attach-device", self.name, "/dev/stdin", xml=xml_text.text_of(lease))
        except CommandFailed as error:
            if "' is locked" not in error.output:
                raise
            hint = f"a live migration releases it: salt-run kvmha.move_vm {self.name}; then repeat"
            raise KvmhaError(f"an earlier job has left a lease on {path}", hint=hint) from None
        return lease

    def _unplug(self, leases: Sequence[Element], *then: Sequence[str]) -> None:
        if not leases:
            return
        with tempfile.TemporaryDirectory() as folder:
            paths = [f"{folder}/{number}.xml" for number in range(len(leases))]
            for path, lease in zip(paths, leases, strict=True):
                files.write(path, xml_text.text_of(lease))
            self._run_all(*(["detach-device", self.name, path] for path in paths), *then)

    def _run_all(self, *commands: Sequence[str]) -> None:
        """One process keeps a pause short. Only a failure of the last command is raised."""
        self.run("; ".join(map(shlex.join, commands)))


def refuse_foreign_leases() -> None:
    """Raise Refused if virtlockd locks the disk files themselves: no device can stand for that."""
    if uses_virtlockd(files.read(QEMU_CONF) or "") and not _lockspace():
        hint = "set libvirt.locking to virtlockd and deploy, or stop the VM first"
        raise Refused(f"{LOCKD_CONF} has no file_lockspace_dir", hint=hint)


def _lockspace() -> Path | None:
    folder = format_conf.parse(files.read(LOCKD_CONF) or "").get("file_lockspace_dir")
    return Path(str(folder)) if folder and uses_virtlockd(files.read(QEMU_CONF) or "") else None


def _plugged(root: Element) -> list[Element]:
    """Return the lease devices of ``root`` that stand for one of its disk files."""
    paths = root.xpath("devices/disk//source/@file")
    keys = {hashlib.sha256(path.encode()).hexdigest() for path in paths}
    return [lease for lease in root.iterfind("devices/lease") if lease.findtext("key") in keys]
