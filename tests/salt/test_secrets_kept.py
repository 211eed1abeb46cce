"""What ``kvmha_secrets`` brings is told to nobody who may call a function, whatever he asks for.

The agents that are asked are scripts of this test: a rule for a value needs an agent that has one.
"""

from __future__ import annotations

import json

import pytest
from salt.exceptions import CommandExecutionError

from kvmha.core.secrets import HIDDEN
from kvmha.stack.pacemaker.cib import document as cib

SECRETS = {
    "ipmi": "PLANTED_IPMI_9",
    "cifs": "username=a,password=PLANTED_CIFS",
    "plain": "PLANTED-OPAQUE",
    "lines": "PLANTED\nLINES",
    "short": "p9",
}
MOUNT = {"device": "//nas/x", "directory": "/mnt/x", "fstype": "cifs"}


@pytest.fixture
def minion(modules, example):
    """Return a function that calls a module's function and returns all that it says."""

    def call(name, secrets=SECRETS, **given):
        loaded = modules("ha-host1", {"kvmha": example("three_node"), "kvmha_secrets": secrets})
        try:
            return json.dumps(loaded[f"pacemaker.{name}"](**given))
        except CommandExecutionError as error:
            return str(error)

    return call


def share(*sets):
    """Return a document whose only resource has these sets of parameters."""
    resource = {"id": "share", "agent": "ocf:heartbeat:Filesystem", "params": list(sets)}
    return {"cib": {"resources": [resource]}, "agents": "report", "unmanaged": "remove"}


@pytest.mark.parametrize("key", SECRETS)
@pytest.mark.parametrize(
    ("place", "option"),
    [
        ("properties", "no-quorum-policy"),
        ("properties", "cluster-delay"),
        ("rsc_defaults", "resource-stickiness"),
    ],
)
def test_a_value_of_the_wrong_kind_is_refused_without_its_words(minion, place, option, key):
    answer = minion("plan", spec={"cib": {place: [{"secrets": {option: key}}]}}, losses=False)
    assert "is not " in answer
    assert "PLANTED" not in answer and "p9" not in answer


@pytest.fixture
def standing(tmp_path):
    """Return a CIB in which values of ``kvmha_secrets`` stand, as earlier runs left them."""
    pairs = MOUNT | {"options": SECRETS["cifs"], "run_fsck": SECRETS["plain"]}
    params = "".join(
        f'<nvpair id="share-{name}" name="{name}" value="{value}"/>'
        for name, value in pairs.items()
    )
    resource = (
        '<resources><primitive id="share" class="ocf" provider="heartbeat" type="Filesystem">'
        f'<instance_attributes id="share-params">{params}</instance_attributes>'
        "</primitive></resources>"
    )
    path = tmp_path / "cib.xml"
    path.write_text(cib.EMPTY.replace("<resources/>", resource))
    return str(path)


def test_an_export_names_the_keys_of_secrets_that_stand(minion, standing):
    answer = minion("export", cib_file=standing)
    assert "PLANTED" not in answer
    (resource,) = json.loads(answer)["cib"]["resources"]
    pairs = resource["params"][0]["pairs"]
    assert {pair["name"]: pair.get("secret") for pair in pairs} == {
        **dict.fromkeys(MOUNT),
        "options": "cifs",
        "run_fsck": "plain",
    }
    assert "PLANTED_CIFS" not in minion("export", secrets={}, cib_file=standing)


@pytest.mark.parametrize("spec", [share({"values": MOUNT}), {"cib": {}, "unmanaged": "remove"}])
def test_a_plan_that_takes_secrets_out_does_not_say_them(minion, standing, spec):
    answer = minion("plan", spec=spec, cib_file=standing, losses=False)
    assert "cib:primitive/share" in answer and HIDDEN in answer
    assert "PLANTED" not in answer
    other = minion("plan", {"cifs": "another"}, spec=spec, cib_file=standing, losses=False)
    assert "cib:primitive/share" in other
    assert "PLANTED_CIFS" not in other


def test_a_password_within_a_value_of_the_document_is_not_shown(minion):
    options = {"options": "username=a,password=PLANTED_INLINE"}
    answer = minion("plan", spec=share({"values": MOUNT | options}), losses=False)
    assert "//nas/x" in answer and "PLANTED" not in answer
