"""libvirt's operations on the disks of a running guest, for snapshots. See ADR 52."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence

from lxml.builder import E

from kvmha.core import xml_text
from kvmha.core.errors import CommandFailed
from kvmha.core.runner import Runner
from kvmha.core.wait import eventually
from kvmha.stack.vms.domain import format as domain
from kvmha.stack.vms.domain import overlays
from kvmha.stack.vms.domain.format import Element
from kvmha.stack.vms.files import stalls
from kvmha.stack.vms.libvirt import virtlockd
from kvmha.stack.vms.libvirt.blocks import Blocks, OnBytes
from kvmha.stack.vms.libvirt.client import Libvirt
from kvmha.stack.vms.libvirt.freezes import Freeze, Freezer

_PIVOT_SECONDS = 600


def may_still_happen(error: CommandFailed) -> bool:
    """Return True if libvirt has not answered, or is busy with a request of an earlier run."""
    return error.returncode is None or "state change lock" in error.output


def written_by(chain: Sequence[str], index: int) -> list[str]:
    """Return the lower files that a commit of ``chain[index]`` writes: data, and a backing name."""
    return [chain[index + 1], *([chain[index - 1]] if index > 1 else [])]


class Guest(Libvirt):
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

    def commit(self, target: str, chain: Sequence[str], index: int, on_bytes: OnBytes) -> None:
        """Write ``chain[index]`` into the next file, or wait for the job that does so already.

        Returns when the job has ended, well or not, or waits for ``pivot``. ``on_bytes`` aborts it
        by raising: the overlay stays whole.
        """
        blocks = Blocks(self._runner, self.uri)
        with virtlockd.released(self.name, written_by(chain, index)):
            if not blocks.progress(self.name, target):
                command = ["blockcommit", self.name, target, "--top", chain[index]]
                command += ["--base", chain[index + 1], "--keep-relative" if index else "--active"]
                with stalls.stalling(self.name):
                    self.run(*command)
            blocks.wait(self.name, target, on_bytes)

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

    def resume(self) -> None:
        """Let the guest go on after ``pivot``."""
        stalls.release(self.name)
        if self.is_suspended():
            self.run("resume", self.name)
            stalls.end(self.name)

    def _run_all(self, *commands: Sequence[str]) -> None:
        """One process keeps a pause short. Only a failure of the last command is raised."""
        self.run("; ".join(map(shlex.join, commands)))
