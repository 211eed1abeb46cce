"""The schedule of the VMs' backups: what is due, who runs it, and what status and metrics say."""

from __future__ import annotations

import errno
import os
import signal
import stat
import time
from dataclasses import replace
from datetime import datetime, timedelta
from pathlib import Path
from unittest.mock import Mock

import pytest
from lxml import etree

from kvmha.core.errors import KvmhaError
from kvmha.core.runner import Runner
from kvmha.core.values import ZERO, utc
from kvmha.model.cluster import xml_path
from kvmha.observing.facts.aspects import Crm
from kvmha.observing.facts.snapshot import Snapshot
from kvmha.observing.problems import backups as problems_backups
from kvmha.observing.problems.checks import problems
from kvmha.observing.problems.status import combined
from kvmha.observing.views import metrics, text
from kvmha.stack.host import host
from kvmha.stack.node_calls import NodeContext
from kvmha.stack.pillar import load
from kvmha.stack.storage import answers
from kvmha.stack.vm_backup import backup_state, backup_timer, probe, schedule
from kvmha.stack.vm_backup.backup_timer import apply, plan
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF, Attempt, History, Manifest
from kvmha.stack.vm_backup.store import store
from kvmha.stack.vm_backup.take import stopped, take
from kvmha.stack.vms.domain.desired import Observed, desired_xml
from kvmha.stack.vms.files.tasks.lock import holder, vm_lock
from kvmha.stack.vms.files.tasks.tasks import Cancelled, running
from kvmha.unattended import backup_schedule, backups_due
from kvmha.unattended import metrics as unattended_metrics
from tests.support.observed import observed

SETTINGS = {"directory": "/mnt/nas", "every": "1d", "hour": 22, "prove_every": "7d"}


def at(day: int, hour: float) -> float:
    """Return a local time in January 2027, whose 3rd is a Sunday."""
    return datetime(2027, 1, day).timestamp() + 3600 * hour


def history(*attempts: tuple[str, float, str]) -> History:
    made = History()
    for kind, when, error in attempts:
        made = made.after(kind, Attempt(when, error=error))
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
        ([PROVED, (BACKUP, at(4, 23), "full")], at(4, 23.05), []),
        ([PROVED, (BACKUP, at(4, 23), "full")], at(4, 23.1), [BACKUP]),
        ([PROVED, *[(BACKUP, at(4, 23), "full")] * 9], at(5, 2.9), []),
        ([PROVED, *[(BACKUP, at(4, 23), "full")] * 9], at(5, 3), [BACKUP]),
        ([*[(PROOF, at(4, 23), "silent")] * 2, (BACKUP, at(5, 22), "")], at(5, 23), []),
        ([PROVED, (BACKUP, at(11, 22), "")], at(11, 23), [PROOF]),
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
        "other1": History().after(BACKUP, Attempt(now, freeze_error="VSS failed")),
    }
    node = observed("ha-host1", backups=histories, backups_since=since)
    status = combined(cluster, Snapshot(now, (node,)))
    found = problems_backups.of_vms(cluster, status)
    assert [(problem.code, problem.message) for problem in found] == [
        ("PROOF_FAILED", "the last proof of ap1 failed: the guest is silent"),
        ("BACKUP_OVERDUE", "the backup of db1 is overdue: the last one is 2 d 2 h old"),
        ("PROOF_OVERDUE", "the proof of db1 is overdue: the last one is 16 d old"),
        ("FREEZE_FAILED", "the last backup of other1 is not frozen: VSS failed"),
    ]
    assert schedule.overdue(cluster, "off1", History(), at(22, 0), since) == [BACKUP]
    assert "ap1 2 h ago never" in " ".join(text.text(status).split())
    seen = metrics.Observed("ha-host1", backups=histories, backups_since=since, time=now)
    lines = unattended_metrics.render(cluster, seen).replace('cluster="gamma",', "").splitlines()
    assert {
        f'kvmha_backup_timestamp_seconds{{vm="ap1",kind="backup"}} {at(19, 22):.0f}',
        'kvmha_backup_failed{vm="ap1",kind="proof"} 1',
        'kvmha_backup_overdue{vm="db1",kind="backup"} 1',
        'kvmha_backup_overdue{vm="ap1",kind="backup"} 0',
        'kvmha_backup_freeze_failed{vm="other1"} 1',
    } <= set(lines)


