"""The document that a function uses, and the digest that stands for it in job arguments."""

from __future__ import annotations

from datetime import timedelta

import pytest

from kvmha.jobs.salt_adapter.master_pillar import own_pillar
from kvmha.stack.node_calls import Minion
from kvmha.stack.pillar import load
from kvmha.stack.pillar.document import PillarDiffers, digest, own_document


def test_own_pillar_a_document_or_its_digest(example):
    document = example("lab")
    assert own_document({"kvmha": document}) == document
    assert own_document({"kvmha": document}, digest(document)) == document
    assert own_document({}, document) is document
    assert own_document({}) == {}
    with pytest.raises(PillarDiffers, match="top file"):
        own_document({"kvmha": document | {"vms": []}}, digest(document))


def test_a_form_that_was_saved_on_the_page_of_a_host_is_told_as_such(example):
    form = example("lab") | {"yaml": ""}
    with pytest.raises(PillarDiffers, match="each host's Formulas page"):
        own_document({"kvmha": form | {"vms": []}}, digest(form))


def test_master_and_nodes_have_one_digest_of_a_form_with_yaml(example):
    pillar = {"kvmha": example("lab") | {"yaml": "corosync: {token: 12s}"}}
    masters_digest, cluster = own_pillar("master", pillar)
    assert cluster.corosync.token == timedelta(seconds=12)
    assert own_document(pillar, masters_digest)["corosync"]["token"] == "12s"


SECRETS = {
    "fencing": {
        "devices": [{"params": {"ip": "10.0.0.1", "password": "{}", "hexadecimal_kg": "{}"}}]
    },
    "cib": {"resources": [{"nvpairs": [{"name": "passwd", "value": "{}"}]}]},
    "vms": [
        {
            "seed": {"user_data": "password: {}"},
            "install": {"answers": "rootpw {}", "iso": "https://u:{}@host/a.iso"},
            "domain": {"devices": {"graphics": [{"type": "vnc", "more": {"passwd": "{}"}}]}},
        }
    ],
}


def filled(data, value):
    if isinstance(data, dict):
        return {key: filled(item, value) for key, item in data.items()}
    if isinstance(data, list):
        return [filled(item, value) for item in data]
    return data.replace("{}", value)


def test_digest_does_not_depend_on_secrets_so_none_can_be_guessed():
    assert digest(filled(SECRETS, "hunter2")) == digest(filled(SECRETS, "12345"))
    other = filled(SECRETS, "hunter2") | {"cluster": {"name": "alpha"}}
    assert digest(other) != digest(filled(SECRETS, "hunter2"))


def test_a_node_with_an_old_pillar_reads_it_again(example, monkeypatch):
    document, refreshes = example("lab"), []
    monkeypatch.setattr(
        "kvmha.stack.pillar.renewal.renew",
        lambda _opts, pillar, _: pillar.update(kvmha=document),
    )

    def minion(wanted):
        salt = {"saltutil.refresh_pillar": lambda **given: refreshes.append(given["wait"])}
        opts = {"id": "ha-host1", "master_uri": "a stand-in"}
        return Minion(opts=opts, pillar={"kvmha": {"old": 1}}, salt=salt, digest=digest(wanted))

    late = minion(document)
    assert (late.as_node().cluster, late.document, refreshes) == (load(document), document, [True])
    with pytest.raises(PillarDiffers):
        minion({"other": 1}).as_node()
