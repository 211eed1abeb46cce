"""A plan tells whether a host's hardware is on record. libvirt and the mount are stand-ins."""

from __future__ import annotations

from kvmha.stack.pillar import load
from kvmha.stack.vms.actions.definition import offers


def test_a_record_is_current_until_qemu_is_updated(example, changed, tmp_path, monkeypatch):
    spec = load(changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)}))
    machines, host = ["pc-q35-7.2"], (None, spec, "ha-host1")
    monkeypatch.setattr(offers, "ask", lambda *_: offers.Offer(machines, {}))
    monkeypatch.setattr(offers.host, "type_at", lambda _: "ocfs2")
    monkeypatch.setattr(offers.answers, "require", lambda *_: None)
    assert not offers.is_recorded(*host)
    offers.record(*host)
    assert offers.is_recorded(*host)
    machines.append("pc-q35-8.0")
    assert not offers.is_recorded(*host)
