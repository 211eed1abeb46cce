"""Each changing command leaves its beginning and its end, and nothing else leaves anything."""

from __future__ import annotations

import inspect
import json
import os
import runpy
import signal
import subprocess
from contextlib import contextmanager

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa

from kvmha.core import files, read_only
from kvmha.core.errors import KvmhaError
from kvmha.jobs.on_node import receive
from kvmha.jobs.salt_adapter import commands
from kvmha.jobs.salt_adapter.caller import for_master
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.modules import disruptive
from kvmha.stack.history import caller
from kvmha.stack.history.store import Store
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load
from salt import payload
from tests.salt.conftest import ROOT

SECRET = "hunter2-in-the-pillar"


def test_each_runner_function_is_recorded_unless_it_changes_nothing(tmp_path, monkeypatch):
    def refuse(*_, **__):
        raise KvmhaError(f"cannot use {SECRET}")

    monkeypatch.setattr(Master, "load", refuse)
    opts = {"cachedir": str(tmp_path), "pillar_roots": {}, "quiet": True}
    salt = {"__opts__": opts, "__context__": {}, "__user__": "alice", "__jid__": "17"}
    store, recorded = Store.of_master(str(tmp_path)), set()
    for path in ROOT.glob("_runners/kvmha*.py"):
        for name, function in runpy.run_path(str(path), salt, "runner").items():
            if name.startswith("_") or getattr(function, "__module__", "") != "runner":
                continue
            known = inspect.signature(function).parameters
            named = (it for it in known.values() if it.kind is it.POSITIONAL_OR_KEYWORD)
            given = {it.name: "web1" for it in named if it.default is it.empty or it.name == "name"}
            given |= {"pillar": {"kvmha_secrets": {"a": SECRET}}} if "pillar" in known else {}
            if name == "cdrom":
                function(**given)  # only shows the CD
                given["eject"] = True
            if "test" in known:
                function(**given, test=True)
            function(**given)
            found = list(store.entries())
            store.remove()
            if read_only.is_promised(function.__doc__) or name in ("report", "schema"):
                assert not found, name
                continue
            assert [(it.text.split()[0], it.user, it.job, it.outcome) for it in found] == [
                (name, "alice", "17", outcome) for outcome in ("begun", "failed")
            ]
            assert "pillar" not in known or SECRET not in repr(found)
            recorded.add(name)
    assert recorded > {"deploy", "stop_vm", "delete_backup", "drill", "adopt_vm"}


@pytest.mark.parametrize("metadata", [{}, {"kvmha": {"caller": {"user": "alice"}}}])
def test_a_node_records_only_the_jobs_that_no_command_has_sent(tmp_path, monkeypatch, metadata):
    @disruptive("fences {node}", hits="node")
    def fence(node: str, key: str) -> str:
        return key and node and caller.current().user

    job = {"pid": os.getpid(), "jid": "17", "user": "bob", "fun": "state.apply"}
    files.write(tmp_path / "proc/17", payload.dumps(job | {"metadata": metadata}))
    monkeypatch.setitem(globals(), "__opts__", {"cachedir": str(tmp_path)})
    monkeypatch.setattr(Store, "of_host", lambda *_: Store(tmp_path))
    fence(node="h2", key=SECRET, test=True)
    assert fence(node="h2", key=SECRET, confirm="h2") == ("alice" if metadata else "bob")
    found = list(Store(tmp_path).entries())
    assert [it.outcome for it in found] == ([] if metadata else ["begun", "done"])
    assert all(".fence h2 in state.apply on " in it.text for it in found)