def test_a_node_reads_histories_and_jobs_from_the_folders(cluster, tmp_path, monkeypatch):
    monkeypatch.setattr(host, "mounts", lambda: {str(tmp_path): {}})
    monkeypatch.setattr(answers, "before_reading", lambda *_: None)
    (tmp_path / "db1/.backup").mkdir(parents=True)
    (tmp_path / "db1/.backups.json").write_text("{")
    assert (
        "db1/.backups.json is damaged" in backup_state.histories(cluster)["db1"].backups.last.error
    )
    with (
        vm_lock(f"{tmp_path}/off1", "a restore on ha-host1"),
        vm_lock(f"{tmp_path}/other1", "a backup on ha-host2"),
    ):
        jobs = backup_state.jobs(cluster, "ha-host1", ["ap1", "db1"])
    assert jobs == {"db1": "an interrupted backup or clone", "off1": "a restore on ha-host1"}


def test_a_vm_has_its_own_settings(document, changed):
    own = {"every": "1h", "prove": False, "rate": "1MiB", "keep_weekly": 0}
    spec = load(changed(document, {"vm_backups.keep_weekly": 4, "vms[0].backup": own}))
    common = schedule.policy(spec, "db1")
    assert (common.keep_weekly, common.prove_every, common.rate) == (4, timedelta(days=7), 0)
    assert schedule.policy(spec, "ap1") == replace(
        common,
        every=timedelta(hours=1),
        full_every=timedelta(days=3),
        prove_every=ZERO,
        rate=2**20,
        keep_weekly=0,
    )


def manifest(when, parent=None):
    return Manifest(
        "", "ap1", utc(when, "%Y%m%dT%H%M%SZ"), when, (), {}, parent.name if parent else ""
    )


def test_failed_proofs_cost_one_full_backup_and_a_chain_has_an_end(cluster):
    chain, past, reasons = [manifest(at(4, 1))], History(), []
    for hour in range(2, 6):
        past = past.after(PROOF, Attempt(at(4, hour - 0.5), chain[0].name, "mute"))
        reasons.append(schedule.why_full(cluster, "ap1", chain, past, at(4, hour)))
        chain = [manifest(at(4, hour)), *([] if reasons[-1] else chain)]
    assert reasons == ["the proof of an earlier one failed", "", "", ""]
    assert "at most 100" in schedule.why_full(cluster, "ap1", chain * 25, past, at(4, 7))


def test_the_weekly_and_monthly_backups_are_full_ones(cluster):
    rules = replace(
        schedule.policy(cluster, "ap1"), keep=1, keep_daily=2, keep_weekly=3, keep_monthly=3
    )
    left = []
    for day in range(100):  # full on Wednesdays
        left.append(manifest(at(6, 22.5 + 24 * day), left[-1] if day % 7 else None))
        left = [it for it in left if it.name in schedule.kept(rules, left)]
    days = [f"{datetime.fromtimestamp(it.time):%m-%d}" for it in left]
    assert days == ["02-03", "03-03", "03-31", "04-07", "04-14", "04-15"]
    assert schedule.kept(rules, [replace(left[0], time=1e99)]) == {left[0].name}


@pytest.fixture
def here(document, changed, tmp_path, monkeypatch):
    """The first node, with stand-ins for Pacemaker and for the mount of the NAS."""
    places = {"ap1": ["ha-host1"], "db1": ["ha-host1"], "off1": [], "other1": ["ha-host2"]}
    resources = [{"id": f"vm-{vm}", "active": bool(on), "nodes": on} for vm, on in places.items()]
    status = {"running": True, "quorate": True, "resources": resources}
    monkeypatch.setattr(backups_due.pacemaker, "status", lambda _: status)
    monkeypatch.setattr(backups_due, "of_crm_mon", lambda _: Crm(online=("ha-host1",)))
    monkeypatch.setattr(host, "mounts", lambda: {str(tmp_path): {}})
    monkeypatch.setattr(backup_schedule, "POLL_SECONDS", 0.01)
    for name in (*places, "nas"):
        (tmp_path / name).mkdir()
    settings = {"directory": f"{tmp_path}/nas", "every": "1d"}
    return NodeContext(Runner(), load(changed(document, {"vm_backups": settings})), "ha-host1")


