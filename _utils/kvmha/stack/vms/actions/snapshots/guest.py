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
    """Return True if the failed request may still take effect.

    That is so if libvirt has not responded, or is still busy with a request of an earlier run.
    """
    return error.returncode is None or "state change lock" in error.output


def written_by(chain: Sequence[str], index: int) -> list[str]:
    """Return the backing files that a blockcommit of ``chain[index]`` writes to.

    The file below gets the data. The file above, unless it is the top, gets a new backing name.
    """
    return [chain[index + 1], *([chain[index - 1]] if index > 1 else [])]


class Guest(Libvirt):
    """The snapshot operations on the libvirt domain ``name`` on this host.

    A ``target`` is the name of a disk, such as ``vda``.
    """

    def __init__(self, runner: Runner, uri: str, name: str) -> None:
        super().__init__(runner, uri)
        self.name = name
        self.freezer = Freezer(runner, uri, name)

    def root(self) -> Element | None:
        """Return the live domain XML after waiting for any pivot; None if the domain is off."""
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
        """Switch the guest's disks atomically to the existing overlays ``paths``, by target."""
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
        """Commit ``chain[index]`` into its backing file, or wait for a commit that is running.

        Returns when the block job has succeeded, has failed, or is ready for ``pivot``.
        ``on_bytes`` can abort it by raising; the overlay then stays intact.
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
        """Return True if an active commit of the disk ``target`` is ready for ``pivot``."""
        ready = "devices/disk[target/@dev=$dev]/mirror[@job='active-commit'][@ready='yes']"
        root = self._root()
        return root is not None and bool(root.xpath(ready, dev=target))

    def pivot(self, target: str) -> None:
        """Pause the guest, and switch the disk ``target`` from its top overlay to the backing file.

        Both files have the same content until ``resume`` is called.
        """
        stalls.begin(self.name)
        stalls.hold(self.name)
        self._run_all(["suspend", self.name], ["blockjob", self.name, target, "--pivot"])

    def resume(self) -> None:
        """Resume the guest after ``pivot``."""
        stalls.release(self.name)
        if self.is_suspended():
            self.run("resume", self.name)
            stalls.end(self.name)

    def _run_all(self, *commands: Sequence[str]) -> None:
        """Run ``commands`` in one virsh process, to keep the guest's pause short.

        Only a failure of the last command is raised.
        """
        self.run("; ".join(map(shlex.join, commands)))
