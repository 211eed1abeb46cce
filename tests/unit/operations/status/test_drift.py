"""The drift's text ends with the steps that remove it."""

from __future__ import annotations

import pytest

from kvmha.operations.status import drift

PENDING = "running VM: + domain:web1:disk[vda].driver@error_policy = stop"
EDITED = "~ corosync:totem.token 5000 -> 10000"


@pytest.mark.parametrize("texts", [[PENDING], [EDITED], [PENDING, EDITED]])
def test_a_running_vm_needs_a_restart_and_all_else_a_deployment(texts):
    items = [{"text": text, "since": "today", "by": "unknown"} for text in texts]
    printed = drift.text({"drift": items, "problems": []})
    assert ("restart" in printed) == (PENDING in texts)
    assert ("kvmha.plan" in printed) == (EDITED in texts)