def test_only_the_nodes_can_read_the_lines_in_a_job(tmp_path, monkeypatch, example):
    pem = serialization.Encoding.PEM
    keys = {name: rsa.generate_private_key(65537, 1024) for name in ("master", "ha-host1", "web")}
    for name, key in keys.items():
        own = key.private_bytes(
            pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )
        public = key.public_key().public_bytes(pem, serialization.PublicFormat.SubjectPublicKeyInfo)
        if name == "master":
            files.write(tmp_path / "master.pem", own)
            files.write(tmp_path / "ha-host1/minion_master.pub", public)
            files.write(tmp_path / "web/minion_master.pub", public)
        else:
            files.write(tmp_path / name / "minion.pem", own)
            files.write(tmp_path / "minions" / name, public)
    opts = {"cachedir": str(tmp_path), "pki_dir": str(tmp_path)}
    command, posted = commands.Command(opts, "stop_vm payroll", caller.Caller("alice"), []), []
    command.works_on(load(example("lab")), {})
    metadata, command.post = command.metadata(["ha-host1", "ha-host2", "web"]), posted.append
    command.end("failed", "payroll hangs")
    assert "payroll" not in f"{metadata}{posted}"
    job = {"pid": os.getpid(), "metadata": metadata}
    files.write(tmp_path / "proc/17", payload.dumps(job))

    def outcomes(minion):
        own = opts | {"id": minion, "pki_dir": str(tmp_path / minion)}
        (store := Store(tmp_path / minion / "history")).create()
        monkeypatch.setattr(Store, "of_host", lambda *_: store)
        with for_master(own):
            begun = [it.outcome for it in store.entries()]
        receive(Minion(opts=own), posted[0])
        return begun, [it.outcome for it in store.entries()]

    assert outcomes("ha-host1") == (["begun"], ["begun", "failed"])
    assert outcomes("web") == ([], [])


def test_the_caller_of_an_orchestration_does_not_own_the_masters_files(tmp_path, example):
    opts = {"__role": "master", "conf_file": str(tmp_path / "master"), "user": "sudo_alice"}
    commands.begin_orchestration({"__opts__": opts, "__user__": "sudo_alice"})
    try:
        Master.of_state(opts, {}, {}).keep(load(example("lab")), "ssh.json", {})
    finally:
        commands.end_orchestration([])
    assert (tmp_path / "kvmha/alpha/ssh.json").stat().st_uid == os.geteuid()


@contextmanager
def hanging(salt, *command):
    """Keep ``command`` stopped once it has its lock, and kill it at the end of the block."""
    pipes = {"stderr": subprocess.PIPE, "stdout": subprocess.DEVNULL, "text": True}
    with subprocess.Popen(salt.argv(*command), **pipes) as process:
        try:
            assert any("checking the cluster" in line for line in process.stderr)
            process.send_signal(signal.SIGSTOP)
            yield process
        finally:
            process.kill()


@pytest.mark.slow
def test_on_a_real_master_only_the_commands_that_must_wait_do(salt):
    pipes = {"stderr": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with hanging(salt, "salt-run", "kvmha.stop_vm", "web1", "confirm=web1") as first:
        other = salt.run("salt-run", "kvmha.delete_disks", "old1", "confirm=old1")
        assert "checking the cluster" in other.stderr and "waiting for the stop" not in other.stderr
        with subprocess.Popen(salt.argv("salt-run", "kvmha.deploy"), **pipes) as second:
            try:
                line = next(line for line in second.stderr if "waiting for" in line)
                assert "the stop of web1 since" in line and f"(PID {first.pid})" in line
                first.kill()
                assert "is busy with" not in second.communicate(timeout=600)[0]
            finally:
                second.kill()


@pytest.mark.slow
def test_a_real_master_records_user_job_and_outcome(salt, monkeypatch):
    monkeypatch.setenv("SUDO_USER", "alice")
    stop = ("salt-run", "kvmha.stop_vm", "web1", "confirm=web1")
    with hanging(salt, *stop):
        impatient = "pillar={kvmha: {deadlines: {queue: 1s}}}"
        salt.run("salt-run", "state.orchestrate", "kvmha", impatient)
    salt.run(*stop)
    answer = json.loads(salt.run("salt-run", "kvmha.history", "--out=json").stdout)
    killed, refused, again = entries = answer["entries"][-3:]
    assert [it["outcome"] for it in entries] == ["killed", "refused", "refused"]
    assert all(it["user"] == "sudo_alice" and it["job"].isdigit() for it in entries)
    assert killed["text"] == again["text"] == "stop_vm name=web1 confirm=web1"
    assert "is busy with" in refused["detail"] and "started by sudo_alice" in refused["detail"]
    assert ["ha-host3" in note for note in answer["notes"]] == [True]
    jobs = [repr(payload.loads(it.read_bytes())) for it in salt.folder.rglob("jobs/*/*/.load.p")]
    assert any("on_node.receive" in job and "'copies': {'ha-host" in job for job in jobs)
    assert not [job for job in jobs if "on_node.receive" in job and "stop_vm" in job]
