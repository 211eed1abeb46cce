"""With an error in the pillar, real minions work by the document that the master has deployed."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest
import yaml

from kvmha.jobs.deployed import note_deployment
from kvmha.jobs.salt_adapter.master import Master
from kvmha.operations.vm.snapshot.on_node import listed
from kvmha.stack import node_calls
from kvmha.stack.pillar.document import DIFFERS, digest_for
from tests.salt import live

pytestmark = pytest.mark.slow
MARK = "only-in-the-deployed-pillar"


@pytest.fixture
def pillar_file(salt, example):
    """Yield the pillar's file, after recording a deployment of alpha."""
    folder, path = Path(salt.master.config_dir), salt.pillar / "alpha.sls"
    before = {file: file.read_text() for file in (path, salt.pillar / "top.sls")}
    if has_records := (folder / "kvmha").exists():
        (folder / "kvmha").rename(folder / "aside")
    document = example("lab")
    document = document | {"vms": [document["vms"][0] | {"description": MARK}]}
    opts = {**salt.master.config, "__role": "master", "conf_file": str(folder / "master")}
    note_deployment(Master(opts, {"kvmha": document}))
    (folder / "kvmha/alpha/members.json").write_text(json.dumps(live.NODES))
    yield path
    shutil.rmtree(folder / "kvmha")
    if has_records:
        (folder / "aside").rename(folder / "kvmha")
    for file, text in before.items():
        file.write_text(text)
    refresh(salt)


def refresh(salt):
    salt.run("salt", "-L", ",".join(live.NODES), "saltutil.refresh_pillar", "wait=True")


def test_a_typo_is_one_line_of_the_status_and_refuses_a_deployment(salt, pillar_file):
    text = pillar_file.read_text().replace("memory:", "memroy:")
    pillar_file.write_text(text)
    refresh(salt)
    number = text[: text.index("memroy")].count("\n") + 1
    error = f"{pillar_file}:{number}:5: VM web1: vms[0].memroy: is not a known key"
    shown = salt.run("salt-run", "kvmha.status", "silent=20")
    assert shown.stdout.startswith("cluster alpha: ") and "memroy" not in shown.stdout
    assert "ha-host1: no response" not in shown.stdout and "PILLAR_DIFFERS" not in shown.stdout
    assert shown.stderr.count(error) == 1
    for command in ("kvmha.deploy", "state.orchestrate kvmha"):
        refused = salt.run("salt-run", *command.split())
        assert refused.returncode and error in refused.stdout + refused.stderr
    kept = [path for path in salt.folder.glob("cache/jobs/**/*") if path.is_file()]
    assert kept and not any(MARK.encode() in path.read_bytes() for path in kept)


@pytest.mark.parametrize("top", ["*", "ha-host*"])
def test_nodes_answer_although_the_pillar_does_not_render(salt, pillar_file, top):
    (salt.pillar / "top.sls").write_text(f"base: {{'{top}': [alpha]}}\n")
    pillar_file.write_text("kvmha:\n  cluster: {name: alpha\n  password: hunter2\n")
    refresh(salt)
    shown = salt.run("salt-run", "kvmha.status", "silent=20", "--out=json")
    data = json.loads(shown.stdout)
    assert [node["answered"] for node in data["snapshot"]["nodes"]] == [True, True, False]
    (warning,) = data["warnings"]
    assert f"Salt cannot read {pillar_file}:3:11" in warning
    assert "Rendering" not in shown.stdout and "hunter2" not in shown.stdout + shown.stderr


def test_a_node_accepts_a_pillar_that_differs_only_in_other_vms(salt, pillar_file):
    document = yaml.safe_load(pillar_file.read_text())["kvmha"]
    web1, *others = document["vms"]

    def answer(vms):
        spec = digest_for(document | {"vms": vms}, ["web1"])
        step = node_calls.request(listed)[1]["name"]
        return str(salt.call("ha-host1", "kvmha_job.look", step, spec=spec))

    assert DIFFERS not in answer([web1, *others, {"name": "deleted-meanwhile"}])
    assert DIFFERS in answer([web1 | {"vcpus": 7}, *others])
