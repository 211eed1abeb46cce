"""The domain's AppArmor rules around a commit; the lines are those of libvirt 9.0 on Debian 12."""

from __future__ import annotations

from kvmha.core.runner import Runner
from kvmha.stack.vms.libvirt import apparmor

DISKS = """\
  "/srv/vmstore/web1/disk0.raw.kvmha-2.qcow2" rwk,
  "/srv/vmstore/web1/disk0.raw" rk,
  # don't audit writes to readonly files
  deny "/srv/vmstore/web1/disk0.raw" w,
"""
TAP = '  "/dev/tap5" rwk,\n'


class Recording(Runner):
    def run(self, argv, **_):
        self.argv = argv


def test_only_the_denial_of_the_written_file_goes_and_a_lost_tap_comes_back(tmp_path, monkeypatch):
    monkeypatch.setattr(apparmor, "PROFILES", tmp_path)
    rules, runner = tmp_path / "libvirt-1.files", Recording()
    other = DISKS.replace("disk0", "disk1")
    rules.write_text(DISKS + other + TAP)
    with apparmor.writing(runner, "1", ["/srv/vmstore/web1/disk0.raw"]):
        assert rules.read_text() == DISKS.rpartition("  deny")[0] + other + TAP
        rules.write_text(other)
    assert rules.read_text() == other + TAP and runner.argv[-1] == f"{tmp_path}/libvirt-1"
    with apparmor.writing(runner, "2", ["/srv/vmstore/web1/disk0.raw"]):
        assert list(tmp_path.iterdir()) == [rules]
