"""OCFS2's classic stack: cluster.conf, settings, the kernel; cases in tests/cases/o2cb."""

from __future__ import annotations

import dataclasses

import pytest

from kvmha.core.errors import InvalidInput, KvmhaError
from kvmha.stack.host import format_fstab as fstab
from kvmha.stack.pillar import load, load_storage
from kvmha.stack.resources.shorthands import shorthand
from kvmha.stack.storage.ocfs2 import desired_o2cb as o2cb
from kvmha.stack.storage.ocfs2 import format_o2cb, mounts
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/o2cb").iterdir())
CONFIG = "/etc/default/o2cb"


@pytest.fixture
def spec(example):
    return load(example("o2cb"))


@pytest.fixture
def part(example):
    document = example("o2cb")
    return load_storage({key: document[key] for key in ("cluster", "nodes", "storage")})


@pytest.fixture(params=CASES, ids=lambda case: case.name)
def case(request):
    observed = request.param / "observed.conf"
    path = request.param / "wanted.conf"
    text = observed.read_text() if observed.exists() else ""
    return request.param, text, path.read_text() if path.exists() else text


def test_plan_and_file_are_the_recorded_ones(case, spec):
    folder, text, desired = case
    stanzas = format_o2cb.parse(text)
    lines = [change.text() for change in format_o2cb.diff(stanzas, o2cb.cluster(spec))]
    assert lines == (folder / "plan.txt").read_text().splitlines()
    new = format_o2cb.changed(stanzas, o2cb.cluster(spec))
    assert format_o2cb.render(new) == desired
    assert not format_o2cb.diff(format_o2cb.parse(desired), o2cb.cluster(spec))


def test_what_is_not_changed_is_kept_byte_for_byte(case):
    _, text, desired = case
    for conf in (text, desired):
        assert format_o2cb.render(format_o2cb.parse(conf)) == conf


def test_a_cluster_leaves_with_all_that_belongs_to_it(case):
    _, text, desired = case
    left = format_o2cb.render(format_o2cb.without(format_o2cb.parse(desired), "epsilon"))
    assert "epsilon" not in left
    assert left.count("old") == text.count("old")


def files(spec):
    conf = format_o2cb.render(format_o2cb.changed((), o2cb.cluster(spec)))
    config = "".join(f"{key}={value}\n" for key, value in o2cb.settings(spec).items())
    return o2cb.ObservedFiles(conf, config, None, enabled=True)


def online(spec):
    return o2cb.ObservedKernel("o2cb", True, o2cb.cluster(spec).nodes, o2cb.timeouts(spec))


def test_settings_are_those_of_the_pillar_and_the_seconds_are_told(part):
    observed = dataclasses.replace(files(part), config="# mine\nO2CB_HEARTBEAT_THRESHOLD=31\n")
    todo = o2cb.plan_files(part, observed, CONFIG)
    assert f"~ sysconfig:{CONFIG}:O2CB_HEARTBEAT_THRESHOLD: 31 -> 61" in todo.text()
    assert f"+ sysconfig:{CONFIG}:O2CB_IDLE_TIMEOUT_MS = 60000" in todo.text()
    assert "dead after 120 s" in todo.notes[0]
    assert not o2cb.plan_files(part, files(part), CONFIG)


def test_pacemaker_starts_after_the_stack_where_there_is_pacemaker(spec):
    todo = o2cb.plan_files(spec, files(spec), CONFIG)
    assert [change.address for change in todo.changes] == [f"file:{o2cb.DROPIN}"]
    assert "After=o2cb.service" in todo.changes[0].new


def test_a_member_has_nothing_to_do_and_a_stopped_service_is_started(part):
    assert not o2cb.plan_online(part, online(part))
    assert "! service:o2cb.start" in o2cb.plan_online(part, o2cb.ObservedKernel("", False)).text()


