"""What the status says of a deleted VM, a dead host, a host that joins, and a stopped VM."""

from __future__ import annotations

import json

import pytest
from cryptography.hazmat.primitives.asymmetric import rsa

from kvmha.jobs.backup_store import Store
from kvmha.jobs.salt_adapter.seal import Keys
from kvmha.observing.problems import guests
from kvmha.observing.problems.checks import status
from kvmha.operations.status import deleted
from tests.support.observed import snapshot_from
from tests.unit.observing.problems.test_status import SPEC, read

HAS, LACKS = '<primitive id="vm-ap2"/>', '<primitive id="vm-ap22"/>'
WANTED, ABSENT = [{"name": "ap2"}], [{"name": "ap2", "state": "absent"}]


def snapshot(case: str, **answers: dict):
    now, recorded, _ = read(case)
    for node, answer in recorded.items():
        recorded[node] = answer and answer | answers.get(node[3:], {})
    return snapshot_from(SPEC, recorded, now)


@pytest.fixture(scope="module")
def keys():
    key = rsa.generate_private_key(65537, 2048)
    return Keys(key, key.public_key())


@pytest.mark.parametrize(
    ("backups", "is_deleted"),
    [
        ([], False),
        ([(WANTED, HAS)], True),
        ([(WANTED, HAS), (WANTED, LACKS)], True),
        ([([], LACKS), (WANTED, LACKS)], False),
        ([(WANTED, HAS), (ABSENT, HAS), (ABSENT, LACKS)], False),
    ],
)
def test_a_vm_that_a_backup_has_was_deleted(backups, is_deleted, keys, tmp_path, monkeypatch):
    store = Store(tmp_path / "kvmha/alpha/backups", keys)
    monkeypatch.setattr(deleted, "store_of", lambda _master: store)
    for vms, cib in backups:
        store.add({"pillar": json.dumps({"vms": vms}), "cib": cib}, "on request", None)
    seen = snapshot("pillar_and_cluster_have_other_members")
    result = status(SPEC, seen, deleted=deleted.deleted_vms(None, SPEC, seen))
    text = result.problems[result.problem_codes.index("NOT_DEPLOYED")]
    assert text.startswith("ap2 was deleted" if is_deleted else "ap2 is not in the cluster yet")
    if is_deleted:
        assert f"kvmha.restore {store.names()[0]} only=cib/vm-ap2 test=True" in text


@pytest.mark.parametrize(
    ("answer", "end"),
    [
        ({}, "they run on the other nodes"),
        ({"flags": {"ha-host3": ["unclean"]}}, "until fencing succeeds"),
        ({"domains": {}}, "not a member of the cluster"),
        ({"transitions": {"vm-ap2": {"state": "starting"}}}, "not a member of the cluster"),
    ],
)
def test_the_vms_of_a_dead_host_are_called_safe_only_when_they_run(answer, end):
    result = status(SPEC, snapshot("node_lost", host1=answer, host2=answer))
    assert result.problems[result.problem_codes.index("NODE_AWAY")].endswith(end)


def test_a_node_that_has_just_started_is_no_reason_to_check_the_network():
    problems = status(SPEC, snapshot("two_partitions", host3={"dc": ""})).problems
    assert problems[0] == "ha-host3: has not joined the other nodes yet"


def test_the_summary_has_a_stopped_vm():
    seen = snapshot("vm_stopped_on_purpose")
    lines = guests.summary(SPEC, seen, seen)
    assert len(lines) == len(SPEC.vms)
    assert sum(line.endswith("is stopped on purpose") for line in lines) == 1
