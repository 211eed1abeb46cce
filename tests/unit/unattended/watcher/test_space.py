"""The conditions for full filesystems and paused VMs. statvfs and attrd are stand-ins."""

from __future__ import annotations

import os
import threading
from types import SimpleNamespace

import pytest

from kvmha.core import files
from kvmha.unattended.watcher import space

CIB = """<cib><primitive id="fs-a"><instance_attributes><nvpair name="directory" value="/"/>
</instance_attributes></primitive></cib>"""
MOUNT = {"id": "fs-a", "agent": "ocf:kvmha:Filesystem", "role": "Started", "nodes": ["h1"]}
STATUS = {"running": True, "dc": "h2", "resources": [MOUNT]}


class StandinAttrd:
    value = ""

    def run(self, argv, **_options):
        if "--update" in argv:
            self.value = argv[-1]
        return SimpleNamespace(stdout=f'name="{argv[2]}" host="h1" value="{self.value}"\n')


def measuring():
    return [thread for thread in threading.enumerate() if thread.name.startswith("space:")]


@pytest.fixture
def seen(tmp_path, monkeypatch):
    attrd = StandinAttrd()
    monkeypatch.setattr(space, "MEASURE_SECONDS", 0)
    monkeypatch.setattr(space.outbox, "read_settings", lambda root: SimpleNamespace(node=root.name))
    monkeypatch.setattr(space.host, "cib", lambda: CIB)

    def look(node, share=lambda _: 0.0, wait=10.0):
        monkeypatch.setattr(space, "used_share", share)
        space.conditions(attrd, tmp_path / node, STATUS)
        for thread in measuring():
            thread.join(wait)
        return space.conditions(attrd, tmp_path / node, {"running": False})

    return look


def test_it_begins_at_90_percent_and_ends_below_85_also_for_a_dc_without_the_mount(seen):
    for share, count in ((0.89, 0), (0.9, 1), (0.86, 1), (0.84, 0), (0.89, 0), (1, 1)):
        found = seen("h1", lambda _, share=share: share)
        assert len(found) == count and seen("h2") == found
    assert found[0].sentence.startswith("Filesystem / is 100% full.") and not found[0].is_local


def test_a_filesystem_that_hangs_keeps_its_last_value_and_one_thread(seen):
    before, back = seen("h1", lambda _: 0.95), threading.Event()
    for _ in range(3):
        assert seen("h1", lambda _: back.wait(20), wait=0.01) == before
    (thread,) = measuring()
    back.set()
    thread.join()


def test_a_pause_lasts_through_an_attempt_to_resume(seen, tmp_path, monkeypatch):
    def kinds(state, reason):
        text = f"<domstatus state='{state}' reason='{reason}' pid='7'>"
        files.write(tmp_path / "h1/run/libvirt/qemu/web1.xml", text)
        return [(item.kind, item.subject) for item in seen("h1")]

    assert not kinds("paused", "user")
    os.utime(tmp_path / "h1/run/libvirt/qemu", (1, 1))  # long at rest
    assert not seen("h1")
    assert kinds("paused", "ioerror") == kinds("running", "unpaused") == [("vm_paused", "web1")]
    monkeypatch.setattr(space, "STEADY_SECONDS", 0)
    assert not kinds("running", "unpaused")
