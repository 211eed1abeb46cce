"""The note for a placement rule that is not met."""

from __future__ import annotations

import pytest

from kvmha.observing.problems.checks import status
from kvmha.stack.pillar import load
from tests.support.observed import snapshot_from

HINT = "(hint: salt-run kvmha.move_vm db1 to="


@pytest.mark.parametrize(
    ("rule", "host", "avoid", "note"),
    [
        ("apart", 1, [], f"on ha-host1, but should run apart from web1 {HINT}ha-host2)"),
        ("apart", 1, ["ha-host2", "ha-host3"], ""),
        ("apart", 2, [], ""),
        ("together", 2, [], f"on ha-host2, but should run together with web1 {HINT}ha-host1)"),
        ("together", 1, [], ""),
    ],
)
def test_a_rule_is_noted_if_a_move_would_meet_it(example, healthy, *, rule, host, avoid, note):
    vms = [{"name": name, "memory": "1GiB", "migrate": False} for name in ("web1", "db1")]
    vms[1]["avoid"] = avoid
    spec = load(example("lab") | {"vms": vms, "placement": {rule: [{"vms": ["web1", "db1"]}]}})
    for answer in healthy.values():
        answer["resources"]["vm-db1"] = [f"ha-host{host}"]
    found = status(spec, snapshot_from(spec, healthy, 30.0))
    notes = dict(zip(found.note_codes, found.notes, strict=True))
    assert notes.get("PLACEMENT_UNMET", "") == (note and f"db1 runs {note}")
