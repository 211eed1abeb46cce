"""Keys for live migration through Salt's real loader and the real ssh-keygen, node to node."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest
import salt.loader

from kvmha.jobs.salt_adapter.world import SaltWorld
from kvmha.operations.vm.migration import on_master as master_migration
from kvmha.stack.host import host
from kvmha.stack.vms.libvirt import desired, desired_migration, migration_setup, openssh
from tests.fleet.minions import finished_job
from tests.salt.conftest import MASTER, ROOT

NODES = ("ha-host1", "ha-host2", "ha-host3")
# A stand-in for Salt's own: the master keeps what a minion sends under that minion's id.
MINE = """
import json, pathlib

def send(name, mine_function):
    path = pathlib.Path(__opts__["mine_of_test"], __opts__["id"] + ".json")
    path.write_text(json.dumps({name: __salt__[mine_function]()}))
    for late in path.parent.glob("*.late"):
        late.rename(late.with_suffix(".json"))

def get(tgt, fun, tgt_type):
    assert tgt_type == "list"
    paths = [pathlib.Path(__opts__["mine_of_test"], name + ".json") for name in tgt.split(",")]
    return {path.stem: json.loads(path.read_text())[fun] for path in paths if path.exists()}
"""


@pytest.fixture(name="pillar")
def moving_pillar(example, changed):
    return {"kvmha": changed(example("lab"), {"vms[0].migrate": True})}


@pytest.fixture(name="homes")
def homes_of_nodes(tmp_path, monkeypatch):
    """Return a function that makes this host look like the node it names."""
    keys = tmp_path / "sshd"
    keys.mkdir()
    public = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ0dRkbVxZxhEQbUTkSFTVKLcSIOWyI5n0JwAcWvmyZT"
    (keys / "ssh_host_ed25519_key.pub").write_text(f"{public} root@host\n")
    monkeypatch.setattr(openssh, "HOST_KEYS", str(keys))

    def become(node):
        home = tmp_path / node
        home.mkdir(exist_ok=True)
        monkeypatch.setattr(openssh, "_home", lambda _user: str(home))
        monkeypatch.setattr(desired_migration, "KNOWN_HOSTS", str(home / "known_hosts"))
        monkeypatch.setattr(migration_setup, "ROOT", home)
        return home

    return become


@pytest.fixture
def connected():
    """Return further options of the minions, to be filled in."""
    return {}


@pytest.fixture(name="states")
def loaded_states(make_opts, connected):
    def make(minion, pillar, test=False):
        opts = make_opts(minion, pillar, test=test)
        opts.update(connected)
        functions = salt.loader.minion_mods(opts, context={})
        return salt.loader.states(opts, functions, salt.loader.utils(opts), None), functions

    return make


@pytest.fixture(name="master")
def master_that_asks(states, homes, pillar, monkeypatch):
    """Return a function: a state of the master, whose nodes are the homes of this test."""

    def start(_world, minions, asked, kwarg, _progress):
        answers = {}
        for minion in minions:
            homes(minion)
            answers[minion] = {"ret": states(minion, pillar)[1][asked](**kwarg), "retcode": 0}
        return finished_job(answers)

    monkeypatch.setattr(SaltWorld, "start", start)

    def run(function, test=False):
        return states(MASTER, pillar, test=test)[0][function]("it", spec=pillar["kvmha"])

    return run


@pytest.fixture(name="ext_pillar")
def loaded_ext_pillar(make_opts, pillar):
    opts = make_opts(MASTER, pillar)
    return salt.loader.pillars(opts, salt.loader.minion_mods(opts, context={}))["kvmha"]


def ready(states, homes, node, pillar, test=False):
    home = homes(node)
    return states(node, pillar, test)[0]["libvirt_migration.ready"]("keys"), home


def test_test_mode_tells_and_makes_no_key(states, homes, pillar):
    ret, home = ready(states, homes, "ha-host1", pillar, test=True)
    assert ret["result"] is None, ret["comment"]
    assert "a new key pair" in ret["comment"]
    assert "ha-host2: its public key is not known yet" in ret["comment"]
    assert list(home.iterdir()) == []


def test_keys_go_round_and_private_ones_stay(states, homes, pillar, master, ext_pillar):
    tmp_path = homes(NODES[0]).parent
    for node in NODES:
        ret, home = ready(states, homes, node, pillar)
        assert ret["result"] is True, ret["comment"]
        assert (home / ".ssh/kvmha_migration").stat().st_mode & 0o777 == 0o600
        assert (home / ".ssh").stat().st_mode & 0o777 == 0o700
    assert master("kvmha.migration_keys_known", test=True)["result"] is None
    assert not (tmp_path / "etc/kvmha/alpha/ssh.json").exists()
    ret = master("kvmha.migration_keys_known")
    assert ret["result"] is True, ret["comment"]
    assert sorted(ret["changes"]) == [f"master:ssh[{node}]" for node in NODES]
    assert master("kvmha.migration_keys_known")["changes"] == {}

    kept = tmp_path / "etc/kvmha/alpha/ssh.json"
    text = kept.read_text()
    kept.write_text(text[:40])  # damaged: it is written anew
    assert master("kvmha.migration_keys_known")["result"] is True
    assert kept.read_text() == text
    assert master("kvmha.authkey_made")["result"] is True
    for node in NODES:
        mine = pillar | ext_pillar(node, pillar)
        ret, home = ready(states, homes, node, mine)
        assert ret["result"] is True, ret["comment"]
        private = (home / ".ssh/kvmha_migration").read_text()
        assert not any(line in text + ret["comment"] for line in private.splitlines()[1:-1])
        trusted = (home / ".ssh/authorized_keys").read_text()
        for other in NODES:
            public = (tmp_path / other / ".ssh/kvmha_migration.pub").read_text().split(" ")[1]
            assert (public in trusted) is (other != node)
            assert (f"{other}," in (home / "known_hosts").read_text()) is (other != node)
        accepted = (home / "etc/pki/qemu/ca-cert.pem").read_text()
        assert all(f"# node {other}\n" in accepted for other in NODES)
        key = (home / "etc/pki/qemu/server-key.pem").read_text()
        assert not any(line in text + ret["comment"] for line in key.splitlines()[2:-1])
        again, _ = ready(states, homes, node, mine)
        assert (again["result"], again["changes"]) == (True, {}), again["comment"]


@pytest.fixture(name="_mine")
def mine_of_salt(connected, tmp_path):
    (tmp_path / "master/_modules").mkdir(parents=True)
    (tmp_path / "master/_modules/mine.py").write_text(MINE)
    connected |= {"file_client": "remote", "module_dirs": [str(tmp_path / "master"), str(ROOT)]}
    connected["mine_of_test"] = str(tmp_path)


@pytest.mark.usefixtures("_mine")
def test_a_key_that_comes_while_a_node_makes_its_own_is_left_to_the_next_run(
    states, homes, pillar, tmp_path
):
    ready(states, homes, "ha-host2", pillar)
    (tmp_path / "ha-host2.json").rename(tmp_path / "ha-host2.late")
    ret, _ = ready(states, homes, "ha-host1", pillar)
    assert ret["result"] is True, ret["comment"]
    assert (tmp_path / "ha-host2.json").exists()
    assert "ssh:authorized_keys" in ready(states, homes, "ha-host1", pillar)[0]["changes"]


@pytest.mark.usefixtures("_mine")
def test_nodes_get_the_keys_from_each_other_where_nobody_collects_them(states, homes, pillar):
    for node in NODES:
        ret, _ = ready(states, homes, node, pillar)
        assert ret["result"] is True, ret["comment"]
        assert "mine:kvmha_migration" in ret["changes"]
    for node in NODES:
        ret, home = ready(states, homes, node, pillar)
        assert ret["result"] is True, ret["comment"]
        trusted = (home / ".ssh/authorized_keys").read_text()
        others = [other for other in NODES if other != node]
        assert [other for other in NODES if f"kvmha-{other}" in trusted] == others
        assert ready(states, homes, node, pillar)[0]["changes"] == {}


@pytest.mark.usefixtures("_mine")
def test_two_highstates_encrypt_a_cluster_that_has_only_keys(states, homes, pillar, tmp_path):
    def routes():
        return {it.read_text().split()[-1] for it in tmp_path.glob("*/etc/kvmha/migration-routes")}

    for node in NODES:
        ready(states, homes, node, pillar)
        shutil.rmtree(tmp_path / node / "etc")
        sent = json.loads((tmp_path / f"{node}.json").read_text())["kvmha_migration"]
        keys = {name: sent[name] for name in ("key", "host_keys")}
        (tmp_path / f"{node}.json").write_text(json.dumps({"kvmha_migration": keys}))
    for encryption in ("plain", "tls"):
        for node in NODES:
            assert ready(states, homes, node, pillar)[0]["result"] is True
        assert routes() == {encryption}


def test_nothing_is_left_when_no_vm_moves_any_more(states, homes, pillar, changed):
    home = homes("ha-host1")
    (home / ".ssh").mkdir(mode=0o700)
    (home / ".ssh/authorized_keys").write_text("ssh-rsa AAAA admin\n")
    ready(states, homes, "ha-host1", pillar)
    assert (home / ".ssh/kvmha_migration").exists()
    still = {"kvmha": changed(pillar["kvmha"], {"vms[0].migrate": False})}
    ret, home = ready(states, homes, "ha-host1", still)
    assert ret["result"] is True, ret["comment"]
    assert not (home / ".ssh/kvmha_migration").exists()
    assert (home / ".ssh/authorized_keys").read_text() == "ssh-rsa AAAA admin\n"
    assert (home / ".ssh/config").read_text() == ""
    assert not [path for path in home.glob("etc/**/*") if path.is_file()]


def test_a_pair_of_which_half_is_lost_is_made_anew(states, homes, pillar):
    _, home = ready(states, homes, "ha-host1", pillar)
    (home / ".ssh/kvmha_migration.pub").unlink()
    ret, _ = ready(states, homes, "ha-host1", pillar)
    assert "ssh:kvmha_migration" in ret["changes"], ret["comment"]
    assert (home / ".ssh/kvmha_migration.pub").exists()


def test_a_foreign_line_in_the_keys_of_the_pillar_is_refused(states, homes, pillar):
    bad = pillar | {"kvmha_ssh": {"ha-host2": {"key": 'command="id" ssh-ed25519 AAAA'}}}
    ret, home = ready(states, homes, "ha-host1", bad)
    assert ret["result"] is False
    assert "kvmha_ssh of ha-host2: not an SSH public key" in ret["comment"]
    assert list(home.iterdir()) == []


def test_keys_reach_nodes_alone_and_broken_files_do_no_harm(ext_pillar, pillar, tmp_path):
    path = tmp_path / "etc/kvmha/alpha/ssh.json"
    path.parent.mkdir(parents=True)
    path.with_name("members.json").write_text(json.dumps(NODES))
    path.write_text(json.dumps({"ha-host1": {"key": "k"}}))
    assert ext_pillar("ha-host2", pillar) == {"kvmha_ssh": {"ha-host1": {"key": "k"}}}
    assert ext_pillar("printer", pillar) == {}
    assert ext_pillar("ha-host2", pillar | {"kvmha_ssh": {}}) == {}
    path.write_text("{")
    assert ext_pillar("ha-host2", pillar) == {"kvmha_ssh": {}}


@pytest.mark.parametrize("strict", [True, False])
def test_a_no_in_the_matrix_is_a_failure_or_a_note(states, pillar, monkeypatch, strict):
    def matrix(_master, spec):
        return {"table": ["web1  NO"], "problems": ["web1 on ha-host1: no bridge"]}

    monkeypatch.setattr(master_migration, "matrix", matrix)
    made = states(MASTER, pillar)[0]
    ret = made["kvmha.migration_possible"]("matrix", strict=strict)
    assert ret["result"] is not strict
    assert "no bridge" in (ret["comment"] if strict else ret["plan"]["notes"][0])
    assert made["kvmha.moves_possible"]("moves")["result"] is True, "the plan has no moves"


# --- leases ------------------------------------------------------------------------------------


@pytest.fixture(name="leasing")
def leasing_pillar(pillar, changed, tmp_path, append_only):
    changes = {"libvirt": {"locking": "virtlockd"}}
    changes["storage.filesystems[0].mount"] = str(tmp_path / "vmstore")
    return {"kvmha": changed(pillar["kvmha"], changes)}


@pytest.mark.parametrize("test", [True, False])
def test_leases_get_their_folder_on_the_mounted_filesystem(
    test, states, leasing, tmp_path, monkeypatch
):
    mount = tmp_path / "vmstore"
    made = states("ha-host1", leasing, test=test)[0]["virtlockd.lockspace_made"]
    if not test:
        assert "is not mounted here" in made("leases")["comment"]
    mount.mkdir()
    monkeypatch.setattr(host, "mounts", lambda: {str(mount): {"device": "x", "type": "ocfs2"}})
    ret = made("leases")
    assert ret["result"] is (None if test else True), ret["comment"]
    assert Path(desired.lockspace(str(mount))).is_dir() is not test
    if not test:
        assert made("leases")["changes"] == {}


@pytest.mark.parametrize(
    ("record", "arguments", "has_leases"),
    [
        ({}, {}, False),
        ({"kvmha_locking": "virtlockd"}, {}, True),
        ({}, {"locking": "virtlockd"}, True),
    ],
)
def test_a_node_plans_leases_if_the_master_says_so(record, arguments, has_leases, pillar, modules):
    planned = json.dumps(modules("ha-host1", pillar | record)["kvmha_observe.plan"](**arguments))
    assert ("qemu.conf:lock_manager" in planned) is has_leases
    assert ("folder:/srv/vmstore/.virtlockd" in planned) is has_leases
