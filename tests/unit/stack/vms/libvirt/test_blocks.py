"""The copy of a busy disk. The answers have the form of virsh 9.0."""

from __future__ import annotations

import pytest

from kvmha.core.errors import TimedOut
from kvmha.core.runner import Runner
from kvmha.stack.vms.libvirt import blocks

VERSION = """\
Compiled against library: libvirt 9.0.0
Using library: libvirt 9.0.0
Using API: QEMU 9.0.0
Running hypervisor: QEMU {}
"""
MIRROR = "<domain><devices><disk><mirror {}/><target dev='vda'/></disk></devices></domain>"


class Copying(blocks.Blocks):
    """The copy passes ``positions``, and is ready at the last one."""

    def __init__(self, qemu: str, *positions: tuple[int, int]) -> None:
        super().__init__(Runner())
        self.qemu, self.positions, self.calls = qemu, list(positions), []

    def run(self, *arguments, **_):
        self.calls += arguments
        if "--raw" in arguments:
            return " type=Block Copy\n bandwidth=0\n cur={}\n end={}\n".format(
                *self.positions.pop(0)
            )
        if "dumpxml" in arguments:
            return MIRROR.format("" if self.positions else "ready='yes'")
        return VERSION.format(self.qemu) if "version" in arguments else ""


@pytest.mark.parametrize(
    ("qemu", "waits"), [("6.2.0", False), ("7.1.0", False), ("7.2.22", True), ("10.0.2", True)]
)
def test_the_guest_waits_for_the_copy_only_where_that_lets_the_copy_go_on(qemu, waits):
    (virsh := Copying(qemu, (9, 9))).mirror("web1", "vda", "/new", print)
    assert ("--synchronous-writes" in virsh.calls) == waits


def test_copying_again_what_the_guest_has_overwritten_is_no_progress(monkeypatch):
    monkeypatch.setattr(blocks, "pause", lambda _: None)
    virsh, seen = Copying("7.1.0", (0, 1), (1, 9), (5, 9), (8, 13), (20, 24), (30, 30)), []

    def advance(done: int, total: int) -> None:
        seen.append((done, total))
        if seen.count((done, total)) == 3:
            raise TimedOut("copying vda has made no progress")

    with pytest.raises(TimedOut, match=r"no progress.*when web1 writes less"):
        virsh.mirror("web1", "vda", "/new", advance)
    assert seen == [(0, 1), (1, 9), (5, 9), (5, 9), (5, 9)] and "--abort" in virsh.calls