@pytest.mark.parametrize(
    ("node", "expected"), [("ha-host1", ["db1", "off1", "ap1"]), ("ha-host2", ["other1"])]
)
def test_a_node_takes_its_vms_and_the_leader_the_stopped_ones(
    here, monkeypatch, tmp_path, node, expected
):
    store.record_attempt(here.cluster, here.vm("ap1"), BACKUP, Attempt(1e9))

    def fail(*_, has_slot):
        with (tmp_path / "log").open("a") as log:
            print(has_slot and holder(f"{tmp_path}/backup@1"), file=log)
        raise KvmhaError("the NAS is full")

    monkeypatch.setattr(backup_schedule, "back_up", fail)
    backup_schedule.Dispatcher(lambda: replace(here, node=node), tmp_path).run()
    assert (tmp_path / "log").read_text().splitlines() == [f"a backup of {vm}" for vm in expected]
    assert not [*tmp_path.glob(".waiting*"), *tmp_path.glob("nas/.*")]


def test_a_killed_backup_has_failed_and_a_cancelled_one_rests(here, monkeypatch, tmp_path):
    def end(_here, vm, **_):
        with running(f"{tmp_path}/{vm}", BACKUP, here.node, here.tell):
            if vm == "db1":
                os.kill(os.getpid(), signal.SIGKILL)
            raise Cancelled("for a move")

    monkeypatch.setattr(backup_schedule, "back_up", end)
    backup_schedule.Dispatcher(lambda: here, tmp_path).run()
    past = [store.history(here.cluster, vm).backups for vm in here.cluster.vms[:2]]
    assert [it.failures for it in past] == [0, 1] and "has died" in past[1].last.error
    assert backups_due.runs(here, ()) == []
    monkeypatch.setattr(time, "time", Mock(return_value=time.time() + 901))
    assert len(backups_due.runs(here, ())) == 3


def test_overdue_counts_from_the_first_schedule_and_failures_end_with_it(here):
    spec, vm, later = here.cluster, here.vm("ap1"), time.time() + 3 * 86_400
    backups_due.runs(here, ())
    assert schedule.overdue(spec, "ap1", store.history(spec, vm), later, later) == [BACKUP]
    store.record_attempt(spec, vm, BACKUP, Attempt(later, error="full"))
    spec = replace(spec, vm_backups=replace(spec.vm_backups, exclude=("ap1",)))
    backups_due.runs(replace(here, cluster=spec), ())
    assert store.history(spec, vm) == History()


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        (OSError(errno.EROFS, "Read-only file system"), "is not writable: Read-only"),
        (lambda *_, **__: signal.pause(), "has not responded"),
        (OSError(errno.ENOSPC, "No space left on device"), ""),
    ],
)
def test_the_probe_of_a_standin_nas(here, monkeypatch, tmp_path, fault, words):
    monkeypatch.setattr(probe, "filesystem_with_backups", lambda _: None)
    monkeypatch.setattr(probe, "_SECONDS", 0.1 if callable(fault) else 60)
    monkeypatch.setattr(probe.files, "make_folder", Mock(side_effect=fault))
    error = probe.probe(here, tmp_path)
    assert words in error and bool(error) == bool(words)


def test_the_probe_writes_nothing_on_the_clusters_own_filesystem(here, monkeypatch, tmp_path):
    monkeypatch.setattr(probe.files, "make_folder", Mock(side_effect=OSError(errno.EIO, "")))
    assert probe.probe(here, tmp_path) == ""


@pytest.mark.parametrize(
    "case",  # the share's dir_mode and options, the mode above it, and whether it is refused
    [
        (0o755, [], 0o755, True),
        (0o700, [], 0o755, False),
        (0o755, [], 0o700, False),
        (0o700, ["noperm"], 0o755, True),
        (0o700, ["dynperm"], 0o755, True),
        (0o755, ["multiuser", "noperm"], 0o755, False),
    ],
)
def test_no_backup_goes_where_every_user_can_read(here, monkeypatch, tmp_path, case):
    dir_mode, options, above, is_refused = case
    nas, real_stat = tmp_path / "nas", Path.stat

    def stat_of_share(path, **how):
        mode, *rest = real_stat(path, **how)
        shown = dir_mode if path.is_relative_to(nas) else above
        is_replaced = stat.S_ISDIR(mode) and (path.is_relative_to(nas) or path in nas.parents)
        return (
            os.stat_result((stat.S_IFDIR | shown, *rest)) if is_replaced else real_stat(path, **how)
        )

    monkeypatch.setattr(probe, "filesystem_with_backups", lambda _: None)
    monkeypatch.setattr(Path, "stat", stat_of_share)
    monkeypatch.setattr(host, "mount_options", lambda _: options)
    assert ("dir_mode=0700" in probe.fault(here, 60)) == is_refused
    if is_refused:
        monkeypatch.setattr(take.turn, "running_here", lambda *_: None)
        monkeypatch.setattr(stopped, "xml", lambda *_: etree.fromstring("<domain/>"))
        with pytest.raises(KvmhaError, match="every local user could read"):
            take.plan(here, "ap1")
    assert not list(nas.iterdir())


