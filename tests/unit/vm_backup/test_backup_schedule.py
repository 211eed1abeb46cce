"""The schedule of the VMs' backups: what is due, who runs it, and what status and metrics say."""

from __future__ import annotations

from datetime import datetime
from pathlib import Path

import pytest

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.health import problems_backups, text
from kvmha.health.snapshot import ObservedNode, Snapshot
from kvmha.health.status import combined
from kvmha.host import system as host
from kvmha.jobs.system_node_calls import Here
from kvmha.monitoring import metrics
from kvmha.monitoring import system as monitoring
from kvmha.pillar import load
from kvmha.storage import system_answers
from kvmha.vm_backup import schedule, system_timer
from kvmha.vm_backup.format_records import BACKUP, PROOF, Attempt, History
from kvmha.vm_backup.store import system as system_store
from kvmha.vm_backup.take import system_stopped
from kvmha.vms import system_backup_state
from kvmha.vms.domain.desired import Observed, desired_xml, xml_path
from kvmha.vms.system_lock import vm_lock

SETTINGS = {"directory": "/mnt/nas", "every": "1d", "hour": 22, "prove_every": "7d"}


def at(day: int, hour: float) -> float:
    """Return a local time in January 2027, whose 3rd is a Sunday."""
    return datetime(2027, 1, day).timestamp() + 3600 * hour


def history(*attempts: tuple[str, float, str]) -> History:
    made = History()
    for kind, time, error in attempts:
        made = made.after(kind, Attempt(time, error=error))
    return made


@pytest.fixture
def document(example, changed, tmp_path):
    vms = [{"name": name, "memory": "1GiB"} for name in ("ap1", "db1", "off1", "other1")]
    changes = {"vm_backups": SETTINGS, "vms": vms, "storage.filesystems[0].mount": str(tmp_path)}
    return changed(example("three_node"), changes)


@pytest.fixture
def cluster(document):
    return load(document)


PROVED = (PROOF, at(4, 0), "")


@pytest.mark.parametrize(
    ("attempts", "now", "expected"),
    [
        ([], at(5, 12), [BACKUP]),
        ([(BACKUP, at(4, 23.5), "")], at(5, 12), [PROOF]),
        ([PROVED, (BACKUP, at(4, 23.5), "")], at(5, 21.9), []),
        ([PROVED, (BACKUP, at(4, 23.5), "")], at(5, 22), [BACKUP]),
        ([PROVED, (BACKUP, at(4, 23), "full")], at(4, 23.9), []),
        ([PROVED, (BACKUP, at(4, 23), "full")], at(5, 0), [BACKUP]),
        ([PROVED, (BACKUP, at(10, 22), "")], at(10, 23), [PROOF]),
        ([(BACKUP, at(4, 22), ""), (PROOF, at(4, 23), "silent")], at(5, 12), []),
        ([(PROOF, at(4, 23), "silent"), (BACKUP, at(5, 22), "")], at(5, 23), [PROOF]),
    ],
)
def test_what_is_due(cluster, attempts, now, expected):
    assert schedule.due(cluster, "ap1", history(*attempts), now) == expected


def test_only_the_chosen_vms_are_scheduled(document, changed):
    chosen = load(
        changed(document, {"vm_backups.vms": ["ap1", "db1"], "vm_backups.exclude": ["db1"]})
    )
    assert [vm.name for vm in chosen.vms if schedule.intervals(chosen, vm.name)] == ["ap1"]


def test_a_failed_or_overdue_run_is_a_problem_and_a_metric(cluster):
    now, since = at(20, 0), at(19, 0)
    histories = {
        "ap1": history((BACKUP, at(19, 22), ""), (PROOF, at(19, 23), "the guest is silent")),
        "db1": history((BACKUP, at(17, 22), ""), PROVED),
        "off1": History(),
    }
    node = ObservedNode("ha-host1", answered=True, backups=histories, backups_since=since)
    status = combined(cluster, Snapshot(now, (node,)))
    found = [*problems_backups.failed(cluster, status), *problems_backups.overdue(cluster, status)]
    assert [(problem.code, problem.message) for problem in found] == [
        ("PROOF_FAILED", "the last proof of ap1 failed: the guest is silent"),
        ("BACKUP_OVERDUE", "the backup of db1 is overdue: the last one is 2 d 2 h old"),
        ("PROOF_OVERDUE", "the proof of db1 is overdue: the last one is 16 d old"),
    ]
    assert schedule.overdue(cluster, "off1", History(), at(22, 0), since) == [BACKUP]
    assert "ap1 2 h ago never" in " ".join(text.text(status).split())
    seen = metrics.Observed("ha-host1", backups=histories, backups_since=since, time=now)
    lines = monitoring.render(cluster, seen).replace('cluster="gamma",', "").splitlines()
    assert {
        f'kvmha_backup_timestamp_seconds{{vm="ap1",kind="backup"}} {at(19, 22):.0f}',
        'kvmha_backup_failed{vm="ap1",kind="proof"} 1',
        'kvmha_backup_overdue{vm="db1",kind="backup"} 1',
        'kvmha_backup_overdue{vm="ap1",kind="backup"} 0',
    } <= set(lines)


