"""Each function whose help says "Changes nothing" changes nothing, whoever calls it with what."""

from __future__ import annotations

import json

import pytest

from tests.salt.conftest import MASTER
from tests.salt.test_public_functions import RUNNER, document, functions, trial

STRANGER = "not-a-node"


def calls(role, own):
    """Yield each read-only function as its help shows it, and with the caller's ``own`` pillar."""
    for function in functions():
        if function.looks and function.role == role:
            words = [*function.words, *(["count=1"] if "count" in function.arguments else [])]
            yield function.name, words
            for key, value in (("pillar", {"kvmha": own}), ("spec", own)):
                if key in function.arguments:
                    yield function.name, [*words, f"{key}={json.dumps(value)}"]


def breaches(record, is_remote):
    """Yield what a call did beyond the exceptions on the trust page."""
    has_document = any(STRANGER in word for word in record["words"])
    named = [word.rpartition("/")[2] for word in record["words"] if word.startswith("path=")]
    excepted = [] if is_remote else named
    excepted += [] if has_document else ["/kvmha/ledger", "drift.json"]
    has_begun = "spec must be a string" not in record.get("error", "")
    if has_begun and record["guarded"][:1] != [record["function"].partition(".")[2]]:
        yield f"is not guarded: {record.get('error')}"
    yield from record["refused"]
    yield from set(record["programs"]) - {"apt-get update", "apt-get -q update"}
    yield from (it for it in record["files"] if not any(part in it for part in excepted))
    if is_remote and has_document:
        yield from (f"syncs {minion}" for minion in record["synced"])


@pytest.mark.parametrize("program", [pytest.param("salt-call", marks=pytest.mark.slow), "salt-api"])
@pytest.mark.parametrize("role", ["ha-host1", MASTER, RUNNER])
def test_what_says_that_it_changes_nothing_changes_nothing(
    role, program, *, tmp_path, example, changed, monkeypatch
):
    for folder in ("tmp", "cache/kvmha", "etc/kvmha/alpha"):
        (tmp_path / folder).mkdir(parents=True)
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))  # else all of the test's files are scratch
    cluster = changed(document(example, changed), {"vms[0].migrate": False})  # contacts no peer
    own = changed(cluster, {"nodes[1].minion": STRANGER})
    watched = [str(tmp_path / folder) for folder in ("cache/kvmha/", "etc/kvmha/")]
    asked = list(calls(role, own))
    records = trial(tmp_path, cluster, role, asked, watched=watched, opts={"__cli": program})
    wrong = [
        f"{record['function']} {' '.join(record['words'])[:40]}: {breach}"
        for record in records
        for breach in breaches(record, is_remote=program == "salt-api")
    ]
    assert records and not wrong, "\n".join(wrong)
    if role == RUNNER:  # the calls get far enough to change something
        assert any("/kvmha/ledger" in it for record in records for it in record["files"])
        assert any("ha-host1" in record["synced"] for record in records)
