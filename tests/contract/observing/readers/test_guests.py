"""A host that runs virtual machines without libvirt is in use."""

from __future__ import annotations

import subprocess

import pytest

from kvmha.core.wait import eventually
from kvmha.observing.readers import host
from tests.support.real import disks

QEMU = ["qemu-system-x86_64", "-S", "-display", "none", "-m", "16", "-nodefaults"]


@pytest.mark.parametrize(("arguments", "counts"), [([], True), (["-machine", "none"], False)])
def test_a_guest_of_plain_qemu_shows_that_a_host_is_in_use(arguments, counts):
    """libvirt starts QEMU without a machine, to ask what it can do."""
    disks.needs(QEMU[0])
    with subprocess.Popen([*QEMU, *arguments]) as guest:
        line = f"a virtual machine runs there, {QEMU[0]} (pid {guest.pid})"
        try:
            if counts:
                eventually(lambda: "" if line in host.in_use() else "not seen", timeout=120)
            assert (line in host.in_use()) is counts
            assert guest.poll() is None
        finally:
            guest.kill()
    assert line not in host.in_use()
