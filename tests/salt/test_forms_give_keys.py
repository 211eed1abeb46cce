"""corosync's key for nodes that a form names: Salt's own pillar, on the settings of a server."""

from __future__ import annotations

import base64
import contextlib
import json
import multiprocessing
import re
import resource
import shutil
import subprocess
import textwrap
from collections.abc import Iterator

import pytest
import salt.config
import salt.pillar

from tests.salt import managed

NODES = ["ha-host1", "ha-host2", "ha-host3"]


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    """Return the folder of a server, and the compiler of its pillar, slow to make."""
    folder = tmp_path_factory.mktemp("server")
    managed.lay_out(folder, folder / "etc/salt")
    (folder / "etc/salt/master").write_text(f"root_dir: {folder}\nuser: root\n")
    opts = salt.config.master_config(str(folder / "etc/salt/master"))
    return folder, salt.pillar.Pillar(opts, {}, "nobody", "base")


@pytest.fixture
def server(installed):
    """Return the folder of the server, without forms and keys."""
    folder, _ = installed
    shutil.rmtree(folder / "etc/salt/kvmha", ignore_errors=True)
    for path in (folder / "srv/forms").iterdir():
        path.unlink()
    return folder


@pytest.fixture
def pillar(installed):
    """Return a function: what the master compiles for a minion that sends ``override`` along."""
    _, compiler = installed

    def compiled(minion, override=None):
        compiler.minion_id, compiler.pillar_override = minion, override or {}
        getattr(compiler, "pillar_data", {}).clear()  # Salt 3008 keeps what it compiled before
        return dict(compiler.compile_pillar())

    return compiled


@pytest.fixture
def key(pillar):
    return lambda minion, override=None: pillar(minion, override).get("kvmha_authkey")


@pytest.fixture
def save(server, example, changed):
    """Return a function that saves the form of a cluster for some minions."""

    def form(name, minions, nodes=None):
        nodes = nodes or minions
        ids = {f"nodes[{index}].minion": minion for index, minion in enumerate(nodes)}
        document = changed(example("lab"), {"cluster.name": name} | ids)
        document["nodes"] = document["nodes"][: len(nodes)]
        managed.save_form(server, minions, document)

    return form


def test_server_keeps_its_own_settings_and_asks_its_forms_before_us(server):
    opts = salt.config.master_config(str(server / "etc/salt/master"))
    assert opts["ext_pillar"] == [{"suma_minion": True}, {"kvmha": {"forms": "suma_minion"}}]
    assert opts["extension_modules"] == f"{server}/usr/share/susemanager/modules"
    assert opts["master_tops"] == {"mgr_master_tops": True, "kvmha": True}
    assert opts["file_roots"]["base"][-1] == f"{server}/srv/salt"
    assert opts["file_roots"]["kvmha"] == [f"{server}/srv/salt/kvmha/code"]


def test_nodes_that_ask_at_the_same_moment_get_one_key(server, save, key):
    save("alpha", NODES)

    def ask(node):
        start.wait()
        answers.put(key(node))

    context = multiprocessing.get_context("fork")
    start, answers = context.Barrier(len(NODES)), context.Queue()
    asking = [context.Process(target=ask, args=(node,)) for node in NODES]
    for process in asking:
        process.start()
    got = {answers.get(timeout=120) for _ in asking}
    for process in asking:
        process.join()
    folder = server / "etc/salt/kvmha/alpha"
    assert got == {base64.b64encode((folder / "authkey").read_bytes()).decode()}
    assert len(base64.b64decode(got.pop())) == 256
    assert json.loads((folder / "members.json").read_text()) == NODES
    assert {path.stat().st_mode & 0o777 for path in folder.iterdir()} == {0o600}


def typed(section: str) -> Iterator[tuple[str, str]]:
    """Yield each command for a shell on the server, and what is typed after it up to Ctrl-D."""
    text = (managed.ROOT / "docs/how-to/multi-linux-manager.md").read_text()
    part = text.partition(f"\n## {section}\n")[2].partition("\n## ")[0]
    for block in re.findall(r"```console\n(.*?)```", part, re.DOTALL):
        for entry in re.split(r"^# ", textwrap.dedent(block), flags=re.MULTILINE)[1:]:
            command, _, entered = entry.partition("\n")
            if not command.startswith("mgrctl term"):
                yield command, entered


