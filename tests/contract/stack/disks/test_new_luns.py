"""The scan for new LUNs, on a folder that stands in for /sys/class."""

from __future__ import annotations

from kvmha.stack.disks import rescan


def test_each_iscsi_session_is_scanned_and_one_that_has_gone_is_named(tmp_path):
    for name in ("iscsi_host/host2", "iscsi_host/host3", "scsi_host/host0", "scsi_host/host3"):
        (tmp_path / name).mkdir(parents=True)
    local, session = (tmp_path / "scsi_host" / name / "scan" for name in ("host0", "host3"))
    local.touch()
    session.touch()
    (failure,) = rescan.find_new_luns(tmp_path)
    assert failure.startswith("cannot scan host2 for new LUNs: ")
    assert (local.read_text(), session.read_text()) == ("", "- - -\n")
