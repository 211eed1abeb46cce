"""The watchers of three nodes, with their files, through hours of a stand-in for Pacemaker.

The stand-in edits what a real crm_mon printed: tests/cases/notifications/healthy.xml.
"""

from __future__ import annotations

import errno
import logging
import os
from dataclasses import replace

import pytest

from kvmha.core import files, records
from kvmha.core.runner import Runner
from kvmha.core.values import timestamp, utc
from kvmha.model.notifications import Notifications
from kvmha.observing.facts import fencing_history
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.stack.history.query import Query
from kvmha.stack.history.store import Store
from kvmha.stack.notifications import outbox
from kvmha.stack.notifications.condition import Condition
from kvmha.stack.notifications.desired import SETTINGS, Settings
from kvmha.stack.notifications.state_file import STATE, for_status
from kvmha.stack.pacemaker import format_crm_mon as crm_mon
from kvmha.stack.pillar.loader import load
from kvmha.unattended.watcher import watcher
from tests.conftest import ROOT
from tests.support.observed import observed

HOSTS = H1, H2, H3 = "ha-host1", "ha-host2", "ha-host3"
REASON = "Cannot access storage file"
NO_DISK = f"vm_failed: A VM has failed: web1 on ha-host1 (start: {REASON})."
RUNS = "resolved vm_failed: VM web1 runs again on ha-host2."
ALL_RUN = "All VMs that should run are running again."
FULL = Condition("full", "fs", "It is full.", "It has room.")