def test_passwords_reach_the_nodes_alone_by_the_commands_of_the_manual(server, save, pillar):
    save("alpha", NODES)
    save("beta", ["b1"])
    assert all("kvmha_secrets" not in pillar(node) for node in [*NODES, "b1"])
    commands = [*typed("Passwords")]
    assert len(commands) == 4
    for command, entered in commands:
        here = command.replace(" /etc/", f" {server}/etc/").replace("chown salt:", "chown root:")
        subprocess.run(["sh", "-ec", here], input=entered, text=True, check=True)
    secrets = {"bmc1": "the first password", "san1": "the second password"}
    assert pillar("ha-host2")["kvmha_secrets"] == secrets
    assert all("kvmha_secrets" not in pillar(other) for other in ("b1", "stranger"))
    assert (server / "etc/salt/kvmha/alpha/passwords").stat().st_mode & 0o77 == 0


def test_passwords_are_taken_as_typed_and_a_mistake_stops_no_other_client(server, save, pillar):
    save("alpha", NODES)
    save("beta", ["b1"])
    assert pillar("ha-host1")["kvmha_authkey"]
    path = server / "etc/salt/kvmha/alpha/passwords"
    path.write_text("a: {{ x }}{% y #}\nb:0123\n\nc: 'it''s: #1\n")
    secrets = {"a": "{{ x }}{% y #}", "b": "0123", "c": "'it''s: #1"}
    assert pillar("ha-host1")["kvmha_secrets"] == secrets
    more = pillar("ha-host1", {"kvmha_secrets": {"seed": "of a pillar file"}})["kvmha_secrets"]
    assert more == secrets | {"seed": "of a pillar file"}
    path.write_text("a: x\nhunter2\n")
    refused = pillar("ha-host1")["kvmha_refused"]
    assert refused == f"on the server, in {path}: line 2 is not NAME: PASSWORD"
    assert "kvmha_refused" not in pillar("b1")
    assert pillar("stranger")["theirs"]


def test_what_a_minion_sends_makes_it_no_node(save, key):
    save("alpha", NODES)
    claimed = {"cluster": {"name": "alpha"}, "nodes": [{"name": "ha-host1"}, {"name": "stranger"}]}
    assert key("ha-host1")
    assert key("stranger", {"kvmha": claimed}) is None
    assert key("ha-host2", {"kvmha": {"cluster": {"name": "beta"}}}) == key(NODES[0])


def test_another_group_with_the_same_cluster_name_is_refused(server, save, pillar, key):
    save("alpha", NODES)
    own = key("ha-host1")
    save("alpha", ["b1", "b2"], ["b1", "b2", "ha-host2"])
    keys = pillar("b1")
    assert "kvmha_authkey" not in keys
    assert "the forms of its nodes (ha-host1) do not name b1" in keys["kvmha_refused"]
    assert f"rm -r {server}/etc/salt/kvmha/alpha" in keys["kvmha_refused"]
    assert key("ha-host2") == own  # named by the other form, and ours all the same


def test_a_node_joins_when_the_forms_name_it_and_moves_with_its_form(server, save, key):
    save("alpha", NODES[:2])
    own = key("ha-host1")
    save("alpha", NODES)
    assert key("ha-host3") == own
    save("beta", ["ha-host3", "b1"])
    moved = key("ha-host3")
    assert moved not in (own, None)
    assert key("b1") == moved
    assert json.loads((server / "etc/salt/kvmha/alpha/members.json").read_text()) == ["ha-host1"]


def test_a_cluster_that_gets_its_name_back_gets_its_key_back(save, key, pillar):
    save("alpha", NODES)
    own = {key(node) for node in NODES}
    save("alhpa", NODES)
    assert not own & {key(node) for node in NODES}
    save("alpha", NODES)
    assert {key(node) for node in NODES} == own
    save("alpha", ["b1"])
    assert "do not name b1" in pillar("b1")["kvmha_refused"]


@pytest.mark.parametrize("between", ["nothing", "a highstate", "another cluster"])
def test_a_host_that_left_lets_nobody_in_and_stops_nobody(between, server, save, key, pillar):
    save("alpha", NODES)
    own = {key(node) for node in NODES}
    save("alpha", NODES[:2])
    (server / "srv/forms/ha-host3.json").unlink()
    if between == "a highstate":
        assert key("ha-host1")
    if between == "another cluster":
        save("beta", ["ha-host3", "b1"])
        assert key("ha-host3") == key("b1")
    save("alpha", ["ha-host3", "b1"])
    for stranger in ("b1", "ha-host3", "b1"):
        assert "do not name" in pillar(stranger)["kvmha_refused"]
        assert key(stranger) not in own
    for node in NODES[:2]:
        assert {pillar(node)["kvmha_authkey"]} == own
        assert "kvmha_differs" not in pillar(node)
    assert json.loads((server / "etc/salt/kvmha/alpha/members.json").read_text()) == NODES[:2]
    save("alpha", [*NODES[:2], "ha-host4"])
    assert {key("ha-host4")} == own


