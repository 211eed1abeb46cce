"""Who may only look learns neither files nor passwords by what he asks, however he asks it.

A daemon asks in his name, so all calls here are a daemon's. An answer must not depend on whether
a word of his is a secret: then each call would tell whether a guess is right.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import salt.loader
from salt.exceptions import CommandExecutionError

from kvmha.core.runner import Runner
from kvmha.operations.cluster.adoption.differences import differences
from kvmha.operations.vm.adoption.steps import take
from kvmha.stack.node_calls import request
from kvmha.stack.pacemaker.cib import document as cib_documents

SECRET, WRONG = "tr0ub4dor", "hunter2xy"


@pytest.fixture
def ask(make_opts, example, changed):
    """Return a function that calls a function of a module as a daemon does."""
    board = {"name": "board1", "agent": "fence_ipmilan", "nodes": ["ha-host1"]}
    document = changed(
        example("lab"), {"fencing.devices": [board | {"secrets": {"login": "ipmi"}}]}
    )
    opts = make_opts("ha-host1", {"kvmha": document, "kvmha_secrets": {"ipmi": SECRET}})
    opts["__cli"] = "salt-minion"
    loaded = salt.loader.minion_mods(opts, context={})

    def call(name, /, *given, **more):
        try:
            return json.dumps(loaded[name](*given, **more))
        except CommandExecutionError as error:
            return str(error)

    return call


def options(guess):
    """Return a document that has ``guess`` as values of options."""
    pairs = {"cluster-delay": guess, "x-owner": guess, "no-quorum-policy": guess}
    return {"cib": {"properties": [{"values": pairs}]}, "agents": "report"}


def cib(guess):
    """Return a CIB that has ``guess`` as the value of an option."""
    pair = f'<nvpair id="a" name="x-owner" value="{guess}"/>'
    options = f'<cluster_property_set id="b">{pair}</cluster_property_set>'
    return (
        f"<cib><configuration><crm_config>{options}</crm_config><nodes/><resources/>"
        "<constraints/></configuration></cib>"
    )


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("filesystem.plan", lambda word: {"filesystem": word}),
        ("filesystem.plan", lambda word: {"filesystem": f"a {word} and another"}),
        ("libvirt_domain.plan", lambda word: {"vm": word}),
        ("pacemaker.plan", lambda word: {"spec": options(word), "losses": False}),
        ("pacemaker.plan", lambda word: {"spec": {"cib": {word: word}}}),
        ("pacemaker.export", lambda word: {"text": cib(word)}),
    ],
)
def test_a_right_guess_is_answered_as_a_wrong_one(ask, name, words):
    right, wrong = (ask(name, **words(word)) for word in (SECRET, WRONG))
    assert WRONG in wrong
    neutral = [json.loads(json.dumps(said).replace(word, "WORD")) for said, word in (
        (right, SECRET), (wrong, WRONG),
    )]  # fmt: skip
    assert _timeless(neutral[0]) == _timeless(neutral[1])


def _timeless(answer):
    """Return an answer without the digest of its words, and what it cost."""
    try:
        return {
            key: value
            for key, value in json.loads(answer).items()
            if key not in ("digest", "cost", "base")
        }
    except ValueError:
        return answer


def fencing(name, word):
    """Return a document whose fencing device has ``word`` as the parameter ``name``."""
    params = {"ip": "10.0.0.1", name: word}
    board = {"id": "fencing-board1", "agent": "stonith:fence_ipmilan", "params": params}
    return {"cib": {"resources": [board]}, "agents": "report"}


def test_a_document_of_his_own_tries_no_password(ask, example, changed):
    """What is in use is compared with it: no change would mean that the guess is right."""
    screen = [{"type": "vnc", "more": {"passwd": SECRET}}]
    domain = {"vms[0].domain": {"devices": {"graphics": screen}}}
    for document_of_his_own in (
        ask("pacemaker.plan", spec=fencing("password", SECRET), losses=False),
        ask("pacemaker.plan", spec=fencing("login", SECRET), losses=False),
        ask("libvirt_domain.plan", spec=changed(example("lab"), domain), vm="web1"),
    ):
        assert "this is a plain-text password" in document_of_his_own
        assert SECRET not in document_of_his_own


@pytest.mark.parametrize("step", ["xml", "resource"])
def test_no_vm_is_adopted_with_a_file_of_its_host(ask, step):
    item = {"name": "web9", "memory": "1GiB", "disks": [{"source": "/etc/shadow"}]}
    entry, call = request(take, "web9", item, [step], live=False)
    answer = ask(entry, **call, confirm="alpha", test=False)
    assert (
        "/etc/shadow: an adopted VM cannot have files in this location (hint: add the file"
        in answer
    )


def test_the_document_of_a_clusters_adoption_names_no_file(ask, example, changed, tmp_path):
    spec = changed(example("lab"), {"storage.filesystems[0].mount": str(tmp_path)})
    entry, call = request(differences, spec)
    assert "only in local calls" in ask(entry, **call)


def test_a_password_in_the_minions_own_pillar_is_planned(make_opts, example):
    board = {"name": "board1", "agent": "fence_ipmilan", "nodes": ["ha-host1"]}
    board["params"] = {"ip": "10.0.0.1", "password": SECRET}
    document = example("lab") | {"agents": "report"}
    document["fencing"] = document["fencing"] | {"devices": [board]}
    opts = make_opts("ha-host1", {"kvmha": document})
    opts["__cli"] = "salt-minion"
    plan = salt.loader.minion_mods(opts, context={})["pacemaker.plan"]()
    assert [change for change in plan["changes"] if "board1" in change["address"]]


def document(example, changed, device):
    place = "storage.filesystems[0]"
    return changed(example("lab"), {f"{place}.type": "ext4", f"{place}.device": device})


def test_a_document_of_his_own_names_no_file_of_the_host(ask, example, changed, tmp_path):
    path = tmp_path / "shadow"
    path.write_text("root:K7x")
    answer = ask("filesystem.plan", "vmstore", spec=document(example, changed, str(path)))
    assert "file paths are accepted only in local calls" in answer
    image = changed(example("lab"), {"vms[0].disks[0].source": str(path)})
    assert "accepted only in local calls" in ask("libvirt_domain.plan", spec=image, vm="web1")


def test_a_file_below_dev_is_no_disk(ask, example, changed):
    path = Path("/dev/shm/kvmha-test-no-disk")
    path.write_text("root:K7x")
    try:
        for name in (str(path), f"/dev/shm/../shm/{path.name}"):
            answer = ask("filesystem.plan", "vmstore", spec=document(example, changed, name))
            assert (
                "not a block device" in answer
                or "not an absolute path" in answer
                or "only in local calls" in answer
            )
    finally:
        path.unlink()


BOARD = {"id": "board1", "agent": "stonith:fence_ipmilan"}


def spying(attributes, **condition):
    """Return words that let board1 run where a node's attribute is another than a value."""
    rule = {"score": "-INFINITY", "conditions": [{"attribute": "guess", "operation": "eq"}]}
    rule["conditions"][0] |= condition
    spy = {"id": "spy", "kind": "location", "rsc": "board1", "rules": [rule]}
    return {"nodes": [{"name": "ha-host1", "attributes": attributes}], "constraints": [spy]}


