"""Denials are counted from the start of the test, and an unread log is not a clean one."""

from __future__ import annotations

from kvmha.operations.acceptance import denials
from kvmha.operations.acceptance.record import Audit, Denial

LINE = (
    'type=AVC msg=audit({}.123:456): avc:  denied  {{ read write }} for  pid=7 comm="qemu"'
    ' path="/srv/vmstore/db1/disk0.raw" ino=5 scontext=system_u:system_r:svirt_t:s0:c1,c2'
    " tcontext=system_u:object_r:unlabeled_t:s0 tclass=file permissive=0\n"
)


def test_denials_in_current_and_rotated_logs(tmp_path, monkeypatch):
    log, enforce = tmp_path / "audit.log", tmp_path / "enforce"
    monkeypatch.setattr(denials, "LOG", log)
    monkeypatch.setattr(denials.selinux, "ENFORCE", enforce)
    assert denials.audit(200) == Audit("disabled")
    enforce.write_text("1")
    assert "unknown" in denials.audit(200).state
    log.write_text(LINE.format(199) + LINE.format(201).replace("denied", "granted"))
    assert denials.audit(200) == Audit("enforcing", is_clean=True)
    (tmp_path / "audit.log.1").write_bytes(b"\xff AVC\n" + LINE.format(200).encode() * 2)
    denial = Denial("svirt_t", "unlabeled_t", "file", "read write", 2)
    assert denials.audit(200) == Audit("enforcing", (denial,))
