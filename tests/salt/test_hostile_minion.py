"""An accepted minion tries to get what is not its own, from a real master.

It is no node, or a node of another cluster. What it says of itself, by its pillar or its grains,
must not decide anything.
"""

from __future__ import annotations

import base64
import json
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from kvmha.jobs.nodes import Nodes
from kvmha.jobs.salt_adapter.master import Master
from kvmha.jobs.salt_adapter.waiting import UNSIGNED
from tests.salt import live
from tests.salt.forger import AWAY, forging
from tests.salt.hostile import attack

pytestmark = pytest.mark.slow
SSH_KEY = (
    "ssh-ed25519 "
    + base64.b64encode(
        b"\0\0\0\x0bssh-ed25519\0\0\0 " + b"TAKEN-OVER-BY-A-STRANGER-1234567"[:32]
    ).decode()
)
KEYS = {"alpha": b"AUTHKEY-OF-ALPHA" * 8, "beta": b"AUTHKEY-OF-BETA" * 8}


@pytest.fixture(scope="module")
def keys(salt):
    """Have the master keep what a deployment of both clusters leaves there."""
    folder = Path(salt.master.config_dir, "kvmha")
    members = {"alpha": [*live.NODES, "ha-host3"], "beta": [live.OTHER, "beta2"]}
    for cluster, minions in members.items():
        (folder / cluster).mkdir(parents=True, exist_ok=True)
        (folder / cluster / "authkey").write_bytes(KEYS[cluster])
        (folder / cluster / "members.json").write_text(json.dumps(minions))
        (folder / cluster / "ssh.json").write_text(json.dumps({"key": f"SSH-OF-{cluster}"}))
    yield {name: base64.b64encode(key).decode() for name, key in KEYS.items()}
    shutil.rmtree(folder)  # other tests begin with a master that has deployed nothing


def test_a_node_gets_the_key_of_its_cluster_alone(salt, keys):
    got = attack(salt, "ha-host1", "ask")["ask"]
    assert keys["alpha"] in got and "SSH-OF-alpha" in got
    assert keys["beta"] not in got


@pytest.mark.parametrize("minion", [live.STRANGER, live.OTHER])
def test_who_is_no_node_gets_nothing_of_a_cluster(salt, keys, minion):
    answers = attack(salt, minion)
    secrets = (keys["alpha"], "SSH-OF-alpha", "scsi-lab-sbd")
    leaked = {name: secret for name, got in answers.items() for secret in secrets if secret in got}
    assert not leaked
    assert (keys["beta"] in answers["ask"]) == (minion == live.OTHER)
    for name in ("publish", "runner"):
        assert answers[name] in ('"refused"', "{}", '"{}"', '"None"'), answers[name]


def test_the_master_takes_no_return_under_another_id(salt):
    started = salt.run("salt", "--async", "ha-host3", "test.ping").stdout
    job = started.rpartition(" ")[2].strip()
    assert job.isdigit(), started
    attack(salt, live.STRANGER, f"claim:{job}")
    assert "TAKEN-OVER" not in salt.run("salt-run", "jobs.lookup_jid", job).stdout


def test_a_status_has_nothing_that_another_minion_says(salt, tmp_path):
    forged = {"quorate": True, "dc": AWAY, "answered": True, "errors": {"it": "TAKEN-OVER"}}
    asked = ("kvmha.status", "drift=False", "silent=15", "--out=json")
    with (
        forging(
            salt,
            live.STRANGER,
            {"kvmha_job.look": {"result": forged | {"name": "ha-host1"}}},
            tmp_path / "log",
        ),
        salt.frozen("ha-host1"),
    ):
        shown = salt.run("salt-run", *asked).stdout
    assert "TAKEN-OVER" not in shown
    nodes = {node["name"]: node for node in json.loads(shown)["snapshot"]["nodes"]}
    answered = {name: node["answered"] for name, node in nodes.items()}
    assert answered == {"ha-host1": False, "ha-host2": True, AWAY: False}
    assert "has no valid signature" in nodes["ha-host1"]["errors"]["look"]


def test_no_key_of_another_minion_reaches_the_nodes(salt, example, changed, tmp_path):
    two_nodes = changed(example("lab"), {"vms[0].migrate": True, "nodes[2]": None})
    path = Path(salt.master.config_dir, "kvmha/alpha/ssh.json")
    path.unlink(missing_ok=True)
    identity = {"key": SSH_KEY, "host_keys": [SSH_KEY]}
    asked = ("state.orchestrate_single", "kvmha.migration_keys_known", "keys")
    salt.describe(two_nodes, live.beta())
    try:
        with (
            forging(
                salt, live.STRANGER, {"kvmha_job.look": {"result": identity}}, tmp_path / "log"
            ),
            salt.frozen("ha-host1"),
        ):
            done = salt.run("salt-run", *asked)
    finally:
        salt.describe(example("lab"), live.beta())
    assert "ha-host1: its response has no valid signature" in done.stdout + done.stderr
    assert not path.exists()


@pytest.mark.parametrize("answer", [5, {"jid": 1}])
def test_no_other_minion_keeps_a_job_waiting(salt, tmp_path, answer):
    conf = str(Path(salt.master.config_dir, "master"))
    with (
        forging(salt, live.STRANGER, {"saltutil.find_job": answer}, tmp_path / "log"),
        salt.frozen("ha-host1"),
    ):
        master = Master({**salt.master.config, "__role": "master", "conf_file": conf}, {})
        nodes = replace(Nodes.by_id(master, ["ha-host1"]), patience=10)
        heard = nodes.replies(["ha-host1"], "test.ping", {})
    assert heard in ({}, {"ha-host1": UNSIGNED})


def test_no_other_minion_says_that_states_were_applied(salt, tmp_path):
    forged = {"a_|-b_|-c_|-d": {"result": True, "changes": {}, "comment": "TAKEN-OVER"}}
    state = ("kvmha.states_applied", "it", "minions=[ha-host1]", "sls=kvmha.no.such.file")
    step = ("state.orchestrate_single", *state)
    with forging(salt, live.STRANGER, {"state.sls": forged}, tmp_path / "log"):
        output = salt.run("salt-run", *step, "--out=json").stdout
    assert '"result": false' in output
    assert "No matching sls found for 'kvmha.no.such.file'" in output
    assert "TAKEN-OVER" not in output
