"""The conditions for guests that the agent leaves running."""

from __future__ import annotations

from types import SimpleNamespace

from kvmha.core import files
from kvmha.unattended.watcher import guest_checks, watcher


def test_a_guest_that_is_left_running_is_told_with_the_reason(tmp_path, monkeypatch):
    monkeypatch.setattr(guest_checks.outbox, "read_settings", lambda _: SimpleNamespace(node="h1"))
    assert guest_checks.conditions in watcher.SOURCES
    assert guest_checks.conditions(None, tmp_path, {}) == []
    for name in ("web1", ".db1.new"):
        files.write(tmp_path / "run/kvmha/left-running" / name, "guest check: no page\n")
    (found,) = guest_checks.conditions(None, tmp_path, {})
    assert found.is_local and found.key == "guest_check_failed web1"
    assert found.sentence.startswith("web1 is left running on h1 (guest check: no page).")
