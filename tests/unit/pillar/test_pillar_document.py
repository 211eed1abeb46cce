"""The document that a function uses, and the digest that stands for it in job arguments."""

from __future__ import annotations

import pytest

from kvmha.pillar import load
from kvmha.pillar.document import PillarDiffers, digest, own_document
from kvmha.salt_adapter.call_minions import call_minions, call_minions_fast, own_pillar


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
    assert cluster.corosync.token == 12_000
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


class Minions:
    """Minions that answer by their pillar; a refresh brings those in ``outdated`` up to date."""

    def __init__(self, document, outdated=(), lost=()):
        self.pillars = {}
        self.document, self.outdated, self.lost = document, set(outdated), lost
        self.calls = []

    def __call__(self, minions, function, kwarg=None, **_):
        self.calls.append((function, sorted(minions)))
        if function == "saltutil.refresh_pillar":
            self.outdated -= set(minions) - set(self.lost)
        return {minion: self.answer(minion, kwarg) for minion in minions}

    def answer(self, minion, kwarg):
        pillar = {"kvmha": {"old": 1} if minion in self.outdated else self.document}
        try:
            own_document(pillar, kwarg.get("spec"))
        except PillarDiffers as error:
            return {"ret": f"ERROR: {error}", "retcode": 1}
        return {"ret": {"nodes": 3}, "retcode": 0}


def test_nodes_with_an_old_pillar_read_it_anew_and_are_asked_again(example):
    document = example("lab")
    minions = Minions(document, outdated=["ha-host2", "ha-host3"], lost=["ha-host3"])
    answers = call_minions(minions, load(document), "f", {"spec": digest(document)}, timeout=5)
    assert answers["ha-host1"] == answers["ha-host2"] == {"nodes": 3}
    assert "PILLAR_DIFFERS" in answers["ha-host3"]["error"]
    late = ["ha-host2", "ha-host3"]
    assert minions.calls[1:] == [("saltutil.refresh_pillar", late), ("f", late)]


def test_a_look_in_a_hurry_does_the_same(example):
    document = example("lab")
    minions = Minions(document, outdated=["ha-host2"])

    def publish(ids, function, kwargs):
        yield minions(ids, function, kwarg=kwargs)

    spec, asked = load(document), {"spec": digest(document)}
    answers = call_minions_fast(publish, spec, "f", asked, silent=1, clock=lambda: 0.0)
    assert set(map(str, answers.values())) == {"{'nodes': 3}"}
    assert len(minions.calls) == 3