def test_one_host_of_a_cluster_without_forms_does_not_take_it_over(server, save, key, pillar):
    save("alpha", NODES)
    assert {key(node) for node in NODES}
    for path in (server / "srv/forms").iterdir():
        path.unlink()
    save("alpha", ["ha-host3", "b1"])
    assert key("ha-host3")
    assert "do not name b1" in pillar("b1")["kvmha_refused"]


def test_a_host_is_replaced_in_one_step(save, key, server):
    save("alpha", NODES[:2])
    own = {key(node) for node in NODES[:2]}
    (server / "srv/forms/ha-host2.json").unlink()
    save("alpha", ["ha-host1", "ha-host3"])
    assert {key("ha-host3")} == own


def test_one_host_does_not_bring_a_former_name_and_its_key_back(save, key, pillar):
    save("alpha", NODES[:2])
    assert {key(node) for node in NODES[:2]}
    save("beta", NODES[:2])
    assert {key(node) for node in NODES[:2]}
    save("alpha", ["ha-host2", "b1"])
    assert "do not name ha-host2" in pillar("ha-host2")["kvmha_refused"]
    assert "do not name b1" in pillar("b1")["kvmha_refused"]


@pytest.mark.parametrize("broken", ["", "{"])
def test_a_lost_list_of_nodes_comes_back_with_the_key_that_is_in_use(
    broken, server, save, key, pillar
):
    save("alpha", NODES)
    own = {key(node) for node in NODES}
    members = server / "etc/salt/kvmha/alpha/members.json"
    members.unlink()
    if broken:
        members.write_text(broken)
    refused = pillar("ha-host2")["kvmha_refused"]
    assert "rm " not in refused
    command = refused.partition("on the server: ")[2].removesuffix(")")
    subprocess.run(["sh", "-c", command], check=True)
    assert {key(node) for node in NODES} == own


def test_a_form_that_was_saved_on_the_page_of_a_host_is_told_to_all(server, save, key, pillar):
    save("alpha", NODES)
    assert {key(node) for node in NODES}
    assert "kvmha_differs" not in pillar("ha-host1")
    form = server / "srv/forms/ha-host2.json"
    changed = json.loads(form.read_text())
    changed["kvmha"]["corosync"]["token"] = "9s"
    form.write_text(json.dumps(changed))
    assert pillar("ha-host1")["kvmha_differs"] == ["ha-host2"]
    assert pillar("ha-host2")["kvmha_differs"] == ["ha-host1", "ha-host3"]


@contextlib.contextmanager
def full_disk():
    """Let this process write nothing to files, as on a disk without space."""
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (0, limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


def test_a_full_disk_of_the_master_is_named_and_not_filled_with_drafts(server, save, pillar):
    save("alpha", NODES)
    with full_disk():
        refused = pillar("ha-host1")["kvmha_refused"]
    assert refused == f"the Salt master cannot use {server}/etc/salt/kvmha: File too large"
    assert list((server / "etc/salt/kvmha/alpha").iterdir()) == []


def test_a_key_that_the_master_cannot_read_is_told_to_its_nodes(server, save, key, pillar):
    save("alpha", NODES)
    assert key("ha-host1")
    path = server / "etc/salt/kvmha/alpha/authkey"
    path.unlink()
    path.mkdir()
    assert f"the Salt master cannot use {path}: " in pillar("ha-host1")["kvmha_refused"]


@pytest.mark.parametrize("name", ["../beta", "/etc/x", "", ".", "a/b"])
def test_the_name_of_a_cluster_leads_to_no_other_folder(server, name, key):
    nodes = [{"name": "ha-host1"}]
    form = {"kvmha": {"cluster": {"name": name}, "nodes": nodes}}
    (server / "srv/forms/ha-host1.json").write_text(json.dumps(form))
    assert key("ha-host1") is None
    assert not (server / "etc/salt/kvmha").exists()


def test_only_a_new_cluster_is_recorded_with_disk_leases(server, save, pillar):
    save("alpha", NODES)
    assert [pillar(node).get("kvmha_locking") for node in NODES] == ["virtlockd"] * 3
    (server / "etc/salt/kvmha/alpha/locking").unlink()  # as if it was built without them
    save("alpha", [*NODES[:2], "b1"])
    assert "kvmha_authkey" in pillar("b1") and "kvmha_locking" not in pillar("b1")
    save("beta", [*NODES[:2], "b1"])
    assert "kvmha_authkey" in pillar("b1") and "kvmha_locking" not in pillar("b1")
