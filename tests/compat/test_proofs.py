"""A failover that an earlier release proved stays proven until the pillar changes.

``proofs/RELEASE.json`` has the proof that this release wrote for each pillar in this folder.
"""

from __future__ import annotations

import json
from dataclasses import asdict
from pathlib import Path

import pytest
import yaml

from kvmha.stack.history.failover_result import doubts, without_defaults
from kvmha.stack.pillar import load
from kvmha.upgrades.failover_proofs import hashed_sections

HERE = Path(__file__).parent
CASES = [
    pytest.param(HERE / f"{pillar}.sls", proof, id=f"{path.stem}-{pillar}")
    for path in sorted(HERE.glob("proofs/*.json"))
    for pillar, proof in json.loads(path.read_text()).items()
]


@pytest.mark.parametrize(("pillar", "proof"), CASES)
def test_proof_holds_until_the_pillar_changes(pillar, proof, changed):
    document = yaml.safe_load(pillar.read_text())["kvmha"]
    assert doubts(load(document), {"db1": proof}) == ()
    for change in ({"corosync.token": "9s"}, {"storage.failover.enabled": False}):
        (doubt,) = doubts(load(changed(document, change)), {"db1": proof})
        assert "is out of date" in doubt.message


def test_a_new_pillar_key_needs_no_entry_and_counts_once_it_is_configured():
    spec = load(yaml.safe_load((HERE / "proven.sls").read_text())["kvmha"])
    sections = {"corosync": asdict(spec.corosync)}
    configured = {"corosync": without_defaults(spec.corosync)}
    before = hashed_sections(sections, configured)
    sections["corosync"]["interfaces"][0]["timeout"] = 5  # an old name, but of another section
    assert hashed_sections(sections, configured) == before
    configured["corosync"]["interfaces"][0]["timeout"] = 5
    assert hashed_sections(sections, configured) != before
