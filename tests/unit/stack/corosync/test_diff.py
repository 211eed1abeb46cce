"""The plan for corosync.conf: what a spec wants of it, and what each change costs.

Cases: tests/cases/corosync. ``spec.yaml`` has the pillar below ``kvmha``, or an ``example`` and
what is ``changed``; ``observed.conf`` is the file before, ``plan.txt`` what is to change.
"""

from __future__ import annotations

import pytest
import yaml

from kvmha.core.plan import Disruption
from kvmha.stack.corosync import desired, diff
from kvmha.stack.corosync import format_conf as corosync_conf
from kvmha.stack.corosync import validate_version as corosync_version
from kvmha.stack.pillar import load
from tests.conftest import ROOT

CASES = sorted((ROOT / "tests/cases/corosync").iterdir())


@pytest.fixture(params=CASES, ids=lambda case: case.name)
def case(request, pillar_of):
    folder = request.param
    pillar = yaml.safe_load((folder / "spec.yaml").read_text())
    spec = load(pillar_of(pillar))
    if "version" in pillar:
        spec = corosync_version.fitted(spec, pillar["version"])
    observed = folder / "observed.conf"
    old = corosync_conf.parse(observed.read_text()) if observed.exists() else None
    return folder, spec, old, pillar.get("running", True)


def test_plan_is_the_recorded_one(case):
    folder, spec, old, running = case
    changes = diff.diff(old, desired.build(spec, old), running=running)
    assert "".join(f"{change.text()}\n" for change in changes) == (folder / "plan.txt").read_text()


def test_after_the_change_nothing_is_left_to_do(case):
    _, spec, old, _ = case
    text = corosync_conf.render(desired.build(spec, old))
    written = corosync_conf.parse(text)
    assert diff.diff(written, desired.build(spec, written), running=True) == ()
    assert corosync_conf.render(desired.build(spec, written)) == text


def test_what_is_not_ours_is_kept(case):
    folder, spec, old, _ = case
    before = corosync_conf.flatten(old) if old else {}
    after = corosync_conf.flatten(desired.build(spec, old))
    pillar = yaml.safe_load((folder / "spec.yaml").read_text())
    ours = ("totem.", "nodelist.", "quorum.two_node", *pillar.get("ours", []))
    foreign = {key: value for key, value in before.items() if not key.startswith(ours)}
    foreign |= {
        key: value
        for key, value in before.items()
        if ("interface" in key or "knet_mtu" in key or "quorum_votes" in key)
        and not key.startswith(ours[3:])
    }
    assert foreign.items() <= after.items()


def test_observed_document_is_not_changed_by_building(case):
    _, spec, old, _ = case
    before = corosync_conf.render(old) if old else None
    desired.build(spec, old)
    assert (corosync_conf.render(old) if old else None) == before


@pytest.mark.parametrize("count, expected", [(2, "1"), (3, None)])
def test_two_node_is_set_for_two_nodes_only(example, changed, count, expected):
    spec = load(changed(example("lab"), {} if count == 3 else {"nodes[2]": None}))
    assert desired.build(spec).section("quorum").get("two_node") == expected


def test_crypto_is_only_asked_of_knet(example, changed):
    udpu = {"transport": "udpu", "crypto_cipher": "none", "crypto_hash": "none"}
    spec = load(changed(example("lab"), {"corosync": udpu}))
    old = corosync_conf.parse("totem {\nsecauth: on\ncrypto_hash: sha1\n}\n")
    totem = desired.build(spec, old).section("totem")
    assert [totem.get(key) for key in ("crypto_cipher", "crypto_hash", "secauth")] == [None] * 3


def test_a_renamed_node_keeps_its_identity():
    old = corosync_conf.parse("nodelist {\nnode {\nnodeid: 1\nring0_addr: a\nname: x\n}\n}\n")
    new = corosync_conf.parse("nodelist {\nnode {\nnodeid: 1\nring0_addr: a\nname: y\n}\n}\n")
    (change,) = diff.diff(old, new, running=True)
    assert change.text() == "~ corosync.conf:nodelist.node[y].name: x -> y  [cluster_stop]"


def test_a_node_that_leaves_needs_consent():
    old = corosync_conf.parse("nodelist {\nnode {\nnodeid: 1\n}\nnode {\nnodeid: 2\n}\n}\n")
    new = corosync_conf.parse("nodelist {\nnode {\nnodeid: 1\n}\n}\n")
    (change,) = diff.diff(old, new, running=True)
    assert change.disruption is Disruption.CLUSTER_STOP
