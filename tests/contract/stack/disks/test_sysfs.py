"""Other devices come and go, or have no name, while a disk is examined."""

from __future__ import annotations

from contextlib import ExitStack

from kvmha.core import files
from kvmha.core.wait import eventually
from kvmha.stack.disks import identity, stack
from tests.support.real import disks


def test_a_device_whose_wwid_the_kernel_refuses_has_none(tmp_path):
    """The speed of the loopback interface stands in for it: reading that fails in the same way."""
    device = tmp_path / "sys/dev/block/11:0/device"
    device.mkdir(parents=True)
    (device / "wwid").symlink_to("/sys/class/net/lo/speed")
    assert identity.wwid("11:0", tmp_path) == ""


def test_a_device_that_goes_away_while_it_is_read_is_no_other_path(tmp_path, monkeypatch):
    def reading(path):
        stream = opened(path)
        if str(path).endswith(f"/{leaving}/loop/backing_file"):
            attached.close()
            eventually(lambda: "it is still attached" if path.exists() else "", timeout=60)
        return stream

    opened, file = files.reading, disks.sparse(tmp_path / "disk")
    with disks.loop(file) as device, ExitStack() as attached:
        leaving = identity.number(attached.enter_context(disks.loop(file)))
        assert stack.other_paths(identity.number(device)) == [leaving]
        monkeypatch.setattr(files, "reading", reading)
        assert stack.other_paths(identity.number(device)) == []
