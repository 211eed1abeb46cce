"""An initrd with multipath follows multipath.conf; a folder stands for the host's root."""

from __future__ import annotations

import os

import pytest

from kvmha.core.runner import Runner
from kvmha.stack.storage.multipath import initrd
from tests.support.sysfs import DISK, Host

OLD, NEW = "5.14.21-150500.55.7-default", "5.14.21-150500.55.65-default"


class Recorder(Runner):
    def run(self, argv, **_):
        self.argv = argv


@pytest.fixture
def host(tmp_path):
    host = Host(tmp_path)
    host.add_paths(2)
    host.write("etc", **{"multipath.conf": ""})
    os.utime(tmp_path / "etc/multipath.conf", (1, 1))
    host.write("proc", mounts=f"{DISK} / btrfs rw 0 0")
    for kernel in (OLD, NEW):
        host.write(f"lib/modules/{kernel}")
        host.write("boot", **{f"initrd-{kernel}": "", f"initrd-{kernel}-kdump": ""})
    return host


def test_a_root_on_multipath_gets_its_latest_initrd_rebuilt(host):
    host.name(host.add_map())
    assert not initrd.plan(is_changing=False, root=host.root)
    initrd.apply(runner := Recorder(), initrd.plan(is_changing=True, root=host.root))
    assert runner.argv == ["dracut", "--force", f"/boot/initrd-{NEW}", NEW]


def test_a_rebuild_that_a_killed_run_left_out_is_planned(host):
    host.name(host.add_map())
    os.utime(host.root / f"boot/initrd-{NEW}", (0, 0))
    assert initrd.plan(is_changing=False, root=host.root)


def test_a_plain_root_needs_none_unless_dracut_is_asked_for_multipath(host):
    host.name(0)
    assert not initrd.plan(is_changing=True, root=host.root)
    host.write("etc/dracut.conf.d", **{"10-mp.conf": 'add_dracutmodules+=" multipath "'})
    assert initrd.plan(is_changing=True, root=host.root)