def test_a_node_reads_histories_and_jobs_from_the_folders(cluster, tmp_path, monkeypatch):
    monkeypatch.setattr(host, "mounts", lambda: {str(tmp_path): {}})
    monkeypatch.setattr(system_answers, "before_reading", lambda *_: None)
    (tmp_path / "db1/.backup").mkdir(parents=True)
    (tmp_path / "db1/.backups.json").write_text("{")
    assert (
        "db1/.backups.json is damaged"
        in system_backup_state.histories(cluster)["db1"].backups.last.error
    )
    with (
        vm_lock(f"{tmp_path}/off1", "a restore on ha-host1"),
        vm_lock(f"{tmp_path}/other1", "a backup on ha-host2"),
    ):
        jobs = system_backup_state.jobs(cluster, "ha-host1", ["ap1", "db1"])
    assert jobs == {"db1": "an interrupted backup", "off1": "a restore on ha-host1"}


@pytest.mark.parametrize(
    ("node", "expected"), [("ha-host1", ["db1", "off1", "ap1"]), ("ha-host2", ["other1"])]
)
def test_a_node_takes_its_vms_and_the_leader_the_stopped_ones(cluster, monkeypatch, node, expected):
    places = {"ap1": ["ha-host1"], "db1": ["ha-host1"], "off1": [], "other1": ["ha-host2"]}
    resources = [{"id": f"vm-{vm}", "active": bool(on), "nodes": on} for vm, on in places.items()]
    status = {"running": True, "quorate": True, "resources": resources}
    monkeypatch.setattr(system_timer.pacemaker, "status", lambda _: status)
    monkeypatch.setattr(system_timer, "of_crm_mon", lambda _: {"online": ["ha-host1"], "flags": {}})
    system_store.record_attempt(cluster, cluster.vms[0], BACKUP, Attempt(1e9))
    ran = []

    def fail(_here, vm):
        ran.append(vm)
        raise KvmhaError("the NAS is full")

    monkeypatch.setattr(system_timer, "JOBS", {BACKUP: fail})
    system_timer.run(Here(Runner(), cluster, node))
    assert ran == expected


def test_a_series_of_failures_is_announced_daily_and_at_its_end(cluster, monkeypatch):
    posted = []
    monkeypatch.setattr(system_store.outbox, "post", lambda *words, **_: posted.append(words))
    for day, error in ((0, "full"), (0, "full"), (1, "still"), (1, ""), (1, ""), (1, "gone")):
        attempt = Attempt(1e9 + day * 86_400, error=error)
        system_store.record_attempt(cluster, cluster.vms[0], BACKUP, attempt)
    system_store.record_attempt(cluster, cluster.vms[0], PROOF, Attempt(1e9, error="mute"))
    assert posted == [
        ("backup_failed", "The backup of ap1 has failed: full"),
        ("backup_failed", "The backup of ap1 has failed: still"),
        ("resolved", "The backup of ap1 has succeeded."),
        ("backup_failed", "The backup of ap1 has failed: gone"),
        ("backup_failed", "The proof of a backup of ap1 has failed: mute"),
    ]


def test_without_backups_the_timer_costs_no_program_and_is_removed(example, tmp_path):
    here = Here(Runner(), load(example("three_node")), "ha-host1")
    assert not system_timer.plan(here, {}, tmp_path)
    config = Path(f"{tmp_path}{system_timer.TIMER.config}")
    config.parent.mkdir(parents=True)
    config.touch()
    assert system_timer.plan(here, {}, tmp_path).text().startswith("- file:/etc/kvmha/vm-backups")
    assert here.runner.started == 0


def test_the_volume_of_a_stopped_vm_is_not_opened(document, changed, tmp_path):
    group = {"name": "vg", "devices": ["/dev/disk/by-id/scsi-vg"]}
    group |= {"volumes": [{"name": "ap1", "size": "1GiB"}]}
    disks = [{"volume": "vg/ap1", "size": "1GiB"}]
    cluster = load(changed(document, {"storage.volume_groups": [group], "vms[0].disks": disks}))
    path = Path(xml_path(cluster, cluster.vms[0]))
    path.parent.mkdir()
    path.write_text(desired_xml(cluster, cluster.vms[0], Observed()))
    with pytest.raises(KvmhaError, match="disk vda of ap1 is a volume"):
        system_stopped.xml(cluster, cluster.vms[0])
