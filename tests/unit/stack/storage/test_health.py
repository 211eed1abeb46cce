"""Unreachable storage, lost paths and full filesystems: from the host to status and metrics."""

from __future__ import annotations

import subprocess
import threading
from dataclasses import replace

import pytest

from kvmha.core.runner import Runner
from kvmha.core.serialize import to_dict
from kvmha.observing.facts.aspects import Aspect
from kvmha.observing.problems import gates
from kvmha.observing.problems.checks import status
from kvmha.observing.readers import incidents
from kvmha.stack.fencing import sbd
from kvmha.stack.monitoring.desired import MetricsSettings
from kvmha.stack.storage import answers as storage_answers
from kvmha.stack.storage import health
from kvmha.stack.storage.format_health import Paths
from kvmha.unattended import metrics
from tests.support.observed import look_at, snapshot_from
from tests.support.seen import SBD, lines

# In the format of multipath_status in the kernel's drivers/md/dm-mpath.c, with service-time.
MAPS = """\
vmstore: 0 2097152 multipath 2 0 0 0 2 1 A 0 1 2 8:16 A 0 0 1 E 0 1 2 8:32 F 1 0 1
sbd: 0 16384 multipath 2 0 0 0 1 1 A 0 2 2 8:48 A 0 0 1 8:64 A 3 0 1
"""
TABLES = """\
vmstore: 0 2097152 multipath {} 0 2 1 service-time 0 1 2 8:16 1 1 service-time 0 1 2 8:32 1 1
sbd: 0 16384 multipath 0 0 1 1 service-time 0 2 2 8:48 1 1 8:64 1 1
"""
SETTINGS = MetricsSettings("ha-host1", {}, "", "", fencing_agent="external/sbd", sbd_config="/none")


class Host(Runner):
    """A host without a cluster, whose dmsetup prints MAPS and TABLES."""

    features = "1 queue_if_no_path"

    def run(self, argv, **options):
        text = TABLES.format(self.features) if "table" in argv else MAPS
        return super().run(["echo", text] if argv[0] == "dmsetup" else argv, **options)


@pytest.fixture
def host(tmp_path, monkeypatch):
    """Return the folder of a host with two multipath maps, a lost filesystem and a power cut."""
    for number, name in enumerate(["vmstore", "sbd"]):
        folder = tmp_path / f"dm-{number}/dm"
        folder.mkdir(parents=True)
        (folder / "name").write_text(f"{name}\n")
        (folder / "uuid").write_text(f"mpath-3600{number}\n")
    (tmp_path / "unreachable").write_text("lost fs-vmstore 35\nstalled lun-\n")
    (tmp_path / "power-cut").mkdir()
    (tmp_path / "power-cut/web1").write_text("1798259245\n")
    (tmp_path / "power-cut/db1").write_text("")
    (tmp_path / "failed-migration").mkdir()
    (tmp_path / "failed-migration/db1").write_text("1798259200\n")
    monkeypatch.setattr(health, "BLOCK", tmp_path)
    monkeypatch.setattr(health, "UNREACHABLE", tmp_path / "unreachable")
    monkeypatch.setattr(incidents, "RECORDS", tmp_path)
    return tmp_path


def judged(spec, answers):
    return status(spec, snapshot_from(spec, answers, 0.0))


def test_a_light_look_sees_unreachable_storage_and_that_is_a_problem(host, spec, healthy):
    observed = to_dict(look_at(Runner(), spec, [Aspect.HOST, Aspect.STORAGE]))
    assert observed["power_cuts"] == {"web1": 1798259245}
    assert observed["failed_migrations"] == {"db1": 1798259200}
    healthy["ha-host1"]["unreachable"] = observed["unreachable"]
    (problem,) = judged(spec, healthy).problems
    assert problem.startswith("ha-host1: storage fs-vmstore is unreachable for 35 s (lost)")


def test_damage_is_not_called_unreachable_and_names_the_command(host, spec, healthy):
    (host / "unreachable").write_text("damaged fs-vmstore 35\n")
    healthy["ha-host1"]["unreachable"] = to_dict(health.unreachable())
    result = judged(spec, healthy)
    assert result.problem_codes == ("FILESYSTEM_DAMAGED",)
    assert "salt-run kvmha.check_filesystem vmstore test=True" in result.problems[0]


def test_a_host_without_storage_watch_and_multipath_has_nothing_to_tell(host, monkeypatch):
    (host / "unreachable").unlink()
    monkeypatch.setattr(health, "BLOCK", host / "power-cut")
    runner = Runner()
    assert (health.unreachable(), health.paths(runner, 5)) == ({}, {})
    assert runner.started == 0


def test_a_failed_path_is_a_problem_that_closes_no_gate(host, spec, healthy):
    healthy["ha-host1"]["paths"] = to_dict(
        look_at(Host(), spec, [Aspect.REDUNDANCY]).redundancy.paths
    )
    (problem,) = judged(spec, healthy).problems
    assert problem.startswith("ha-host1: multipath map vmstore has 1 of 2 paths up")
    assert not any(lines(spec, healthy, gate) for gate in gates.GATES)


