"""The conditions for guests that stand still. Files stand in for libvirt's and for /proc."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from kvmha.core import files
from kvmha.unattended.watcher import pauses


@pytest.mark.parametrize(
    ("state", "process", "told"),
    [
        ("state='paused' reason='unknown'", "S", "salt-run kvmha.start_vm web1"),
        ("state='paused' reason='user'", "S", "paused (user)"),
        ("state='running' reason='booted'", "T", "kill -CONT 7"),
        ("state='running' reason='booted'", "S", ""),
        ("state='paused' reason='migration'", "S", ""),
        ("state='paused' reason='ioerror'", "S", ""),
    ],
)
def test_only_a_pause_that_nothing_will_end_is_told(state, process, told, tmp_path, monkeypatch):
    monkeypatch.setattr(pauses.outbox, "read_settings", lambda _: SimpleNamespace(node="h1"))
    for vm in ("web1", "foreign"):
        files.write(tmp_path / f"run/libvirt/qemu/{vm}.xml", f"<domstatus {state} pid='7'>")
    files.write(tmp_path / "proc/7/stat", f"7 (qemu-system-x86) {process} 1")
    found = pauses.conditions(None, tmp_path, {"resources": [{"id": "vm-web1"}]})
    assert [(told in it.sentence, it.after) for it in found] == ([(True, 60)] if told else [])
