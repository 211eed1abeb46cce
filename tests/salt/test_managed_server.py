"""Three hosts of a managed server start their highstate at the same moment: master and minions.

The server's settings are those of SUSE Multi-Linux Manager, the minions have nothing of ours.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import salt.loader
import yaml

from tests.salt import daemons, managed

pytestmark = pytest.mark.slow
NODES = ["m-host1", "m-host2", "m-host3"]
OTHER = "m-other"  # a client of the server without our form


@pytest.fixture(scope="module")
def server(salt_factories, example):
    """Yield the server's master; the form of a cluster was saved for its three minions."""
    master = salt_factories.salt_master_daemon("server", overrides={"auto_accept": True})
    folder = Path(master.config["root_dir"])
    managed.lay_out(folder, Path(master.config_dir))
    managed.take_over(Path(master.config_file))
    document = example("lab")
    for node, name in zip(document["nodes"], NODES, strict=True):
        node["minion"] = name
    managed.save_form(folder, NODES, document)
    names = (*NODES, OTHER)
    minions = [master.salt_minion_daemon(name, factory_class=daemons.Minion) for name in names]
    with daemons.started(master, minions):
        yield master


def test_a_highstate_brings_modules_and_key_to_hosts_that_have_neither(server):
    done = server.salt_cli(timeout=600).run("state.highstate", "test=True", minion_tgt="*")
    fingerprints = set()
    for node in NODES:
        states = done.data[node]
        assert isinstance(states, dict), states
        (key,) = (state for tag, state in states.items() if tag.endswith("authkey_managed"))
        assert key["result"] is None, key["comment"]  # there is a key, and it would be written
        fingerprints.add(json.dumps(key["changes"]))
    assert len(fingerprints) == 1
    members = Path(server.config_dir, "kvmha/alpha/members.json")
    assert json.loads(members.read_text()) == NODES
    folder = Path(server.config["root_dir"]).parent
    copied = {path.relative_to(folder).parts[0] for path in folder.rglob("modules/pacemaker.py")}
    assert copied == {*NODES}, "other clients get no modules"


def test_salt_run_takes_the_cluster_from_its_form(server):
    """The form is in the pillar of its hosts, not in that of the master."""

    def run(function, *arguments):
        return server.salt_run_cli(timeout=600).run(f"kvmha.{function}", *arguments).data

    problems = run("plan")["problems"]  # of the only cluster that the master knows
    assert any("ha-host3: has no address 192.168.56.103" in line for line in problems)
    folder = Path(server.config_dir, "kvmha/beta")
    folder.mkdir()
    (folder / "members.json").write_text('["b1"]')
    forms = Path(server.config["root_dir"], "srv/forms")
    (forms / "b1.json").write_text(
        (forms / f"{NODES[0]}.json").read_text().replace("alpha", "beta")
    )
    (problem,) = run("status")["problems"]
    assert f"minion={NODES[0]} (alpha) or minion=b1 (beta)" in problem
    status = run("status", f"minion={NODES[1]}", "drift=False", "silent=120")
    assert [node["answered"] for node in status["snapshot"]["nodes"]] == [True, True, True]


def test_the_top_file_matches_no_minion_and_logs_no_error(make_opts, caplog):
    (target,) = yaml.safe_load((managed.ROOT / "packaging/top.sls").read_text())["kvmha"]
    assert not salt.loader.matchers(make_opts(OTHER, {}))["compound_match.match"](target)
    assert target not in "".join(it.message for it in caplog.records if it.levelname == "ERROR")