def test_a_node_that_joins_is_registered_also_while_mounted(part):
    two = dict(list(o2cb.cluster(part).nodes.items())[:2])
    observed = dataclasses.replace(online(part), nodes=two, regions=1, mounts=("/srv/vmstore",))
    todo = o2cb.plan_online(part, observed)
    assert [change.address for change in todo.changes] == ["o2cb:epsilon.register"]


def test_timeouts_change_only_while_nothing_is_mounted(part):
    old = o2cb.timeouts(part) | {"O2CB_HEARTBEAT_THRESHOLD": "31"}
    free = dataclasses.replace(online(part), settings=old)
    assert "THRESHOLD: 31 -> 61" in o2cb.plan_online(part, free).text()
    busy = dataclasses.replace(free, regions=1, mounts=("/srv/vmstore",))
    todo = o2cb.plan_online(part, busy)
    assert not todo
    assert "is still 31: to set 61, unmount OCFS2 on every node" in todo.notes[0]


def test_another_stack_or_cluster_that_is_in_use_is_an_error_with_the_next_step(part):
    pcmk = o2cb.ObservedKernel("pcmk", False, mounts=("/srv/a",))
    with pytest.raises(KvmhaError, match=r"at /srv/a with the cluster stack pcmk.*unmount these"):
        o2cb.plan_online(part, pcmk)
    assert "pcmk -> o2cb" in o2cb.plan_online(part, dataclasses.replace(pcmk, mounts=())).text()
    other = o2cb.ObservedKernel("o2cb", True, mounts=("/srv/a",), others=("old",))
    with pytest.raises(KvmhaError, match="member of the o2cb cluster old"):
        o2cb.plan_online(part, other)


def test_leaving_is_refused_while_mounted_and_then_stops_and_forgets(part):
    observed = dataclasses.replace(online(part), regions=1, mounts=("/srv/vmstore",))
    with pytest.raises(KvmhaError, match=r"ocfs2\.unmounted"):
        o2cb.plan_absent(part, files(part), observed)
    todo = o2cb.plan_absent(part, files(part), online(part))
    assert [change.address for change in todo.changes] == [
        "service:o2cb.stop",
        "service:o2cb.disable",
        "cluster.conf:epsilon",
    ]


def test_the_cluster_needs_neither_dlm_nor_freeze(spec):
    cib = shorthand(spec, "external/sbd")
    ids = [resource.id for resource in cib.resources]
    assert ids == ["fencing-sbd", "fs-vmstore-clone", "storage-watch-clone", "kvmha-retry-clone"]
    assert cib.property("no-quorum-policy") == "stop"
    assert not cib.constraints


def test_without_fencing_only_the_classic_stack_goes(example):
    document = example("gfs2")
    with pytest.raises(InvalidInput, match="needs Pacemaker"):
        load_storage({key: document[key] for key in ("cluster", "nodes", "storage")})


def test_the_line_of_fstab_replaces_its_own_alone(part, spec, tmp_path):
    line = mounts.line(part.storage.filesystems[0])
    assert " sync,barrier=1,noatime,_netdev,x-systemd.requires=o2cb.service " in line
    text = "# /srv/vmstore\nUUID=1 / ext4 defaults 0 1\n/dev/old /srv/vmstore ocfs2 x 0 0\nlast\n"
    new = fstab.changed(text, "/srv/vmstore", line)
    assert new == text.replace("/dev/old /srv/vmstore ocfs2 x 0 0", line)
    assert not fstab.diff(new, "/srv/vmstore", line)
    assert fstab.changed(new, "/srv/vmstore", None) == text.replace(
        "/dev/old /srv/vmstore ocfs2 x 0 0\n", ""
    )
    path = tmp_path / "fstab"
    path.write_text(text)
    todo = mounts.plan(part, "vmstore", mounted=True, path=str(path))
    assert [change.address for change in todo.changes] == [
        "fstab:/srv/vmstore",
        "mount:/srv/vmstore",
    ]
    with pytest.raises(KvmhaError, match="managed by Pacemaker"):
        mounts.plan(spec, "vmstore", mounted=True, path=str(path))