def alike(guess, *other):
    """Return two resources whose agent wants them to differ."""
    agent = {"agent": "ocf:pacemaker:Dummy"}
    return [agent | {"id": "a", "params": {"state": guess}}, agent | {"id": "b", "params": other}]


@pytest.mark.parametrize(
    "words",
    [
        lambda word: spying({"guess": word}, value="password", value_source="param"),
        lambda word: spying([{"secrets": {"guess": "ipmi"}}], value=word),
        lambda word: spying([{"pairs": [{"id_ref": "its-password", "name": "guess"}]}], value=word),
        lambda word: spying([{"id_ref": "its"}], attribute="password", value=word),
        lambda word: {"resources": alike(word, {"secrets": {"state": "ipmi"}})},
        lambda word: {
            "resources": [
                BOARD
                | {"params": [{"id": "its", "pairs": [{"id": "its-password", "value": word}]}]}
            ]
        },
    ],
)
def test_the_cluster_is_not_asked_about_its_passwords(ask, running, words):
    """Its scheduler and its agents' rules compare values: what they say must not tell."""
    right, wrong = (
        ask("pacemaker.plan", spec={"cib": words(word), "agents": "refuse"}, losses=False)
        for word in (SECRET, WRONG)
    )
    assert "board1" in right, right
    assert _timeless(right.replace(SECRET, "WORD")) == _timeless(wrong.replace(WRONG, "WORD"))


def test_what_restarts_is_told_without_its_password(ask, running):
    answer = ask("pacemaker.plan", spec={"cib": {"resources": [BOARD | {"params": {"ip": "::1"}}]}})
    assert "board1 restarts on ha-host1" in answer
    answer = ask("pacemaker.plan", spec={"cib": {"properties": {"x-owner": "me"}}})
    assert "x-owner" in answer and "restarts" not in answer


@pytest.fixture
def running(tmp_path, monkeypatch):
    """Have Pacemaker's tools see a cluster in which the fencing device board1 runs."""
    path = tmp_path / "cib.xml"
    pairs = f'<nvpair id="its-password" name="password" value="{SECRET}"/>'
    pairs = f'<instance_attributes id="its">{pairs}</instance_attributes>'
    board = f'<primitive id="board1" class="stonith" type="fence_ipmilan">{pairs}</primitive>'
    text = cib_documents.EMPTY.replace("<nodes/>", '<nodes><node id="1" uname="ha-host1"/></nodes>')
    text = text.replace("<resources/>", f"<resources>{board}</resources>")
    path.write_text(text.replace("<cib ", '<cib have-quorum="1" dc-uuid="1" '))
    Runner().run(["crm_simulate", "--in-place", f"--xml-file={path}", "--node-up=ha-host1"])
    monkeypatch.setenv("CIB_file", str(path))
