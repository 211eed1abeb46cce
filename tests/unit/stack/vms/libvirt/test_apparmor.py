"""The domain's AppArmor rules around a commit; the lines are those of libvirt 9.0 on Debian 12."""

from __future__ import annotations

from kvmha.stack.vms.libvirt import apparmor

DISKS = """\
  "/srv/vmstore/web1/disk0.raw.kvmha-2.qcow2" rwk,
  "/srv/vmstore/web1/disk0.raw" rk,
  # don't audit writes to readonly files
  deny "/srv/vmstore/web1/disk0.raw" w,
"""


def test_only_the_denial_of_the_written_file_goes(tmp_path, monkeypatch):
    monkeypatch.setattr(apparmor, "PROFILES", tmp_path)
    rules, other = tmp_path / "libvirt-1.files", DISKS.replace("disk0", "disk1")
    rules.write_text(DISKS + other)
    apparmor.allow_writes("1", ["/srv/vmstore/web1/disk0.raw"])
    assert rules.read_text() == DISKS.rpartition("  deny")[0] + other
    apparmor.allow_writes("2", ["/srv/vmstore/web1/disk0.raw"])
    assert list(tmp_path.iterdir()) == [rules]


def test_a_host_with_apparmor_gets_the_rule_for_macvtap_beside_its_own(tmp_path, monkeypatch):
    monkeypatch.setattr(apparmor, "_ENABLED", enabled := tmp_path / "enabled")
    monkeypatch.setattr(apparmor, "FOR_ALL_DOMAINS", rules := tmp_path / "libvirt-qemu")
    assert not apparmor.lacks_tap_rule()
    enabled.write_text("Y\n")
    rules.write_text("/srv/isos/* r,\n")
    assert apparmor.lacks_tap_rule()
    apparmor.add_tap_rule()
    assert not apparmor.lacks_tap_rule() and "/srv/isos/* r,\n" in rules.read_text()
