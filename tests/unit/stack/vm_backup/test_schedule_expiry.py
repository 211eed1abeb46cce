"""Which backups expire with ``keep: 1``, if some are damaged or of another VM."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvmha.core.values import ZERO
from kvmha.stack.vm_backup.format_records import BACKUP, PROOF, Attempt, History, Identity, Manifest
from kvmha.stack.vm_backup.schedule import Policy
from kvmha.stack.vm_backup.store.shelf import Shelf, Stored

RULES = Policy(ZERO, ZERO, ZERO, 0, 0, keep=1, keep_daily=0, keep_weekly=0, keep_monthly=0)


@pytest.mark.parametrize(
    ("kinds", "expired"),
    [
        ("full incremental full incremental", "01"),
        ("damaged full incremental damaged", "0"),
        ("full full incremental unreadable full", "0"),
        ("foreign full full foreign", "1"),
        ("no-id no-id no-id full", "01"),
        ("full no-id no-id,incremental full", "0"),
        ("full proven full full", "02"),
        ("full recorded full", "0"),
    ],
)
def test_expiry(kinds, expired):
    backups, chain, history = {}, (), History().after(PROOF, Attempt(error="no boot"))
    for name, kind in zip("01234", kinds.split(), strict=False):
        below = chain if "incremental" in kind else ()
        owner = "" if "no-id" in kind else "other" if kind == "foreign" else "own"
        it = Manifest(
            "alpha", "vm", name, 0, (), {}, below[0].name if below else "", identity=owner
        )
        chain = () if kind == "unreadable" else (it, *below)
        backups[name] = Stored(chain, {}, kind if kind in ("damaged", "unreadable") else "")
        if kind == "recorded":
            history = history.after(BACKUP, Attempt(1, name))
        if kind == "proven":
            history = history.after(PROOF, Attempt(1, name)).after(PROOF, history.proofs.last)
    identity = Identity("own", last_without="1")
    assert Shelf(Path(), backups).expired(identity, RULES, history) == list(expired)
