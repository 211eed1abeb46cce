"""A failover that an earlier release proved stays proven until the pillar changes.

``proofs/RELEASE.json`` has what the code of that release makes of each pillar in this folder. If a
new pillar key fails this test, add it to ``_LATER`` in ``model/first_release.py``.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from kvmha.stack.fencing.failover_result import doubts
from kvmha.stack.pillar import load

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
