"""The status over a real Salt master: who is silent costs little, text and data, exit status."""

from __future__ import annotations

import contextlib
import json
import signal
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import replace
from pathlib import Path

import pytest
from salt.utils.event import get_master_event

from kvmha.jobs.nodes import Nodes, Wait
from kvmha.jobs.salt_adapter.master import Master
from kvmha.stack.pillar import load

pytestmark = pytest.mark.slow
SILENT = "silent=10"  # more than a node needs on a busy machine


def test_text_is_for_people_and_data_for_programs(salt):
    shown = salt.run("salt-run", "kvmha.status", SILENT)
    assert shown.returncode == 1
    assert shown.stdout.startswith("cluster alpha: ") and "retcode" not in shown.stdout
    assert "ha-host3: no response over Salt" in shown.stdout
    assert "lockspaces:" not in shown.stdout, "the data is for --out alone"
    asked = salt.run("salt-run", "kvmha.status", SILENT, "--out=json")
    assert asked.returncode == 1
    data = json.loads(asked.stdout)
    answered = {node["name"]: node["answered"] for node in data["snapshot"]["nodes"]}
    assert answered == {"ha-host1": True, "ha-host2": True, "ha-host3": False}
    assert data["retcode"] == 1
    path = salt.folder / "cache/kvmha/ledger/alpha.json"
    assert list(json.loads(path.read_text())) == ["ha-host1", "ha-host2", "ha-host3"]
    assert "cluster alpha: " not in asked.stdout + asked.stderr


def test_a_silent_node_is_waited_for_and_then_given_up(salt):
    began = time.monotonic()
    with salt.frozen("ha-host2"):
        shown = salt.run("salt-run", "kvmha.status", "drift=False", SILENT, "--out=json")
    spent = time.monotonic() - began
    answered = [node["answered"] for node in json.loads(shown.stdout)["snapshot"]["nodes"]]
    assert answered == [True, False, False]
    assert spent > 10


def test_a_job_waits_for_a_minion_that_is_late_but_within_its_deadline(salt, example):
    """Chaos, seed 204: a find_job that was one second late ended kvmha.start half-way."""
    conf = str(Path(salt.master.config_dir, "master"))
    master = Master({**salt.master.config, "__role": "master", "conf_file": conf}, {})
    nodes = Nodes.of(master, "", load(example("lab") | {"deadlines": {"answer": "2min"}}))
    with ThreadPoolExecutor() as pool:
        with salt.frozen("ha-host2"):
            answers = pool.submit(nodes.replies, ["ha-host2"], "test.ping", {})
            assert wait([answers], master.opts["gather_job_timeout"] + 8).not_done
        assert answers.result()["ha-host2"]["ret"] is True


@pytest.mark.timeout(600, func_only=True)  # less than the job would wait
def test_a_host_that_is_known_to_be_down_is_not_waited_for(salt):
    conf = str(Path(salt.master.config_dir, "master"))
    master = Master({**salt.master.config, "__role": "master", "conf_file": conf}, {})
    with salt.frozen("ha-host2"):
        nodes = replace(Nodes.by_id(master, ["ha-host1", "ha-host2"]), patience=3600)
        answers = nodes.replies(nodes.minions, "test.ping", {}, lambda _: {"ha-host2": Wait.NO})
        assert [*answers] == ["ha-host1"]


def test_a_minion_that_works_is_waited_for_beyond_its_deadline(salt):
    master = Master({**salt.master.config, "__role": "master"}, {})
    nodes = replace(Nodes.by_id(master, ["ha-host1"]), patience=15)
    assert nodes.replies(["ha-host1"], "test.sleep", {"length": 30})["ha-host1"]["ret"] is True


def test_the_list_of_vms_follows_an_edit_and_explains_an_unknown_state(salt):
    path = salt.pillar / "alpha.sls"
    with edited(path, path.read_text().replace("web1", "web7")):
        shown = salt.run("salt-run", "kvmha.vms")
    salt.run("salt", "ha-host[12]", "saltutil.refresh_pillar", "wait=True")
    assert shown.returncode == 1 and "PILLAR_DIFFERS" not in shown.stdout
    assert "web7: ha-host3: cannot check pacemaker: no response over Salt" in shown.stdout
    assert "the state of web7 is unknown" in shown.stdout


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_is_a_failure_without_a_traceback(salt, number):
    argv, opts = salt.argv("salt-run", "kvmha.status", "silent=150"), salt.master.config
    with (
        salt.frozen("ha-host2"),
        get_master_event(opts, opts["sock_dir"]) as events,
        subprocess.Popen(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as run,
    ):
        assert events.get_event(120, r"salt/job/\w+/new", match_type="regex")
        run.send_signal(number)
        shown = run.communicate(timeout=120)[0]
    assert f"interrupted by {number.name}" in shown and "Traceback" not in shown, shown
    assert run.returncode == 1


def test_nobody_can_explain_where_nothing_runs(salt):
    shown = salt.run("salt-run", "kvmha.explain", "web1")
    assert shown.returncode == 1
    assert "cannot explain the placement of web1: ha-host1: " in shown.stdout
    assert "Traceback" not in shown.stderr


@contextlib.contextmanager
def edited(path: Path, text: str) -> Iterator[None]:
    """Have ``text`` in a file for as long as a block."""
    before = path.read_text()
    path.write_text(text)
    try:
        yield
    finally:
        path.write_text(before)


def test_a_master_without_pillar_is_told_what_to_do(salt):
    with edited(salt.pillar / "top.sls", "base: {'ha-host*': [alpha]}\n"):
        shown = salt.run("salt-run", "kvmha.status")
    assert shown.returncode == 1
    assert "the master (master_of_test" in shown.stdout
    assert "has no pillar kvmha" in shown.stdout


def test_a_pillar_file_that_salt_cannot_read_is_one_error_of_each_runner(salt):
    path = salt.pillar / "alpha.sls"
    with edited(path, "kvmha:\n  cluster: {name: alpha\n  password: hunter2\n"):
        for command in (["deploy", "test=True"], ["adopt_vm", "web9"], ["status"]):
            shown = salt.run("salt-run", f"kvmha.{command[0]}", *command[1:])
            output = shown.stdout + shown.stderr
            assert shown.returncode == 1
            hint = f"(hint: salt-run kvmha.validate_pillar {path})"
            assert f"Salt cannot read {path}:3:11 {hint}" in output
            assert output.count(str(path)) == 2, "it is told once"
            assert "Traceback" not in output and "hunter2" not in output
        assert f"{path}:3:" in salt.run("salt-run", "kvmha.validate_pillar", str(path)).stdout


def test_a_key_that_lost_its_indentation_is_in_the_status(salt):
    path = salt.pillar / "alpha.sls"
    with edited(path, f"{path.read_text()}\nvms: []\n"):
        shown = salt.run("salt-run", "kvmha.status", "drift=False", SILENT)
    assert "vms: is at the same level as kvmha" in " ".join(shown.stdout.split())