@pytest.mark.parametrize(("features", "count"), [("0", 1), ("1 queue_if_no_path", 0)])
def test_a_data_map_that_does_not_queue_is_a_note(host, spec, healthy, features, count):
    runner, data = Host(), spec.storage.filesystems[0].device
    runner.features = features
    for node in healthy.values():
        node["paths"] = to_dict(health.paths(runner, 5))
        for number, path in enumerate([data, *spec.fencing.disks]):
            node["disks"][path] = node["disks"][path] | {"wwid": f"3600{number}"}
    result = judged(spec, healthy)
    assert result.note_codes.count("DISK_NOT_QUEUEING") == count
    assert sum(f"ha-host3: {data} does not queue" in note for note in result.notes) == count
    assert not any(lines(spec, healthy, gate) for gate in gates.GATES)


def test_a_path_that_has_left_its_map_shows_beside_the_other_hosts(spec, healthy):
    healthy["ha-host1"]["paths"] = {"3600": to_dict(Paths("mpatha", 2, 0))}
    healthy["ha-host2"]["paths"] = {"3600": to_dict(Paths("mpathb", 4, 0))}
    result = judged(spec, healthy)
    assert result.problems == () and result.note_codes.count("PATHS_FEWER") == 1
    assert result.notes[0].startswith("ha-host1: multipath map mpatha has 2 paths, but 4 on")


@pytest.mark.parametrize(
    ("share", "is_note", "is_problem"), [(0.89, 0, 0), (0.9, 1, 0), (0.99, 0, 1)]
)
def test_a_filesystem_that_runs_full_closes_no_gate(spec, healthy, share, is_note, is_problem):
    for answer in healthy.values():
        answer["used"] = {"/srv/vmstore": share}
    result = judged(spec, healthy)
    assert result.note_codes.count("FILESYSTEM_FILLING") == is_note
    assert result.problem_codes == ("FILESYSTEM_FULL",) * is_problem
    assert lines(spec, healthy) == []


def test_the_used_share_is_that_of_df(spec, monkeypatch):
    monkeypatch.setattr(storage_answers, "require", lambda *_: None)
    (filesystem,) = spec.storage.filesystems
    assert health.used(filesystem, 5) is None
    percent = subprocess.check_output(["df", "--output=pcent", "/"], text=True).split()[1]
    share = health.used(replace(filesystem, mount="/"), 5)
    assert share == pytest.approx(int(percent.rstrip("%")) / 100, abs=0.02)


def test_metrics_are_written_while_a_disk_hangs(host, spec, monkeypatch):
    released = threading.Event()
    monkeypatch.setattr(sbd, "read_disk", lambda _path: released.wait(600))
    monkeypatch.setattr(metrics, "DISK_SECONDS", 5)
    monkeypatch.setattr(metrics.usage, "of_host", lambda _: {})
    observed = metrics.observe(Host(), spec, SETTINGS)
    released.set()
    text = metrics.render(spec, replace(observed, used={"/srv/vmstore": 0.93}))
    assert {
        f'kvmha_sbd_device_ok{{cluster="alpha",device="{SBD}"}} 0',
        'kvmha_storage_unreachable_seconds{cluster="alpha",storage="fs-vmstore",state="lost"} 35',
        'kvmha_multipath_paths{cluster="alpha",map="vmstore",state="failed"} 1',
        'kvmha_multipath_paths{cluster="alpha",map="sbd",state="active"} 2',
        'kvmha_filesystem_used_ratio{cluster="alpha",mount="/srv/vmstore"} 0.93',
    } <= set(text.splitlines())


def test_a_dead_service_is_a_problem_that_closes_no_gate(spec, healthy):
    healthy["ha-host2"]["failed_units"] = {"kvmha-backups.timer": "is not running"}
    result = judged(spec, healthy)
    assert result.problem_codes == ("SERVICE_FAILED",)
    assert "ha-host2: kvmha-backups.timer is not running (hint: salt-run" in result.problems[0]
    assert lines(spec, healthy) == []


def test_a_wrong_label_is_a_problem_that_closes_no_gate_before_its_cure(spec, healthy):
    text = "/srv/vmstore is unlabeled_t instead of virt_image_t"
    healthy["ha-host2"]["mislabelled"] = {"/srv/vmstore": text}
    result = judged(spec, healthy)
    assert result.problem_codes == ("LABEL_WRONG",)
    assert text in result.problems[0] and "salt-run kvmha.deploy" in result.problems[0]
    assert lines(spec, healthy) == []


def test_the_status_names_the_disk_that_a_booting_host_waits_for(spec, healthy):
    healthy["ha-host3"] = {"answered": True, "boot_wait": f"wait for {SBD}"}
    problems = "\n".join(judged(spec, healthy).problems)
    assert f"ha-host3: the cluster services wait for {SBD}" in problems
    assert "corosync is not running" not in problems


def test_a_disk_move_is_a_problem_only_without_its_task(spec, healthy):
    for answer in healthy.values():
        answer["moving"] = ["web1"]
    assert judged(spec, healthy).problem_codes == ("DISK_MOVING",)
    for answer in healthy.values():
        answer["jobs"] = {"web1": "a disk move on ha-host1"}
    assert not judged(spec, healthy).problem_codes
