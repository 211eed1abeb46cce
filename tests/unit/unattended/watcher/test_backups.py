"""Three watchers read the real histories of 60 VMs. Pacemaker and the mounts are stand-ins."""

from __future__ import annotations

import os
import threading
import time
from types import SimpleNamespace

import pytest

from kvmha.core import files, records
from kvmha.core.runner import Runner
from kvmha.stack.host import host
from kvmha.stack.storage import answers
from kvmha.stack.vm_backup import desired
from kvmha.stack.vm_backup.format_records import BACKUP, HISTORY, Attempt, History
from kvmha.unattended.watcher import backups, watcher
from tests.unit.unattended.watcher.test_watcher import H1, H2, HOSTS, StandInCluster

VMS = [f"vm{number}" for number in range(60)]
ENDED = "resolved backup_failed: No backup is failed or overdue any more."


class StandInSite(StandInCluster):
    def restart(self, host):
        sources = [it for it in watcher.SOURCES if it.__module__ == backups.__name__]
        self.watchers[host] = watcher.Watcher(
            Runner(), self.folder / host, sources, lambda: self.now
        )

    def record(self, vms, **outcome):
        text = records.text_of(History().after(BACKUP, Attempt(self.now, **outcome)))
        for vm in vms:
            files.write(self.folder / vm / HISTORY, text)

    def told(self, looks=3):
        lines = []
        for _ in range(looks):
            lines += self.sent(15, 15)
            for thread in threading.enumerate():
                if thread.name.startswith("backups:"):
                    thread.join()
        return lines


@pytest.fixture
def site(tmp_path, monkeypatch, example, changed):
    monkeypatch.setattr(os, "fsync", lambda _: None)
    site = StandInSite(tmp_path)
    site.now, site.status["dc"] = max(site.now, time.time()), H1
    changes = {
        "vm_backups": {"directory": "/mnt/nas", "every": "1d"},
        "vms": [{"name": name, "memory": "1GiB"} for name in VMS],
        "storage.filesystems[0].mount": str(tmp_path),
        "validate": {},
    }
    path, document = desired.TIMER.config, changed(example("three_node"), changes)
    for node in HOSTS:
        files.write(files.below(tmp_path / node, path), desired.files(document, node)[path])
    spec = backups._spec(files.below(tmp_path / H1, path), 0)
    monkeypatch.setattr(backups, "_spec", lambda *_: spec)  # its cache is for one node
    monkeypatch.setattr(watcher, "observe", lambda _: (site.status, ""))
    monkeypatch.setattr(host, "mounts", lambda: {str(tmp_path): {}})
    monkeypatch.setattr(answers, "before_reading", lambda *_: None)
    monkeypatch.setattr(backups, "READ_SECONDS", 0)
    monkeypatch.setattr(backups, "time", SimpleNamespace(time=lambda: site.now))
    return site


def test_vms_that_fail_in_turn_are_few_messages_a_reminder_and_one_end(site):
    lines = []
    for count in (1, 33, 40, 50, 60):
        site.record(VMS[:count], error="the NAS is full")
        lines += site.told(2)
    assert lines[0] == "backup_failed: The last backup of vm0 failed: the NAS is full."
    assert len(lines) == 2 and lines[1].endswith("and 22 more.")
    site.now += 86_400
    (reminder,) = site.told(1)
    assert "Unresolved for 1 d" in reminder and reminder.endswith("and 49 more.")
    site.record(VMS[1:])
    assert site.told() == []
    site.record(VMS)
    assert site.told() == [ENDED]


def test_a_timer_that_never_runs_is_told_also_with_the_dc_in_standby(site):
    site.status["nodes"][H1]["standby"] = True
    assert site.told(2) == []
    site.now += 3 * 86_400
    (line,) = site.told(2)
    assert line.startswith("backup_failed: The backup of vm0 is overdue: there is none.")
    site.record(VMS)
    assert (site.told(), site.sender) == ([ENDED], H2)


def test_storage_that_hangs_or_is_unmounted_holds_up_no_look_and_ends_nothing(site, monkeypatch):
    site.record(["vm1"], freeze_error="VSS failed")
    assert site.told(2) == ["freeze_failed: The last backup of vm1 is not frozen: VSS failed."]
    back = threading.Event()
    monkeypatch.setattr(answers, "before_reading", lambda *_: back.wait())
    files.write(files.below(site.folder / H2, desired.DIRECTORY_ERROR), "it hangs")
    assert site.sent() == ["backup_failed: Host ha-host2 cannot write backups: it hangs."]
    monkeypatch.setattr(host, "mounts", dict)
    back.set()
    assert site.told(4) == []


def test_a_problem_that_release_1_1_has_saved_stays_open_while_it_is_unknown(site, monkeypatch):
    site.record(["vm1"], error="the NAS is full")
    assert len(site.told(2)) == 1
    for node in HOSTS:
        path = files.below(site.folder / node, watcher.STATE)
        saved = files.read(path)
        assert '"backups.of_histories"' in saved
        files.write(path, saved.replace('"backups.of_', '"kvmha.notifications.system_backups.of_'))
        site.restart(node)
    monkeypatch.setattr(host, "mounts", dict)
    assert site.told(12) == []