def test_plan_status_and_metrics_tell_of_a_missing_directory(here, monkeypatch, tmp_path):
    monkeypatch.setattr(backup_timer.timer, "plan", lambda *_: backup_timer.Plan())
    (tmp_path / "nas").rmdir()
    words = f"cannot write backups: {tmp_path}/nas does not exist"
    assert plan(here, {}, tmp_path).advice == (f"ha-host1 {words}",)
    assert not backup_state.directory_error(tmp_path), "that pillar is not deployed"
    backup_schedule.Dispatcher(lambda: here, tmp_path).run()
    error = backup_state.directory_error(tmp_path)
    node = observed("ha-host1", backups_error=error)
    (problem,) = problems(here.cluster, combined(here.cluster, Snapshot(0, (node,))), ["backups"])
    assert (problem.code, problem.message) == ("BACKUP_DIRECTORY_UNUSABLE", words)
    seen = metrics.Observed("ha-host1", backups_error=error)
    assert 'kvmha_backup_directory_ok{cluster="gamma"} 0' in unattended_metrics.render(
        here.cluster, seen
    )
    (tmp_path / "nas").mkdir()
    todo = plan(here, {}, tmp_path)
    assert not todo.advice
    assert backup_state.directory_error(tmp_path)
    monkeypatch.setattr(backup_timer.timer, "apply", Mock())
    apply(here, {}, todo, tmp_path)
    assert not backup_state.directory_error(tmp_path)


def test_without_backups_the_timer_costs_no_program_and_is_removed(example, tmp_path):
    here = NodeContext(Runner(), load(example("three_node")), "ha-host1")
    assert not plan(here, {}, tmp_path)
    config = Path(f"{tmp_path}{backup_schedule.TIMER.config}")
    config.parent.mkdir(parents=True)
    config.touch()
    assert plan(here, {}, tmp_path).text().startswith("- file:/etc/kvmha/vm-backups")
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
        stopped.xml(cluster, cluster.vms[0])


def test_a_plan_names_each_schedule_that_changes(document, changed, monkeypatch, tmp_path):
    monkeypatch.setattr(backup_timer.timer, "plan", lambda *_: backup_timer.Plan())
    monkeypatch.setattr(backup_timer, "fault", lambda _: "")
    config = Path(f"{tmp_path}{backup_schedule.TIMER.config}")

    def deploy(settings, *vms):
        data = changed(document, {"vm_backups": settings, "vms": [*vms]})
        here = NodeContext(Runner(), load(data), "ha-host1")
        todo = plan(here, data, tmp_path)
        for path, content in backup_timer.desired.files(data, "ha-host1").items():
            (file := Path(f"{tmp_path}{path}")).parent.mkdir(parents=True, exist_ok=True)
            file.write_text(content)
        assert not (settings and plan(here, data, tmp_path))
        return {it.at.name: it.new for it in todo.changes if it.at.kind == "backups"}

    daily = {"directory": "/mnt/nas", "every": "1d", "hour": 22}
    ap1, db1 = ({"name": name, "memory": "1GiB"} for name in ("ap1", "db1"))
    usual = "daily at 22:00, keep 14, in /mnt/nas"
    assert deploy(daily, ap1) == {"ap1": usual}
    assert deploy(daily, ap1 | {"memory": "2GiB"}, db1) == {"db1": usual}
    own = {"every": "4h", "full_every": "2d", "prove_every": "7d", "keep_daily": 7, "rate": "50MiB"}
    assert deploy(daily, ap1 | {"backup": own}) == {
        "ap1": "every 4 hours from 22:00, full every 2 days, proven weekly, keep 14 and 7 daily, "
        "at most 50MiB/s, in /mnt/nas"
    }
    assert deploy(daily | {"exclude": ["ap1"], "at_once": 2}, ap1) == {
        "ap1": "on request only, keep 14, 2 VMs at once, in /mnt/nas"
    }
    assert deploy({}, ap1) == {"ap1": None}
    for damaged in ("{", '{"node": "ha-host1", "spec": {"vms": 7}}'):
        config.write_text(damaged)
        assert deploy(daily, ap1) == {"ap1": usual}