class StandInCluster:
    def __init__(self, folder):
        self.status = crm_mon.parse((ROOT / "tests/cases/notifications/healthy.xml").read_text())
        self.folder, self.now = folder, timestamp(self.status["oldest_action"]) + 1000
        self.reports, self.conditions, self.watchers = "", [], {}
        for host in HOSTS:
            settings = Settings("alpha", host, Notifications(webhook="secret:a"), {})
            files.write(files.below(folder / host, SETTINGS), records.text_of(settings))
            self.boot(host)

    def source(self, *_):
        return list(self.conditions)

    def boot(self, host):
        files.remove_folder(self.folder / host / "run")
        files.write(files.below(self.folder / host, watcher.BOOT_ID), str(self.now))
        self.status["nodes"][host].update(online=True, unclean=False)
        self.restart(host)

    def restart(self, host):
        root = self.folder / host
        self.watchers[host] = watcher.Watcher(Runner(), root, [self.source], lambda: self.now)

    def lose(self, host, *, is_fenced=True):
        del self.watchers[host]
        self.status["nodes"][host].update(online=False, unclean=not is_fenced)
        if is_fenced:
            event = {"target": host, "status": "success", "completed": self.stamp()}
            self.status["fencing_history"].append(event)

    def boot_all(self):
        self.now += 3600
        self.status.update(oldest_action=self.stamp(), fencing_history=[], failures=[], dc=H2)
        self.place("vm-web1"), self.place("vm-db1")
        for host in HOSTS:
            self.boot(host)

    def stamp(self):
        return utc(self.now + 1, "%Y-%m-%d %H:%M:%SZ")

    def place(self, name, *hosts, **more):
        *_, model = resources = self.status["resources"]
        if not (item := next((it for it in resources if it["id"] == name), None)):
            resources.append(item := model | {"id": name})
        actions = self.status["last_actions"].setdefault(name, {})
        actions |= dict.fromkeys(item["nodes"], "stop") | dict.fromkeys(hosts, "start")
        item.update({"nodes": hosts, "role": "Started" if hosts else "Stopped"} | more)

    def forget(self, name, **more):
        """As a refresh does, until the probe."""
        self.place(name, **more)
        del self.status["last_actions"][name]

    def probe(self, name, host):
        self.place(name, host)
        self.status["last_actions"][name] = {host: "probe"}

    def fail(self, name, host, task, reason=REASON):
        failure = {"resource": name, "node": host, "task": task, "op_key": "", "exitreason": reason}
        self.status["failures"].append(failure | {"last-rc-change": self.stamp()})

    def sent(self, seconds=30, every=5):
        """Return the messages of all nodes in the next ``seconds``."""
        lines = []
        for _ in range(seconds // every):
            self.now += every
            for host, each in self.watchers.items():
                each.watch()
                for it in outbox.messages(self.folder / host):
                    lines.append(f"{f'{it.kind} {it.resolves}'.strip()}: {it.sentence}")
                    self.sender = host
                    outbox.remove(it, self.folder / host)
        return lines

    def history(self, *vms):
        stores = (Store.of_host(self.folder / host) for host in HOSTS)
        return Query(vms).select(it for store in stores for it in store.entries())

    def break_web1(self):
        self.place("vm-web1"), self.fail("vm-web1", H1, "start")
        assert self.sent() == [NO_DISK]
        self.status["failures"] = []


@pytest.fixture
def site(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "fsync", lambda _: None)
    monkeypatch.setattr(logging.getLogger(watcher.__name__), "disabled", True)
    cluster = StandInCluster(tmp_path)
    monkeypatch.setattr(watcher, "observe", lambda _: (cluster.status, cluster.reports))
    assert cluster.sent(5) == []
    return cluster


def test_a_missing_disk_is_one_message_with_the_reason_and_one_at_the_end(site):
    site.place("vm-web1"), site.fail("vm-web1", H1, "monitor", "not running")
    assert site.sent() == []
    site.break_web1()
    for host in HOSTS:
        site.fail("vm-web1", host, "start"), site.restart(H1)
        assert site.sent(10) == []
        site.status["failures"] = []
        assert site.sent(120, 30) == []
    site.status["dc"] = H3
    (reminder,) = site.sent(86_400, 21_600)
    assert reminder.startswith("vm_failed: Unresolved for 1 d: A VM") and REASON in reminder
    site.place("vm-web1", H2)
    assert site.sent() == [RUNS]


def test_a_crash_is_told_and_many_are_no_flood_but_a_failed_start_is_news(site):
    lines = []
    site.place("vm-web1", H2)
    for _ in range(12):
        site.fail("vm-web1", H2, "monitor", "panic")
        lines += site.sent(150, 30)
    crash = "vm_failed: A VM has failed: web1 on ha-host2 (monitor: panic)."
    assert lines == [crash, RUNS, crash, RUNS, crash]
    assert [it.kind for it in site.history("web1")].count("vm_failed") == 12
    site.break_web1()
    site.place("vm-web1", H2)
    assert site.sent(900, 100) == [RUNS]


def test_vms_that_fail_or_start_one_after_the_other_are_one_message(site):
    names, lines = [f"vm-a{number}" for number in range(6)], []
    for name in names:
        site.place(name), site.fail(name, H1, "start")
        lines += site.sent(5)
    lines += site.sent()
    for name in names:
        site.place(name, H1)
        lines += site.sent(5)
    assert [line[-17:] for line in lines + site.sent()] == ["Also: a3, a4, a5."] * 2


@pytest.mark.parametrize(
    ("change", "end"),
    [({"stopped": ["vm-web1"]}, "was stopped on purpose"), ({"resources": []}, "was removed")],
)
def test_a_vm_without_a_host_is_told_and_so_is_an_end_without_a_start(site, change, end):
    site.place("vm-web1")
    (begun,) = site.sent(180, 30)
    site.status.update(change)
    (ended,) = site.sent()
    assert "web1 should run, but no host" in begun and f"VM web1 {end}" in ended


@pytest.mark.parametrize(
    "work",
    [
        lambda site: site.status.update(stopped=["vm-web1"]),
        lambda site: site.status["options"].update(stop_all_resources=True),
        lambda site: site.status["nodes"][H1].update(standby=True),
        lambda site: site.place("vm-web1", managed=False),
        lambda site: site.place("vm-db1", H1, role="Starting"),
    ],
)
def test_planned_work_is_silent(site, work):
    site.place("vm-web1"), work(site)
    assert site.sent(900, 100) == []


def test_an_unknown_state_ends_nothing(site):
    site.conditions = [FULL]
    assert site.sent() == ["full: It is full."]
    site.conditions, healthy = None, site.status  # the source raises
    assert site.sent() == []
    site.conditions = []
    for status in (crm_mon.NOT_RUNNING, healthy | {"dc": None}, healthy | {"quorate": False}):
        site.status = status
        assert site.sent() == []
    site.status = healthy
    assert site.sent() == ["resolved full: It has room."]


def test_a_local_problem_is_sent_by_each_node_without_pacemaker(site):
    site.status, site.conditions = crm_mon.NOT_RUNNING, [replace(FULL, is_local=True)]
    assert site.sent() == ["full: It is full."] * 3


def test_a_problem_whose_text_changes_is_saved_once_a_minute(site):
    texts = set()
    for number in range(24):
        site.conditions = [replace(FULL, sentence=f"{number}")]
        site.sent(5)
        texts.add(files.read(files.below(site.folder / H1, STATE)))
    assert len(texts) in (2, 3)


def test_a_host_that_returns_and_becomes_dc_tells_no_old_end_and_no_blackout(site):
    site.break_web1()
    site.lose(H3), site.place("vm-web1", H2)
    away = "host_down: Host ha-host3 was lost, and has not come back."
    assert site.sent(800, 50) == ["fencing: Host ha-host3 was fenced.", RUNS, away]
    site.boot(H3)
    assert site.sent() == ["resolved host_down: Host ha-host3 is back."]
    site.conditions = [FULL]
    site.sent()
    del site.watchers[H3]
    site.conditions = []
    site.sent(), site.boot(H3), site.sent(5)
    site.status["dc"] = H3
    assert site.sent(120, 10) == []


def test_problems_and_history_outlast_a_blackout_which_is_told_once(site, example):
    site.lose(H3), site.sent(), site.break_web1(), site.sent(60)
    minute = utc(site.now, "%Y-%m-%d %H:%M")
    site.boot_all()
    assert site.sent() == [
        f"blackout: All hosts went down unplanned. The cluster last ran at {minute} UTC."
    ]
    site.place("vm-db1", H1)
    back = "resolved blackout: The cluster is back after the blackout. VMs running: 1. Down: web1."
    assert site.sent() == [back]
    site.place("vm-web1", H2)
    assert site.sent() == [RUNS]
    kinds = [it.kind for it in site.history() if it.kind not in ("started", "stopped")]
    assert kinds == ["fencing", "vm_failed", "blackout", "resolved", "resolved"]
    snapshot = Snapshot(site.now, (observed(H2, **for_status(site.folder / H2)),))
    assert fencing_history.merge(load(example("lab")), {}, snapshot)[H3].time


@pytest.mark.parametrize("is_on_battery", [True, False])
def test_a_shutdown_is_no_blackout(site, is_on_battery):
    for host in HOSTS if is_on_battery else ():
        files.write(files.below(site.folder / host, watcher.poweroff_request.FLAG), "")
    site.status["options"]["stop_all_resources"] = not is_on_battery
    site.place("vm-web1")
    assert site.sent(300, 60) == []
    site.boot_all()
    site.status["options"]["stop_all_resources"] = False
    site.place("vm-web1", H1), site.place("vm-db1", H1)
    back = f"resolved blackout: The cluster is back after the shutdown on battery. {ALL_RUN}"
    assert site.sent(60) == ([back] if is_on_battery else [])


def test_the_host_that_told_of_lost_quorum_tells_the_end_after_its_reboot(site):
    site.lose(H2, is_fenced=False), site.lose(H3, is_fenced=False)
    site.status["quorate"] = False
    assert site.sent(5) == ["quorum_lost: Quorum is lost on ha-host1 without ha-host2, ha-host3."]
    for host in HOSTS:
        site.boot(host)
    site.status.update(quorate=True, dc=H2)
    assert site.sent() == ["resolved quorum_lost: Host ha-host1 has quorum again."]


def test_one_of_two_nodes_names_the_command_after_a_while(site):
    site.boot_all(), site.lose(H1, is_fenced=False)
    del site.status["nodes"][H3], site.watchers[H3]
    site.status["quorate"] = False
    assert site.sent(100, 20) == []
    (line,) = site.sent(100, 20)
    assert line.endswith("run on ha-host2: kvmha continue-without ha-host1")


def test_damage_is_not_called_lost_storage_and_names_the_command(site):
    site.reports = 'name="kvmha-storage" host="ha-host1" value="90,damaged:fs-a"'
    (line,) = site.sent()
    assert line.startswith("filesystem_damaged: Filesystem a is damaged")
    assert line.endswith("ha-host1. Run: salt-run kvmha.check_filesystem a test=True")
    site.reports = ""
    (end,) = site.sent()
    assert end.startswith("resolved filesystem_damaged")


def test_lost_storage_is_told_by_a_host_that_is_not_about_to_be_fenced(site):
    site.reports = 'name="kvmha-storage" host="ha-host1" value="90,stalled:fs-a"'
    assert site.sent(10) == []
    assert site.sent() == ["storage_lost: Storage fs-a is unreachable from ha-host1."]
    assert site.sender == H2
    site.reports = ""
    (end,) = site.sent()
    assert end.startswith("resolved storage_lost")


def test_a_failed_mount_lasts_until_it_works_on_that_host(site):
    site.place("fs-a", H1, agent="ocf:kvmha:Filesystem", clone="fs-a-clone")
    site.fail("fs-a", H2, "start", "bad")
    assert site.sent() == ["storage_failed: Storage fs-a has failed on ha-host2 (start: bad)."]
    site.status["failures"] = []
    assert site.sent() == []
    site.place("fs-a", H1, H2)
    assert site.sent() == ["resolved storage_failed: Storage fs-a runs again on ha-host2."]


def test_a_forgotten_maintenance_mode_is_a_daily_problem(site):
    site.status["options"]["maintenance_mode"] = True
    assert site.sent(3000, 600) == []
    (first,), (reminder,) = site.sent(1200, 600), site.sent(86_400, 21_600)
    assert first.startswith("maintenance_mode: ") and "Unresolved for 1 d" in reminder
    site.place("vm-web1", managed=False)
    assert site.sent() == [first]
    site.place("vm-web1", H1)
    site.status["options"]["maintenance_mode"] = False
    assert site.sent() == ["resolved maintenance_mode: The maintenance-mode has ended."]


def test_a_dc_with_a_full_disk_still_sends(site, monkeypatch):
    def write(path, *text, real=files.write, **options):
        if "/outbox/" in str(path) and "/var/lib/" in str(path):
            raise OSError(errno.ENOSPC, "No space left on device")
        real(path, *text, **options)

    monkeypatch.setattr(files, "write", write)
    site.break_web1()


def test_the_history_of_a_vm_has_each_change_once_with_its_cause(site):
    site.place("vm-web1", H1), site.place("vm-db1", H2), site.sent(5)
    before, other = len(site.history("web1")), site.history("db1")
    site.status["nodes"][H1]["standby"] = True
    site.place("vm-web1", H1, H3, role="Migrating"), site.sent(5)
    site.place("vm-web1", H3), site.sent(5)
    site.lose(H3), site.place("vm-web1", H2, role="Starting"), site.sent(5)
    site.status["dc"] = H2
    site.restart(H2), site.place("vm-web1", H2), site.sent(5)
    site.fail("vm-web1", H2, "monitor", "panic"), site.sent()
    site.status["stopped"] = ["vm-web1"]
    site.place("vm-web1"), site.sent(5)
    assert [it.text for it in site.history("web1")[before:]] == [
        "VM web1 has moved from ha-host1 to ha-host3, because ha-host1 goes out of service.",
        "Host ha-host3 was fenced.",
        "Failover from ha-host3: restarted web1 on ha-host2.",
        "VM web1 has started on ha-host2, after the loss of ha-host3.",
        "A VM has failed: web1 on ha-host2 (monitor: panic).",
        "VM web1 has started on ha-host2, after its failure.",
        "VM web1 runs again on ha-host2.",
        "VM web1 has stopped on ha-host2, on request.",
    ]
    assert site.history("db1") == other


def test_a_probe_is_neither_a_stop_nor_a_start(site):
    site.place("vm-web1", H1), site.place("vm-db1", H2), site.sent(5)
    before = site.history()
    site.forget("vm-web1")
    assert site.sent(150) == []
    site.probe("vm-web1", H1), site.sent(5)
    site.status["nodes"][H2]["online"] = False  # its cluster services restart under the VM
    site.forget("vm-db1", managed=False), site.sent(600, every=60)
    site.status["nodes"][H2]["online"] = True
    site.sent(5), site.probe("vm-db1", H2), site.sent(5)
    assert site.history() == before


def test_a_vm_that_no_probe_finds_has_stopped_and_one_that_a_probe_finds_has_not_started(site):
    site.place("vm-web1", H1), site.place("vm-db1", H2), site.sent(5)
    before = len(site.history("web1"))
    site.forget("vm-web1")
    assert "should run, but no host can take it" in site.sent(400, every=20)[0]
    site.probe("vm-web1", H3), site.sent(5)
    texts = [it.text for it in site.history("web1")[before:]]
    assert texts[0] == "VM web1 has stopped on ha-host1."
    assert "VM web1 was found running on ha-host3." in texts
